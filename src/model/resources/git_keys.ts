import {
  type Accounts,
  auditEventOf,
  type Principal,
  type Rejection,
  rejectOnSecretError,
  type Sealer,
  SecretError,
  updated,
} from "../accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";

/** A user's public key in `authorized_keys` format, or the reason why it is unavailable. */
export type GitKeyOutcome = { readonly kind: "key"; readonly publicKey: string } | Rejection;

/** Dependencies of {@link GitKeys}. */
export interface GitKeysDeps {
  readonly node: Node;
  readonly accounts: Pick<Accounts, "audit"> & { readonly sealer: Sealer };
}

/** The SSH key with which each user's spaces reach Git servers. It is stored encrypted in `ssh_private_key`. */
export class GitKeys {
  readonly #deps: GitKeysDeps;

  constructor(deps: GitKeysDeps) {
    this.#deps = deps;
  }

  /** Returns a user's private key, undefined if there is none yet, or an error if it cannot be decrypted. */
  privateKey(userId: string): string | SecretError | undefined {
    const stored = this.#deps.node.get("user", userId)?.fields.ssh_private_key;
    if (typeof stored !== "string" || stored === "") return undefined;
    return this.#deps.accounts.sealer.open(stored) ?? SecretError.unreadable("your Git key");
  }

  /** Returns a user's public key, and generates the key pair at first use. */
  async publicKey(userId: string): Promise<GitKeyOutcome> {
    const { parseKey } = await sshUtilities();
    const user = this.#deps.node.get("user", userId);
    if (user === undefined) return { kind: "not_found" };
    if (!user.fields.ssh_private_key) {
      // The version makes concurrent requests agree on one key.
      const outcome = await this.#generate(userId, user.version);
      if (outcome.kind !== "updated" && this.privateKey(userId) === undefined) return outcome;
    }
    const privateKey = this.privateKey(userId);
    if (privateKey === undefined) return { kind: "changed" };
    if (privateKey instanceof SecretError) return privateKey.rejection;
    const key = parseKey(privateKey);
    if (key instanceof Error) {
      return {
        kind: "wrong_state",
        reason: "Your stored private key has a passphrase or an unsupported format. Replace it",
      };
    }
    return {
      kind: "key",
      publicKey: `${key.type} ${key.getPublicSSH().toString("base64")} ${user.fields.username}@knot`,
    };
  }

  /** Replaces the caller's key pair. Spaces receive the new key with their next shell or command. */
  async rotate(principal: Principal): Promise<GitKeyOutcome> {
    const { userId: id, username } = principal;
    const outcome = await this.#generate(id);
    if (outcome.kind !== "updated") return outcome;
    const details = `Replaced the Git key of user ${username}`;
    this.#deps.accounts.audit.record(auditEventOf(principal, { event: "User Update", details, properties: { id } }));
    return await this.publicKey(id);
  }

  async #generate(id: string, version?: string) {
    const { node, accounts } = this.#deps;
    return await rejectOnSecretError(async () => {
      const fields = { ssh_private_key: accounts.sealer.seal(await generatePrivateKey()) };
      return updated(await node.write([{ op: "update", kind: "user", id, fields, version }]));
    });
  }
}

async function sshUtilities() {
  return (await import("ssh2")).default.utils;
}

/** ssh2 strips leading zero bytes from the public key, which corrupts about one key in 256. */
const GENERATE_ATTEMPTS_MAX = 8;

async function generatePrivateKey(): Promise<string> {
  const { generateKeyPairSync, parseKey } = await sshUtilities();
  for (let attempt = 0; attempt < GENERATE_ATTEMPTS_MAX; attempt++) {
    const key = generateKeyPairSync("ed25519").private.trim();
    if (!(parseKey(key) instanceof Error)) return key;
  }
  throw new Error("Cannot generate a valid Ed25519 key");
}
