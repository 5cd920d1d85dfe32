import { isUrlAddress } from "../../base/mod.ts";
import { type Destination, isLive, type Member, type Membership, type NodeId, type Status } from "../membership/mod.ts";
import type { ClusterEnv } from "./effect.ts";
import { DISK_UNWRITABLE, type Finding } from "./problem_kinds.ts";

/** Offset at which a clock is reported as skewed. NTP keeps clocks much closer. */
const CLOCK_SKEWED_MS = 2_000;
/** Offset below which a skewed clock counts as synchronized again. The hysteresis prevents flapping. */
const CLOCK_SYNCED_MS = 1_000;
/** A connection failure is reported only if it recurs after this delay, because the member may just have crashed. */
const CONFIRM_FAILURE_MS = 5_000;
/** Interval between checks of the advertised address of a member that responds only over streams. */
const ADDRESS_CHECK_INTERVAL_MS = 300_000;
/** Interval between attempts to connect to an unreachable member, which no other traffic may trigger. */
const RETRY_MS = 30_000;
/** Time for a TCP check: the handshakes across the globe, plus one lost segment. */
export const STREAM_CHECK_MS = 3_000;

/** Time for which an impostor is shown after its last attempt. Servers redial every minute. */
const IMPOSTOR_SHOWN_MS = 600_000;

interface Unreachable {
  readonly sinceMs: number;
  reason: string;
  /** The failure was reported, because it persisted while the member was alive. */
  isReported: boolean;
  /** The member has opened a stream to this server. */
  hasInboundStream: boolean;
}

/** Tracks problems of live members and of the local clock, and logs when each starts and ends. */
export class Problems {
  readonly #unreachable = new Map<NodeId, Unreachable>();
  /** The last connection error of each member that has not responded since. */
  readonly #lastFailures = new Map<NodeId, string>();
  readonly #unwritable = new Set<NodeId>();
  /** TCP checks in progress, by member. */
  readonly #streamChecks = new Map<NodeId, { isResponding: boolean }>();
  readonly #addressTriedMs = new Map<NodeId, number>();
  /** Peers rejected for using a member's ID with a different key pair. */
  readonly #impostors = new Map<NodeId, { readonly address: string; readonly atMs: number }>();
  #clockAheadMs: number | undefined;

  constructor(
    private readonly self: NodeId,
    private readonly env: ClusterEnv,
    private readonly membership: Membership,
  ) {}

  /** Records a failure to open a stream. */
  failed({ id, address }: Destination, cause: string): void {
    const reason = cause.replace(/^Cannot connect to "[^"]*": /, "");
    const member = id === undefined ? this.membership.members.at(address) : this.membership.members.get(id);
    if (member === undefined || member.id === this.self || member.state === "left") return;
    this.#lastFailures.set(member.id, reason);
    if (!isLive(member.state)) return;
    if (this.#usesOtherTransport(member.id) && this.membership.contact(member.id).hasStream) return;
    const known = this.#unreachable.get(member.id);
    if (known === undefined) return void this.#markUnreachable(member.id, reason);
    known.reason = reason;
    const shouldReport = !known.isReported && member.state === "alive" &&
      this.env.now.monotonicMs - known.sinceMs >= CONFIRM_FAILURE_MS;
    if (shouldReport) this.#reportUnreachable(member, known);
  }

  /** Records a message from `id` over a stream. `address` is the dialed address, or the source of an inbound stream. */
  connected(id: NodeId, address: string): void {
    if (address === this.#addressOf(id) && this.#streamChecks.delete(id)) this.env.cancel("stream_check", id);
    const known = this.#unreachable.get(id);
    if (known === undefined) return;
    // An inbound stream does not show that the advertised address is reachable.
    if (address !== this.#addressOf(id) && !this.#usesOtherTransport(id)) {
      known.hasInboundStream = true;
      return;
    }
    this.#unreachable.delete(id);
    if (!known.isReported) return;
    this.env.log("info", "Connections to a member succeed again", { member: id, address: this.#addressOf(id) });
    this.env.emit({ kind: "status" });
  }

  /** Dials a member that responds only over streams, to distinguish blocked UDP from a wrong advertised address. */
  checkAddress(id: NodeId): void {
    const address = this.#addressOf(id);
    const nowMs = this.env.now.monotonicMs;
    if (address === undefined || this.#unreachable.has(id)) return;
    if (nowMs - (this.#addressTriedMs.get(id) ?? -Infinity) < ADDRESS_CHECK_INTERVAL_MS) return;
    this.#addressTriedMs.set(id, nowMs);
    this.#tryStream(address);
  }

  /** Tests the TCP port of every member that is probed over UDP, which an idle cluster never connects to. */
  checkStreams(): void {
    for (const { id, state, metadata } of this.membership.members.all()) {
      if (id === this.self || state !== "alive" || metadata === undefined || this.#streamChecks.has(id)) continue;
      if (this.membership.contact(id).path !== "packets") continue;
      this.#streamChecks.set(id, { isResponding: false });
      this.env.after(STREAM_CHECK_MS, "stream_check", id);
      this.#tryStream(metadata.address);
      this.membership.ping(id, "packet"); // Distinguishes a blocked port from a member that has just crashed.
    }
  }

  get isCheckingStreams(): boolean {
    return this.#streamChecks.size > 0;
  }

  /** Handles the timer `stream_check`. */
  streamCheckTimedOut(id: NodeId): void {
    const member = this.membership.members.get(id);
    const isResponding = this.#streamChecks.get(id)?.isResponding;
    this.#streamChecks.delete(id);
    if (!isResponding || member?.state !== "alive") return;
    const known = this.#unreachable.get(id) ??
      this.#markUnreachable(id, `no response over TCP within ${STREAM_CHECK_MS / 1_000} s`);
    if (!known.isReported) this.#reportUnreachable(member, known);
  }

  /** Handles a status report from `id`. */
  statusReceived(id: NodeId, status: Pick<Status, "diskRefuses">): void {
    this.#lastFailures.delete(id);
    if (this.#streamChecks.has(id)) this.#streamChecks.set(id, { isResponding: true });
    const isUnwritable = status.diskRefuses === true;
    if (isUnwritable !== this.#unwritable.has(id)) {
      if (isUnwritable) this.#unwritable.add(id);
      else this.#unwritable.delete(id);
      this.env.log(
        isUnwritable ? "warn" : "info",
        isUnwritable ? "A member's disk is not writable" : "A member's disk is writable again",
        {
          member: id,
          address: this.#addressOf(id),
        },
      );
      this.env.emit({ kind: "status" });
    }
    const offset = this.membership.contact(id).clockOffsetMs ?? 0;
    if (this.#clockAheadMs !== undefined || Math.abs(offset) >= CLOCK_SKEWED_MS) this.#checkClock();
  }

  /** Clears the problems of a member that is down, except for its last connection error. */
  forget(id: NodeId): void {
    if ((this.membership.members.get(id)?.state ?? "left") === "left") this.#lastFailures.delete(id);
    this.#unreachable.delete(id);
    this.#unwritable.delete(id);
    this.#addressTriedMs.delete(id);
    if (this.#clockAheadMs !== undefined) this.#checkClock();
  }

  /** Records that a peer at `address` uses a member's ID with a different key pair. */
  recordImpostor(id: NodeId, address: string): void {
    const shouldReport = this.#impostorAddress(id) === undefined;
    this.#impostors.set(id, { address, atMs: this.env.now.monotonicMs });
    if (shouldReport) this.env.emit({ kind: "status" });
  }

  /** Returns the address of the server that recently used this member's ID, if any. */
  #impostorAddress(id: NodeId): string | undefined {
    const impostor = this.#impostors.get(id);
    return impostor && this.env.now.monotonicMs - impostor.atMs <= IMPOSTOR_SHOWN_MS ? impostor.address : undefined;
  }

  /** Checks whether a member is alive but has no stream in either direction. */
  isUnreachable(id: NodeId): boolean {
    const known = this.#unreachable.get(id);
    return known?.isReported === true && !known.hasInboundStream;
  }

  /** Returns the last connection error for a member, if any. */
  lastFailure(id: NodeId): string | undefined {
    return this.#lastFailures.get(id);
  }

  /** Lists the problems of a member, which may be this server. */
  of(id: NodeId): Finding[] {
    const findings: Finding[] = [];
    const impostor = this.#impostorAddress(id);
    if (impostor !== undefined) {
      const detail = `another server, at ${impostor}, uses its ID with a different key pair and is rejected`;
      findings.push({ code: "duplicate_id", detail });
    }
    if (!isLive(this.membership.members.get(id)!.state)) return findings;
    const unreachable = this.#unreachable.get(id);
    if (unreachable?.isReported) {
      findings.push({ code: "connection_failed", detail: `connection failed: ${unreachable.reason}` });
    }
    if (this.#unwritable.has(id)) findings.push(DISK_UNWRITABLE);
    const skew = this.#clockSkewOf(id);
    if (skew !== undefined) findings.push({ code: "clock_skew", detail: `its clock is ${skew}` });
    return findings;
  }

  #clockSkewOf(id: NodeId): string | undefined {
    if (this.#clockAheadMs !== undefined) { // The local clock is skewed, so all other clocks only appear to be.
      return id === this.self ? `${formatOffset(this.#clockAheadMs)} the other servers'` : undefined;
    }
    const aheadMs = this.membership.contact(id).clockOffsetMs ?? 0;
    return Math.abs(aheadMs) >= CLOCK_SKEWED_MS ? `${formatOffset(aheadMs)} ours` : undefined;
  }

  /** Handles the timer `member` by retrying the connection. */
  retry(id: NodeId): void {
    const address = this.#addressOf(id);
    if (!this.#unreachable.has(id) || address === undefined) return;
    this.env.after(RETRY_MS, "member", id);
    this.#tryStream(address);
  }

  #markUnreachable(id: NodeId, reason: string): Unreachable {
    const unreachable = { sinceMs: this.env.now.monotonicMs, reason, isReported: false, hasInboundStream: false };
    this.#unreachable.set(id, unreachable);
    this.env.after(CONFIRM_FAILURE_MS, "member", id);
    return unreachable;
  }

  /** Sends a request by address. Sending by ID could reuse an inbound stream, which would not test the address. */
  #tryStream(address: string): void {
    this.env.emit({
      kind: "send",
      to: { address },
      channel: "stream",
      message: { kind: "views_req", request: 0 },
    });
  }

  #reportUnreachable({ id, metadata }: Member, known: Unreachable): void {
    known.isReported = true;
    this.env.log("warn", "Connections to a live member fail: check its advertised address and TCP firewall rules", {
      member: id,
      address: metadata?.address,
      reason: known.reason,
    });
    this.env.emit({ kind: "status" });
  }

  /** Marks the local clock as skewed if it differs from a majority of servers in the same direction. */
  #checkClock(): void {
    const wasSkewed = this.#clockAheadMs !== undefined;
    const aheadMs = this.#offsetFromMajority(wasSkewed ? CLOCK_SYNCED_MS : CLOCK_SKEWED_MS);
    this.#clockAheadMs = aheadMs;
    if ((aheadMs !== undefined) === wasSkewed) return;
    if (aheadMs === undefined) this.env.log("info", "This server's clock is in sync again", {});
    else {
      this.env.log("warn", "This server's clock is wrong: enable time synchronization (NTP)", {
        clock: `${formatOffset(aheadMs)} the others'`,
      });
    }
    this.env.emit({ kind: "status" });
  }

  /** Returns the local clock's median lead over the clocks it disagrees with, if those are a majority. */
  #offsetFromMajority(thresholdMs: number): number | undefined {
    let live = 0;
    const ahead: number[] = [];
    const behind: number[] = [];
    for (const { id, state } of this.membership.members.all()) {
      if (!isLive(state)) continue;
      live++;
      const aheadMs = id === this.self ? 0 : -(this.membership.contact(id).clockOffsetMs ?? 0);
      if (aheadMs >= thresholdMs) ahead.push(aheadMs);
      else if (-aheadMs >= thresholdMs) behind.push(aheadMs);
    }
    const largerGroup = ahead.length > behind.length ? ahead : behind;
    if (largerGroup.length * 2 <= live) return undefined;
    return largerGroup.sort((a, b) => a - b)[Math.floor(largerGroup.length / 2)];
  }

  /** Between such servers, a firewall commonly lets only one of them dial, which is enough. */
  #usesOtherTransport(id: NodeId): boolean {
    return isUrlAddress(this.#addressOf(id)) !== isUrlAddress(this.#addressOf(this.self));
  }

  #addressOf(id: NodeId): string | undefined {
    return this.membership.members.get(id)?.metadata?.address;
  }
}

/** Formats a clock offset, such as `5 s ahead of` or `3 min behind`. */
function formatOffset(aheadMs: number): string {
  const seconds = Math.round(Math.abs(aheadMs) / 1_000);
  const amount = seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
  return aheadMs > 0 ? `${amount} ahead of` : `${amount} behind`;
}
