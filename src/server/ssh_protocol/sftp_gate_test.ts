import assert from "node:assert/strict";
import { streamPair } from "../../channels/mod.ts";
import type { SshTarget } from "./forwarding.ts";
import { SftpGate } from "./sftp_gate.ts";

Deno.test("a block ends open SFTP sessions, and rejects new ones until it is lifted", async () => {
  const gate = new SftpGate(), target = gate.guard({ sftp: () => Promise.resolve(streamPair()[0]) } as SshTarget);
  const open = await target.sftp();
  gate.block("A restore is in progress");
  assert.equal((await open.closed)?.message, "A restore is in progress");
  await assert.rejects(target.sftp(), /A restore is in progress/);
  gate.block(undefined);
  await target.sftp();
});
