import { type MemberStatus, type Node, settingsOf } from "../../../cluster/node/mod.ts";
import { otherMembers } from "../settings/members.ts";
import { SecretCensus } from "./census.ts";
import { describeWrongKey, SecretError } from "./secret_error.ts";
import type { Keyring, Sealer } from "./sealer.ts";

/**
 * The sealer for stored records. It chooses the key so that one server's configuration cannot make a new secret
 * unreadable for the others:
 *
 * - A server that cannot decrypt most secrets has the wrong key, and encrypts nothing.
 * - During a rotation, `encrypt` is used only once every member has announced that it has that key. Until then the
 *   server keeps using the old key, which is the configured one that protects the most secrets.
 */
export class ClusterSealer implements Sealer {
  readonly keyring: Keyring;
  readonly census: SecretCensus;
  /** The server belongs to a cluster but is stopped, so its members are unknown. */
  readonly isOffline: boolean;
  readonly #node: Node;

  constructor({ node, keyring, isOffline = false }: { node: Node; keyring: Keyring; isOffline?: boolean }) {
    this.#node = node;
    this.keyring = keyring;
    this.isOffline = isOffline;
    this.census = new SecretCensus(node, keyring);
  }

  open(stored: string): string | undefined {
    return this.keyring.open(stored);
  }

  seal(text: string): string {
    if (text !== "" && this.hasWrongKey) {
      throw new SecretError(`Cannot store a secret: ${describeWrongKey(this.#node, "most stored secrets")}`);
    }
    return this.keyring.seal(text, this.#sealingKeyIndex());
  }

  /** Whether this server fails to decrypt more than half of the encrypted secrets that the cluster shares. */
  get hasWrongKey(): boolean {
    return this.census.replicated("unreadable") > this.#countsByKey().reduce((sum, count) => sum + count);
  }

  /** Lists the members that have not announced this server's `encrypt`. One that is down counts until it is removed. */
  membersWithoutKey(): MemberStatus[] {
    const status = this.#node.status(), [digest] = this.keyring.digests(status.clusterId ?? "");
    return otherMembers(status).filter((member) => !settingsOf(member)?.keys.includes(digest));
  }

  #sealingKeyIndex(): number {
    if (!this.keyring.isEncrypting || this.keyring.previousCount === 0) return 0;
    if (!this.isOffline && this.membersWithoutKey().length === 0) return 0;
    const counts = this.#countsByKey();
    return counts.indexOf(Math.max(...counts));
  }

  #countsByKey(): number[] {
    return Array.from({ length: this.keyring.previousCount + 1 }, (_, index) => this.census.replicated(index));
  }
}
