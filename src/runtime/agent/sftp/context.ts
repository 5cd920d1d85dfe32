import * as files from "./files.ts";
import { type PacketReader, SftpError, Status } from "./packet.ts";

/** Below the common limit of 1024 file descriptors, which the agent's sockets share. */
export const MAX_HANDLES = 512;

/** An open file. Deno has no fchmod or fchown, so the handle remembers its path. */
export interface FileHandle {
  readonly kind: "file";
  readonly file: Deno.FsFile;
  path: string;
}

/** A directory listing in progress. */
export interface DirectoryHandle {
  readonly kind: "directory";
  readonly names: AsyncGenerator<string>;
  path: string;
}

type Handle = FileHandle | DirectoryHandle;

/** An entry of /etc/passwd or /etc/group. */
interface Account {
  readonly name: string;
  readonly id: number;
  readonly home: string | undefined;
}

/** The state of one SFTP client. */
export class SftpContext {
  /** The directory where relative paths start. */
  readonly home: string;
  readonly users: readonly Account[] = readAccounts("/etc/passwd");
  readonly groups: readonly Account[] = readAccounts("/etc/group");
  readonly #handles = new Map<string, Handle>();
  #nextHandle = 0;

  constructor(home: string) {
    this.home = home;
  }

  /** Makes a path absolute. */
  resolve(path: string): string {
    return path.startsWith("/") ? path : `${this.home}/${path}`;
  }

  /** Reads a path from a request and makes it absolute. */
  path(request: PacketReader): string {
    return this.resolve(request.string());
  }

  /** Registers the handle that `open` returns, and returns its ID. */
  async add(open: () => Promise<Handle>): Promise<string> {
    if (this.#handles.size >= MAX_HANDLES) throw new SftpError(Status.Failure, "Too many open files");
    const id = String(this.#nextHandle++);
    this.#handles.set(id, await open());
    return id;
  }

  /** Looks up an open handle of either kind. */
  handle(id: string): Handle {
    const handle = this.#handles.get(id);
    if (!handle) throw new SftpError(Status.Failure, "Invalid handle");
    return handle;
  }

  /** Reads a handle from a request and returns its file. */
  file(request: PacketReader): Deno.FsFile {
    const handle = this.handle(request.string());
    if (handle.kind !== "file") throw new SftpError(Status.Failure, "The handle is not a file");
    return handle.file;
  }

  /** Renames a path, replacing the target, and updates the handles below it. */
  async rename(from: string, to: string): Promise<void> {
    await files.addName("rename", from, to);
    for (const handle of this.#handles.values()) {
      if (`${handle.path}/`.startsWith(`${from}/`)) handle.path = to + handle.path.slice(from.length);
    }
  }

  async close(id: string): Promise<void> {
    const handle = this.handle(id);
    this.#handles.delete(id);
    if (handle.kind === "file") handle.file.close();
    else await handle.names.return(undefined);
  }

  async closeAll(): Promise<void> {
    for (const id of this.#handles.keys()) await this.close(id);
  }
}

/** Returns the name of a user or group ID. */
export function accountName(accounts: readonly Account[], id: number | null): string | undefined {
  return accounts.find((account) => account.id === id)?.name;
}

function readAccounts(path: string): Account[] {
  try {
    return Deno.readTextFileSync(path).split("\n").map((line) => line.split(":"))
      .map(([name, , id, , , home]) => ({ name, id: Number(id), home }));
  } catch {
    return []; // Minimal images have no user database.
  }
}
