import { createHash } from "node:crypto";
import { z } from "zod";
import { check, line } from "../../base/mod.ts";
import type { Value } from "../../cluster/node/mod.ts";
import {
  auditEventOf,
  type Principal,
  rejectOnSecretError,
  SecretError,
  updated,
  type UpdateOutcome,
} from "../accounts/mod.ts";
import type { GitKeysDeps } from "./git_keys.ts";
import { httpsHostOf } from "./repository.ts";

/** Each host has its own register, so that a concurrent change to another host cannot undo a removal. */
const FIELD_PREFIX = "git_credential_";
/** Counts removed hosts too, because their registers remain. */
const HOSTS_MAX = 100;
const TOKEN_CHARACTERS_MAX = 4_096;
/** GitHub, GitLab and Gitea accept any username with a personal access token. */
const DEFAULT_USERNAME = "git";

/** The input of {@link GitCredentials.set}. */
export const GitCredentialInput = z.object({
  host: line.max(255).refine((text) => parseHost(text) !== undefined, "must be an HTTPS host, such as github.com"),
  username: line.max(255).optional(),
  token: z.string().trim().min(1).max(TOKEN_CHARACTERS_MAX).refine(
    (text) => !/\p{Cc}/u.test(text),
    "must be a single line",
  ),
  all_spaces: z.boolean().optional(),
});

/** A credential without its token. */
export const GitCredentialSummary = z.object({ host: z.string(), username: z.string(), all_spaces: z.boolean() });
export type GitCredentialSummary = z.output<typeof GitCredentialSummary>;

const StoredCredential = GitCredentialSummary.extend({ token: z.string() });
type GitCredential = z.output<typeof StoredCredential>;

/** Each user's HTTPS credentials, one per Git host. Tokens are stored encrypted, and only spaces receive them. */
export class GitCredentials {
  readonly #deps: GitKeysDeps;

  constructor(deps: GitKeysDeps) {
    this.#deps = deps;
  }

  /** Lists a user's credentials by host. */
  list(userId: string): GitCredentialSummary[] {
    return this.#stored(userId).map((credential) => GitCredentialSummary.parse(credential));
  }

  /** Decrypts the credentials for a space that clones `urls`. A token that cannot be decrypted is an error. */
  forSpace(userId: string, urls: readonly string[]): Array<GitCredentialSummary & { token: string | SecretError }> {
    const hosts = urls.map(httpsHostOf);
    return this.#stored(userId).filter(({ host, all_spaces }) => all_spaces || hosts.includes(host)).map((
      credential,
    ) => ({
      ...credential,
      token: this.#deps.accounts.sealer.open(credential.token) ??
        SecretError.unreadable(`your Git credential for ${credential.host}`),
    }));
  }

  /** Stores or replaces the caller's credential for a host. Omitted options keep their stored values. */
  async set(principal: Principal, input: unknown): Promise<UpdateOutcome> {
    const checked = check(GitCredentialInput, input);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const { username, token, all_spaces } = checked.value, host = parseHost(checked.value.host)!;
    if (this.#registers(principal.userId).filter(([name]) => name !== fieldOf(host)).length >= HOSTS_MAX) {
      return {
        kind: "over_limit",
        code: "limit_reached",
        reason: `A user can store Git credentials for at most ${HOSTS_MAX} hosts`,
      };
    }
    const stored = this.#stored(principal.userId).find((credential) => credential.host === host);
    return await rejectOnSecretError(() =>
      this.#write(principal, host, {
        host,
        username: (username ?? stored?.username) || DEFAULT_USERNAME,
        token: this.#deps.accounts.sealer.seal(token),
        all_spaces: all_spaces ?? stored?.all_spaces ?? false,
      })
    );
  }

  /** Removes the caller's credential for a host. */
  async remove(principal: Principal, host: string): Promise<UpdateOutcome> {
    const stored = this.#stored(principal.userId).find((credential) => credential.host === parseHost(host));
    return stored === undefined ? { kind: "not_found" } : await this.#write(principal, stored.host, null);
  }

  #registers(userId: string): Array<[name: string, value: Value]> {
    return Object.entries(this.#deps.node.get("user", userId)?.fields ?? {}).filter(([name]) =>
      name.startsWith(FIELD_PREFIX)
    );
  }

  #stored(userId: string): GitCredential[] {
    return this.#registers(userId).flatMap(([, value]) => StoredCredential.safeParse(value).data ?? [])
      .sort((a, b) => a.host < b.host ? -1 : 1);
  }

  async #write(principal: Principal, host: string, credential: GitCredential | null): Promise<UpdateOutcome> {
    const { node, accounts } = this.#deps, { userId: id, username } = principal;
    const outcome = updated(
      await node.write([{ op: "update", kind: "user", id, fields: { [fieldOf(host)]: credential } }]),
    );
    if (outcome.kind === "updated") {
      const details = `${credential ? "Stored" : "Removed"} the Git credential of user ${username} for ${host}`;
      accounts.audit.record(auditEventOf(principal, { event: "User Update", details, properties: { id } }));
    }
    return outcome;
  }
}

/** Normalizes `HOST[:PORT]` or an HTTPS URL. */
function parseHost(text: string): string | undefined {
  return httpsHostOf(text.includes("://") ? text : `https://${text}`);
}

/** Hashes the host, which can be longer than a field name. */
function fieldOf(host: string): string {
  return FIELD_PREFIX + createHash("sha256").update(host).digest("hex").slice(0, 32);
}
