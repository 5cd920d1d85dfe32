import { createHash } from "node:crypto";
import {
  type Accounts,
  type AccountsConfig,
  createAccounts,
  OPERATOR,
  type Passwords,
  type Principal,
} from "../../../src/model/accounts/mod.ts";
import { systemEntropy } from "../../../src/base/mod.ts";
import type { DatabaseCheck } from "../../../src/cluster/node/mod.ts";
import { createResources, type Resources } from "../../../src/model/resources/mod.ts";
import { MemoryNode } from "../../fakes/memory_node.ts";
import { silentLog } from "../../fakes/silent_log.ts";
import { VirtualClock } from "../../fakes/virtual_clock.ts";

/** The account services on a memory node, with a virtual clock and a temporary data directory. */
export interface AccountsFixture extends AsyncDisposable {
  readonly accounts: Accounts;
  readonly resources: Resources;
  readonly node: MemoryNode;
  readonly clock: VirtualClock;
  readonly log: ReturnType<typeof silentLog>;
  readonly dataDir: string;
  /** Reports an empty, healthy database. */
  readonly check: () => Promise<DatabaseCheck>;
  /** Creates a user as the operator, with the password `PASSWORD`. */
  user(username: string, more?: Record<string, unknown>): Promise<string>;
  role(name: string, permissions: number[]): Promise<string>;
  group(name: string): Promise<string>;
  /** Signs a user in and returns the session token and principal. */
  signIn(username: string): Promise<{ readonly sessionToken: string; readonly principal: Principal }>;
}

/** A fast, insecure password hash for tests that do not depend on scrypt. */
const quickPasswords: Passwords = {
  hash: (password) => Promise.resolve(`$scrypt-not$${quickHash(password)}`),
  verify: (password, stored) => Promise.resolve(stored === `$scrypt-not$${quickHash(password)}`),
};

function quickHash(password: string): string {
  return createHash("sha256").update(password).digest("hex");
}

export const PASSWORD = "correct horse";
export const CALLER = { ip: "192.0.2.7", userAgent: "test" } as const;

export async function accountsFixture(
  { config, ready = true, scrypt = false, zone = "au" }: {
    config?: Partial<AccountsConfig>;
    ready?: boolean;
    scrypt?: boolean;
    zone?: string;
  } = {},
): Promise<AccountsFixture> {
  const dataDir = await Deno.makeTempDir({ prefix: "knot-accounts-" });
  const clock = new VirtualClock();
  const node = new MemoryNode(clock, { ready });
  const log = silentLog();
  const accounts = createAccounts({
    node,
    clock,
    entropy: systemEntropy,
    log,
    config: {
      dataDir,
      url: "http://127.0.0.1:3000/",
      encrypt: "",
      timezone: "Europe/Zurich",
      ipRateLimiting: true,
      totp: { enabled: false, window: 1, issuer: "Knot" },
      ...config,
    },
    passwords: scrypt ? undefined : quickPasswords,
  });
  const deps = { node, clock, entropy: systemEntropy, accounts, zone, timezone: "Europe/Zurich", log };
  const resources = createResources(deps);
  const idOf = (outcome: { readonly kind: string; readonly id?: string }) => {
    if (outcome.kind !== "created") throw new Error(JSON.stringify(outcome));
    return outcome.id!;
  };
  return {
    accounts,
    resources,
    node,
    clock,
    log,
    dataDir,
    check: () => Promise.resolve({ rows: 0, counts: {}, setAsideCount: 0, problemCount: 0, problems: [] }),
    async user(username, more = {}) {
      const input = { username, email: `${username}@example.com`, password: PASSWORD, ...more };
      return idOf(await resources.users.create(OPERATOR, input));
    },
    role: async (name, permissions) => idOf(await resources.roles.create(OPERATOR, { name, permissions })),
    group: async (name) => idOf(await resources.groups.create(OPERATOR, { name })),
    async signIn(username) {
      const outcome = await accounts.signIn.signIn({ email: `${username}@example.com`, password: PASSWORD }, CALLER);
      if (outcome.kind !== "signed_in") throw new Error(JSON.stringify(outcome));
      const { sessionToken } = outcome;
      return { sessionToken, principal: accounts.authenticator.authenticate({ sessionToken, ...CALLER })! };
    },
    async [Symbol.asyncDispose]() {
      resources.close();
      await accounts.close();
      await Deno.remove(dataDir, { recursive: true });
    },
  };
}
