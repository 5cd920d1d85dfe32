import { logger, systemClock as clock, systemEntropy as entropy } from "../base/mod.ts";
import { checkDatabase, type ClusterNode } from "../cluster/node/mod.ts";
import type { RecordStore } from "../cluster/storage/mod.ts";
import type { KnotConfig } from "../config/mod.ts";
import { type Accounts, Keyring, type MapSealed, Resealer, SettingsWatch } from "../model/accounts/mod.ts";
import { countSecrets, type StoreCheck } from "../ops/admin/mod.ts";

/** Creates the resealer of a running or stopped server. */
export function openResealer({ node, accounts }: { node: ClusterNode; accounts: Accounts }): Resealer {
  const mapHistory: MapSealed = () => Promise.resolve();
  return new Resealer({ node, sealer: accounts.sealer, mapHistory });
}

/** Starts announcing this server's settings and taking part in reseals, until `stack` closes. */
export function startSettings(
  { server }: KnotConfig,
  { node, accounts }: { node: ClusterNode; accounts: Accounts },
  stack: AsyncDisposableStack,
): Resealer {
  const resealer = openResealer({ node, accounts });
  stack.use(
    new SettingsWatch({
      node,
      announce: (settings) => node.announce({ settings }),
      config: server,
      sealer: accounts.sealer,
      resealer,
      clock,
      entropy,
      log: logger("cluster"),
    }),
  );
  return resealer;
}

/** Verifies every row of a database, and counts what each configured key protects. */
export async function checkStore({ server }: KnotConfig, store: RecordStore): Promise<StoreCheck> {
  const check = await checkDatabase(store);
  return { ...check, secrets: await countSecrets(store, { keyring: new Keyring(server, entropy) }) };
}
