import { Command } from "commander";
import { basename, dirname, posix, resolve } from "node:path";
import { printable } from "../../base/mod.ts";
import { CommandFailure, readable, RemoteExit } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { inChunks } from "../io/chunks.ts";
import { remoteNear } from "../client/dial.ts";
import type { Call, Remote } from "../client/remote.ts";
import { printBytes } from "./output.ts";
import { addressOf } from "./space.ts";

/** The same limit as Linux's. */
const LINK_DEPTH_MAX = 40;
/** A path such as `src/.` or `/`, which stands for the contents of a directory. */
const CONTENTS = /(?:^|\/)\.{1,2}\/*$|^\/+$/;
/** A path that can only name a directory. */
const DIRECTORY = /\/\.?$/;

/** An absolute path in a space. */
interface SpacePath {
  readonly space: string;
  readonly path: string;
}

interface Copy {
  readonly io: Io;
  readonly remote: Remote;
  readonly errorPrefix: string;
  readonly archive?: true;
  readonly followLink?: true;
}

/** `knot spaces cp`, with the path rules of `docker cp`. */
export function copyCommand(io: Io): Command {
  return new Command("cp")
    .description("copy files or directories to or from a space")
    .argument("<FROM>", "a local path, NAME:PATH in a space, or - for a tar archive; DIR/. copies the contents")
    .argument("<TO>", "likewise; paths in a space are relative to /")
    .option("-a, --archive", "keep the owners of files copied to a space")
    .option("-L, --follow-link", "follow a symbolic link that is the source in a space")
    .addHelpText(
      "after",
      "\nExamples:\n  knot spaces cp notes.txt web-shop:/home/\n  knot spaces cp web-shop:/home/dist .",
    )
    .action(async (from: string, to: string, options: Pick<Copy, "archive" | "followLink">) => {
      const source = parseSpacePath(from),
        target = parseSpacePath(to),
        errorPrefix = `Cannot copy "${from}" to "${to}"`;
      if ((source === undefined) === (target === undefined)) {
        throw new CommandFailure(`${errorPrefix}: exactly one of them must be in a space, as NAME:PATH`, "usage");
      }
      const copy = { ...options, io, remote: await remoteNear(io, (source ?? target)!.space), errorPrefix };
      try {
        await (target === undefined ? download(copy, source!, to) : upload(copy, from, target));
      } catch (error) {
        if (error instanceof CommandFailure || error instanceof RemoteExit) throw error;
        throw new CommandFailure(`${errorPrefix}: ${readable(error)}`);
      }
    });
}

/** Builds a request that extracts an archive. An empty one goes first, so that a rejection consumes no input. */
export function extractRequest(path: string, open: () => ReadableStream<Uint8Array>): Omit<Call, "errorPrefix"> {
  const pieces = () => open().pipeThrough(inChunks());
  return { method: "PUT", path, bytes: { type: "application/x-tar", open: pieces, first: { method: "PUT", path } } };
}

/** A space's name has at least two characters, so `C:\file` is a local path. */
function parseSpacePath(text: string): SpacePath | undefined {
  const [, space, path] = /^((?:[a-z][a-z\d.-]*--)?[a-z\d][a-z\d-]+):(.*)$/is.exec(text) ?? [];
  if (space === undefined) return undefined;
  if (/^~(?:\/|$)/.test(path)) {
    throw new CommandFailure(`Cannot use "${text}": ~ is not expanded, so write the full path`, "usage");
  }
  return { space, path: path.startsWith("/") ? path : `/${path}` };
}

function filesUrl({ space, path }: SpacePath): string {
  return `${addressOf(space)}/files?path=${encodeURIComponent(path)}`;
}

/** Returns undefined if the request fails. Its response has no body, so the copy itself reports the cause. */
async function isDirectory({ remote, errorPrefix }: Copy, path: SpacePath): Promise<boolean | undefined> {
  const response = await remote.call({ method: "HEAD", path: filesUrl(path), errorPrefix }).catch(() => undefined);
  return response && response.headers.get("Knot-Folder") === "true";
}

async function upload(copy: Copy, from: string, to: SpacePath): Promise<void> {
  const { io, remote, errorPrefix } = copy, source = resolve(io.cwd, from);
  const isExisting = await isDirectory(copy, to) !== false;
  const needsDirectory = from === "-" || (DIRECTORY.test(to.path) && !io.isDirectory(source));
  const path = isExisting || needsDirectory ? to.path : posix.dirname(posix.normalize(to.path));
  // Podman would create missing directories.
  if (!isExisting && (needsDirectory || await isDirectory(copy, { ...to, path }) === false)) {
    throw new Error(`the space has no directory "${path}"`);
  }
  const name = !isExisting ? posix.basename(posix.normalize(to.path)) : CONTENTS.test(from) ? "." : basename(source);
  const url = filesUrl({ ...to, path }) + (copy.archive ? "" : "&owner=folder");
  await remote.call({
    ...extractRequest(url, from === "-" ? io.inputBytes : () => io.packFiles(source, name)),
    errorPrefix,
  });
}

async function download(copy: Copy, from: SpacePath, to: string): Promise<void> {
  const { io } = copy;
  const source = copy.followLink ? await followLinks(copy, from) : from;
  if (to === "-") return await printBytes(io, await readArchive(copy, source));
  const target = resolve(io.cwd, to), isExisting = io.isDirectory(target);
  const directory = isExisting ? target : dirname(target);
  if (!io.isDirectory(directory)) throw new Error(`there is no directory "${directory}"`);
  if (!isExisting && DIRECTORY.test(to) && await isDirectory(copy, source) === false) {
    throw new Error(`there is no directory "${to}"`);
  }
  const name = !isExisting ? basename(target) : CONTENTS.test(from.path) ? "." : posix.basename(from.path);
  // Engines differ in how they name the entries of "DIR/.", so the directory itself is requested.
  const archive = await readArchive(copy, { ...source, path: source.path.replace(/\/\.\/*$/, "/") });
  for (const link of await io.unpackFiles(archive, directory, name)) {
    io.stderr(`knot: warning: cannot create the symbolic link ${printable(link)}\n`);
  }
}

async function readArchive({ remote, errorPrefix }: Copy, path: SpacePath): Promise<ReadableStream<Uint8Array>> {
  return (await remote.call({ path: filesUrl(path), errorPrefix, isStream: true })).body!;
}

async function followLinks(copy: Copy, { space, path }: SpacePath): Promise<SpacePath> {
  const { createTarDecoder } = await import("modern-tar");
  for (let depth = 0; depth < LINK_DEPTH_MAX; depth++) {
    const entries = (await readArchive(copy, { space, path })).pipeThrough(createTarDecoder()).getReader();
    const header = (await entries.read()).value?.header;
    await entries.cancel();
    if (header?.type !== "symlink") return { space, path };
    path = posix.resolve(posix.dirname(path), header.linkname ?? "");
  }
  throw new Error("too many levels of symbolic links");
}
