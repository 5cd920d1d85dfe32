/** Installs directories from the host server into spaces, so that images need no preparation. */
import { createHash } from "node:crypto";
import { posix } from "node:path";
import { createTarPacker } from "modern-tar";
import { ConnectError, type LocalSpace } from "../connection.ts";
import { runScript, scriptTest } from "../../drivers/mod.ts";

/** Short enough for `/.knot/ID/ld.so` to replace the loader's path in an executable. */
const ID_LENGTH = 12;
/** The last entry of every archive, so that an interrupted installation is repeated. */
const MARKER = ".complete";
/** 500 MB through a scheduler's exec API. */
const INSTALL_TIMEOUT_MS = 15 * 60_000;

/** An immutable directory to install in spaces. */
export interface Tool {
  /** The same for all versions that replace each other. */
  readonly name: string;
  /** Changes with the contents, because containers outlive server upgrades. */
  readonly id: string;
  /** Directories precede their contents. */
  readonly entries: readonly ToolEntry[];
}

/** A directory, link or file, by its path within a tool. */
export type ToolEntry =
  | { readonly type: "directory"; readonly name: string }
  | { readonly type: "symlink"; readonly name: string; readonly linkname: string }
  | ToolFile;

/** A file of a tool. `version` identifies its contents. */
export interface ToolFile {
  readonly type: "file";
  readonly name: string;
  readonly size: number;
  readonly version: string;
  /** Streams the contents for an installation in `directory`. */
  read(directory: string): AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
}

/** A space, or one of its workers. */
type ToolTarget = Pick<LocalSpace, "exec" | "driver" | "instance"> & { readonly space: { readonly name: string } };

/** Creates a tool from its entries. */
export function createTool(name: string, entries: readonly ToolEntry[]): Tool {
  const id = createHash("sha256").update(JSON.stringify(entries)).digest("hex").slice(0, ID_LENGTH);
  return { name, id, entries };
}

/** Describes a file of the host, following symbolic links. */
export async function hostFile(name: string, path: string): Promise<ToolFile> {
  const { size, mtime } = await Deno.stat(path);
  async function* read(): AsyncGenerator<Uint8Array> {
    yield* (await Deno.open(path)).readable;
  }
  return { type: "file", name, size, version: String(mtime?.getTime()), read };
}

/** Describes a file whose contents are in memory. */
export function memoryFile(name: string, bytes: Uint8Array): ToolFile {
  const version = createHash("sha256").update(bytes).digest("hex");
  return { type: "file", name, size: bytes.length, version, read: () => [bytes] };
}

/** Creates a tool from a directory of the host. Walks the whole tree, so callers should keep the result. */
export async function directoryTool(toolName: string, root: string): Promise<Tool> {
  async function* walk(prefix: string): AsyncGenerator<ToolEntry> {
    const children = await Array.fromAsync(Deno.readDir(`${root}/${prefix}`));
    for (const child of children.sort((a, b) => a.name < b.name ? -1 : 1)) {
      const name = prefix + child.name;
      if (child.isSymlink) yield { type: "symlink", name, linkname: await Deno.readLink(`${root}/${name}`) };
      else if (child.isFile) yield await hostFile(name, `${root}/${name}`);
      else if (child.isDirectory) {
        yield { type: "directory", name };
        yield* walk(`${name}/`);
      }
    }
  }
  return createTool(toolName, await Array.fromAsync(walk("")));
}

/** Installs a tool unless the space has it, and returns its directory there. @throws {ConnectError | DriverError} */
export async function ensureTool(space: ToolTarget, tool: Tool): Promise<string> {
  const directory = `/.knot/${tool.id}`;
  const operation = `install knot's tools in space "${space.space.name}"`;
  if (await scriptTest(space.exec, `[ -e ${directory}/${MARKER} ]`, { operation })) return directory;
  const pack = (prefix: string) => packTool(tool, { prefix, directory });
  if (space.driver.installTool) {
    await space.driver.installTool(space.instance, {
      name: tool.name,
      id: tool.id,
      marker: `${tool.id}/${MARKER}`,
      pack,
    });
    return directory;
  }
  const { exitCode, stderr } = await runScript(space.exec, "tar -x -o -f - -C /.knot", {
    operation,
    input: pack("."),
    timeoutMs: INSTALL_TIMEOUT_MS,
  });
  if (exitCode === 0) return directory;
  throw new ConnectError(
    "unavailable",
    `Cannot ${operation}: ${stderr || "tar failed"}`,
  );
}

/** Returns the CPU architecture of a space as `uname -m` prints it, or the server's if the image lacks uname. */
export async function architectureOf(space: Pick<LocalSpace, "exec">): Promise<string> {
  const { stdout } = await runScript(space.exec, "uname -m", { operation: "detect the CPU architecture" });
  const output = stdout.toString().trim();
  return /^\w{1,32}$/.test(output) ? output : Deno.build.arch;
}

function packTool(
  { id, entries }: Tool,
  { prefix, directory }: { prefix: string; directory: string },
): ReadableStream<Uint8Array> {
  const { readable, controller } = createTarPacker();
  const all: ToolEntry[] = [{ type: "directory", name: "" }, ...entries, { type: "directory", name: MARKER }];
  const pack = async () => {
    for (const entry of all) {
      const body = controller.add({
        size: 0,
        ...entry,
        name: posix.join(prefix, id, entry.name),
        mode: 0o755,
        mtime: new Date(1000),
      });
      await ReadableStream.from(entry.type === "file" ? entry.read(directory) : []).pipeTo(body);
    }
    controller.finalize();
  };
  pack().catch((error) => controller.error(error));
  return readable;
}
