import type { PermissionNumber } from "./permission.ts";

/** Who is asking, as of this request: rights are looked up anew each time and never cached. */
export interface Principal {
  /** "" for the operator at the machine's own console, who has no user. */
  readonly userId: string;
  readonly username: string;
  /** Holds the built-in admin role: may do everything. */
  readonly admin: boolean;
  /** Ids of the groups the user is in. */
  readonly groups: readonly string[];
  /** What the request was proved with: a session, an API token, or the operator's console. `id` is the record's id, never the secret. */
  readonly credential: Credential;
  /** Answers may hold what is secret: texts of jobs, values of variables, one's own secrets. */
  readonly seesSecrets: boolean;
  can(permission: PermissionNumber): boolean;
}

/** What proved a request. A token's scopes narrow what it may reach; none: everything its user may. */
export type Credential =
  | { readonly kind: "session" | "operator"; readonly id: string }
  /** `id` is the key's fingerprint. Several users may hold the same key. */
  | { readonly kind: "ssh_key"; readonly id: string }
  | { readonly kind: "token"; readonly id: string; readonly scopes: readonly string[] };

/** The operator at the machine's own console (`knot admin …` over the socket in the data folder): may do everything, is no user. */
export const OPERATOR: Principal = Object.freeze({
  userId: "",
  username: "operator",
  admin: true,
  groups: [],
  credential: { kind: "operator", id: "" } as const,
  seesSecrets: true,
  can: () => true,
});
