import type { CancelTimer, Clock, Entropy, Logger } from "../../../base/mod.ts";
import {
  type ClusterProblem,
  type MemberSettings,
  type Node,
  type NodeStatus,
  SETTINGS_PROBLEMS,
} from "../../../cluster/node/mod.ts";
import type { OidcConfig } from "../../../config/mod.ts";
import type { ClusterSealer } from "../secrets/cluster_sealer.ts";
import { ClusterSecret } from "../secrets/cluster_secret.ts";
import type { Resealer } from "../secrets/resealer.ts";
import { SEALED_KINDS } from "../secrets/sealed_fields.ts";
import { keyedDigest } from "../secrets/sealer.ts";

/** Every announcement is gossiped and stored by all members, so a burst of record changes yields only one. */
const ANNOUNCE_DELAY_MS = 500;

/** The OIDC settings that decide who may sign in, and with which groups and roles. The rest may differ by server. */
type OidcPolicy = Pick<
  OidcConfig,
  "issuer" | "groupsClaim" | "allowedGroups" | "groupMap" | "roleMap" | "defaultRoles" | "maxSignInAgeMs" | "ssoOnly"
>;

/** Dependencies of {@link SettingsWatch}. */
export interface SettingsWatchDeps {
  readonly node: Node;
  readonly announce: (settings: MemberSettings) => void;
  readonly config: { readonly totp: { readonly enabled: boolean }; readonly oidc: OidcPolicy };
  readonly sealer: ClusterSealer;
  readonly resealer: Resealer;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Logger;
}

/** Keeps this server's announced settings up to date, and logs when a problem with any member's settings starts or ends. */
export class SettingsWatch implements Disposable {
  readonly #deps: SettingsWatchDeps;
  readonly #subscriptions: ReadonlyArray<() => void>;
  #logged = new Map<string, ClusterProblem>();
  #cancelTimer: CancelTimer | undefined;

  constructor(deps: SettingsWatchDeps) {
    this.#deps = deps;
    const { node } = deps;
    this.#subscriptions = [
      node.onStatus(() => this.#refresh()),
      node.onChange(({ kind }) => {
        deps.resealer.recordChanged(kind);
        if (SEALED_KINDS.includes(kind)) this.#schedule();
      }),
    ];
    this.#refresh();
    this.#schedule();
  }

  [Symbol.dispose](): void {
    for (const unsubscribe of this.#subscriptions) unsubscribe();
    this.#cancelTimer?.();
  }

  #schedule(): void {
    const { clock, resealer, log } = this.#deps;
    this.#cancelTimer ??= clock.after(ANNOUNCE_DELAY_MS, () => {
      this.#cancelTimer = undefined;
      resealer.resealLocalSecrets()
        .catch((error) => log.error("Cannot re-encrypt this server's local variables and history", { error }))
        .then(() => this.#refresh());
    });
  }

  #refresh(): void {
    const status = this.#deps.node.status();
    this.#deps.announce(this.#settings(status));
    this.#logChanges(status.problems.filter(({ code }) => SETTINGS_PROBLEMS.includes(code)));
  }

  #settings({ clusterId, members }: NodeStatus): MemberSettings {
    const { config: { totp, oidc }, sealer, resealer } = this.#deps;
    // A server that cannot join announces its keys for its peers' cluster, so that they can show the difference.
    const cluster = clusterId ?? members.find(({ metadata }) => metadata?.clusterId)?.metadata?.clusterId;
    const secret = new ClusterSecret(this.#deps).keyFor("compared settings");
    return {
      totp: totp.enabled,
      ssoOnly: oidc.ssoOnly,
      keys: cluster === undefined ? [] : sealer.keyring.digests(cluster),
      unreadable: sealer.census.all("unreadable"),
      hasWrongKey: sealer.hasWrongKey,
      isResealed: resealer.isDone,
      oidc: secret && { secretId: keyedDigest(secret, "id"), digest: keyedDigest(secret, canonicalPolicy(oidc)) },
    };
  }

  #logChanges(problems: readonly ClusterProblem[]): void {
    const { log } = this.#deps;
    // A problem is not logged again when only a number in its detail changes.
    const keyOf = ({ code, nodeId, detail }: ClusterProblem) =>
      `${code} ${nodeId} ${code === "settings_differ" ? detail : ""}`;
    const current = new Map(problems.map((problem) => [keyOf(problem), problem]));
    for (const [key, { code, server, detail }] of this.#logged) {
      if (!current.has(key)) log.info("A problem with a server's settings has ended", { code, server, detail });
    }
    for (const [key, { code, nodeId, server, detail, remedy, severity }] of current) {
      if (this.#logged.has(key)) continue;
      const fields = { code, server, member: nodeId, detail, wayOut: remedy };
      log[severity === "error" ? "error" : "warn"]("A server's settings need attention", fields);
    }
    this.#logged = current;
  }
}

/** Serializes a policy so that the order of its lists makes no difference. */
function canonicalPolicy(policy: OidcPolicy): string {
  const { issuer, groupsClaim, maxSignInAgeMs, allowedGroups, groupMap, roleMap, defaultRoles } = policy;
  const lists = [allowedGroups, groupMap, roleMap, defaultRoles].map((list) => list.toSorted());
  return issuer === "" ? "" : JSON.stringify([issuer, groupsClaim, maxSignInAgeMs, lists]);
}
