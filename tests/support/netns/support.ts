import { shell } from "./shell.ts";

const TOOLS = ["ip", "nft"] as const;

/** The prefix of all namespace names, which includes the creator's PID. */
const NAME = /^knot-(\d+)-/;

/** Draws a lab's number. A counter would repeat, because parallel test files share one process ID. */
export function newLabNumber(): number {
  return Math.floor(Math.random() * 100_000);
}

/** Returns a namespace name that is unique on this machine. */
export function namespaceName(lab: number, suffix: string): string {
  return `knot-${Deno.pid}-${lab}-${suffix}`;
}

/** Returns the reason why network namespaces are unavailable, if they are. */
export async function namespacesUnavailableReason(): Promise<string | undefined> {
  if (Deno.build.os !== "linux") return `needs Linux, this is ${Deno.build.os}`;
  if (Deno.uid() !== 0) return "needs root";
  for (const tool of TOOLS) {
    if (!await succeeds([`command -v ${tool}`])) return `needs the command ${tool}`;
  }
  const probe = namespaceName(newLabNumber(), "probe");
  try {
    // In a container, root may be unable to create namespaces or filters.
    await shell([`ip netns add ${probe}`, `ip netns exec ${probe} nft add table inet probe`]);
    return undefined;
  } catch (error) {
    return `needs permission to create network namespaces: ${error instanceof Error ? error.message : error}`;
  } finally {
    await succeeds([`ip netns del ${probe}`]);
  }
}

/** Removes the namespaces that killed test processes left behind. */
export async function removeLeftovers(): Promise<void> {
  const names = (await shell(["ip netns list"])).split("\n").map((line) => line.split(" ")[0]);
  for (const name of names) {
    const ownerPid = NAME.exec(name)?.[1];
    if (ownerPid !== undefined && !await succeeds([`kill -0 ${ownerPid}`])) await removeNamespace(name);
  }
}

/** Kills a namespace's processes and removes it with its interfaces. */
export async function removeNamespace(name: string): Promise<void> {
  await succeeds([`kill -KILL $(ip netns pids ${name})`]);
  await succeeds([`ip netns del ${name}`]);
}

async function succeeds(commands: readonly string[]): Promise<boolean> {
  return await shell(commands).then(() => true, () => false);
}
