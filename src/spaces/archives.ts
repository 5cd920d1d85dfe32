import { posix } from "node:path";
import { createTarDecoder, createTarPacker, type TarHeader } from "modern-tar";
import { z } from "zod";
import { DriverError } from "../drivers/mod.ts";
import type { Place } from "./inside.ts";
import { LABELS } from "./next_step.ts";

/** A tar archive, and how the heads of its entries change on their way into another one. */
type Part = readonly [archive: ReadableStream<Uint8Array>, change: (header: TarHeader) => TarHeader];

/** Of a head, as records call them (POSIX pax). */
const FIELDS: ReadonlySet<string> = new Set(["path", "linkpath", "uid", "gid", "uname", "gname"]);

/**
 * All that the volumes of a space hold, as one tar archive whose paths begin at the container's root. Unpacked at the root of another space of
 * the same template it fills the volumes there.
 *
 * @throws {DriverError} where there are none
 */
export async function volumeArchive({ engine, containerId }: Place): Promise<ReadableStream<Uint8Array>> {
  const labels = (await engine.container(containerId))?.labels ?? {};
  const folders = z.array(z.string()).parse(JSON.parse(labels[LABELS.folders] ?? "[]"));
  if (folders.length === 0) throw new DriverError("rejected", "This space has no volumes: nothing would be saved");
  return joined(async function* () {
    for (const folder of folders) {
      // Names begin with the folder's own. Of a volume whose container does not run, Podman leaves that out.
      const pathOf = (name: string) => posix.join(folder, name.replace(/^[^/]*/, "")).slice(1);
      yield [await engine.readFiles(containerId, folder), (header) => ({
        ...header,
        name: pathOf(header.name),
        linkname: header.type === "link" ? pathOf(header.linkname!) : header.linkname, // A second name of a file.
      })];
    }
  });
}

/** The same files, but whoever has the folder that they go to has them: the ids of another machine mean nothing there. */
export async function archiveOfOwner(
  { engine, containerId }: Place,
  { folder, archive }: { folder: string; archive: ReadableStream<Uint8Array> },
): Promise<ReadableStream<Uint8Array>> {
  const [uid, gid] = await ownerOf({ engine, containerId }, folder);
  return joined(async function* () {
    yield [archive, (header) => ({ ...header, uid, gid, uname: "", gname: "" })];
  });
}

/** Root's where nobody can tell: in a container that does not run, or has no programs. */
async function ownerOf({ engine, containerId }: Omit<Place, "kind">, folder: string): Promise<[number, number]> {
  try {
    const process = await engine.run(containerId, { command: ["stat", "-L", "-c", "%u %g", folder] });
    const decoder = new TextDecoder();
    let output = "";
    for await (const { bytes } of process.output) output += decoder.decode(bytes, { stream: true });
    const [, uid, gid] = /^(\d+) (\d+)\s*$/.exec(output) ?? [];
    return [Number(uid ?? 0), Number(gid ?? 0)];
  } catch (error) {
    if (error instanceof DriverError) return [0, 0];
    throw error;
  }
}

function joined(parts: () => AsyncIterable<Part>): ReadableStream<Uint8Array> {
  const { readable, controller } = createTarPacker();
  const pack = async () => {
    for await (const [archive, change] of parts()) {
      for await (const { header, body } of archive.pipeThrough(createTarDecoder())) {
        await body.pipeTo(controller.add(change({ ...header, pax: withoutFields(header.pax) })));
      }
    }
    controller.finalize();
  };
  pack().catch((error) => controller.error(error));
  return readable;
}

/** Long names and large ids stand in records before a head, and count more than what it says: they are written anew from there. */
function withoutFields(records: TarHeader["pax"] = {}): TarHeader["pax"] {
  return Object.fromEntries(Object.entries(records).filter(([name]) => !FIELDS.has(name)));
}
