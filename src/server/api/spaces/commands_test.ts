import assert from "node:assert/strict";
import { type AccountsFixture, accountsFixture } from "../../../../tests/support/in_process/accounts_fixture.ts";
import { idleSpaces } from "../../../../tests/fakes/idle_spaces.ts";
import { runningSpace, simulatedEngine } from "../../../../tests/fakes/running_space.ts";
import type { SimulatedEngine } from "../../../../tests/fakes/simulated_engine.ts";
import { Permission } from "../../../model/accounts/mod.ts";
import { checkedApi } from "../../../../tests/support/in_process/checked_api.ts";

const SECOND_MS = 1_000;

interface SpaceFixture {
  readonly fixture: AccountsFixture;
  readonly engine: SimulatedEngine;
  readonly userId: string;
  send(path: string, init?: RequestInit): Promise<Response>;
}

/** Runs `use` with the user Ann, who may run commands and view logs, and her space "web-shop". */
async function withSpace(use: (context: SpaceFixture) => Promise<void>): Promise<void> {
  await using fixture = await accountsFixture();
  const { accounts, node, clock, log, resources } = fixture;
  const engine = simulatedEngine(clock);
  const spaces = idleSpaces({ node, resources, accounts, clock, log, engines: [engine] });
  const role = await fixture.role("developer", [Permission.UseSpaces, Permission.RunCommands, Permission.ViewLogs]);
  const userId = await fixture.user("ann", { roles: [role] });
  await runningSpace({ node, resources, spaces, engine }, { userId });
  const deps = { node, accounts, resources, spaces, version: "1", zone: "au", url: "http://127.0.0.1", clock, log };
  const api = checkedApi(deps);
  const { sessionToken } = await fixture.signIn("ann");
  const headers = { Authorization: `Bearer ${sessionToken}`, "Content-Type": "application/octet-stream" };
  const send = async (path: string, init: RequestInit = {}) => {
    const request = new Request(`http://127.0.0.1/api/spaces/web-shop/${path}`, { headers, ...init });
    return await api.app.fetch(request, { remoteAddr: { transport: "tcp", hostname: "192.0.2.1", port: 1 } });
  };
  try {
    await use({ fixture, engine, userId, send });
  } finally {
    api.close();
    await spaces.close();
  }
}

Deno.test("command and log streams end when the permission is removed", () =>
  withSpace(async ({ fixture: { node, clock }, userId, send }) => {
    const open = [
      await send("exec?command=cat", { method: "POST", body: new ReadableStream() }), // Its input does not end.
      await send("logs?follow=true"),
    ];
    const responses = Promise.all(open.map((response) => response.text()));
    await clock.advance(2 * SECOND_MS);
    await node.write([{ op: "update", kind: "user", id: userId, fields: {}, sets: { roles: [] } }]);
    await clock.advance(2 * SECOND_MS);
    for (const response of await responses) {
      assert.match(response, /^{"error":"Your access to this space has ended","code":"permission_denied"}$/m);
    }
  }));

Deno.test("a stream that ends because of a disk failure reports that cause", () =>
  withSpace(async ({ fixture: { node, clock }, userId, send }) => {
    const text = (await send("logs?follow=true")).text();
    await clock.advance(2 * SECOND_MS);
    node.stale.set(userId, "user");
    await clock.advance(2 * SECOND_MS);
    assert.match(await text, /cannot verify access/);
  }));

Deno.test("exec in a stopped space returns 400", () =>
  withSpace(async ({ engine, send }) => {
    for (const { id } of await engine.containers({})) await engine.stop(id);
    const response = await send("exec?command=ls", { method: "POST" });
    assert.deepEqual([response.status, await response.json()], [400, {
      error: 'Space "web-shop" is not running. Start it first',
      code: "space_not_running",
    }]);
  }));

Deno.test("the log tail defaults to 1,000 lines and has no upper limit", () =>
  withSpace(async ({ engine, send }) => {
    const tails: unknown[] = [];
    engine.logs = (_, { tail } = {}) => {
      tails.push(tail);
      return ReadableStream.from([]);
    };
    for (const query of ["", "?tail=0", "?tail=20", "?tail=20000", "?tail=-1", "?tail=all"]) {
      await (await send(`logs${query}`)).text();
    }
    assert.deepEqual(tails, [1_000, 0, 20, 20_000, undefined, undefined]);
  }));
