import { createHash } from "node:crypto";
import { z } from "zod";
import type { KnotConfig } from "../../config/mod.ts";

const text = z.string(), texts = z.array(text).readonly();

/**
 * What a server finds on its own machine, for `knot doctor`. A running server collects it itself, because its user and
 * its sandbox decide what it can reach: root may be able to use a Docker socket that the service cannot.
 *
 * Each `error` is absent if the test passed.
 */
export const Inspection = z.object({
  /** The settings in effect, which flags or variables may have made different from the file's. */
  settings: z.object({
    url: text,
    listen: text,
    wildcardDomain: text,
    trustedProxies: texts,
    tls: z.object({ certFile: text, caFile: text }),
    cluster: z.object({ advertiseAddr: text, websocketAddr: text, peers: texts }),
    backup: z.object({ dir: text, intervalHours: z.number() }),
    snapshots: z.object({ dir: text }),
  }),
  /** `isExplicit`: the configuration names the runtime, which was therefore not just looked for. */
  drivers: z.array(z.object({ name: text, isExplicit: z.boolean(), error: text.optional() })),
  /** `usage` is absent if the disk cannot be measured. */
  disks: z.array(z.object({
    path: text,
    usage: z.object({ freeBytes: z.number(), totalBytes: z.number(), isFull: z.boolean() }).optional(),
  })),
  /** `newestAtMs` is absent if the directory has no backup. */
  backup: z.object({ newestAtMs: z.number().optional(), error: text.optional() }),
  /** Absent for a stopped server. */
  running: z.object({
    startedAtMs: z.number(),
    settingDigests: z.record(text, text),
    /** A path to which only this process responds, under any host name. */
    probePath: text,
    /** Absent if the cluster takes no snapshots, or this server has not opened its storage yet. */
    snapshotTest: z.object({ error: text.optional() }).optional(),
  }).optional(),
});
export type Inspection = z.output<typeof Inspection>;

/** Hashes each key or section of `[server]` that only a restart applies, so that a file can be compared with a server. */
export function digestSettings({ server }: KnotConfig): Record<string, string> {
  const { dataDir: _resolvedByCaller, ...compared } = { ...server, oidc: { ...server.oidc, clientSecret: "" } };
  return Object.fromEntries(
    Object.entries(compared).map(([name, value]) => [
      `server.${name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)}`,
      createHash("sha256").update(JSON.stringify(value)).digest("hex"),
    ]),
  );
}
