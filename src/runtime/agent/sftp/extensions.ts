import * as files from "./files.ts";
import { applyAttributes, readAttributes } from "./attributes.ts";
import {
  encodeFields,
  MAX_DATA_BYTES,
  MAX_PACKET_BYTES,
  PacketReader,
  PacketType,
  type Reply,
  SftpError,
  Status,
} from "./packet.ts";
import { type Handler, nameReply, realPath, writeFully } from "./requests.ts";
import { accountName, MAX_HANDLES, type SftpContext } from "./context.ts";

const MAX_NAME_BYTES = 255;

/** OpenSSH's extensions (its PROTOCOL file, section 4), by name. */
export const EXTENSIONS: ReadonlyMap<string, { readonly version: string; readonly handle: Handler }> = new Map([
  extension(
    "posix-rename@openssh.com",
    (request, context) => context.rename(context.path(request), context.path(request)),
  ),
  extension("statvfs@openssh.com", (request, context) => statFileSystem(context.path(request)), "2"),
  extension("fstatvfs@openssh.com", (request, context) => statFileSystem(context.handle(request.string()).path), "2"),
  extension(
    "hardlink@openssh.com",
    (request, context) => files.addName("link", context.path(request), context.path(request)),
  ),
  extension("fsync@openssh.com", (request, context) => context.file(request).sync()),
  extension("lsetstat@openssh.com", setLinkAttributes),
  extension("limits@openssh.com", () => numbersReply([MAX_PACKET_BYTES, MAX_DATA_BYTES, MAX_DATA_BYTES, MAX_HANDLES])),
  extension("expand-path@openssh.com", expandPath),
  extension("copy-data", copyData),
  extension("home-directory", (request, context) => nameReply(homeOf(request.string(), context))),
  extension("users-groups-by-id@openssh.com", lookUpNames),
]);

function extension(name: string, handle: Handler, version = "1") {
  return [name, { version, handle }] as const;
}

function numbersReply(numbers: readonly number[]): Reply {
  return { type: PacketType.ExtendedReply, fields: numbers.map(BigInt) };
}

async function statFileSystem(path: string): Promise<Reply> {
  const { statfs } = await import("node:fs/promises"); // Loaded on demand to keep the agent small.
  const { bsize, blocks, bfree, bavail, files: inodes, ffree } = await files.withUtf8Path(path, (path) => statfs(path));
  const id = 0, flags = 0; // statfs() does not report these.
  return numbersReply([bsize, bsize, blocks, bfree, bavail, inodes, ffree, ffree, id, flags, MAX_NAME_BYTES]);
}

async function setLinkAttributes(request: PacketReader, context: SftpContext): Promise<void> {
  const path = context.path(request);
  const attributes = readAttributes(request);
  if (!(await files.lstat(path)).isSymlink) return await applyAttributes(path, attributes);
  const { size, mode, owner, times } = attributes;
  if (size !== undefined || mode !== undefined) {
    throw new SftpError(Status.Unsupported, "Cannot set the size or mode of a symbolic link");
  }
  if (!path.isWellFormed()) throw new SftpError(Status.Unsupported, "Cannot change a link whose name is not UTF-8");
  const { lchown, lutimes } = await import("node:fs/promises");
  if (owner) await lchown(path, owner.uid, owner.gid);
  if (times) await lutimes(path, times.atime, times.mtime);
}

async function expandPath(request: PacketReader, context: SftpContext): Promise<Reply> {
  const path = request.string().replace(/^~([^/]*)/, (_, user) => homeOf(user, context));
  return nameReply(await realPath(context.resolve(path)));
}

function homeOf(user: string, context: SftpContext): string {
  const home = user === "" ? context.home : context.users.find(({ name }) => name === user)?.home;
  if (home === undefined) throw new SftpError(Status.NoSuchFile, `No such user: ${user}`);
  return home;
}

async function copyData(request: PacketReader, context: SftpContext): Promise<void> {
  const [source, sourceOffset, length] = [context.file(request), request.uint64(), request.uint64()];
  const [target, targetOffset] = [context.file(request), request.uint64()];
  const [from, to] = [await source.stat(), await target.stat()];
  if (from.dev === to.dev && from.ino === to.ino) throw new SftpError(Status.Failure, "Cannot copy a file onto itself");
  source.seekSync(sourceOffset, Deno.SeekMode.Start);
  target.seekSync(targetOffset, Deno.SeekMode.Start);
  const buffer = new Uint8Array(MAX_DATA_BYTES);
  for (let remaining = length === 0 ? from.size - sourceOffset : length; remaining > 0;) {
    const count = await source.read(buffer.subarray(0, remaining));
    if (count === null) throw new SftpError(Status.Eof, "End of file");
    await writeFully(target, buffer.subarray(0, count));
    remaining -= count;
  }
}

function lookUpNames(request: PacketReader, context: SftpContext): Reply {
  const fields = [context.users, context.groups].map((accounts) => {
    const ids = new PacketReader(request.bytes());
    const names: string[] = [];
    while (!ids.isAtEnd) names.push(accountName(accounts, ids.uint32()) ?? "");
    return encodeFields(names);
  });
  return { type: PacketType.ExtendedReply, fields };
}
