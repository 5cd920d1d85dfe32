import type { Accounts, Principal } from "../accounts/mod.ts";
import type { Clock, Logger } from "../base/mod.ts";
import type { Spaces } from "../hosting/mod.ts";
import type { Links } from "../links/mod.ts";
import type { Node } from "../node/mod.ts";
import type { WebProxy } from "../proxy/mod.ts";
import type { Resources } from "../resources/mod.ts";

/** What the routes are built of. */
export interface ApiParts {
  readonly node: Node;
  /** Absent if the routes are served without a network. */
  readonly links?: Links;
  readonly accounts: Accounts;
  readonly resources: Resources;
  /** Absent on a server without web ports. */
  readonly webProxy?: WebProxy;
  readonly spaces: Spaces;
  /** Of this program. */
  readonly version: string;
  /** This server's zone. */
  readonly zone: string;
  /** `server.url`: cookies are Secure where it is https; its origin counts as our own behind a proxy. */
  readonly url: string;
  /** Absent unless scheduled backups are configured. */
  readonly backups?: { readonly lastSuccessMs: number };
  readonly clock: Clock;
  readonly log: Logger;
}

/** Hono's environment behind the gate. */
export interface SignedIn {
  Variables: {
    principal: Principal;
    /** After something was waited for: rights may be gone since. @throws {ApiError} where they are */
    admitAgain: () => void;
  };
}
