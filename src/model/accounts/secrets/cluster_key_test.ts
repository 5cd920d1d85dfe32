import assert from "node:assert/strict";
import { type Logger, silentLogger, systemClock, systemEntropy } from "../../../base/mod.ts";
import { MemoryNode } from "../../../../tests/fakes/memory_node.ts";
import { memberStatus } from "../../../../tests/support/in_process/ui_fixture.ts";
import { ClusterKey } from "./cluster_key.ts";
import { ClusterSecret } from "./cluster_secret.ts";
import { createSealer } from "./sealer.ts";
import type { WriteOutcome } from "../../../cluster/node/mod.ts";

const [OLD, NEW] = ["o".repeat(32), "n".repeat(32)];

/** Creates one server's cluster key service and records its log. */
function keyOn(node: MemoryNode, { configured = OLD, encrypt = "e".repeat(32) } = {}) {
  const used: string[] = [], lines: string[] = [];
  const note = (message: string, fields?: unknown) => void lines.push(`${message} ${JSON.stringify(fields)}`);
  const log: Logger = { ...silentLogger, warn: note, error: note };
  const members: string[][] = [];
  const key = new ClusterKey({
    node,
    sealer: createSealer(encrypt, systemEntropy),
    entropy: systemEntropy,
    log,
    configured,
    use(key, ids) {
      used.push(key);
      members.push([...ids ?? []]);
    },
  });
  return { used, lines, members, key };
}

Deno.test("a rotated key replaces the configured key on every server", async () => {
  const node = new MemoryNode(systemClock);
  const { key, used, lines } = keyOn(node);
  assert.deepEqual([key.present, used], [OLD, []]);
  assert.equal((await key.change(NEW)).kind, "committed");
  assert.deepEqual([key.present, used], [NEW, [NEW]]);
  assert.match(lines.join(), /is outdated.*knot cluster key/);
  assert.ok(!lines.join().includes(NEW), "keys stay out of the log");

  const later = keyOn(node);
  assert.deepEqual([later.used, later.lines.length], [[NEW], 1]);
  const upToDate = keyOn(node, { configured: NEW });
  assert.deepEqual([upToDate.key.present, upToDate.lines], [NEW, []]);
});

Deno.test("a rotation records the current members, excluding those admitted under an old key", async () => {
  const node = new MemoryNode(systemClock);
  const [met, away, impostor] = [
    memberStatus("aa"),
    memberStatus("bb", { state: "dead", lastContactMs: undefined }),
    memberStatus("cc", { lastContactMs: undefined }),
  ];
  const { key, members } = keyOn(node);
  node.setStatus({ members: [met, away] });
  await key.change(NEW);
  assert.deepEqual(members.at(-1), [met.id, away.id]);
  node.setStatus({ members: [met, away, impostor] });
  await key.change(OLD);
  assert.deepEqual(members.at(-1), [met.id, away.id]);
});

Deno.test("the cluster's secret can be changed in the same write", async () => {
  const node = new MemoryNode(systemClock);
  await new ClusterSecret({ node, entropy: systemEntropy }).ensure();
  const before = node.get("cluster", "secret")!.fields.secret;
  await keyOn(node).key.change(NEW, { isCompromised: true });
  assert.equal(node.written.at(-1)!.writes.length, 2);
  assert.notEqual(node.get("cluster", "secret")!.fields.secret, before);
});

Deno.test("the rotated key is stored encrypted, and a member that cannot decrypt it admits nobody", async () => {
  const node = new MemoryNode(systemClock);
  node.setStatus({ members: [memberStatus("aa", { id: node.status().nodeId })] });
  await keyOn(node).key.change(NEW);
  assert.ok(!JSON.stringify(node.get("cluster", "key")).includes(NEW));
  const { key, lines, used, members } = keyOn(node, { encrypt: "" });
  assert.throws(() => key.present, /Cannot decrypt the current cluster key.*server\.encrypt/);
  assert.equal(used.length, 1);
  assert.notEqual(used[0], OLD);
  assert.deepEqual(members, [[node.status().nodeId]], "only the members of the rotation stay trusted");
  assert.match(lines.join(), /set server\.encrypt/);
});

Deno.test("a server that joined after the rotation keeps the key that admitted it, even if it cannot decrypt", async () => {
  const node = new MemoryNode(systemClock);
  await keyOn(node).key.change(NEW);
  assert.deepEqual(keyOn(node, { configured: NEW, encrypt: "" }).used, [NEW]);
});

Deno.test("a compromised key stops admitting servers before the rotation is committed", async () => {
  const node = new MemoryNode(systemClock);
  const commit = Promise.withResolvers<WriteOutcome>();
  node.write = () => commit.promise;
  const { key, used } = keyOn(node);
  const rotation = key.change(NEW, { isCompromised: true });
  assert.deepEqual(used, [NEW]);

  commit.resolve({ kind: "unavailable", reason: "The disk is not responding" });
  await rotation;
  assert.deepEqual([key.present, used], [OLD, [NEW, OLD]], "a failed rotation restores the stored key");
});
