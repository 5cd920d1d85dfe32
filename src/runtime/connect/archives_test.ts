import assert from "node:assert/strict";
import { packTar, type TarHeader, unpackTar } from "modern-tar";
import { containerSpec } from "../../../tests/fakes/container_spec.ts";
import { simulatedEngine } from "../../../tests/fakes/running_space.ts";
import { systemClock } from "../../base/mod.ts";
import { DockerDriver, DriverError } from "../drivers/mod.ts";
import { exportVolumes, writeFiles } from "./archives.ts";

async function containerWith(...directories: string[]) {
  const engine = simulatedEngine(systemClock);
  const labels = { "knot.space": "web", "knot.server": "here" };
  const mounts = directories.map((target, index) => ({ source: `volume${index}`, target, modes: [] }));
  const containerId = await engine.create(containerSpec("web", { labels, mounts }));
  const driver = new DockerDriver({ engine, serverId: "here", isMember: () => true });
  return { engine, containerId, target: { driver, instance: { spaceId: "web", id: containerId } } };
}

const LONG = "a".repeat(90);

async function archiveOf(
  ...headers: ReadonlyArray<Omit<TarHeader, "size">>
): Promise<ReadableStream<Uint8Array<ArrayBuffer>>> {
  const bytes = await packTar(headers.map((header) => ({ header: { ...header, size: 1 }, body: "x" })));
  return new Blob([bytes.slice()]).stream();
}

async function headersIn(archive: ReadableStream<Uint8Array>): Promise<TarHeader[]> {
  return (await unpackTar(archive)).map(({ header }) => header);
}

Deno.test("an export has paths relative to the root, also for long and non-ASCII names", async () => {
  const { engine, containerId, target } = await containerWith("/srv/data/", "/home", "/var/db");
  const names = ["data/a", "data/ü", `data/${LONG}/${LONG}/${LONG}`];
  const records = (name: string) => name === "data/a" ? {} : { pax: { path: name } }; // As Docker writes them.
  await engine.writeFiles(
    containerId,
    "/srv/data",
    await archiveOf(...names.map((name) => ({ name, ...records(name) }))),
  );
  await engine.writeFiles(containerId, "/home", await archiveOf({ name: "home/b" }));
  await engine.writeFiles(containerId, "/var/db", await archiveOf({ name: "/c" })); // As from a stopped Podman container.
  const saved = await headersIn(await exportVolumes(target));
  assert.deepEqual(saved.map(({ name }) => name), [...names.map((name) => `srv/${name}`), "home/b", "var/db/c"]);
});

Deno.test("files copied into a stopped space get the directory's owner, also if their IDs are large", async () => {
  const { engine, containerId, target } = await containerWith();
  await engine.writeFiles(containerId, "/home", await archiveOf({ name: "home", uid: 1000, gid: 100 }));
  await writeFiles(
    target,
    { directory: "/home", owner: "user" },
    await archiveOf({ name: "a", uid: 1_200_000_513, gid: 1_200_000_513 }),
  );
  assert.deepEqual((await headersIn(await engine.readFiles(containerId, "/home"))).map(({ uid, gid }) => [uid, gid]), [[
    1000,
    100,
  ]]);
});

Deno.test("a copy fails if the runtime is unreachable while the owner of the files is determined", async () => {
  for (const method of ["exec", "read"]) {
    const { target } = await containerWith();
    const outage = () => Promise.reject(new DriverError("unavailable", "connection reset"));
    Object.assign(method === "exec" ? target.driver : target.driver.files, { [method]: outage });
    const copy = writeFiles(target, { directory: "/home", owner: "user" }, await archiveOf({ name: "a" }));
    await assert.rejects(copy, /connection reset/);
  }
});

Deno.test("exporting a space without volumes is rejected", async () => {
  await assert.rejects(exportVolumes((await containerWith()).target), /has no volumes/);
});
