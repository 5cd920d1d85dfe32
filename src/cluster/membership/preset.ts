/**
 * Parameters of SWIM and Lifeguard. One preset serves LAN and WAN, because deadlines adapt to each peer's round-trip
 * time.
 */
export interface MembershipConfig {
  /** Milliseconds between the starts of two probe rounds of one node. Detection time and idle traffic follow it. */
  readonly probePeriodMs: number;
  /**
   * Milliseconds without an ack before a probe round suspects its target; at most 0.6 of the period. `farPeerFactor`
   * extends it for distant peers.
   */
  readonly probeDeadlineMs: number;
  /** Minimum interval between direct pings within one round. */
  readonly directRetryMs: number;
  /** The deadline of a round is at least this many retransmission timeouts of the target. */
  readonly farPeerFactor: number;
  /** Number of members that probe indirectly in each of the two waves (k in SWIM §3.1). */
  readonly indirectHelpers: number;
  /** Suspicion lasts at least `suspicionFactor` × log10(members) periods, see {@link suspicionTimeoutMs}. */
  readonly suspicionFactor: number;
  /** Multiplier for the timeout of an unconfirmed suspicion (Lifeguard's β). */
  readonly suspicionMaxFactor: number;
  /** Independent confirmations that reduce the suspicion timeout to its minimum (Lifeguard's K). */
  readonly suspicionConfirmations: number;
  /** Each node retransmits an update `retransmitFactor` × log10(members + 1) times, rounded up (λ in SWIM §4.1). */
  readonly retransmitFactor: number;
  /** Interval between gossip rounds while updates are queued. */
  readonly gossipIntervalMs: number;
  /** Recipients per gossip round. */
  readonly gossipFanout: number;
  /** Initial interval between attempts to reach a dead member or a configured peer. */
  readonly retryFastMs: number;
  /** Interval between attempts after `retryFastForMs`. */
  readonly retrySlowMs: number;
  /** Duration of the initial retry phase. */
  readonly retryFastForMs: number;
  /** Greatest local health multiplier (Lifeguard's S). */
  readonly localHealthMax: number;
  /** Minimum interval between full member list exchanges with one peer whose digest differs. */
  readonly membersExchangeMs: number;
}

export const defaultMembershipConfig: MembershipConfig = {
  probePeriodMs: 1_000, // As in the SWIM paper.
  probeDeadlineMs: 580, // Fits six direct pings and two indirect waves on a 10 ms link. The maximum is 600.
  directRetryMs: 80, // Seven pings per deadline: at 20 % loss, one round in 1,000 depends on its helpers.
  farPeerFactor: 4, // Leaves time for retries, helpers and a late ack on a 300 ms link.
  indirectHelpers: 3, // memberlist's choice.
  suspicionFactor: 1.5, // A confirmed crash among 100 servers takes 4 s, which tolerates a few lost refutations.
  suspicionMaxFactor: 6, // Others probe a suspect immediately, so an unconfirmed suspicion is probably false.
  suspicionConfirmations: 3, // Lifeguard's choice.
  retransmitFactor: 4, // memberlist's choice.
  gossipIntervalMs: 100, // Four hops reach 1,000 nodes.
  gossipFanout: 4,
  retryFastMs: 5_000, // Finds a rebooted machine within seconds.
  retrySlowMs: 60_000, // A long outage costs one packet per minute.
  retryFastForMs: 600_000,
  localHealthMax: 8, // Lifeguard's S.
  membersExchangeMs: 1_000,
};
