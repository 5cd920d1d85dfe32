import { Counter, Gauge, Histogram, type Registry } from "prom-client";
import { isCordoned, spaceOf, STATUSES, statusOf, statusReader } from "../../../model/spaces/mod.ts";
import type { ApiDeps } from "../deps.ts";

const STATES = ["stopped", "starting", "running", "stopping", "failed"] as const;
/** From restarting a container to pulling a large image. */
const START_BUCKETS_S = [0.25, 0.5, 1, 2, 5, 10, 30, 60, 180, 600];

/** Adds the metrics of the spaces that this server hosts. Summing them over all servers gives the cluster's. */
export function addSpaceMetrics(registry: Registry, { node, spaces }: Pick<ApiDeps, "node" | "spaces">): void {
  const registers = [registry];
  const hostedSpaces = () => {
    const { nodeId } = node.status();
    return node.list("space").filter(({ fields }) => fields.node_id === nodeId).map((record) => spaceOf(node, record));
  };
  new Gauge({
    name: "knot_spaces",
    help: "Spaces hosted by this server, by state.",
    labelNames: ["state"],
    registers,
    collect() {
      const byState = Map.groupBy(hostedSpaces(), (space) => statusOf(space));
      for (const state of STATES) this.set({ state }, byState.get(state)?.length ?? 0);
    },
  });
  new Gauge({
    name: "knot_space_status",
    help: "Spaces hosted by this server, by the status that lists show.",
    labelNames: ["status", "severity"],
    registers,
    collect() {
      const byStatus = Map.groupBy(hostedSpaces().map(statusReader(node)), ({ code }): string => code);
      for (const [status, { severity }] of Object.entries(STATUSES)) {
        this.set({ status, severity }, byStatus.get(status)?.length ?? 0);
      }
    },
  });
  new Gauge({
    name: "knot_disk_full",
    help: "1 while the disk of the data directory or of a local container engine is too full for new spaces.",
    registers,
    collect() {
      this.set(node.status().members.find(({ self }) => self)?.metadata?.services?.fullDisk ? 1 : 0);
    },
  });
  new Gauge({
    name: "knot_cordoned",
    help: "1 while this server is cordoned.",
    registers,
    collect() {
      this.set(Number(isCordoned(node, node.status().nodeId)));
    },
  });
  new Gauge({
    name: "knot_terminal_sessions",
    help: "Terminal sessions in this server's spaces, including detached ones.",
    registers,
    collect() {
      this.set(spaces.sessions.terminalCount);
    },
  });
  const starts = new Histogram({
    name: "knot_space_start_duration_seconds",
    help: "Time from accepting a start until the space runs, including the image pull.",
    labelNames: ["driver"],
    buckets: START_BUCKETS_S,
    registers,
  });
  const errors = new Counter({
    name: "knot_driver_errors_total",
    help: "Reconciliation steps that a driver failed, by kind: unavailable, transient or rejected.",
    labelNames: ["driver", "kind"],
    registers,
  });
  spaces.reconciler.subscribe((event) => {
    if (event.kind === "started") starts.observe({ driver: event.driver }, event.durationMs / 1000);
    else errors.inc({ driver: event.driver, kind: event.error.kind });
  });
}
