import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { EchoShell } from "../../../../tests/fakes/echo_shell.ts";
import { VirtualClock } from "../../../../tests/fakes/virtual_clock.ts";
import { Multiplexer, remoteProcess, ResumableStream, streamPair } from "../../../channels/mod.ts";
import type { Platform } from "../platform.ts";
import { DETACH_TIMEOUT_MS, type SessionGrant, type SocketAddress } from "../protocol.ts";
import { SessionRegistry } from "./registry.ts";

const login = { script: "", environment: [] }, size = { columns: 80, rows: 24 };
const create = { login, detachTimeoutMs: DETACH_TIMEOUT_MS };

/** Creates a registry whose processes are all one shell. */
function fixture() {
  const clock = new VirtualClock(), dialed: SocketAddress[] = [];
  const shell = Object.assign(new EchoShell([]), {
    shells: Promise.resolve(["sh"]),
    hangUp: () => Promise.resolve(),
    job: (): string | undefined => undefined,
  });
  const platform: Platform = {
    clock,
    spawn: () => Promise.resolve(shell),
    dial(address) {
      dialed.push(address);
      return Promise.resolve(streamPair()[0]);
    },
    listen: () => assert.fail(),
    serveSftp: () => assert.fail(),
  };
  const registry = new SessionRegistry(platform, { onChange() {}, onActivity() {} });
  const stream = new ResumableStream("client");
  return {
    clock,
    platform,
    dialed,
    shell,
    registry,
    channels: new Multiplexer(stream, { role: "client" }),
    terminal: (name = "") => registry.attachTerminal({ userId: "ann", login, request: { name, size } }),
    async attach(grant: Partial<SessionGrant> = {}) {
      const carrier = await registry.attachSession({ userId: "ann", id: "1", ...grant });
      void stream.attach(carrier);
      return carrier;
    },
  };
}

Deno.test("a detached terminal outlasts 24 hours only while a job runs in it", async () => {
  const { terminal, shell, clock, registry } = fixture();
  shell.job = () => "make";
  (await terminal()).close();
  clock.advance(3 * DETACH_TIMEOUT_MS);
  assert.equal((await registry.listTerminals("ann"))[0].job, "make");
  shell.job = () => undefined;
  clock.advance(DETACH_TIMEOUT_MS);
  assert.deepEqual(registry.owners, []);
});

Deno.test("a client that reattaches learns how its shell exited in the meantime", async () => {
  const { terminal, shell, registry } = fixture();
  (await terminal()).close();
  const [{ name }] = await registry.listTerminals("ann");
  shell.end(3);
  await setImmediate();
  assert.deepEqual(await registry.listTerminals("ann"), []);
  assert.deepEqual((await Array.fromAsync((await terminal(name)).events)).at(-1), { type: "exited", exit_code: 3 });
});

Deno.test("a session expires only while it is detached, and never starts afresh", async () => {
  const { attach, clock } = fixture();
  (await attach({ create })).reset();
  await setImmediate();
  const carrier = await attach();
  await setImmediate();
  clock.advance(DETACH_TIMEOUT_MS);
  await setImmediate();
  carrier.reset();
  (await attach()).reset();
  await setImmediate();
  clock.advance(DETACH_TIMEOUT_MS);
  await setImmediate();
  await assert.rejects(attach(), { code: "not_found" });
});

Deno.test("a job in a detached SSH terminal keeps writing, and its output arrives after the resume", async () => {
  const { attach, channels, shell } = fixture();
  const carrier = await attach({ create });
  const process = remoteProcess((await channels.open({ kind: "exec", id: 1, terminal: size })).stream);
  carrier.reset();
  for (let count = 0; count < 1_000; count++) await shell.write(new TextEncoder().encode("\n".padStart(3_000)));
  shell.end(0);
  await attach();
  assert.equal((await Array.fromAsync(process.output)).reduce((sum, { bytes }) => sum + bytes.length, 0), 3_000_000);
});

Deno.test("every request of a port forward dials its one port", async () => {
  const { attach, channels, dialed } = fixture();
  await attach({ create, port: 80 });
  for (const kind of ["exec", "sftp", "listen", "dial"]) await channels.open({ kind, address: { port: 81 } });
  assert.deepEqual(dialed, Array(4).fill({ port: 80 }));
});

Deno.test("a session takes a port over from a killed client whose request arrived at the same time", async () => {
  const { platform, registry, attach, channels } = fixture();
  const requested = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let requests = 0, isBound = false;
  platform.listen = async (address) => {
    requested[requests++]?.resolve();
    if (isBound) throw new Error("Address already in use");
    isBound = true;
    await requested[1].promise;
    return { address, connections: new ReadableStream(), close: () => isBound = false };
  };
  const request = { kind: "listen", address: { port: 9000 } }, killed = new ResumableStream("client");
  const carrier = await registry.attachSession({ userId: "ann", id: "killed", create });
  void killed.attach(carrier);
  void new Multiplexer(killed, { role: "client" }).open(request);
  await requested[0].promise;
  carrier.reset();

  await attach({ create });
  assert.deepEqual((await channels.open(request)).response, { port: 9000 });
});
