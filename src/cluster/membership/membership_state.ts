import type { Capability } from "./capabilities.ts";
import { ForeignMembers } from "./foreign_members.ts";
import { Gossip } from "./gossip.ts";
import type { LocalHealth } from "./local_health.ts";
import {
  asUpdate,
  isLive,
  isOtherLive,
  type Member,
  type MemberState,
  type MemberUpdate,
  type NodeId,
  type NodeMetadata,
} from "./member.ts";
import { MemberTable } from "./member_table.ts";
import { SelfMonitor } from "./self_monitor.ts";
import type { Destination, MembershipEnv, MembershipObserver, PacketLimits } from "./env.ts";
import type { MembershipConfig } from "./preset.ts";
import { Retry } from "./retry.ts";
import { minSuspicionMs, Suspicions } from "./suspicion.ts";

/** Maximum incarnation of a new member, and maximum increase per update for a known one. */
const INCARNATION_MAX = 2 ** 40;
const INCARNATION_STEP_MAX = 2 ** 20;
/** Fraction of the minimum suspicion timeout that must pass locally before a peer's `dead` update is accepted. */
const OLD_SUSPICION_SHARE = 0.5;
/** Before a suspicion expires: the members that each server queries, and the expected probes across the cluster. */
const LAST_CALL_FANOUT = 6;
const LAST_CALL_PROBES = 16;
/** Expected number of members that probe a new suspect immediately, to confirm or refute the suspicion quickly. */
const CONFIRMATION_PROBES = 6;

/**
 * This server's membership state. Validates updates, applies them to the table, starts and stops suspicions and
 * retries, and gossips the changes.
 */
export class MembershipState {
  readonly members = new MemberTable();
  readonly foreign = new ForeignMembers();
  readonly gossip: Gossip;
  readonly suspicions: Suspicions;
  readonly #selfMonitor: SelfMonitor;
  readonly #retries = new Map<NodeId, Retry>();
  #changedMs = -Infinity;
  #leaving = false;

  /** @param probe probes a member outside the schedule */
  constructor(
    private readonly self: NodeId,
    private readonly env: MembershipEnv,
    private readonly config: MembershipConfig,
    private readonly health: LocalHealth,
    private readonly observer: Pick<MembershipObserver, "memberChanged" | "memberDropped" | "foreignContact">,
    limits: PacketLimits,
    private readonly probe: (member: Member) => void,
  ) {
    this.#selfMonitor = new SelfMonitor(env);
    this.gossip = new Gossip(self, env, config, this.members, limits);
    this.suspicions = new Suspicions(env, config, this.members);
  }

  /** This server's own entry. */
  get own(): Member {
    return this.members.get(this.self)!;
  }

  /** True once this server has announced its departure. It then neither suspects nor refutes. */
  get isLeaving(): boolean {
    return this.#leaving;
  }

  /** Time since a member last changed. */
  get unchangedMs(): number {
    return this.env.now.monotonicMs - this.#changedMs;
  }

  /** Restores the stored members and announces this server at `incarnation`. */
  begin({ metadata, incarnation, stored }: {
    metadata: Omit<NodeMetadata, "saidAt">;
    incarnation: number;
    stored: readonly MemberUpdate[];
  }): void {
    this.foreign.clusterId = metadata.clusterId;
    for (const update of stored) {
      if (update.id === this.self) continue;
      // Before 0.5, servers stored foreign members, and members of which they knew only the ID.
      if (this.foreign.excludes(update) || isAnonymous(update)) {
        this.#drop(update.id, update.metadata);
        continue;
      }
      // A stored suspicion has lost its timer, so leave the decision to new probes.
      this.#apply({ ...update, state: update.state === "suspect" ? "alive" : update.state }, { spread: false });
    }
    const start = incarnation <= INCARNATION_MAX ? incarnation : 0; // A damaged row must not stop the server.
    this.#apply({
      id: this.self,
      incarnation: start,
      state: "alive",
      metadata: { ...metadata, saidAt: start, servicesAt: start, settingsAt: start },
    }, {
      spread: true,
    });
  }

  /** Announces new metadata under a higher incarnation, so that all members accept it. */
  updateMetadata(metadata: Partial<NodeMetadata>): void {
    this.#apply(this.#ownUpdate({ incarnation: this.own.incarnation + 1, state: this.own.state, metadata }), {
      spread: true,
    });
    if (metadata.clusterId === undefined) return;
    // While it was empty, this server may have met more than the cluster that it has now joined.
    this.foreign.clusterId = metadata.clusterId;
    this.#dropExcluded();
  }

  /** Admits only servers with a capability from now on, or all servers again. */
  requireCapability(capability: Capability | undefined): void {
    if (capability === this.foreign.required) return;
    this.foreign.required = capability;
    this.#dropExcluded();
  }

  #dropExcluded(): void {
    for (const member of [...this.members.all()]) {
      if (member.id !== this.self && this.foreign.excludes(member)) this.#drop(member.id, member.metadata);
    }
  }

  /** Announces this server's departure. */
  leave(state: "leaving" | "left"): void {
    this.#leaving = true;
    this.#apply(this.#ownUpdate({ incarnation: this.own.incarnation + 1, state }), { spread: true });
  }

  /** Removes a member permanently from the whole cluster. */
  forget(id: NodeId): void {
    const member = this.members.get(id);
    if (member === undefined || id === this.self) return;
    this.#apply({ id, incarnation: member.incarnation, state: "left", by: this.self }, { spread: true });
  }

  /** Applies the updates received from a peer. A sender that is no member may be foreign, so it can only introduce itself. */
  receive(updates: readonly MemberUpdate[], from: NodeId): void {
    for (const update of updates) if (update.id === from) this.#receive(update, from);
    if (this.members.get(from) === undefined) return;
    for (const update of updates) if (update.id !== from) this.#receive(update, from);
  }

  #receive(update: MemberUpdate, from: NodeId): void {
    const { id, metadata } = update;
    if (id !== this.self && this.foreign.excludes(update)) return this.#receiveForeign(update, metadata!, from);
    if (this.foreign.covers(update, from) || (isAnonymous(update) && this.members.get(id) === undefined)) return;
    this.#apply(this.#downgradeEarlyDeath(update, from), { spread: true });
  }

  /** Handles an update that places a server in another cluster. It cannot erase a removal, or newer metadata. */
  #receiveForeign(update: MemberUpdate, metadata: NodeMetadata, from: NodeId): void {
    const known = this.members.get(update.id);
    if (known?.metadata?.clusterId === this.foreign.clusterId) {
      if (known.state === "left" || metadata.saidAt <= known.metadata.saidAt || this.#hasKeyMismatch(update)) return;
    }
    if (known === undefined) this.foreign.add(update.id, metadata);
    else this.#drop(update.id, metadata);
    if (update.id !== from && update.state === "alive" && this.foreign.isForeign(metadata)) {
      this.observer.foreignContact(from, metadata);
    }
  }

  /** Removes every trace of a member that does not belong to this cluster. */
  #drop(id: NodeId, metadata: NodeMetadata | undefined): void {
    if (metadata !== undefined) this.foreign.add(id, metadata);
    this.members.delete(id);
    this.gossip.retract(id);
    this.suspicions.clear(id);
    this.#retries.get(id)?.stop();
    this.#retries.delete(id);
    this.observer.memberDropped(id);
  }

  /** Treats a higher incarnation in a member's own status as a refutation, without waiting for gossip. */
  observeIncarnation(id: NodeId, incarnation: number): void {
    const member = this.members.get(id);
    if (member === undefined || incarnation <= member.incarnation) return;
    if (member.state === "suspect" || member.state === "dead") {
      this.#apply({ id, incarnation, state: "alive" }, { spread: true });
    }
  }

  /** Decides whether this server or another process with the same ID keeps it. */
  resolveDuplicateId(duplicate: NodeMetadata): void {
    this.#selfMonitor.handleDuplicate(duplicate, this.own);
  }

  /** Suspects `target` after both direct and indirect probes have failed. */
  probeFailed(target: NodeId): void {
    if (this.#leaving) return;
    this.health.recordFailure();
    const member = this.members.get(target);
    if (member === undefined || !isLive(member.state)) return;
    this.env.log("debug", "Probe failed", { member: target, incarnation: member.incarnation });
    this.#apply({ id: target, incarnation: member.incarnation, state: "suspect", by: this.self }, { spread: true });
  }

  /** Builds an update about this server. */
  #ownUpdate(
    { incarnation, state, metadata }: { incarnation: number; state: MemberState; metadata?: Partial<NodeMetadata> },
  ): MemberUpdate {
    const versions = { saidAt: incarnation, servicesAt: incarnation, settingsAt: incarnation };
    return { id: this.self, incarnation, state, metadata: { ...this.own.metadata!, ...metadata, ...versions } };
  }

  /**
   * Downgrades a peer's `dead` update to `suspect` until the member has had time to refute it here, because a server
   * that returns from isolation considers all others dead. After a real crash, the suspicion has already spread.
   */
  #downgradeEarlyDeath(update: MemberUpdate, from: NodeId): MemberUpdate {
    const member = update.state === "dead" && update.id !== this.self ? this.members.get(update.id) : undefined;
    if (member === undefined || !isLive(member.state)) return update;
    const suspectedMs = this.suspicions.ageMs(update.id);
    const isOld = suspectedMs !== undefined && member.incarnation === update.incarnation &&
      suspectedMs >= minSuspicionMs(this.members.liveCount, this.config) * OLD_SUSPICION_SHARE;
    return isOld ? update : { ...update, state: "suspect", by: update.by ?? from };
  }

  /**
   * Rejects an incarnation so high that the member could run out of numbers to refute with, and metadata from a future
   * incarnation, which the member could never replace.
   */
  #isPlausible({ id, incarnation, state, metadata }: MemberUpdate): boolean {
    if (state !== "left" && metadata !== undefined && metadata.saidAt > incarnation) return false;
    const known = this.members.get(id)?.incarnation;
    return incarnation <= (known === undefined ? INCARNATION_MAX : known + INCARNATION_STEP_MAX);
  }

  /** Checks for a key mismatch and logs it. An ID is pinned to the first key pair seen with it. */
  #hasKeyMismatch({ id, metadata }: MemberUpdate): boolean {
    const known = this.members.get(id)?.metadata?.publicKey ?? "";
    const received = metadata?.publicKey ?? "";
    if (known === "" || received === "" || known === received) return false;
    const { address } = metadata!;
    this.env.log("warn", "Ignored a member update with a different key pair", { member: id, address });
    return true;
  }

  #apply(update: MemberUpdate, { spread }: { spread: boolean }): void {
    if (!this.#isPlausible(update) || this.#hasKeyMismatch(update)) return;
    if (update.id === this.self) {
      const verdict = this.#selfMonitor.evaluate(update, this.members.get(this.self), { leaving: this.#leaving });
      if (verdict === "refute") this.#refute(update);
      if (verdict !== "apply") return;
    }
    const applied = this.members.apply(update, this.env.now.monotonicMs);
    if (applied.kind === "full") {
      const { address } = update.metadata ?? {};
      return this.env.log("warn", "The member list is full: rejected a new member", {
        member: update.id,
        address,
      });
    }
    if (applied.kind === "unchanged") return this.#confirm(update);
    const { member, before } = applied;
    if (applied.kind === "metadata") return this.observer.memberChanged(member, before);
    this.#changedMs = this.env.now.monotonicMs;
    this.#updateTimers(member, update);
    if (spread) this.gossip.spread(update.metadata === undefined ? update : { ...asUpdate(member), by: update.by });
    this.observer.memberChanged(member, before);
  }

  /** Starts or stops the suspicion and redial timers to match a member's state. */
  #updateTimers(member: Member, update: MemberUpdate): void {
    if (member.id === this.self) return;
    this.suspicions.clear(member.id); // Each incarnation gets the full timeout.
    if (member.state === "suspect") {
      this.suspicions.accuse(member.id, update.by ?? this.self);
      this.#maybeProbeSuspect(member, update);
    }
    if (member.state === "dead") {
      if (this.#retries.has(member.id)) return;
      this.#retries.set(member.id, new Retry(this.env, this.config, ["redial", member.id], { soon: false }));
    } else {
      this.#retries.get(member.id)?.stop();
      this.#retries.delete(member.id);
    }
  }

  /** Records an independent confirmation, and gossips it if it shortens the suspicion. */
  #confirm(update: MemberUpdate): void {
    if (update.state !== "suspect" || update.by === undefined || update.id === this.self) return;
    const member = this.members.get(update.id);
    if (member?.state !== "suspect" || member.incarnation !== update.incarnation) return;
    if (this.suspicions.accuse(update.id, update.by)) this.gossip.spread(update);
  }

  #maybeProbeSuspect(member: Member, update: MemberUpdate): void {
    if (update.by === this.self) return;
    const probability = Math.min(1, CONFIRMATION_PROBES / Math.max(1, this.members.liveCount - 2));
    if (this.env.random.float() < probability) this.probe(member);
  }

  /**
   * Handles the timer `last_call`, shortly before a suspicion expires. Queries a few members in case the refutation was
   * lost, and sometimes probes the suspect.
   */
  lastCall(id: NodeId): void {
    const member = this.members.get(id);
    if (member?.state !== "suspect" || this.#leaving) return;
    // Omit `by`, so that the query does not count as a confirmation.
    const accusation: MemberUpdate = { id, incarnation: member.incarnation, state: "suspect" };
    const recipients = this.members.sample(
      LAST_CALL_FANOUT,
      this.env.random,
      (other) => other.id !== id && isOtherLive(other, this.self),
    );
    for (const { id, metadata } of recipients) {
      this.env.emit({
        kind: "send",
        to: { id, address: metadata!.address },
        channel: "packet",
        message: { kind: "gossip", updates: [accusation] },
      });
    }
    if (this.env.random.float() < LAST_CALL_PROBES / this.members.liveCount) this.probe(member);
  }

  /** Handles the timer `suspicion_end`. */
  declareDead(id: NodeId): void {
    this.suspicions.clear(id);
    const member = this.members.get(id);
    if (this.#leaving || member === undefined || member.state !== "suspect") return;
    this.#apply({ id, incarnation: member.incarnation, state: "dead", by: this.self }, { spread: true });
  }

  /** Handles the timer `redial`. Returns the dead member's destination, or undefined if it should not be dialed. */
  nextRedial(id: NodeId): Destination | undefined {
    this.#retries.get(id)?.scheduleNext();
    const address = this.members.get(id)?.metadata?.address;
    return address === undefined || this.#leaving ? undefined : { id, address };
  }

  #refute({ incarnation, state, by }: MemberUpdate): void {
    if (state === "suspect" || state === "dead") this.health.recordFailure();
    const refuted = this.#ownUpdate({ incarnation: incarnation + 1, state: "alive" });
    this.members.apply(refuted, this.env.now.monotonicMs);
    this.gossip.spread(refuted);
    this.env.log("debug", "Refuted an update about this server", { state, by, incarnation });
    this.observer.memberChanged(this.own, "alive");
  }
}

/**
 * Checks whether an update lacks the metadata that is needed to list a new member: its cluster and its address. A removal
 * needs neither. If the member belongs to this cluster, the next exchange of member lists brings its metadata.
 */
function isAnonymous({ metadata, state }: MemberUpdate): boolean {
  return metadata === undefined && state !== "left";
}
