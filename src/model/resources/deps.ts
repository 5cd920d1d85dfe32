import type { Accounts } from "../accounts/mod.ts";
import type { Clock, Entropy } from "../../base/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import type { YamlReader } from "../templates/mod.ts";
import type { IdempotentCreator } from "./idempotent_creator.ts";
import type { LostEdits } from "./lost_edits.ts";

/** Dependencies of the resource collections. */
export interface ResourceDeps {
  readonly node: Node;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly accounts: Accounts;
  readonly creations: IdempotentCreator;
  readonly lostEdits: LostEdits;
  /** Parses large documents off the main thread. */
  readonly yaml: YamlReader;
  /** This server's zone. Only managers see templates of other zones. */
  readonly zone: string;
  /** Default IANA time zone for new users. */
  readonly timezone: string;
}
