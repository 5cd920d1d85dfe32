/** Queries of /proc. proc_pid_stat(5) defines the fields. */
import { decodeByteString } from "../byte_string.ts";

const MS_PER_TICK = 10;

interface ProcessEntry {
  readonly id: number;
  readonly name: string;
  readonly isZombie: boolean;
  readonly parentId: number;
  readonly groupId: number;
  readonly sessionId: number;
  readonly foregroundGroupId: number;
  readonly ownTicks: number;
  /** The CPU time of children that have exited. */
  readonly childTicks: number;
}

/** Reads a file of the kernel or the image. Returns an empty string if it is missing, as after a process has exited. */
export function readSystemFile(path: string): string {
  try {
    return decodeByteString(Deno.readFileSync(path));
  } catch {
    return "";
  }
}

/** Returns the `KEY=value` entries that a process started with. */
export function environmentOf(processId: number): string[] {
  return readSystemFile(`/proc/${processId}/environ`).split("\0").filter((entry) => entry.includes("="));
}

/** Sums the CPU time of all past and present descendants of this process. */
export function descendantCpuMs(): number {
  const processes = listProcesses(), children = Map.groupBy(processes, ({ parentId }) => parentId);
  const tree = new Set(processes.filter(({ id }) => id === Deno.pid));
  let ticks = 0;
  for (const { id, ownTicks, childTicks } of tree) {
    ticks += childTicks + (id === Deno.pid ? 0 : ownTicks);
    for (const child of children.get(id) ?? []) tree.add(child);
  }
  return ticks * MS_PER_TICK;
}

/**
 * Names a program in a shell's process session (setsid(2)), preferring the foreground job. A program that has replaced
 * the shell counts too.
 */
export function jobOf(shellId: number, shellNames: readonly string[]): string | undefined {
  const jobs = listProcesses().filter(({ id, name, sessionId, isZombie }) =>
    sessionId === shellId && !isZombie && !(id === shellId && shellNames.includes(name))
  );
  return (jobs.find(({ groupId, foregroundGroupId }) => groupId === foregroundGroupId) ?? jobs.at(0))?.name;
}

function listProcesses(): ProcessEntry[] {
  return [...Deno.readDirSync("/proc")].filter(({ name }) => /^\d+$/.test(name)).flatMap(({ name: id }) => {
    const [, name, state, rest] = /\((.*)\) (\S) (.*)/s.exec(readSystemFile(`/proc/${id}/stat`)) ?? [];
    if (rest === undefined) return [];
    const fields = rest.split(" ", 14).map(Number);
    const [parentId, groupId, sessionId, , foregroundGroupId] = fields;
    const ticks = { ownTicks: fields[10] + fields[11], childTicks: fields[12] + fields[13] };
    return { id: Number(id), name, isZombie: state === "Z", parentId, groupId, sessionId, foregroundGroupId, ...ticks };
  });
}
