/** What all problems with one code have in common. */
export interface ProblemKind {
  /** `error`: data or service is affected now. `warning`: the cluster works, but an operator should act. */
  readonly severity: "error" | "warning";
  /** The rest of a sentence that starts with the server's name. */
  readonly headline: string;
  readonly remedy: string;
}

/**
 * Every kind of cluster problem, by code. Scripts and alert rules match on the codes, so a code is never renamed.
 * docs/troubleshooting.md lists them.
 */
export const PROBLEM_KINDS = {
  member_dead: {
    severity: "error",
    headline: "is unreachable",
    remedy: 'Check that the host is up, then check its knot log. Remove a retired server with "knot cluster forget".',
  },
  member_suspect: {
    severity: "warning",
    headline: "is not responding",
    remedy: "Wait a few seconds: other servers are probing it to confirm the failure.",
  },
  member_replaced: {
    severity: "warning",
    headline: "is down, and another server uses its address",
    remedy: "If both servers are needed, give each its own server.cluster.advertise_addr.",
  },
  connection_failed: {
    severity: "warning",
    headline: "does not accept connections",
    remedy: "Open its cluster port for TCP, and check its server.cluster.advertise_addr.",
  },
  replication_stalled: {
    severity: "error",
    headline: "is not replicating with this server",
    remedy: "Repair the network path between the two servers. Until then, each may serve outdated records and " +
      'permissions. See "Replication stalls" in docs/troubleshooting.md.',
  },
  foreign_cluster: {
    severity: "error",
    headline: "is in contact with another cluster",
    remedy: "To keep the clusters apart, correct server.cluster.peers and give one of them a new key with " +
      '"knot cluster rotate-key". To join them, start each server of one cluster once with --adopt, which sets its ' +
      "data aside.",
  },
  outdated_server: {
    severity: "error",
    headline: "has rejected a server that cannot restrict outbound access",
    remedy: "Upgrade that server to knot 0.5 or later. It then joins automatically.",
  },
  duplicate_id: {
    severity: "warning",
    headline: "shares its ID with another server",
    remedy: "Restart the rejected server with an empty data directory.",
  },
  duplicate_address: {
    severity: "warning",
    headline: "shares its address with another server",
    remedy: "Give each server its own server.cluster.advertise_addr.",
  },
  clock_skew: {
    severity: "warning",
    headline: "has a wrong clock",
    remedy: "Enable time synchronization (NTP). The data needs no repair.",
  },
  disk_unwritable: {
    severity: "error",
    headline: "is read-only",
    remedy: "Free space or repair the disk. The server's log has the cause, and it recovers without a restart.",
  },
  disk_full: {
    severity: "warning",
    headline: "has a full disk",
    remedy: "Delete files or unused volumes, or move spaces to another server.",
  },
  snapshot_storage_unusable: {
    severity: "error",
    headline: "cannot use its snapshot storage",
    remedy: 'See "Troubleshooting" in docs/snapshot-storage.md. The server recovers without a restart.',
  },
  damaged_rows: {
    severity: "error",
    headline: "has corrupt rows in its database",
    remedy: 'Run "knot admin check" on the server, and see docs/troubleshooting.md.',
  },
  certificate_expiring: {
    severity: "warning",
    headline: "has a TLS certificate that expires soon",
    remedy: "Replace its certificate files, or check its log for ACME errors.",
  },
  certificate_expired: {
    severity: "error",
    headline: "has an expired TLS certificate",
    remedy: "Replace its certificate files, or check its log for ACME errors.",
  },
  wrong_encrypt_key: {
    severity: "error",
    headline: "has the wrong encryption key",
    remedy: "Set its server.encrypt to the original key, move its own key to server.encrypt_previous, restart it, " +
      'and run "knot admin reseal" there.',
  },
  unreadable_secrets: {
    severity: "error",
    headline: "cannot decrypt some secrets",
    remedy: 'Run "knot admin reseal" on a server that has their key in server.encrypt_previous, or replace them.',
  },
  settings_differ: {
    severity: "warning",
    headline: "has different settings",
    remedy:
      'Use one value on every server, and restart those that you change. A server that is down counts until "knot ' +
      'cluster forget" removes it.',
  },
  duplicate_url: {
    severity: "warning",
    headline: "shares its URL with another server",
    remedy: "Give each server its own server.url.",
  },
  loopback_url: {
    severity: "warning",
    headline: "has a URL that other hosts cannot reach",
    remedy: "Set its server.url to the address at which users reach it.",
  },
} as const satisfies Record<string, ProblemKind>;

/** The stable identifier of a kind of problem. */
export type ProblemCode = keyof typeof PROBLEM_KINDS;

/**
 * One problem that a check found on a member.
 *
 * @example
 * const finding: Finding = { code: "clock_skew", detail: "its clock is 5 s ahead of ours" };
 */
export interface Finding {
  readonly code: ProblemCode;
  /** The actual values, as a clause in which "it" is the member. The member's row in a table shows only this. */
  readonly detail?: string;
}

/** A server finds this about its own disk, and its peers learn it from its status. */
export const DISK_UNWRITABLE: Finding = {
  code: "disk_unwritable",
  detail: "its disk is full, failing or not responding",
};
