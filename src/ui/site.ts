import type { Accounts, Principal } from "../accounts/mod.ts";
import type { Clock, Logger } from "../base/mod.ts";
import type { Spaces } from "../hosting/mod.ts";
import type { Links } from "../links/mod.ts";
import type { Node } from "../node/mod.ts";
import type { WebProxy } from "../proxy/mod.ts";
import type { Resources } from "../resources/mod.ts";
import type { Assets } from "./assets.ts";
import type { PeerViewWatch } from "./peer_view_watch.ts";
import type { SpaceProbes } from "./space_probes.ts";
import type { SingleSignOn } from "../sso/mod.ts";

/** What the pages are built of. */
export interface UiParts {
  readonly node: Node;
  /** Absent if the routes are served without a network. */
  readonly links?: Links;
  readonly accounts: Accounts;
  readonly resources: Resources;
  /** Absent on a server without web ports. */
  readonly webProxy?: WebProxy;
  readonly spaces: Spaces;
  /** Of this program, as shown in the footer of the menu. */
  readonly version: string;
  /** This server's zone. */
  readonly zone: string;
  /** `server.url`: where people reach this server; its origin counts as our own behind a proxy. */
  readonly url: string;
  /** Absent unless single sign-on is configured. */
  readonly sso?: SingleSignOn;
  readonly clock: Clock;
  readonly log: Logger;
}

/** The parts and the loaded static files: what every page gets. */
export interface Site extends UiParts {
  readonly assets: Assets;
  readonly peerViews: PeerViewWatch;
  readonly probes: SpaceProbes;
}

/** Hono's environment on pages behind the sign-in. */
export interface SignedIn {
  Variables: {
    principal: Principal;
    /** After a form was waited for: rights may be gone since. */
    admitAgain: () => void;
  };
}
