import { Gauge, type Registry } from "prom-client";
import type { HostPrebuild } from "../../../model/spaces/mod.ts";
import type { ApiDeps } from "../deps.ts";

/**
 * Adds the metrics of the prebuilds that this server keeps. The label `entry` is the position in the template's
 * `prebuilds`, from 1. The repository's URL is no label, because only users who manage templates may see it.
 */
export function addPrebuildMetrics(registry: Registry, { node, spaces }: Pick<ApiDeps, "node" | "spaces">): void {
  const gauge = (name: string, help: string, measure: (state: HostPrebuild) => number | undefined) =>
    new Gauge({
      name,
      help,
      labelNames: ["template", "entry"],
      registers: [registry],
      collect() {
        this.reset();
        const { nodeId } = node.status();
        for (
          const { id, fields } of node.list("template").filter(({ fields }) => Object(fields.prebuilds).length > 0)
        ) {
          for (const state of spaces.service.prebuilds.states(id).filter(({ node_id }) => node_id === nodeId)) {
            const value = measure(state);
            if (value !== undefined) this.set({ template: String(fields.name), entry: state.position }, value);
          }
        }
      },
    });
  gauge(
    "knot_prebuild_age_seconds",
    "Age of the prebuild that new spaces on this server get. Absent if there is none.",
    ({ ready }) => ready && Math.max(0, node.agreedWallMs() - ready.prebuild.ended_ms) / 1000,
  );
  gauge(
    "knot_prebuild_interval_seconds",
    "The age at which a prebuild is built again. Absent if it is only built after a change or a request.",
    ({ entry }) => entry.interval_hours * 3600 || undefined,
  );
  gauge(
    "knot_prebuild_failing",
    "1 if the last build of a prebuild failed, also while it is retried, or if this server cannot begin one.",
    ({ error, building }) => Number(error !== "" || (building?.prebuild.failures ?? 0) > 0),
  );
}
