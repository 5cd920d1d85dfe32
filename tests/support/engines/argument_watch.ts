import { globSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";

/** Collects the command lines on this machine that contain `text`, until it is disposed of. */
export function watchArguments(text: string): AsyncDisposable & { found: Set<string> } {
  const found = new Set<string>();
  let isWatching = true;
  const watching = (async () => {
    for (; isWatching; await delay(200)) {
      for (const path of globSync("/proc/[0-9]*/cmdline")) {
        const line = await readFile(path, "utf8").catch(() => "");
        if (line.includes(text)) found.add(line);
      }
    }
  })();
  return { found, [Symbol.asyncDispose]: () => (isWatching = false, watching) };
}
