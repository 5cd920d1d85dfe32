import assert from "node:assert/strict";
import { packTar, type TarHeader, unpackTar } from "modern-tar";
import { containerSpec } from "../../tests/fakes/container_spec.ts";
import { simulatedEngine } from "../../tests/fakes/running_space.ts";
import { systemClock } from "../base/mod.ts";
import { DriverError } from "../drivers/mod.ts";
import { archiveOfOwner, volumeArchive } from "./archives.ts";
import { LABELS } from "./next_step.ts";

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

Deno.test("saved volumes have the paths that they are filled by, whatever their folders and files are called", async () => {
  const engine = simulatedEngine(systemClock);
  const labels = { [LABELS.folders]: JSON.stringify(["/srv/data/", "/home", "/var/db"]) };
  const containerId = await engine.create(containerSpec("web", { labels }));
  const names = ["data/a", "data/ü", `data/${LONG}/${LONG}/${LONG}`];
  const records = (name: string) => name === "data/a" ? {} : { pax: { path: name } }; // As Docker writes them.
  await engine.writeFiles(
    containerId,
    "/srv/data",
    await archiveOf(...names.map((name) => ({ name, ...records(name) }))),
  );
  await engine.writeFiles(containerId, "/home", await archiveOf({ name: "home/b" }));
  await engine.writeFiles(containerId, "/var/db", await archiveOf({ name: "/c" })); // So says Podman while it does not run.
  const saved = await headersIn(await volumeArchive({ kind: "here", engine, containerId }));
  assert.deepEqual(saved.map(({ name }) => name), [...names.map((name) => `srv/${name}`), "home/b", "var/db/c"]);
});

Deno.test("files get the owner of their folder, also from somebody with a large id", async () => {
  const engine = simulatedEngine(systemClock);
  engine.run = () => Promise.reject(new DriverError("transient", "It does not run")); // Then it is root's.
  const archive = await archiveOf({ name: "a", uid: 1_200_000_513, gid: 1_200_000_513 });
  const changed = await archiveOfOwner({ kind: "here", engine, containerId: "web" }, { folder: "/home", archive });
  assert.deepEqual((await headersIn(changed)).map(({ uid, gid }) => [uid, gid]), [[0, 0]]);
});

Deno.test("a space without volumes is not saved as an empty archive", async () => {
  const engine = simulatedEngine(systemClock);
  const containerId = await engine.create(containerSpec("web"));
  await assert.rejects(volumeArchive({ kind: "here", engine, containerId }), /has no volumes/);
});
