/** Starts and reaps child processes. `Deno.Command` can give them neither a terminal nor arguments that are not UTF-8. */
import { cString, libc, Open, systemError } from "./libc.ts";

const PR_SET_CHILD_SUBREAPER = 36, WNOHANG = 1;
/** POSIX_SPAWN_SETSID, POSIX_SPAWN_SETSIGMASK and POSIX_SPAWN_SETSIGDEF. */
const SPAWN_FLAGS = 0x80 | 0x08 | 0x04;
/** Larger than glibc's structures for posix_spawn(3), which start out as zeros. */
const STRUCTURE_BYTES = 512;
const POINTER_BYTES = 8;

/** How a process ended. `signal` is 0 if it exited. */
export interface ExitStatus {
  readonly code: number;
  readonly signal: number;
}

/** A process that leads its own process session and group. */
export interface Child {
  readonly id: number;
  readonly exited: Promise<ExitStatus>;
}

const waiters = new Map<number, (status: ExitStatus) => void>();

/** Leaves the starter's process session, and adopts orphaned descendants so that their CPU time stays visible. */
export function becomeDaemon(): void {
  libc().setsid();
  libc().prctl(PR_SET_CHILD_SUBREAPER, 1n);
  Deno.addSignalListener("SIGCHLD", hasChildren);
}

/** Reaps the children that have exited, and checks whether any remain. */
export function hasChildren(): boolean {
  const status = new Int32Array(1);
  while (true) {
    const id = libc().waitpid(-1, status, WNOHANG);
    if (id <= 0) return id === 0;
    waiters.get(id)?.({ code: status[0] >> 8, signal: status[0] & 0x7f });
    waiters.delete(id);
  }
}

/**
 * Starts a program with default signal handling. `files` become its descriptors from 0 on. A path is opened by the
 * child, for which a terminal then becomes the controlling one.
 */
export function spawnChild(
  command: readonly string[],
  { environment, files }: { environment: readonly string[]; files: ReadonlyArray<number | string> },
): Child {
  const c = libc(), argv = stringArray(command), envp = stringArray(environment);
  const actions = new Uint8Array(STRUCTURE_BYTES), attributes = new Uint8Array(STRUCTURE_BYTES);
  for (const [fd, file] of files.entries()) {
    if (typeof file === "number") c.posix_spawn_file_actions_adddup2(actions, file, fd);
    else c.posix_spawn_file_actions_addopen(actions, fd, cString(file), Open.readWrite, 0);
  }
  c.posix_spawnattr_setsigdefault(attributes, new Uint8Array(STRUCTURE_BYTES).fill(0xff));
  c.posix_spawnattr_setflags(attributes, SPAWN_FLAGS);
  const id = new Int32Array(1);
  const error = c.posix_spawn(id, cString(command[0]), actions, attributes, argv, envp);
  c.posix_spawn_file_actions_destroy(actions);
  if (error !== 0) throw systemError("start the command", error);
  return { id: id[0], exited: new Promise((resolve) => waiters.set(id[0], resolve)) };
}

/** Builds a `char *[]`. The pointers and the strings share a buffer, so that the strings cannot be collected first. */
function stringArray(strings: readonly string[]): Uint8Array<ArrayBuffer> {
  const encoded = strings.map(cString);
  let offset = POINTER_BYTES * (encoded.length + 1);
  const bytes = new Uint8Array(new ArrayBuffer(encoded.reduce((sum, { length }) => sum + length, offset)));
  const pointers = new BigUint64Array(bytes.buffer, 0, encoded.length);
  const address = Deno.UnsafePointer.value(Deno.UnsafePointer.of(bytes));
  for (const [index, string] of encoded.entries()) {
    pointers[index] = address + BigInt(offset);
    bytes.set(string, offset);
    offset += string.length;
  }
  return bytes;
}
