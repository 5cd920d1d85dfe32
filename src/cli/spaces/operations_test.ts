import assert from "node:assert/strict";
import { cliFixture } from "../../../tests/support/in_process/cli_records_fixture.ts";
import type { Value } from "../../cluster/node/mod.ts";
import { RESTORE_CANCELLED } from "../../model/spaces/mod.ts";

const RESTORE = { id: "1", action: { kind: "snapshot", snapshot_id: "a" } };
const restoreIn = (phase: string, reason = "") => ({ restore_state: { id: "1", phase, reason } });

/** Creates the stopped space `web`. Its host is played by the test, which writes one change during each pause. */
async function startFixture(fields: Record<string, Value>) {
  const cli = await cliFixture(), { node } = cli.server, id = "space";
  const user_id = node.findByName("user", "username", "ann")!.id, node_id = node.status().nodeId;
  await node.write([{ op: "create", kind: "space", id, fields: { name: "web", user_id, node_id, ...fields } }]);
  const write = (fields: Record<string, Value>) => node.write([{ op: "update", kind: "space", id, fields }]);
  async function run(line: string, ...changes: Record<string, Value>[]): Promise<string> {
    let nowMs = 0;
    const pause = async (delayMs: number) => {
      nowMs += delayMs;
      if (changes.length > 0) await write(changes.shift()!);
    };
    const { code, stdout, stderr } = await cli.run(["spaces", ...line.split(" ")], "", { pause, nowMs: () => nowMs });
    return `${code} ${stdout}${stderr}`;
  }
  return { run, write, [Symbol.asyncDispose]: () => cli[Symbol.asyncDispose]() };
}

Deno.test("wait follows an operation and the start after it, and fails if either does", async () => {
  await using fixture = await startFixture({ restore: RESTORE });
  const wanted = { run: true, request: "1", restart: false, renew: false };
  const stateIn = (phase: string) => ({ state: { server: "", request: "1", phase, reason: "no such image" } });
  assert.match(await fixture.run("wait web --timeout 2s"), /^1 .*Timed out waiting for space "web"/s);
  assert.match(
    await fixture.run("wait web", restoreIn("switching"), { ...restoreIn("done"), wanted }, stateIn("running")),
    /^0 Restored the files\nSpace "web" is running\n.*Switching volumes\nThe space is starting\nWarning: Degraded/s,
  );
  await fixture.write(stateIn("failed"));
  assert.match(await fixture.run("wait web"), /^1 .*is not running. no such image/);
  await fixture.write({
    wanted: { ...wanted, request: "2", renew: true },
    state: { server: "", request: "2", phase: "running", update_failed: "no such image" },
  });
  assert.match(await fixture.run("wait web"), /^1 .*The update failed: no such image/);
  assert.match(await fixture.run("wait web --timeout soon"), /^2 .*such as 90s/);
});

Deno.test("wait reports an operation that has already failed, until something else is requested", async () => {
  await using fixture = await startFixture({ restore: RESTORE, ...restoreIn("failed", "The disk is full") });
  assert.equal(await fixture.run("wait web"), '1 knot: Space "web": The restore failed. The disk is full\n');
  await fixture.write({
    wanted: { run: false, request: "2", restart: false, renew: false },
    state: { server: "", request: "2", phase: "stopped" },
  });
  assert.equal(await fixture.run("wait web"), '0 Space "web" is stopped\n');
});

Deno.test("without a reachable host, cancel returns once it has recorded the request, and wait fails", async () => {
  await using fixture = await startFixture({ restore: RESTORE, node_id: "" });
  assert.match(await fixture.run("cancel web"), /^0 Waiting for the space's host, which is unreachable, to cancel/);
  await fixture.write(restoreIn("done"));
  assert.match(await fixture.run("wait web"), /^1 .*Its host is unreachable/);
});

Deno.test("cancel waits for the host, and fails if the operation finishes first or there is none", async () => {
  await using fixture = await startFixture({ restore: RESTORE, ...restoreIn("restoring") });
  assert.equal(await fixture.run("cancel web --kind move"), '1 knot: Space "web" has no move in progress\n');
  assert.equal(await fixture.run("cancel web --no-wait"), "0 Cancelling the restore\n");
  assert.match(
    await fixture.run("cancel web", restoreIn("failed", RESTORE_CANCELLED)),
    /^0 The restore was cancelled\n/,
  );
  assert.equal(await fixture.run("cancel web"), '1 knot: Space "web" has no operation in progress\n');
  await fixture.write(restoreIn("restoring"));
  assert.match(await fixture.run("cancel web", restoreIn("done")), /^1 .*ended first. Restored the files/s);
});

Deno.test("restore promises to keep the current volumes only if the space has received its files", async () => {
  const seed = { source_id: "other", is_recovery: false, subjects: [] };
  await using fixture = await startFixture({ seed, restore: RESTORE, ...restoreIn("failed", "The disk is full") });
  assert.doesNotMatch(await fixture.run("restore web --snapshot latest"), /kept for --undo/);
  await fixture.write({ is_seeded: true, ...restoreIn("done") });
  assert.match(await fixture.run("restore web --snapshot latest"), /kept for --undo/);
});
