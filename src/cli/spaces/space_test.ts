import assert from "node:assert/strict";
import type { Io } from "../io/io.ts";
import type { Fields, Remote } from "../client/remote.ts";
import { settled } from "./space.ts";

/** Returns what a start prints without a terminal, if the space looks like `pending` for `delayMs`. */
async function outputOfStart(pending: Fields, delayMs: number): Promise<string> {
  let nowMs = 0, output = "";
  const io: Partial<Io> = {
    nowMs: () => nowMs,
    onInterrupt: () => () => {},
    pause: (ms) => Promise.resolve(void (nowMs += ms)),
    stderr: (text) => void (output += text),
  };
  const remote = { request: () => Promise.resolve(nowMs < delayMs ? pending : { state: "running" }) };
  await settled(remote as unknown as Remote, io as Io, { name: "web", errorPrefix: "Cannot start", state: "running" });
  return output;
}

Deno.test("without a terminal, only a stalled start prints its cause, and only once", async () => {
  const queued = { state: "starting", reason: "no capacity" };
  assert.equal(await outputOfStart(queued, 5_000), "");
  assert.equal(await outputOfStart(queued, 60_000), "starting: no capacity …\n");
  assert.match(await outputOfStart({ state: "waiting", node_hostname: "" }, 60_000), /server to join the cluster/);
});
