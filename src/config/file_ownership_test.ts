import assert from "node:assert/strict";
import type { FileOwnership } from "./file_ownership.ts";
import { CLUSTER_KEY, loadWith } from "../../tests/support/in_process/config_fixture.ts";

const OURS: FileOwnership = { uid: 1000, isOurs: true, mode: 0o600 };
const THEIRS: FileOwnership = { uid: 1001, isOurs: false, mode: 0o600 };
const LINK = { ...OURS, mode: 0 };

const path = "/work/knot.toml";
const files = { [path]: "[server]\nzone = 'au'\n" };

Deno.test("loadConfig() rejects a discovered file of another user, and explains how to select it", () => {
  const loaded = loadWith({ files, ownership: { [path]: [THEIRS, THEIRS] } });
  assert.ok(loaded.kind === "invalid");
  assert.deepEqual(loaded.problems, [
    'Cannot read config "knot.toml": it is owned by another user (uid 1001). To use it anyway, pass --config ' +
    '"knot.toml"',
  ]);
});

Deno.test("loadConfig() checks the owners of a symbolic link and its target in every search directory", () => {
  for (const found of [path, "/home/ann/knot.toml", "/home/ann/.config/knot/knot.toml", "/etc/knot/knot.toml"]) {
    const load = (ownership: readonly FileOwnership[]) =>
      loadWith({ files: { [found]: "" }, ownership: { [found]: ownership } }).kind;
    assert.equal(load([OURS]), "loaded");
    assert.equal(load([LINK, OURS]), "loaded");
    assert.equal(load([LINK, THEIRS]), "invalid");
    assert.equal(load([{ ...THEIRS, mode: 0 }, OURS]), "invalid");
  }
});

Deno.test("loadConfig() skips inaccessible search directories, except for /etc/knot", () => {
  const files = { "/etc/knot/knot.toml": "[server]\nzone = 'au'\n" };
  const loaded = loadWith({ files, closed: ["/work", "/home/ann"] }); // As after "sudo -u knot" in root's home directory.
  assert.ok(loaded.kind === "loaded");
  assert.equal(loaded.config.server.zone, "au");
  for (const sources of [{ closed: ["/etc/knot"] }, { closed: ["/work"], flags: { config: "/work/knot.toml" } }]) {
    const rejected = loadWith({ files, ...sources });
    assert.ok(rejected.kind === "invalid");
    assert.match(
      rejected.problems.join(),
      /^Cannot read config "\/.*knot\.toml": Permission denied \(os error 13\): run the command as a user with read access$/,
    );
  }
});

Deno.test("loadConfig() accepts another user's file if it is given explicitly", () => {
  const ownership = { [path]: [THEIRS, THEIRS] };
  assert.equal(loadWith({ files, ownership, flags: { config: "knot.toml" } }).kind, "loaded");
  assert.equal(loadWith({ files, ownership, env: { KNOT_CONFIG: path } }).kind, "loaded");
});

Deno.test("loadConfig() warns of a file that other users can change, or read although it has a key", () => {
  const warningsAt = (mode: number, toml: string) =>
    loadWith({ files: { [path]: toml }, ownership: { [path]: [{ ...OURS, mode }] } }).warnings;
  const cluster = `[server.cluster]\nadvertise_addr = 'a:3100'\nkey = '${CLUSTER_KEY}'\n`;
  for (const mode of [0o600, 0o640, 0o400]) assert.deepEqual(warningsAt(mode, cluster), [], mode.toString(8));
  assert.deepEqual(warningsAt(0o644, "[server]\nencrypt = ''\n"), []);
  for (const mode of [0o620, 0o602, 0o660]) {
    assert.match(
      warningsAt(mode, "").join(),
      /^knot\.toml: the file is writable by other users.*chmod go-w "knot\.toml"$/,
    );
  }
  for (const toml of [cluster, `[server]\nencrypt = '${CLUSTER_KEY}'\n`]) {
    assert.match(
      warningsAt(0o644, toml).join(),
      /^knot\.toml: the file contains a key and is world-readable.*chmod o-r "knot\.toml"$/,
    );
  }
});
