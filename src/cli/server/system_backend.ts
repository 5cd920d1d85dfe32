import { join } from "node:path";
import type { Backend } from "../commands.ts";

/** The store's files. A WAL without its database means corruption, not an empty directory. */
const DATABASE_FILES = ["knot.db", "knot.db-wal"];

/** Creates the real backend, which loads the server code lazily. */
export function systemBackend(): Backend {
  return {
    async startServer(config, options) {
      const app = await import("../../app/mod.ts");
      return await app.startServer(config, options);
    },
    admin: {
      connect: async (...args) => (await import("../../ops/admin/mod.ts")).connectAdmin(...args),
      hasData: async (dataDir) =>
        (await Promise.all(DATABASE_FILES.map((file) => exists(join(dataDir, file))))).includes(true),
      async openOffline(config) {
        const app = await import("../../app/mod.ts");
        return await app.openOffline(config);
      },
      inspectOffline: async (config) => (await import("../../app/mod.ts")).inspectOffline(config),
      async checkOffline(config) {
        const app = await import("../../app/mod.ts");
        return await app.checkOffline(config);
      },
    },
  };
}

function exists(path: string): Promise<boolean> {
  return Deno.stat(path).then(() => true, () => false);
}
