import assert from "node:assert/strict";
import { pause, systemClock } from "../../src/base/mod.ts";
import { HttpConnection } from "../../tests/support/mod.ts";
import type { NamespaceCluster } from "../../tests/support/netns/mod.ts";
import { newName, VALUE } from "./stores.ts";
import { oneWayMs } from "./world.ts";

/** The steady rate of writes. */
export const WRITES_PER_SECOND = 20;
/** Pause between two reads of a write that has not arrived yet. It bounds the error of a sample. */
const POLL_MS = 2;
const ARRIVAL_TIMEOUT_MS = 30_000;

/**
 * Writes in one region at a steady rate. Returns, for each write, the milliseconds from the time at which it was due
 * until a read has returned it in every other region.
 */
export async function timeUntilReadableEverywhere(
  { admins }: NamespaceCluster,
  { region, seconds, signal }: { region: number; seconds: number; signal: AbortSignal },
): Promise<number[]> {
  using stack = new DisposableStack();
  const connections: HttpConnection[] = [];
  for (const { url, token } of admins) connections.push(stack.use(await HttpConnection.open({ url, token })));
  const startMs = performance.now();
  const writes = Array.from(
    { length: seconds * WRITES_PER_SECOND },
    (_, index) => ({ name: newName(), dueMs: startMs + index * 1_000 / WRITES_PER_SECOND, readableAfterMs: 0 }),
  );
  const write = async (connection: HttpConnection) => {
    for (const { name, dueMs } of writes) {
      await pauseUntil(dueMs);
      const { status, body } = await connection.request("POST", "/api/templatevars", { name, value: VALUE });
      assert.ok(status < 300, `A write was refused: ${status} ${body}`);
    }
  };
  const read = async (connection: HttpConnection, reader: number) => {
    for (const written of writes) {
      await pauseUntil(written.dueMs + oneWayMs(region, reader)); // Earlier reads would only add load.
      while ((await connection.request("GET", `/api/templatevars/${written.name}`)).status !== 200) {
        signal.throwIfAborted();
        assert.ok(performance.now() - written.dueMs < ARRIVAL_TIMEOUT_MS, `${written.name} did not arrive`);
        await pause(systemClock, POLL_MS);
      }
      written.readableAfterMs = Math.max(written.readableAfterMs, performance.now() - written.dueMs);
    }
  };
  await Promise.all(
    connections.map((connection, index) => index === region ? write(connection) : read(connection, index)),
  );
  return writes.map(({ readableAfterMs }) => readableAfterMs);
}

function pauseUntil(atMs: number): Promise<unknown> {
  return pause(systemClock, Math.max(0, atMs - performance.now()));
}
