import assert from "node:assert/strict";
import { SingleHost } from "../../../tests/simulation/spaces/single_host.ts";
import { OPERATOR } from "../../model/accounts/mod.ts";
import { DriverError } from "../drivers/mod.ts";
import type { CopyRequest } from "./local_copies.ts";

const MINUTE_MS = 60_000;
const FILES = new TextEncoder().encode("files");
/** The volumes of the source, of which only the first is its own. */
const SOURCE_VOLUMES = ["ana-home", "cache", "home-source-work"];

/** Starts a server with a stopped prebuild, and returns a function that copies it into a new space. */
async function start() {
  const server = new SingleHost();
  await server.begin({ job: JSON.stringify({ volumes: ["SPACE-work", "USER-home", "cache"] }) });
  const sourceId = await server.create("source", "home"), [engine] = server.host.engines;
  await server.during(server.spaces.ledger.markPrebuild(server.space(sourceId)!, "docker"));
  await server.runOnce(sourceId);
  engine.volumeContents.set("home-source-work", FILES);
  const copy = (spaceId: string, options: Partial<CopyRequest> = {}, beforeCommit = () => Promise.resolve()) => {
    const { localCopies, ledger, drivers } = server.spaces, driver = drivers.require("docker");
    const container = { image: "busybox", mounts: [] };
    const workload = { spaceId, userId: "ana", job: { kind: "container", pull: "missing", container } };
    const request = { sourceId, driver, workload, signal: new AbortController().signal, ...options } as CopyRequest;
    return localCopies.copy(request, async (names) => {
      await beforeCommit();
      await ledger.rebind(server.space(spaceId)!, "docker", names);
    });
  };
  return { server, engine, sourceId, copy };
}

Deno.test("a copy has the source's own volumes, and the new space mounts it", async () => {
  const { server, engine, copy } = await start(), id = await server.create("copy", "home");
  await server.during(copy(id));
  await server.run(id);
  const [own, ...shared] = engine.runningSpecs()[0].mounts.map(({ source }) => source);
  assert.deepEqual([engine.volumeContents.get(own), shared.slice(0, 2)], [FILES, ["ana-home", "cache"]]);
  assert.deepEqual(await server.volumes(), [...SOURCE_VOLUMES, own].sort());
});

Deno.test("copies run one at a time, and a waiting one can be cancelled", async () => {
  const { server, copy } = await start(), ids = [];
  for (const name of ["a", "b", "c"]) ids.push(await server.create(name, "home"));
  const gate = Promise.withResolvers<void>(), cancel = new AbortController(), steps: string[] = [];
  const [first, second, third] = ids.map((id, index) =>
    copy(id, {
      onProgress: ({ step }) => steps.push(`${id} ${step}`),
      ...index === 1 && { signal: cancel.signal },
    }, () => gate.promise)
  );
  await server.clock.run(5 * MINUTE_MS);
  assert.deepEqual([...new Set(steps)], ["home-b waiting", "home-c waiting", "home-a copying"]);
  cancel.abort(new Error("cancelled"));
  await assert.rejects(second, /cancelled/);
  gate.resolve();
  await server.during(Promise.all([first, third]));
  assert.deepEqual(ids.map((id) => server.spaces.ledger.get(id) !== undefined), [true, false, true]);
});

Deno.test("a deleted prebuild's own volume is deleted once no copy reads it, and its other volumes stay", async () => {
  const { server, sourceId, copy } = await start(), id = await server.create("copy", "home");
  const gate = Promise.withResolvers<void>(), copied = copy(id, {}, () => gate.promise);
  await server.delete(sourceId);
  await server.clock.run(30 * MINUTE_MS);
  assert.ok((await server.volumes()).includes("home-source-work"));
  assert.deepEqual(server.spaces.service.deletedSpaces(OPERATOR), []);
  gate.resolve();
  await server.during(copied);
  await server.clock.run(MINUTE_MS);
  assert.deepEqual(await server.volumes(), [
    "ana-home",
    "cache",
    ...Object.values(server.spaces.ledger.get(id)!.bindings),
  ]);
});

Deno.test("a prebuild that an older member has transferred keeps its volumes like any deleted space", async () => {
  const { server, sourceId: id } = await start();
  await server.during(server.host.disk.write([{ op: "update", kind: "space", id, fields: { user_id: "bob" } }]));
  await server.delete(id);
  await server.clock.run(120 * MINUTE_MS);
  assert.deepEqual(await server.volumes(), SOURCE_VOLUMES);
  assert.equal(server.spaces.service.deletedSpaces(OPERATOR).length, 1);
});

Deno.test("a copy that cannot be made says why, and leaves nothing behind", async () => {
  const { server, engine, copy } = await start(), id = await server.create("copy", "home");
  await assert.rejects(server.during(copy(id, { sourceId: "unknown" })), { kind: "no_source" });
  engine.freeKib = 1;
  await assert.rejects(server.during(copy(id)), { kind: "no_room", message: /need 1 kB.*only has room for 0 kB/ });
  engine.hasGnuCp = false;
  await assert.rejects(server.during(copy(id)), { kind: "unsupported", message: /no GNU cp/ });
  assert.deepEqual([await server.volumes(), server.spaces.ledger.get(id)], [SOURCE_VOLUMES, undefined]);
  await server.during(engine.remove(`ana-source`).then(() => engine.removeVolume("home-source-work")));
  await assert.rejects(server.during(copy(id)), /Cannot read volume "home-source-work": it does not exist/);
});

for (const failure of ["server crashes", "engine fails"]) {
  Deno.test(`the partial volumes of a copy are deleted after the ${failure}`, async () => {
    const { server, engine, copy } = await start(), id = await server.create("copy", "home"), works = engine.fault;
    let hasFailed = false;
    engine.fault = (call) => {
      if (call.method === "run" && !hasFailed && failure === "server crashes") server.host.kill();
      hasFailed ||= call.method === "run";
      return hasFailed ? new DriverError("transient", "overloaded") : works(call);
    };
    copy(id).catch(() => {});
    await server.clock.run(5 * MINUTE_MS);
    engine.fault = () => undefined;
    assert.equal((await server.volumes()).length, SOURCE_VOLUMES.length + 2, "the volume and its marker");
    if (failure === "server crashes") server.host.start();
    await server.clock.run(20 * MINUTE_MS);
    assert.deepEqual([await server.volumes(), engine.runningSpecs()], [SOURCE_VOLUMES, []]);
  });
}
