import { globSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

/**
 * Registers one share of the unit tests in `src/`. Deno loads the whole module graph again for every test file, which
 * takes about as long as the tests themselves; a shard loads it once. Each file also runs alone with `deno test -A FILE`.
 */
export async function registerShard(shardUrl: string): Promise<void> {
  const find = (pattern: string) =>
    globSync(pattern, { cwd: import.meta.dirname }).sort().map((path) =>
      pathToFileURL(join(import.meta.dirname!, path)).href
    );
  const shards = find("shard_*_test.ts");
  const files = find("../../src/**/*_test.{ts,tsx}").filter((_, index) => shards[index % shards.length] === shardUrl);
  if (files.length === 0) throw new Error(`No unit tests found for ${shardUrl}`);
  for (const file of files) await import(file);
}
