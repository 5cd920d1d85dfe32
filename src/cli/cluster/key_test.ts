import assert from "node:assert/strict";
import type { Admin } from "../../ops/admin/mod.ts";
import type { AdminConnector } from "../admin/connection.ts";
import { runIn } from "../run_fixture.ts";

/** Creates a connector with a stub admin. */
function connector(admin: Partial<Admin>): AdminConnector {
  const connection = { admin: admin as Admin, [Symbol.asyncDispose]: () => Promise.resolve() };
  return { connect: () => Promise.resolve(connection) } as unknown as AdminConnector;
}

Deno.test("knot cluster rotate-key lists the servers that received the key and those still pending", async () => {
  const keys: string[] = [];
  let checks = 0;
  const admin = connector({
    changeClusterKey(key) {
      keys.push(key);
      return Promise.resolve({ kind: "changed", clusterKeyId: "new" });
    },
    members: () => {
      const gbHas = ++checks > 1;
      const members = [["au", "alive", "new"], ["gb", "alive", gbHas ? "new" : "old"], ["us", "dead", "old"]]
        .map(([label, state, clusterKeyId]) => ({ id: label, label, state, metadata: { clusterKeyId } }));
      return Promise.resolve({ members } as unknown as Awaited<ReturnType<Admin["members"]>>);
    },
  });
  const { code, stdout } = await runIn({ admin }, "cluster", "rotate-key");
  assert.equal(code, 0);
  assert.match(keys[0], /^[A-Za-z0-9]{32}$/);
  assert.deepEqual(stdout.trim().split("\n"), [
    "au has the new key",
    "gb has the new key",
    "us is dead and will receive the new key when it reconnects",
    'Rotated the cluster key. Set server.cluster.key on each server to the output of "knot cluster key"',
  ]);
  assert.ok(!stdout.includes(keys[0]), "the key is printed only on request");
});

Deno.test("knot cluster key prints only the key", async () => {
  const admin = connector({ clusterKey: () => Promise.resolve({ kind: "key", key: "k".repeat(32) }) });
  assert.equal((await runIn({ admin }, "cluster", "key")).stdout, `${"k".repeat(32)}\n`);
});

Deno.test("knot cluster forget --stolen rotates the key and lists the exposed secrets", async () => {
  const calls: unknown[] = [];
  const admin = connector({
    previewRemoval: () => Promise.resolve({ kind: "failed", reason: "No single server has this name" }),
    removeStolen({ key, ...options }) {
      calls.push(options);
      assert.match(key, /^[A-Za-z0-9]{32}$/);
      const exposure = {
        passwords: 12,
        oneTimeCodes: 3,
        servicePasswords: 0,
        gitSecrets: 5,
        personalSecrets: 6,
        snapshotPasswords: 4,
        variables: ["db", "smtp"],
      };
      const removed = { kind: "removed", nodeId: "n1", address: "a:3100", exposure } as const;
      return Promise.resolve(options.endSessions ? { ...removed, endedSessions: 40 } : removed);
    },
  });
  const { stdout } = await runIn({ admin }, "cluster", "forget", "gb", "--stolen");
  for (
    const line of [
      /Removed a:3100, id n1/,
      /12 password hashes/,
      /3 TOTP/,
      /5 Git keys/,
      /6 personal secrets/,
      /4 snapshot passwords/,
      /new backup/,
      /2 template variables: db, smtp/,
    ]
  ) {
    assert.match(stdout, line);
  }
  assert.ok(!stdout.includes("service passwords"));
  assert.match((await runIn({ admin }, "cluster", "forget", "gb", "--stolen", "--end-sessions")).stdout, /Revoked 40/);
  assert.deepEqual(calls, [{ member: "gb", endSessions: false }, { member: "gb", endSessions: true }]);
  assert.equal((await runIn({ admin }, "cluster", "forget", "gb", "--end-sessions")).code, 1);
});
