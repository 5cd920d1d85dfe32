/** Changes the `server.encrypt` of real servers, and inspects the result. */

import assert from "node:assert/strict";
import { type Finished, knot, type Server } from "./mod.ts";

export const OLD_KEY = "Qw7rT2yU9iO4pA6sD1fG8hJ3kL5zX0cV";
export const NEW_KEY = "mB4xN8vC1zK6jH3gF9dS2aP7oI5uY0tR";

/** Restarts a server with further flags, which apply to this start only, and waits until it is ready. */
export async function restartWith(server: Server, ...flags: string[]): Promise<void> {
  if (server.wasStarted && server.process.ended === undefined) await server.stop();
  await server.spawn(flags);
  await server.ready();
}

/** Returns the flags for `server.encrypt` and `server.encrypt_previous`. */
export function keyFlags(encrypt: string, ...previous: string[]): string[] {
  return [`--encrypt=${encrypt}`, ...previous.map((key) => `--encrypt-previous=${key}`)];
}

/** Runs a local command, such as `admin reseal`, on a server. */
export function runOn(server: Server, command: string): Promise<Finished> {
  return knot([...command.split(" "), "--config", server.configFile]);
}

/** Returns the totals of `knot admin check`: one for each key, then plaintext and unreadable secrets. */
export async function secretTotals(server: Server): Promise<number[]> {
  const { stdout, stderr } = await runOn(server, "admin check");
  const [, totals] = /^all secrets +(.*)$/m.exec(stdout) ?? assert.fail(stdout + stderr);
  return totals.split(/ +/).map(Number);
}
