import { type Admin, localAdmin, type StoreCheck } from "../ops/admin/mod.ts";
import { configureLog, logger, systemClock as clock, systemEntropy as entropy } from "../base/mod.ts";
import type { KnotConfig } from "../config/mod.ts";
import { openServerIdentity } from "../cluster/node/mod.ts";
import { checkDatabaseFile, DATABASE_FILE, openKvStore } from "../cluster/storage/mod.ts";
import { backUp } from "./backups.ts";
import { openNode } from "./cluster.ts";
import { checkStore } from "./secrets.ts";
import { openServices } from "./services.ts";

/** Admin access to the store of a stopped server. */
export interface OfflineAdmin extends AsyncDisposable {
  readonly admin: Admin;
}

/**
 * Opens a stopped server's data directory for administration. Changes replicate at the next start.
 *
 * @throws {Error} if the store cannot be opened
 */
export async function openOffline(config: KnotConfig): Promise<OfflineAdmin> {
  await configureLog({ level: "warn", format: config.log.format });
  await using stack = new AsyncDisposableStack();
  const store = stack.use(await openKvStore({ dataDir: config.server.dataDir, log: logger("storage"), clock }));
  const { url } = config.server;
  const identity = await openServerIdentity(store, { entropy, wallMs: clock.wallMs() });
  const node = await openNode(config, { store, identity, cluster: undefined, url });
  await node.start();
  stack.defer(() => node.stop());
  const { accounts, resources } = openServices(config, { node, url, store }, stack);
  const rest = stack.move();
  return {
    admin: localAdmin({ node, accounts, resources, check: () => checkStore(config, store) }),
    [Symbol.asyncDispose]: () => rest.disposeAsync(),
  };
}

/**
 * Checks a stopped server's database without modifying it.
 *
 * @returns file-level `faults`, and the row `check` if the rows are readable
 * @throws {Error} if the file cannot be read at all
 */
export async function checkOffline(config: KnotConfig): Promise<{ faults: string[]; check?: StoreCheck }> {
  const { dataDir } = config.server;
  await configureLog({ level: "warn", format: config.log.format });
  await using store = await openKvStore({ dataDir, readOnly: true, log: logger("storage"), clock });
  const faults = checkDatabaseFile(`${dataDir}/${DATABASE_FILE}`);
  try {
    return { faults, check: await checkStore(config, store) };
  } catch (error) {
    return { faults: [...faults, (error as Error).message] };
  }
}

/** Streams a backup of a stopped server. @throws {Error} if the database cannot be opened */
export async function* backUpOffline(config: KnotConfig): AsyncGenerator<Uint8Array> {
  await configureLog({ level: "warn", format: config.log.format });
  await using store = await openKvStore({
    dataDir: config.server.dataDir,
    readOnly: true,
    log: logger("storage"),
    clock,
  });
  yield* backUp(config, store);
}
