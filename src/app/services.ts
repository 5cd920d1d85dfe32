import { type Accounts, createAccounts } from "../model/accounts/mod.ts";
import { logger, systemClock as clock, systemEntropy as entropy } from "../base/mod.ts";
import { clusterMode, type KnotConfig } from "../config/mod.ts";
import type { Links } from "../cluster/links/mod.ts";
import { AuditRows, type ClusterNode } from "../cluster/node/mod.ts";
import { createResources, type Resources } from "../model/resources/mod.ts";
import type { RecordStore } from "../cluster/storage/mod.ts";

/** The components that spaces and routes are built on. */
export interface CoreServices {
  readonly node: ClusterNode;
  readonly links: Links;
  readonly accounts: Accounts;
  readonly resources: Resources;
  /** The server's public URL. */
  readonly url: string;
}

/** Creates accounts and resources, which close with `stack`. */
export function openServices(
  config: KnotConfig,
  { node, url, store }: { node: ClusterNode; url: string; store: RecordStore },
  stack: AsyncDisposableStack,
): Pick<CoreServices, "accounts" | "resources"> {
  const { dataDir, encrypt, encryptPrevious, authIpRateLimiting, totp, oidc, zone, timezone, auditRetentionDays } =
    config.server;
  const encryption = { encrypt, encryptPrevious, isOffline: clusterMode(config) !== "off" && !node.status().clustered };
  const accounts = createAccounts({
    node,
    clock,
    entropy,
    log: logger("accounts"),
    config: { dataDir, url, ...encryption, timezone, ipRateLimiting: authIpRateLimiting, totp, oidc },
    audit: { store: new AuditRows(store), zone, retentionDays: auditRetentionDays },
  });
  const resources = createResources({ node, clock, entropy, accounts, zone, timezone, log: logger("resources") });
  stack.defer(() => accounts.close());
  stack.defer(() => resources.close());
  return { accounts, resources };
}
