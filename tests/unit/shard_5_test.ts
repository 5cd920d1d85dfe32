import { registerShard } from "./shard.ts";

await registerShard(import.meta.url);
