import assert from "node:assert/strict";
import { pause, systemClock } from "../../src/base/mod.ts";
import { HttpConnection } from "../../tests/support/mod.ts";
import type { NamespaceCluster } from "../../tests/support/netns/mod.ts";
import { newName, VALUE } from "./stores.ts";

/** The steady rate of writes. */
export const WRITES_PER_SECOND = 20;
/** The server responds as soon as it has the record, so nothing has to poll. */
const READ_QUERY = "?wait=10s";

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
  const read = async (connection: HttpConnection) => {
    for (const written of writes) {
      signal.throwIfAborted();
      await pauseUntil(written.dueMs);
      const { status } = await connection.request("GET", `/api/templatevars/${written.name}${READ_QUERY}`);
      assert.equal(status, 200, `${written.name} did not arrive`);
      written.readableAfterMs = Math.max(written.readableAfterMs, performance.now() - written.dueMs);
    }
  };
  await Promise.all(
    connections.map((connection, index) => index === region ? write(connection) : read(connection)),
  );
  return writes.map(({ readableAfterMs }) => readableAfterMs);
}

function pauseUntil(atMs: number): Promise<unknown> {
  return pause(systemClock, Math.max(0, atMs - performance.now()));
}
