import assert from "node:assert/strict";
import { renderBlock, replaceBlock } from "./config_block.ts";

const OPTIONS = { command: ["knot"], knownHostsFile: "/hosts", servers: ["knot.corp"], isResumable: true };
const block = (...spaces: string[]) => renderBlock({ ...OPTIONS, spaces });

Deno.test("adding, updating and removing knot's section preserves the rest of the file", () => {
  for (const own of ["", "User me", "Host a\r\n  Port 1\r\n", "# $& \xff\n\n", "#===KNOT-START (work)===\n"]) {
    const updated = replaceBlock(replaceBlock(own, block("old")), block("new"));
    assert.equal(updated, block("new") + own);
    assert.equal(replaceBlock(updated, ""), own);
  }
});

Deno.test("a section written by upstream's client is replaced in place", () => {
  const config = "Host a\n#===KNOT-START===\r\nHost knot.old\r\n#===KNOT-END===\r\nHost b\n";
  assert.equal(replaceBlock(config, block("new")), `Host a\n${block("new")}Host b\n`);
});

Deno.test("an unpaired marker is an error, so that no lines of the user are dropped", () => {
  for (const config of ["#===KNOT-START===\nHost mine\n", `#===KNOT-START===\nHost mine\n${block("a")}`]) {
    assert.throws(() => replaceBlock(config, ""), /not paired/);
  }
});

Deno.test("paths are quoted for the shell and for OpenSSH's percent expansion", () => {
  const text = renderBlock({ ...OPTIONS, spaces: ["shop"], command: ["/it's 100%/knot"], knownHostsFile: "/a b/%h" });
  assert.ok(text.includes(`ProxyCommand '/it'\\''s 100%%/knot' forward ssh --resumable --alias '%n'\n`), text);
  assert.ok(text.includes(`UserKnownHostsFile "/a b/%%h"\n`), text);
});

Deno.test("the wildcard excludes servers and private domains, unless a space has that name", () => {
  assert.match(block(), /^Host knot\.\* !knot\.\*\.\* .*!knot\.lan .*!knot\.corp$/m);
  assert.doesNotMatch(block("lan"), /!knot\.lan/);
});

Deno.test("every host has a ConnectTimeout that covers a start, because VS Code waits that long", () => {
  assert.equal(block("shop").match(/^ {2}ConnectTimeout 1000$/gm)?.length, 3);
});
