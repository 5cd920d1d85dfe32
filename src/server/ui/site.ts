import type { Accounts, Principal } from "../../model/accounts/mod.ts";
import type { BoundedMap, Clock, Logger } from "../../base/mod.ts";
import type { Spaces } from "../../runtime/subsystem/mod.ts";
import type { Links } from "../../cluster/links/mod.ts";
import type { ForgetOutcome, Node } from "../../cluster/node/mod.ts";
import type { WebProxy } from "../proxy/mod.ts";
import type { Resources } from "../../model/resources/mod.ts";
import type { FactsReader } from "../../runtime/maintenance/mod.ts";
import type { BulkRun } from "./bulk_run.ts";
import type { Assets } from "./assets.ts";
import type { CliSources } from "./cli_downloads.ts";
import type { PeerViewWatch } from "./peer_view_watch.ts";
import type { SpaceProbes } from "./space_probes.ts";
import type { SingleSignOn } from "../../model/sso/mod.ts";

/** Dependencies of the web UI. */
export interface UiDeps {
  readonly node: Node;
  /** Absent if the routes are served without a network. */
  readonly links?: Links;
  readonly accounts: Accounts;
  readonly resources: Resources;
  /** Absent on a server without web ports. */
  readonly webProxy?: WebProxy;
  readonly spaces: Spaces;
  readonly serverFacts: Pick<FactsReader, "read">;
  /** Removes a dead member from the cluster. */
  readonly forgetMember: (nodeId: string) => ForgetOutcome;
  /** The knot version, shown in the menu footer. */
  readonly version: string;
  /** This server's zone. */
  readonly zone: string;
  /** The public URL, whose origin is trusted for CSRF checks. */
  readonly url: string;
  /** Absent unless single sign-on is configured. */
  readonly sso?: SingleSignOn;
  readonly cli?: CliSources;
  readonly clock: Clock;
  readonly log: Logger;
}

/** The context passed to every page. */
export interface Site extends UiDeps {
  readonly assets: Assets;
  readonly peerViews: PeerViewWatch;
  readonly probes: SpaceProbes;
  /** The latest bulk actions, by the ID in the address of their results. */
  readonly bulkRuns: BoundedMap<string, BulkRun>;
}

/** The Hono environment of authenticated pages. */
export interface SignedIn {
  Variables: {
    principal: Principal;
    /** Re-authenticates after reading a form, because permissions may have changed. */
    reauthorize: () => void;
  };
}
