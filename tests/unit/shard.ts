import { globSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { ROOT, shardedPaths } from "../tiers/suites.ts";

/**
 * Registers one share of the unit tests and simulations. Deno loads the whole module graph again for every test file, which
 * takes about as long as the tests themselves; a shard loads it once. Each file also runs alone with `deno test -A FILE`.
 */
export async function registerShard(shardUrl: string): Promise<void> {
  const shards = globSync("shard_*_test.ts", { cwd: import.meta.dirname }).sort();
  const files = shardedPaths().filter((_, index) => shardUrl.endsWith(`/${shards[index % shards.length]}`));
  if (files.length === 0) throw new Error(`No unit tests found for ${shardUrl}`);
  for (const file of files) await import(pathToFileURL(join(ROOT, file)).href);
}
