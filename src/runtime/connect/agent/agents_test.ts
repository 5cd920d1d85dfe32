import assert from "node:assert/strict";
import { type ByteStream, chunksOf, Multiplexer, sendJson, streamPair } from "../../../channels/mod.ts";
import { systemClock } from "../../../base/mod.ts";
import { Agent } from "../../agent/serve.ts";
import { localSockets } from "../../agent/sockets.ts";
import type { LocalSpace } from "../connection.ts";
import { Agents } from "./agents.ts";

/** Connects to an agent on `bridge`, and returns the warnings that were logged by its status number `count`. */
async function warningsAfter(count: number, serve: (bridge: ByteStream) => unknown): Promise<unknown[]> {
  const [ours, theirs] = streamPair(), warnings: unknown[] = [];
  serve(theirs);
  async function* output() {
    for await (const bytes of chunksOf(ours)) yield { stream: "stdout", bytes };
  }
  const exec = () => ({ output: output(), write: (bytes: Uint8Array) => ours.write(bytes), close: () => ours.reset() });
  const space = { space: {}, instance: { spaceId: "s1" }, driver: { exec } } as unknown as LocalSpace;
  const log = { debug() {}, info() {}, error() {}, warn: (...line: unknown[]) => void warnings.push(line) };
  const agents = new Agents({ config: { runtimeDir: "", runtimeMirror: "", cacheDir: "" }, clock: systemClock, log });
  const closed = Promise.withResolvers<void>();
  agents.onStatus((_space, _client, status) => status === undefined ? closed.resolve() : --count || agents.close());
  await agents.find(space);
  await closed.promise;
  return warnings;
}

/** Serves a bridge like an agent that sends the given statuses. */
function sending(...statuses: unknown[]) {
  return (bridge: ByteStream) =>
    new Multiplexer(bridge, {
      role: "server",
      async onChannel({ accept, request }) {
        const stream = accept([]);
        if (Object(request).kind === "status") { for (const status of statuses) await sendJson(stream, status); }
      },
    });
}

Deno.test("errors that an agent had while no server was connected reach the log with their stack", async () => {
  const clock = { monotonicMs: () => 0, after: () => () => {} };
  const agent = new Agent({ ...localSockets("/"), clock, spawn: () => assert.fail() }), error = new Error("first");
  error.stack = "Error: first\n at x";
  agent.recordUncaughtError(error);
  agent.recordUncaughtError(Object.create(null));
  assert.deepEqual(await warningsAfter(1, (bridge) => agent.serve(bridge)), [
    ["Agent reported an uncaught error", { spaceId: "s1", error: "Error: first\\u000a at x", count: 2 }],
  ]);
});

Deno.test("an agent's error reports are truncated and rate-limited, and malformed or absent ones are ignored", async () => {
  const flood = { uncaught: { error: "x".repeat(50_000), count: 1 } };
  assert.deepEqual(await warningsAfter(4, sending({ owners: [] }, { uncaught: { error: 7 } }, flood, flood)), [
    ["Agent reported an uncaught error", { spaceId: "s1", error: "x".repeat(2_000), count: 1 }],
  ]);
});
