/** A user as the identity provider describes them. */
export interface Identity {
  readonly subject: string;
  /** Suggestion for a new account's username. Not validated. */
  readonly username: string;
  /** Undefined if the provider gives none, or marks it as unverified. */
  readonly email: string | undefined;
  readonly groups: readonly string[];
}

/** Reads an identity from claims. `groupsClaim` is a claim's name, or a dotted path such as `realm_access.roles`. */
export function readIdentity(claims: Readonly<Record<string, unknown>>, groupsClaim: string): Identity {
  const text = (name: string) => typeof claims[name] === "string" && claims[name] || undefined;
  const groups = claims[groupsClaim] ??
    groupsClaim.split(".").reduce<unknown>((parent, name) => Object(parent)[name], claims);
  return {
    subject: String(claims.sub),
    username: (text("preferred_username") ?? text("email") ?? text("name") ?? "").split("@")[0],
    email: String(claims.email_verified) === "false" ? undefined : text("email"),
    groups: [groups].flat().filter((group) => typeof group === "string"),
  };
}
