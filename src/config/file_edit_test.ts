import assert from "node:assert/strict";
import { parse } from "smol-toml";
import { addSettings } from "./file_edit.ts";
import { scaffold } from "./scaffold.ts";

const SETTINGS = { "server.zone": 'e"u\\', "server.cluster.peers": ["a:1", "b:2"], "server.cluster.tcp_only": true };

const FILES = {
  "an empty file": "",
  "the reference file": scaffold(),
  "a file without a final newline": '[server] # ours\nurl = "http://a" # public',
  "a file with CRLF": '# ours\r\n[server]\r\nurl = "http://a"\r\n',
  "a subsection before its parent": '[server.cluster]\nkey = "k"\n\n# logs\n[log]\nlevel = "info"\n',
  "dotted keys in a section": '[server]\ncluster.key = "k"\n',
  "dotted keys without a section": 'server.cluster.key = "k"\n[log]\nlevel = "info"\n',
  "a list over several lines": '[server]\ntrusted_proxies = [\n  "::1", # proxy\n]\n',
  "a string that looks like a section": 'note = """\n[server]\n#zone = ""\n"""\n',
};

for (const [name, before] of Object.entries(FILES)) {
  Deno.test(`addSettings() extends ${name} and keeps every line`, () => {
    const after = addSettings(before, SETTINGS);
    const { zone, cluster } = JSON.parse(JSON.stringify(parse(after))).server;
    assert.deepEqual([zone, cluster.peers, cluster.tcp_only], Object.values(SETTINGS));
    const remaining = before.split(/\r?\n/).filter(Boolean);
    for (const line of after.split(/\r?\n/)) if (line === remaining[0]) remaining.shift();
    assert.deepEqual(remaining, []);
    assert.equal(/[^\r]\n/.test(after), !before.includes("\r\n"));
  });
}

Deno.test("addSettings() rejects a key that belongs in an inline table", () => {
  assert.throws(() => addSettings('[server]\ncluster = { key = "k" }\n', SETTINGS), /inline table/);
});
