/** Keeps the agent alive in a space with little memory. Its death would end every session. */
import { libc } from "./libc.ts";
import { readSystemFile } from "./process_table.ts";

/** V8 lets about 100 MB of dead buffers pile up, so a collection is forced after this much I/O. */
const COLLECTION_STEP_BYTES = 4 * 1024 * 1024;
/** The growth of surviving buffers at which a full collection follows the cheap one. */
const OLD_BUFFER_BYTES_MAX = 8 * 1024 * 1024;
/** What the OOM killer attributes to the agent. Most of it is the runtime's file, which spaces share. */
const RESIDENT_BYTES = 96 * 1024 * 1024;
const OOM_SCORE_MAX = 1000;
const LIMIT_FILES = ["/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes"];

/** V8's collector. Every form of the agent starts with `--expose-gc`. */
const collect: ((options?: { type: "minor" }) => void) | undefined = Reflect.get(globalThis, "gc");
let trafficBytes = 0;
let liveBufferBytes = 0;
let hasGarbage = true;

/** Accounts for bytes that passed through the agent, and frees their buffers in time. */
export function countTraffic(bytes: number): void {
  if ((trafficBytes += bytes) < COLLECTION_STEP_BYTES) return;
  trafficBytes = 0;
  hasGarbage = true;
  collect?.({ type: "minor" });
  if (Deno.memoryUsage().external - liveBufferBytes > OLD_BUFFER_BYTES_MAX) collectAll();
}

/** Returns the memory of past bulk streams to the space. */
export function releaseMemory(): void {
  if (!hasGarbage) return;
  hasGarbage = false;
  collectAll();
  libc().malloc_trim(0n);
}

/** Returns the lowest `oom_score_adj` with which the OOM killer prefers a child to the agent. */
export function childOomScore(): number {
  const limitBytes = LIMIT_FILES.map((path) => Number(readSystemFile(path))).find((bytes) => bytes > 0) ?? Infinity;
  const margin = Math.round(OOM_SCORE_MAX * RESIDENT_BYTES / limitBytes);
  return Math.min(OOM_SCORE_MAX, Number(readSystemFile("/proc/self/oom_score_adj")) + margin);
}

function collectAll(): void {
  collect?.();
  liveBufferBytes = Deno.memoryUsage().external;
}
