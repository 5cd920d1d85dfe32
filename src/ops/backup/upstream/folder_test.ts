import assert from "node:assert/strict";
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { upstreamRecords, writeUpstreamFolder } from "../../../../tests/fixtures/upstream_backup/folder.ts";
import {
  UPSTREAM_BACKUP_FILE,
  UPSTREAM_BACKUP_KEY as KEY,
  UPSTREAM_SERVER_KEY,
} from "../../../../tests/fixtures/upstream_backup/mod.ts";
import { restoreBackupAt } from "../restore.ts";

function folder(key?: string, records = upstreamRecords()) {
  const directory = mkdtempDisposableSync(`${tmpdir()}/knot-upstream-`), { path } = directory;
  writeUpstreamFolder(path, records, key);
  const edit = (name: string, change: (lines: string[]) => string[]) =>
    Deno.writeTextFileSync(`${path}/${name}`, change(Deno.readTextFileSync(`${path}/${name}`).split("\n")).join("\n"));
  return { ...directory, edit };
}

async function dryRun(path: string, passphrase?: string) {
  const totp = { enabled: true, window: 1, issuer: "" };
  const server = { dataDir: `${tmpdir()}/${crypto.randomUUID()}`, encrypt: UPSTREAM_SERVER_KEY, zone: "au", totp };
  const { counts, notes } = await restoreBackupAt(path, { server, version: "0.5.0", dryRun: true, passphrase });
  return { counts, report: notes.map(({ kind, message }) => `${kind} ${message}`).join("\n") };
}

Deno.test("an upstream backup directory imports the same records as the single file, plain or encrypted", async () => {
  const { counts } = await dryRun(UPSTREAM_BACKUP_FILE, KEY);
  assert.equal(counts.user, 4);
  for (const key of [undefined, KEY]) {
    using backup = folder(key);
    const imported = await dryRun(backup.path, key);
    assert.deepEqual(imported.counts, counts);
    assert.match(imported.report, /skipped 2 entries of file-objects: knot has no such feature/);
    assert.doesNotMatch(imported.report, /skills/);
    assert.deepEqual((await dryRun(`${backup.path}/manifest.json`, key)).counts, counts);
    backup.edit("users.jsonl", ([header, ...lines]) => [`\uFEFF${header}`, ...lines].map((line) => `${line}\r`));
    assert.deepEqual((await dryRun(backup.path, key)).counts, counts, "a copy through Windows");
  }
});

Deno.test("the report names what only later versions of upstream support", async () => {
  const records = upstreamRecords(), [first, second] = records.templates.filter(({ is_deleted }) => !is_deleted);
  first.platform = "kvm";
  second.custom_fields = [{ name: "size", description: "", type: "select", options: ["s"], default: "s" }];
  using backup = folder(undefined, records);
  const { report } = await dryRun(backup.path);
  assert.match(report, new RegExp(`template "${first.name}": needs an edit before use: the platform "manual"`));
  assert.match(report, /custom field "size" .* dropped its settings: type, options, default/);
});

Deno.test("a damaged or unfinished backup directory is rejected with its cause", async () => {
  type Backup = ReturnType<typeof folder>;
  const cases: Array<[key: string | undefined, damage: (backup: Backup) => void, expected: RegExp]> = [
    [undefined, ({ path }) => Deno.removeSync(`${path}/manifest.json`), /has no manifest.json/],
    [undefined, ({ path }) => Deno.writeTextFileSync(`${path}/backup.unfinished`, ""), /did not finish/],
    [undefined, ({ path }) => Deno.removeSync(`${path}/groups.jsonl`), /groups.jsonl is missing/],
    [undefined, ({ edit }) => edit("manifest.json", () => ['{"version":2}']), /format 2/],
    [undefined, ({ edit }) => edit("manifest.json", () => ["{"]), /not that of a backup/],
    [undefined, ({ edit }) => edit("users.jsonl", (lines) => lines.slice(1)), /header for users/],
    [undefined, ({ edit }) => edit("users.jsonl", (lines) => [lines[0], "{"]), /record 1 of users.jsonl/],
    [KEY, ({ edit }) => edit("audit-logs.jsonl", (lines) => lines.slice(0, 3)), /has 20 records instead of 37/],
    [KEY, ({ edit }) => edit("audit-logs.jsonl", ([header, a, b, ...rest]) => [header, b, a, ...rest]), /altered/],
  ];
  for (const [key, damage, expected] of cases) {
    using backup = folder(key);
    damage(backup);
    await assert.rejects(dryRun(backup.path, key), expected);
  }
  using backup = folder(KEY);
  await assert.rejects(dryRun(backup.path), /Pass --encrypt-key/);
  await assert.rejects(dryRun(backup.path, "short"), /key is wrong.*32 bytes; this one has 5/);
  await assert.rejects(dryRun(`${backup.path}/users.jsonl`), /Pass that directory/);
});
