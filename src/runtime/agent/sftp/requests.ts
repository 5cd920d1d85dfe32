import * as files from "./files.ts";
import { applyAttributes, attributeFields, longName, readAttributes } from "./attributes.ts";
import { type Field, MAX_DATA_BYTES, type PacketReader, PacketType, type Reply, SftpError, Status } from "./packet.ts";
import { accountName, type SftpContext } from "./context.ts";

/** A request handler. No reply means success. */
export type Handler = (request: PacketReader, context: SftpContext) => Reply | Promise<Reply | void>;

const OpenFlag = { Read: 1, Write: 2, Append: 4, Create: 8, Truncate: 16, Exclusive: 32 } as const;
/** Keeps a listing of the longest names within one packet. */
const ENTRIES_PER_REPLY = 200;
const EOF: Reply = { type: PacketType.Status, fields: [Status.Eof, "End of file", ""] };

/** Handlers for the standard requests, by packet type. */
export const REQUESTS: Readonly<Record<number, Handler>> = {
  [PacketType.Open]: openFile,
  [PacketType.Close]: (request, context) => context.close(request.string()),
  async [PacketType.Read](request, context) {
    const file = context.file(request);
    file.seekSync(request.uint64(), Deno.SeekMode.Start);
    const buffer = new Uint8Array(Math.min(request.uint32(), MAX_DATA_BYTES));
    const count = await file.read(buffer);
    return count === null ? EOF : { type: PacketType.Data, fields: [buffer.subarray(0, count)] };
  },
  async [PacketType.Write](request, context) {
    const file = context.file(request);
    file.seekSync(request.uint64(), Deno.SeekMode.Start);
    await writeFully(file, request.bytes());
  },
  [PacketType.Stat]: async (request, context) =>
    attributesReply(await files.withUtf8Path(context.path(request), Deno.stat)),
  [PacketType.Lstat]: async (request, context) => attributesReply(await files.lstat(context.path(request))),
  [PacketType.Fstat]: async (request, context) => attributesReply(await context.file(request).stat()),
  [PacketType.Setstat]: (request, context) => applyAttributes(context.path(request), readAttributes(request)),
  async [PacketType.Fsetstat](request, context) {
    const handle = context.handle(request.string());
    const { size, ...others } = readAttributes(request);
    // A file that was created read-only can be truncated through its descriptor only.
    if (size !== undefined && handle.kind === "file") await handle.file.truncate(size);
    await applyAttributes(handle.path, others);
  },
  [PacketType.Opendir]: openDirectory,
  [PacketType.Readdir]: readDirectory,
  [PacketType.Mkdir]: (request, context) => files.mkdir(context.path(request), readAttributes(request).mode),
  [PacketType.Remove]: (request, context) => remove(context.path(request), { isDirectory: false }),
  [PacketType.Rmdir]: (request, context) => remove(context.path(request), { isDirectory: true }),
  [PacketType.Realpath]: async (request, context) => nameReply(await realPath(context.path(request))),
  async [PacketType.Rename](request, context) {
    const [from, to] = [context.path(request), context.path(request)];
    if (await files.lstat(to).catch(() => undefined)) throw new SftpError(Status.Failure, "File exists");
    await context.rename(from, to);
  },
  [PacketType.Readlink]: async (request, context) => nameReply(await files.readLink(context.path(request))),
  // The target comes first, contrary to the draft: clients follow OpenSSH (its PROTOCOL file, section 4.1).
  [PacketType.Symlink]: (request, context) => files.addName("symlink", request.string(), context.path(request)),
};

/** Builds a reply with one name and no attributes. */
export function nameReply(name: string): Reply {
  return { type: PacketType.Name, fields: [1, name, name, 0] };
}

/** Canonicalizes an absolute path. Its last component may be missing, because clients resolve upload targets. */
export async function realPath(path: string): Promise<string> {
  try {
    return await files.realPath(path);
  } catch (error) {
    const [, parent, name] = /^(.*\/)([^/]+)\/*$/s.exec(path) ?? [];
    if (Object(error).code !== "ENOENT" || name === undefined) throw error;
    return `${(await files.realPath(parent)).replace(/\/$/, "")}/${name}`;
  }
}

/** Writes all bytes at the file's current position. */
export async function writeFully(file: Deno.FsFile, bytes: Uint8Array): Promise<void> {
  for (let offset = 0; offset < bytes.length;) offset += await file.write(bytes.subarray(offset));
}

function attributesReply(info: Deno.FileInfo): Reply {
  return { type: PacketType.Attrs, fields: attributeFields(info) };
}

async function openFile(request: PacketReader, context: SftpContext): Promise<Reply> {
  const path = context.path(request);
  const flags = request.uint32();
  const has = (flag: number) => (flags & flag) !== 0;
  const options = {
    read: has(OpenFlag.Read) || !has(OpenFlag.Write),
    // Deno rejects creating or truncating without write access, and truncating in append mode.
    write: has(OpenFlag.Write | OpenFlag.Create | OpenFlag.Truncate),
    append: has(OpenFlag.Append) && !has(OpenFlag.Truncate),
    create: has(OpenFlag.Create),
    createNew: has(OpenFlag.Create) && has(OpenFlag.Exclusive),
    truncate: has(OpenFlag.Truncate),
    mode: readAttributes(request).mode,
  };
  const id = await context.add(async () => ({ kind: "file", path, file: await files.open(path, options) }));
  return { type: PacketType.Handle, fields: [id] };
}

async function openDirectory(request: PacketReader, context: SftpContext): Promise<Reply> {
  const path = context.path(request);
  async function* names(): AsyncGenerator<string> {
    yield* [".", ".."];
    yield* files.readNames(path);
  }
  const id = await context.add(async () => {
    for await (const _ of files.readNames(path)) break; // Clients expect errors here rather than while reading.
    return { kind: "directory", path, names: names() };
  });
  return { type: PacketType.Handle, fields: [id] };
}

async function readDirectory(request: PacketReader, context: SftpContext): Promise<Reply> {
  const handle = context.handle(request.string());
  if (handle.kind !== "directory") throw new SftpError(Status.Failure, "The handle is not a directory");
  const entries: Field[][] = [];
  while (entries.length < ENTRIES_PER_REPLY) {
    const { done, value: name } = await handle.names.next();
    if (done) break;
    const info = await files.lstat(`${handle.path}/${name}`).catch(() => undefined);
    if (!info) continue; // Removed since it was listed.
    const user = accountName(context.users, info.uid) ?? String(info.uid);
    const group = accountName(context.groups, info.gid) ?? String(info.gid);
    entries.push([name, longName(name, info, { user, group }), ...attributeFields(info)]);
  }
  return entries.length === 0 ? EOF : { type: PacketType.Name, fields: [entries.length, ...entries.flat()] };
}

async function remove(path: string, { isDirectory }: { isDirectory: boolean }): Promise<void> {
  if ((await files.lstat(path)).isDirectory !== isDirectory) {
    throw new SftpError(Status.Failure, isDirectory ? "Not a directory" : "Is a directory");
  }
  await files.remove(path);
}
