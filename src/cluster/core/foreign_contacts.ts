import type { NodeId, NodeMetadata } from "../membership/mod.ts";
import type { ClusterEnv } from "./effect.ts";
import type { Finding } from "./problem_kinds.ts";

/**
 * Bounds of the time for which a contact is reported after its last message. Servers retry a peer every 5 s at first
 * and every minute later, so the time grows with the longest interval seen.
 */
const SHOWN_MS_MIN = 15_000;
const SHOWN_MS_MAX = 150_000;
const SHOWN_INTERVALS = 2;
/** Addresses reported per member. A few identify the other cluster. */
const ADDRESSES_MAX = 3;

/** Messages between one member of this cluster and one foreign server. */
interface Contact {
  readonly member: NodeId;
  readonly address: string;
  /** The release of a server that is rejected for being too old. Undefined for a server of another cluster. */
  readonly outdated: string | undefined;
  readonly lastMs: number;
  readonly shownMs: number;
  /** False once the report has ended. The contact is kept a while longer, to learn its interval. */
  isShown: boolean;
}

/**
 * Reports which members are in contact with servers of another cluster, for as long as that contact lasts.
 *
 * This server knows its own contacts. A peer announces one of its contacts in its status. A peer on knot 0.4 does not,
 * but it still stores foreign members, so it counts as in contact while it gossips that one is alive.
 */
export class ForeignContacts {
  readonly #contacts = new Map<string, Contact>();
  readonly #announced = new Map<NodeId, string>();

  constructor(private readonly self: NodeId, private readonly env: ClusterEnv) {}

  /** The address of a foreign server that this server itself is in contact with, if any. */
  get ownAddress(): string | undefined {
    return this.#shown(this.self).find(({ outdated }) => outdated === undefined)?.address;
  }

  /** Records that `member` has just been in contact with a foreign server. */
  record(member: NodeId, { address, clusterId, version }: NodeMetadata, { isOutdated }: { isOutdated: boolean }): void {
    const outdated = isOutdated ? version : undefined;
    const key = `${member} ${address}`, nowMs = this.env.now.monotonicMs;
    const contact = this.#contacts.get(key) ??
      { member, address, outdated, lastMs: nowMs, shownMs: SHOWN_MS_MIN, isShown: false };
    if (!contact.isShown) {
      if (this.#shown(member).length >= ADDRESSES_MAX) return;
      if (isOutdated) {
        this.env.log("warn", "A server cannot restrict outbound access: it is not admitted until it is upgraded", {
          address,
          version,
        });
      } else {
        this.env.log("warn", "Another server belongs to a different cluster: it is not admitted as a member", {
          address,
          itsCluster: clusterId,
          ...member !== this.self && { inContactWith: member },
        });
      }
      this.env.emit({ kind: "status" });
    }
    const shownMs = Math.min(SHOWN_MS_MAX, Math.max(contact.shownMs, SHOWN_INTERVALS * (nowMs - contact.lastMs)));
    this.#contacts.set(key, { ...contact, outdated, lastMs: nowMs, shownMs, isShown: true });
    this.env.after(shownMs, "foreign_contact", key);
  }

  /** Records the contact that a peer announces, or that it has none or is down. */
  announced(member: NodeId, address: string | undefined): void {
    if (address === this.#announced.get(member)) return;
    if (address === undefined) this.#announced.delete(member);
    else this.#announced.set(member, address);
    this.env.emit({ kind: "status" });
  }

  /** Handles the timer `foreign_contact`, which first ends a report and later forgets the contact. */
  expired(key: string): void {
    const contact = this.#contacts.get(key)!;
    if (!contact.isShown) return void this.#contacts.delete(key);
    contact.isShown = false;
    this.env.after(SHOWN_MS_MAX, "foreign_contact", key);
    const server = contact.outdated ? "an outdated server" : "a server of a different cluster";
    this.env.log("info", `Contact with ${server} has ended`, { address: contact.address });
    this.env.emit({ kind: "status" });
  }

  of(member: NodeId): Finding[] {
    const address = this.#announced.get(member);
    const contacts = address === undefined ? this.#shown(member) : [{ address, outdated: undefined }];
    return contacts.map(({ address, outdated }) =>
      outdated === undefined
        ? { code: "foreign_cluster", detail: `the server at ${address} belongs to another cluster` }
        : { code: "outdated_server", detail: `the server at ${address} runs knot ${outdated}` }
    );
  }

  #shown(member: NodeId): Contact[] {
    return [...this.#contacts.values()].filter((contact) => contact.isShown && contact.member === member);
  }
}
