import { posix } from "node:path";
import { createTarDecoder, createTarPacker, type TarHeader } from "modern-tar";
import { ConnectError, type LocalSpace, type WriteTarget } from "./connection.ts";
import { asSpaceUser } from "./space_user.ts";
import { DriverError, NoAnswerError, runScript } from "../drivers/mod.ts";
import { isCacheVolume, isServicePath } from "../../model/templates/mod.ts";

type Target = Pick<LocalSpace, "driver" | "instance">;
type Owner = Pick<TarHeader, "uid" | "gid">;
/** A tar archive and the change to apply to each of its headers. */
type Source = readonly [archive: ReadableStream<Uint8Array>, rewrite: (header: TarHeader) => TarHeader];

/** pax records that would override the rewritten header. The packer regenerates them where needed. */
const REWRITTEN_PAX_KEYS: ReadonlySet<string> = new Set(["path", "linkpath", "uid", "gid", "uname", "gname"]);

/** Prints the user's IDs. For root it prints the directory's, because such images often switch users at startup. */
const OWNER_SCRIPT = `if [ "$(id -u)" = 0 ]; then stat -L -c '%u %g' "$1"; else echo "$(id -u) $(id -g)"; fi`;

/**
 * Archives the volumes of a space's own container as one tar whose paths are relative to `/`.
 *
 * @throws {ConnectError} `rejected` if the space has no volumes
 */
export async function exportVolumes({ driver, instance }: Target): Promise<ReadableStream<Uint8Array>> {
  const { volumes = [] } = (await driver.instances(instance.spaceId)).find(({ id }) => id === instance.id) ?? {};
  const exported = volumes.filter(({ name, target }) => !isCacheVolume(name) && !isServicePath(target));
  return archiveVolumes(exported.map(({ name, target }) => ({
    target,
    read: () => driver.files.readVolume?.(instance, { name, target }) ?? driver.files.read(instance, target),
  })));
}

/** A volume's mount point, and its contents as a tar archive with one top-level directory. */
export interface ExportedVolume {
  readonly target: string;
  read(): Promise<ReadableStream<Uint8Array>>;
}

/**
 * Joins volumes into one tar whose paths are relative to `/`.
 *
 * @throws {ConnectError} `rejected` if there are none
 */
export function archiveVolumes(volumes: readonly ExportedVolume[]): ReadableStream<Uint8Array> {
  if (volumes.length === 0) throw new ConnectError("rejected", "The space has no volumes to export");
  return concatArchives(async function* () {
    for (const { target, read } of volumes) {
      // The first segment is the directory's name, or empty for a stopped Podman container.
      const pathOf = (name: string) => posix.join(target, name.replace(/^[^/]*/, "")).slice(1);
      yield [await read(), (header) => ({
        ...header,
        name: pathOf(header.name),
        linkname: header.type === "link" ? pathOf(header.linkname!) : header.linkname,
      })];
    }
  });
}

/** Extracts an archive in a space, optionally replacing the owners, whose IDs mean nothing on another machine. */
export async function writeFiles(
  target: Target,
  { directory, owner }: WriteTarget,
  archive: ReadableStream<Uint8Array>,
): Promise<void> {
  const { driver, instance } = target;
  if (owner === "archive") return await driver.files.write(instance, directory, archive);
  const ids = await ownerFor(target, directory);
  await driver.files.write(
    instance,
    directory,
    concatArchives(async function* () {
      yield [archive, (header) => ({ ...header, ...ids, uname: "", gname: "" })];
    }),
  );
}

async function ownerFor({ driver, instance }: Target, directory: string): Promise<Owner> {
  const output = await runScript((command) => driver.exec(instance, command), asSpaceUser(OWNER_SCRIPT), {
    operation: "identify the space's user",
    args: [directory],
  }).then(({ stdout }) => stdout.toString(), throwIfUnanswered);
  const ids = /^(\d+) (\d+)\s*$/.exec(output ?? "");
  if (ids !== null) return { uid: Number(ids[1]), gid: Number(ids[2]) };
  const user = await driver.files.userOf?.(instance); // The space is stopped or has no shell.
  if (user !== undefined) return { uid: user.uid, gid: user.gid };
  // The first header of the directory's archive names its owner.
  const archive = await driver.files.read(instance, directory).catch(throwIfUnanswered);
  for await (const { header: { uid, gid } } of archive?.pipeThrough(createTarDecoder()) ?? []) return { uid, gid };
  return { uid: 0, gid: 0 };
}

/** A probe that the runtime rejects leaves the owner to the next one. Without any answer, root must not get the files. */
function throwIfUnanswered(error: unknown): undefined {
  if (error instanceof NoAnswerError || (error instanceof DriverError && error.kind === "unavailable")) throw error;
}

function concatArchives(sources: () => AsyncIterable<Source>): ReadableStream<Uint8Array> {
  const { readable, controller } = createTarPacker();
  const pack = async () => {
    for await (const [archive, rewrite] of sources()) {
      for await (const { header, body } of archive.pipeThrough(createTarDecoder())) {
        const pax = Object.fromEntries(
          Object.entries(header.pax ?? {}).filter(([key]) => !REWRITTEN_PAX_KEYS.has(key)),
        );
        await body.pipeTo(controller.add(rewrite({ ...header, pax })));
      }
    }
    controller.finalize();
  };
  pack().catch((error) => controller.error(error));
  return readable;
}
