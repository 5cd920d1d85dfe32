import { logger, systemClock as clock, systemEntropy as entropy } from "../base/mod.ts";
import { checkDatabase, type ClusterNode, HistoryTable } from "../cluster/node/mod.ts";
import type { RecordStore } from "../cluster/storage/mod.ts";
import type { KnotConfig } from "../config/mod.ts";
import { type Accounts, Keyring, SettingsWatch } from "../model/accounts/mod.ts";
import { countSecrets, type StoreCheck } from "../ops/admin/mod.ts";

/** Starts announcing this server's settings and taking part in reseals. */
export function watchSettings(
  { server: { totp, oidc } }: KnotConfig,
  { node, accounts: { sealer, resealer } }: { node: ClusterNode; accounts: Accounts },
): Disposable {
  return new SettingsWatch({
    node,
    announce: (settings) => node.announce({ settings }),
    config: { totp, oidc },
    sealer,
    resealer,
    clock,
    entropy,
    log: logger("cluster"),
  });
}

/** Verifies every row of a database, and counts what each configured key protects. */
export async function checkStore({ server }: KnotConfig, store: RecordStore): Promise<StoreCheck> {
  const check = await checkDatabase(store);
  const keyring = new Keyring(server, entropy), history = new HistoryTable(store, logger("storage"));
  return { ...check, secrets: await countSecrets(store, { keyring, history }) };
}
