import { type Accounts, activeAdmins } from "../accounts/mod.ts";
import { BoundedMap, type Clock, type Logger } from "../../base/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import type { Kind } from "./definition.ts";

/** Maximum remembered conflicts. An evicted one may be logged again. */
const LOGGED_MAX = 1_000;

/** Debounce delay after a user record changes. */
const DEBOUNCE_MS = 1_000;

/** Logs name conflicts and the loss of the last admin after a partition heals. Returns a stop function. */
export function watchConflicts(
  { node, accounts, clock, log, kinds }: {
    node: Node;
    accounts: Accounts;
    clock: Clock;
    log: Logger;
    kinds: readonly Kind[];
  },
): () => void {
  const logged = new BoundedMap<string, true>(LOGGED_MAX);
  let cancelCheck: (() => void) | undefined;
  let hadAdmin = true;
  const checkForAdmin = () => {
    cancelCheck = undefined;
    const hasAdmin = activeAdmins(node, accounts.members).length > 0 || node.status().readiness.kind !== "ready";
    if (hadAdmin && !hasAdmin) {
      log.error("No active administrator remains: create one with knot admin create-user NAME EMAIL --admin");
    }
    hadAdmin = hasAdmin;
  };
  const unsubscribe = node.onChange(({ kind, id }) => {
    if (kind === "user") cancelCheck ??= clock.after(DEBOUNCE_MS, checkForAdmin);
    const definition = kinds.find(({ records: [shared] }) => shared === kind);
    if (definition === undefined) return;
    if (!node.inConflict(kind, id)) return void logged.delete(id);
    if (logged.peek(id)) return;
    logged.set(id, true);
    const { email, [definition.nameField]: name } = node.get(kind, id)?.fields ?? {};
    const message = `Name conflict: rename or delete the newer ${definition.one}`;
    log.warn(message, { id, name, email });
  });
  return () => {
    unsubscribe();
    cancelCheck?.();
  };
}
