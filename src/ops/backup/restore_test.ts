import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { tempDirectory } from "../../../tests/fakes/temp_directory.ts";
import { accountsFixture } from "../../../tests/support/in_process/accounts_fixture.ts";
import { loseEdit } from "../../../tests/support/in_process/concurrent_edit.ts";
import { silentLogger, systemEntropy } from "../../base/mod.ts";
import { CLUSTER_ID_KEY, historyRow, HistoryTable, schedulerScope } from "../../cluster/node/mod.ts";
import { applyWrite, packRecord, unpackRecord } from "../../cluster/records/mod.ts";
import { openKvStore } from "../../cluster/storage/mod.ts";
import { createSealer, OPERATOR } from "../../model/accounts/mod.ts";
import { encodeArchive } from "./archive.ts";
import { restoreBackup, type RestoreOptions, saveBackup } from "./mod.ts";

const HEADER = { version: "0.3.0", created_at: "2026-01-01T00:00:00Z", hostname: "knot1", encrypt_check: "knot" };
const ROWS = [
  { key: ["meta", "a"], value: Uint8Array.of(1) },
  { key: ["meta", "large"], value: new Uint8Array(2_000_000).fill(7) },
];

const archive = async (header = HEADER) => Buffer.concat(await Array.fromAsync(encodeArchive(header, ROWS)));
const filesIn = (path: string) => Array.from(Deno.readDirSync(path), ({ name }) => name).sort();

function restore(file: Uint8Array, dataDir: string, options: Partial<RestoreOptions> = {}) {
  const server = { dataDir, encrypt: "", zone: "au", totp: { enabled: false, window: 1, issuer: "" } };
  return restoreBackup(file, { server, version: "0.3.0", mode: { kind: "replace" }, ...options });
}

Deno.test("an encrypted backup has mode 600 and restores every row, but only with its key", async () => {
  using directory = tempDirectory();
  const [path, dataDir] = [`${directory.path}/backup`, `${directory.path}/data`];
  const identity = await generateIdentity();
  await saveBackup(encodeArchive(HEADER, ROWS), path, { recipients: [await identityToRecipient(identity)] });
  assert.equal(Deno.statSync(path).mode! & 0o777, 0o600);
  const file = Deno.readFileSync(path);
  await assert.rejects(restore(file, dataDir), /encrypted. Pass --identity/);
  await assert.rejects(restore(file, dataDir, { identityFile: await generateIdentity() }), /key is wrong/);
  await assert.rejects(restore(file.subarray(0, -1), dataDir, { identityFile: identity }), /truncated/);
  assert.deepEqual(filesIn(directory.path), ["backup"]);

  await restore(file, dataDir, { identityFile: `# comment\r\n${identity}\r\n` });
  assert.deepEqual(filesIn(dataDir), ["knot.db", "knot.lock"]);
  await assert.rejects(restore(file, dataDir, { identityFile: identity }), /is not empty/);
  await using store = await openKvStore({ dataDir });
  assert.deepEqual(await Array.fromAsync(store.list([])), ROWS);
});

Deno.test("truncated, altered and newer backups are rejected and change nothing", async () => {
  using directory = tempDirectory();
  const file = await archive();
  for (const offset of [5, 13, 18, 100, file.length - 33, file.length - 1]) {
    await assert.rejects(restore(file.subarray(0, offset), directory.path), /truncated|damaged/);
    await assert.rejects(restore(file.with(offset, file[offset] ^ 1), directory.path), /altered|damaged/);
  }
  await assert.rejects(restore(Buffer.from("knot-backup 2\n…"), directory.path), /newer version.*format 2/);
  await assert.rejects(restore(await archive({ ...HEADER, version: "0.10.0" }), directory.path), /newer version/);
  await assert.rejects(restore(file, directory.path, { mode: undefined }), /--replace.*--new-cluster/);
  assert.deepEqual(filesIn(directory.path), []);
});

Deno.test("a dry run needs no mode, reports a different server.encrypt and writes nothing", async () => {
  using directory = tempDirectory();
  const report = await restore(await archive({ ...HEADER, encrypt_check: "sealed:1:AAAA" }), directory.path, {
    dryRun: true,
    mode: undefined,
  });
  assert.match(report.notes[0].message, /server.encrypt differs/);
  assert.deepEqual(filesIn(directory.path), []);
});

Deno.test("a restore reports the secrets that need a previous key, and those that no key decrypts", async () => {
  using directory = tempDirectory();
  const [old, current] = ["o".repeat(32), "n".repeat(32)], sealer = createSealer(old, systemEntropy);
  const write = { op: "create", kind: "user", id: "u", fields: { totp_secret: sealer.seal("x") } } as const;
  const result = applyWrite(undefined, write, { nodeId: "00000000-0000-7000-8000-000000000001", wallMs: 1_000 });
  assert(result.kind === "applied");
  const rows = [{ key: ["record", "user", "u"], value: packRecord(result.state) }];
  const chunks = await Array.fromAsync(encodeArchive({ ...HEADER, encrypt_check: sealer.seal("knot") }, rows));
  const notesWith = async (...encryptPrevious: string[]) => {
    const totp = { enabled: false, window: 1, issuer: "" };
    const server = { dataDir: directory.path, encrypt: current, encryptPrevious, zone: "au", totp };
    return JSON.stringify((await restore(Buffer.concat(chunks), directory.path, { server, dryRun: true })).notes);
  };
  assert.match(await notesWith(), /server.encrypt differs.*cannot decrypt these secrets: TOTP secrets \(1\)/);
  assert.match(await notesWith(old), /need a key in server.encrypt_previous/);
  assert.doesNotMatch(await notesWith(old), /differs|cannot decrypt/);
});

Deno.test("a backup stream that ends early leaves the previous file in place", async () => {
  using directory = tempDirectory();
  const path = `${directory.path}/backup`;
  Deno.writeTextFileSync(path, "previous");
  await assert.rejects(saveBackup(ReadableStream.from([(await archive()).subarray(0, 200)]), path), /truncated/);
  assert.deepEqual([filesIn(directory.path), Deno.readTextFileSync(path)], [["backup"], "previous"]);
});

Deno.test("a restore drops the records by which a move deletes volumes", async () => {
  using directory = tempDirectory();
  const kind = "volume_copy", author = { nodeId: "00000000-0000-7000-8000-000000000001", wallMs: 1_000 };
  const rows = ["bound", "receiving", "retained"].map((stage) => {
    const result = applyWrite(undefined, { op: "create", kind, id: stage, fields: { stage, move_id: "m1" } }, author);
    assert(result.kind === "applied");
    return { key: ["record", kind, stage], value: packRecord(result.state) };
  });
  const file = Buffer.concat(await Array.fromAsync(encodeArchive(HEADER, rows)));
  for (const mode of [{ kind: "replace" }, { kind: "new_cluster", clusterKey: "key" }] as const) {
    const dataDir = `${directory.path}/${mode.kind}`;
    await restore(file, dataDir, { mode });
    await using store = await openKvStore({ dataDir });
    assert.deepEqual(await Array.fromAsync(store.list(["record", kind])), []);
  }
});

Deno.test("a new cluster has a new ID, and keeps the scheduler scope only if it adopts the workloads", async () => {
  const formerId = crypto.randomUUID();
  const rows = [{ key: CLUSTER_ID_KEY, value: Buffer.from(formerId) }];
  const file = Buffer.concat(await Array.fromAsync(encodeArchive(HEADER, rows)));
  for (const adoptWorkloads of [false, true]) {
    using directory = tempDirectory();
    await restore(file, directory.path, { mode: { kind: "new_cluster", clusterKey: "key", adoptWorkloads } });
    await using store = await openKvStore({ dataDir: directory.path });
    const id = new TextDecoder().decode(await store.get(CLUSTER_ID_KEY));
    assert.notEqual(id, formerId);
    assert.equal(schedulerScope(id) === schedulerScope(formerId), adoptWorkloads);
  }
});

Deno.test("both kinds of restore keep revocations, password resets, history and lost edits", async () => {
  using directory = tempDirectory();
  await using fixture = await accountsFixture();
  const { node, resources: { roles, users } } = fixture;
  const role = await fixture.role("ops", [1, 7]), ann = await fixture.user("ann");
  await users.update(OPERATOR, ann, { password: "temporary one" });
  await roles.update(OPERATOR, role, { permissions: [7] });
  const rename = () => roles.update(OPERATOR, role, { name: "lost" });
  await loseEdit(fixture, { kind: "role", id: role, fields: { name: "won" } }, rename);
  const states = [
    node.state("role", role)!,
    node.state("user", ann)!,
    node.state("lost_edit", node.ids("lost_edit")[0])!,
  ];
  assert(states[0].sets.has("revoked") && states[1].fields.has("password_reset"));
  const entries = await node.history.entries();
  const rows = [
    ...states.map((state) => ({ key: ["record", state.kind, state.id], value: packRecord(state) })),
    ...await Promise.all(entries.map(async (entry) => historyRow((await node.history.read(entry))!))),
  ];
  const file = Buffer.concat(await Array.fromAsync(encodeArchive(HEADER, rows)));
  for (const mode of [{ kind: "replace" }, { kind: "new_cluster", clusterKey: "key" }] as const) {
    const dataDir = `${directory.path}/${mode.kind}`;
    assert.doesNotMatch(JSON.stringify((await restore(file, dataDir, { mode })).notes), /damaged/);
    await using store = await openKvStore({ dataDir });
    for (const state of states) {
      const restored = unpackRecord((await store.get(["record", state.kind, state.id]))!);
      assert.deepEqual(packRecord(restored), packRecord(state));
    }
    const history = await new HistoryTable(store, silentLogger).entries();
    assert.deepEqual(history.map(({ version }) => version).sort(), entries.map(({ version }) => version).sort());
    assert.deepEqual(history.flatMap(({ lost }) => lost?.id ?? []), [states[2].id]);
  }
});
