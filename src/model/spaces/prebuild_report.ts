/** What the API, the CLI and the web UI show of a host's prebuild. Pure. */
import { z } from "zod";
import { formatRfc3339 } from "../../base/mod.ts";
import type { HostPrebuild } from "./prebuilds.ts";

/**
 * The state of one of a template's prebuilds on one host. `status` describes the latest build, and the fields from
 * `built_at` on describe the last successful one, which new spaces get. For example, a prebuild with the status `failed`
 * and a `built_at` of yesterday is still in use.
 */
export const PrebuildReport = z.object({
  repo: z.string(),
  branch: z.string(),
  custom_fields: z.array(z.object({ name: z.string(), value: z.string() })),
  node_id: z.string(),
  hostname: z.string(),
  zone: z.string(),
  status: z.enum(["waiting", "building", "ready", "failed", "blocked"])
    .describe('"blocked": the host cannot begin a build, for example because it is cordoned'),
  error: z.string(),
  space_id: z.string().nullable().describe("The space of the latest build, whose setup output is its log"),
  built_at: z.string().nullable().describe("The end of the build that new spaces get. Null if there is none"),
  commit: z.string(),
  size_bytes: z.number(),
});

/** The state of one of a template's prebuilds on one host. */
export type PrebuildReport = z.output<typeof PrebuildReport>;

/** Summarizes a host's builds of one entry. */
export function prebuildReport(state: HostPrebuild): PrebuildReport {
  const { entry: { repo, branch, custom_fields }, node_id, hostname, zone, ready, building, failed, error } = state;
  return {
    repo,
    branch,
    custom_fields,
    node_id,
    hostname,
    zone,
    status: statusOf(state),
    error,
    space_id: (building ?? failed ?? ready)?.space_id ?? null,
    built_at: ready ? formatRfc3339(ready.prebuild.ended_ms) : null,
    commit: ready?.prebuild.commit ?? "",
    size_bytes: ready?.prebuild.bytes ?? 0,
  };
}

function statusOf({ ready, building, failed, error, is_requested }: HostPrebuild): PrebuildReport["status"] {
  if (building) return "building";
  if (error !== "" && error !== failed?.prebuild.error) return "blocked";
  if (is_requested) return "waiting";
  return failed ? "failed" : ready ? "ready" : "waiting";
}
