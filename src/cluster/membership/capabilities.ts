/** Named features that a member supports. Code checks these instead of version numbers. */

const SINCE_0_3 = { release: "0.3", protocol: 3 } as const;
const SINCE_0_4 = { release: "0.4", protocol: 4 } as const;
const SINCE_0_5 = { release: "0.5", protocol: 5 } as const;

/** The first protocol whose members announce their capabilities. */
export const CAPABILITIES_PROTOCOL = 4;

/** The capabilities of this build, with the release that introduced each. The names are part of the wire format. */
const CAPABILITIES = {
  /** Announces and forwards `NodeMetadata.services`. */
  member_services: SINCE_0_3,
  /** Acknowledges bulk data, so that the sender can pace it. */
  pacing: SINCE_0_3,
  links: SINCE_0_3,
  moves: SINCE_0_3,
  /** Verifies moves by path, and keeps a move's source until a live host confirms that it uses the copy. */
  verified_moves: SINCE_0_4,
  transfers: SINCE_0_3,
  schedulers: SINCE_0_3,
  repositories: SINCE_0_3,
  sso: SINCE_0_3,
  /** Resumes links after an outage, and gives bulk streams their own connections. */
  link_lanes: SINCE_0_4,
  /** Proves its membership to clients, which can then fail over to it. */
  member_proof: SINCE_0_4,
  /** Runs the session daemon, and relays resumable streams. */
  sessions: SINCE_0_4,
  /** Takes snapshots, and never starts a fork without its files. */
  snapshots: SINCE_0_4,
  /** Updates stopped spaces, and enforces a template's `require_update`. */
  rollouts: SINCE_0_4,
  /** Enforces the maximum age of a single sign-on. */
  sign_in_age: SINCE_0_4,
  /** Places no space on a cordoned server, and takes part in drains. */
  cordon: SINCE_0_4,
  /** Announces digests of its cluster-wide settings, and of its `server.encrypt` keys. */
  compared_settings: SINCE_0_5,
  /** Keeps earlier versions of templates, variables, roles and groups, and answers queries for them. */
  history: SINCE_0_5,
  /** Forks a space on its own host by copying its volumes. */
  local_forks: SINCE_0_5,
  /** Cancels the restores, snapshots and setups of its spaces on request. */
  cancellation: SINCE_0_5,
  /** Searches and deletes snapshots, and leaves excluded paths out of them. */
  snapshot_deletion: SINCE_0_5,
  /** Builds and uses prebuilds, and neither moves nor transfers them. */
  prebuilds: SINCE_0_5,
  /** Delivers personal secrets to its spaces. */
  personal_secrets: SINCE_0_5,
  /** Mounts a volume at the home directory of a dev container's runner. */
  runner_home: SINCE_0_5,
  /** Enforces `egress`. While any record has a restriction, a server without this capability is not admitted. */
  egress: SINCE_0_5,
} as const;

/** The name of a feature that older members lack. */
export type Capability = keyof typeof CAPABILITIES;

/** The capabilities that this build announces. The older ones follow from its protocol version. */
export const ANNOUNCED_CAPABILITIES: readonly string[] = Object.entries(CAPABILITIES)
  .filter(([, { protocol }]) => protocol >= CAPABILITIES_PROTOCOL)
  .map(([name]) => name);

/**
 * Checks a member's metadata for a capability. Older servers announce none, and strip the list when they forward
 * metadata; the protocol version then decides.
 */
export function hasCapability(
  metadata: { readonly protocolMax: number; readonly capabilities?: readonly string[] } | undefined,
  capability: Capability,
): boolean {
  if (metadata === undefined) return false;
  const { protocol } = CAPABILITIES[capability];
  if (metadata.capabilities && protocol >= CAPABILITIES_PROTOCOL) return metadata.capabilities.includes(capability);
  return metadata.protocolMax >= protocol;
}

/** Returns the first release that has a capability, such as "0.3". */
export function firstReleaseWith(capability: Capability): string {
  return CAPABILITIES[capability].release;
}
