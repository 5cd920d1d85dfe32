import { hash } from "node:crypto";
import { type Random } from "../../base/mod.ts";
import {
  isLive,
  type Member,
  type MemberState,
  type MemberUpdate,
  mergeMetadata,
  type NodeId,
  supersedes,
} from "./member.ts";

/** Result of {@link MemberTable.apply}. */
export type ApplyResult =
  | { readonly kind: "unchanged" }
  /** The member is new and the table is full. */
  | { readonly kind: "full" }
  /** Only the member's metadata changed. */
  | { readonly kind: "metadata"; readonly member: Member; readonly before: MemberState }
  /** The update superseded the known state. `before` is undefined for a new member. */
  | { readonly kind: "accepted"; readonly member: Member; readonly before: MemberState | undefined };

/** Bounds the member table against a misbehaving peer. Clusters are designed for 1,000 members. */
export const MEMBERS_MAX = 4_096;

/** Random draws per requested member before sampling falls back to a full scan. */
const DRAWS_PER_SAMPLE_MAX = 4;

/** All known members, including this server. */
export class MemberTable {
  readonly #members = new Map<NodeId, Member>();
  /** The members as an array, for sampling. */
  readonly #list: Member[] = [];
  #digest: string | undefined;
  #ring: readonly Member[] | undefined;
  #liveCount = 0;

  get(id: NodeId): Member | undefined {
    return this.#members.get(id);
  }

  /** Finds the member that advertises an address. A live one takes precedence over its predecessors. */
  at(address: string): Member | undefined {
    const members = [...this.all()].filter(({ metadata }) => metadata?.address === address);
    return members.find(({ state }) => isLive(state)) ?? members.at(-1);
  }

  all(): IterableIterator<Member> {
    return this.#members.values();
  }

  get size(): number {
    return this.#members.size;
  }

  /** Members that are alive or suspect, this server included. */
  get liveCount(): number {
    return this.#liveCount;
  }

  /** The live members in a pseudo-random order that all servers agree on. */
  get ring(): readonly Member[] {
    return this.#ring ??= this.#list.filter(({ state }) => isLive(state)).sort(byLastDigits);
  }

  /** Applies an update if it supersedes the known state. Metadata is merged separately, by its own version. */
  apply(update: MemberUpdate, nowMs: number): ApplyResult {
    const applied = this.#apply(update, nowMs);
    if ("member" in applied && applied.member.state === "left") forgetKey(applied.member);
    return applied;
  }

  #apply(update: MemberUpdate, nowMs: number): ApplyResult {
    const member = this.#members.get(update.id);
    if (member === undefined) {
      if (this.#members.size >= MEMBERS_MAX && !this.#evictFor(update)) return { kind: "full" };
      const added: Member = {
        id: update.id,
        incarnation: update.incarnation,
        state: update.state,
        metadata: update.metadata,
        stateSinceMs: nowMs,
      };
      this.#members.set(update.id, added);
      this.#list.push(added);
      this.#ring = undefined;
      if (isLive(added.state)) this.#liveCount++;
      this.#digest = undefined;
      return { kind: "accepted", member: added, before: undefined };
    }
    const metadata = mergeMetadata(member.metadata, update.metadata);
    const hasNewMetadata = metadata !== member.metadata;
    member.metadata = metadata;
    if (!supersedes(update, member)) {
      if (!hasNewMetadata) return { kind: "unchanged" };
      this.#digest = undefined;
      return { kind: "metadata", member, before: member.state };
    }
    const before = member.state;
    member.incarnation = Math.max(member.incarnation, update.incarnation);
    member.state = update.state;
    if (before !== update.state) member.stateSinceMs = nowMs;
    if (isLive(before) !== isLive(update.state)) this.#ring = undefined;
    this.#liveCount += Number(isLive(update.state)) - Number(isLive(before));
    this.#digest = undefined;
    return { kind: "accepted", member, before };
  }

  /** Deletes a member's entry, without the trace that the state `left` would keep. Returns false if there is none. */
  delete(id: NodeId): boolean {
    const member = this.#members.get(id);
    if (member === undefined) return false;
    this.#list.splice(this.#list.indexOf(member), 1);
    if (isLive(member.state)) this.#liveCount--;
    this.#ring = this.#digest = undefined;
    return this.#members.delete(id);
  }

  /** Evicts the oldest removed member. IDs start with their creation time, so all servers choose the same one. */
  #evictFor({ id, state }: MemberUpdate): boolean {
    const left = this.#list.filter((member) => member.state === "left").map((member) => member.id).sort();
    if (left.length === 0 || (state === "left" && id < left[0])) return false;
    return this.delete(left[0]);
  }

  /** A hash of every member's ID, incarnation, state and metadata version. Removed members contribute only their ID. */
  get digest(): string {
    if (this.#digest === undefined) {
      const lines: string[] = [];
      for (const { id, incarnation, state, metadata } of this.#members.values()) {
        lines.push(state === "left" ? `${id} left` : `${id} ${incarnation} ${state} ${metadata?.saidAt}`);
      }
      this.#digest = hash("sha256", lines.sort().join("\n")).slice(0, 16);
    }
    return this.#digest;
  }

  /** Picks up to `count` distinct random members that pass `accept`. */
  sample(count: number, random: Random, accept: (member: Member) => boolean): Member[] {
    return this.#draw(count, random, accept) ?? this.#choose(count, random, accept);
  }

  /** Uses rejection sampling, which is cheap if most members pass. Returns undefined after too many rejections. */
  #draw(count: number, random: Random, accept: (member: Member) => boolean): Member[] | undefined {
    const drawn = new Set<Member>();
    for (
      let draws = DRAWS_PER_SAMPLE_MAX * count;
      draws > 0 && this.#list.length > DRAWS_PER_SAMPLE_MAX * count;
      draws--
    ) {
      const member = this.#list[random.below(this.#list.length)];
      if (accept(member)) drawn.add(member);
      if (drawn.size === count) return [...drawn];
    }
    return undefined;
  }

  #choose(count: number, random: Random, accept: (member: Member) => boolean): Member[] {
    const candidates = this.#list.filter(accept);
    for (let taken = 0; taken < count && taken < candidates.length; taken++) {
      const other = taken + random.below(candidates.length - taken);
      [candidates[taken], candidates[other]] = [candidates[other], candidates[taken]];
    }
    return candidates.slice(0, count);
  }
}

/** Clears a removed member's public key, so that it needs the cluster key to rejoin. */
function forgetKey(member: Member): void {
  if (member.metadata !== undefined) member.metadata = { ...member.metadata, publicKey: "" };
}

/** Compares IDs by their random suffix. The timestamp prefix would put servers of one rack next to each other. */
function byLastDigits(a: Member, b: Member): number {
  for (let i = 1; i <= Math.min(a.id.length, b.id.length); i++) {
    const order = a.id.charCodeAt(a.id.length - i) - b.id.charCodeAt(b.id.length - i);
    if (order !== 0) return order;
  }
  return a.id.length - b.id.length;
}
