import type { MiddlewareHandler } from "hono";
import { Counter, Gauge, Registry } from "prom-client";
import { Permission } from "../../../model/accounts/mod.ts";
import { isGone, type MemberStatus, PROBLEM_KINDS } from "../../../cluster/node/mod.ts";
import { RECORD_KINDS } from "../../../cluster/records/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import { addLinkMetrics } from "./link_metrics.ts";
import type { ApiDeps } from "../deps.ts";
import { addWebPortMetrics } from "./web_port_metrics.ts";
import { addOperationGauges } from "./operation_metrics.ts";
import { addSecurityMetrics } from "./security_metrics.ts";
import { addSpaceMetrics } from "./space_metrics.ts";
import { addPrebuildMetrics } from "./prebuild_metrics.ts";
import { addSnapshotMetrics } from "./snapshot_metrics.ts";
import { route } from "../route.ts";

/** Known methods. Arbitrary ones would cause unbounded label cardinality. */
const METHODS = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];
const STATES = ["alive", "suspect", "dead", "leaving"] as const;
const PATHS = ["packets", "streams_blocked", "stream", "relayed"] as const;
const MEMBER_LABELS = ["node", "zone", "address"] as const;

/** The server's Prometheus metrics. */
export interface Metrics {
  readonly registry: Registry;
  /** Middleware that counts requests. */
  readonly count: MiddlewareHandler;
}

/** Creates the metrics registry. Gauges are computed at scrape time. */
export function createMetrics(deps: ApiDeps): Metrics {
  const registry = new Registry();
  const requests = new Counter({
    name: "knot_http_requests_total",
    help: "HTTP requests handled, by method and status.",
    labelNames: ["method", "status"],
    registers: [registry],
  });
  for (const metric of deps.spaces.ssh.metrics.all) registry.registerMetric(metric);
  addProcessGauges(registry, deps);
  addStoreGauges(registry, deps);
  addOperationGauges(registry, deps);
  addRecordGauges(registry, deps);
  addMemberGauges(registry, deps);
  addSecurityMetrics(registry, deps.accounts);
  addSpaceMetrics(registry, deps);
  addSnapshotMetrics(registry, deps);
  addPrebuildMetrics(registry, deps);
  if (deps.webProxy) addWebPortMetrics(registry, deps.webProxy);
  if (deps.links) addLinkMetrics(registry, deps.links);
  return {
    registry,
    count: async (c, next) => {
      await next();
      requests.inc({ method: METHODS.includes(c.req.method) ? c.req.method : "other", status: c.res.status });
    },
  };
}

/** `GET /metrics`, in the text format of Prometheus 0.0.4. */
export function metricsRoutes({ registry }: Metrics, auth: AuthMiddleware) {
  return [route("GET /metrics", {
    access: auth.permit(Permission.ViewClusterInfo),
    summary: "Get Prometheus metrics",
    media: "text/plain",
  }, async (c) => c.body(await registry.metrics(), 200, { "Content-Type": registry.contentType }))];
}

function addProcessGauges(registry: Registry, { node, version, zone, clock }: ApiDeps): void {
  const registers = [registry];
  const startedMs = clock.monotonicMs();
  new Gauge({
    name: "knot_build_info",
    help: "Build information in labels. Always 1.",
    labelNames: ["version", "zone", "node"],
    registers,
  }).set({ version, zone, node: node.status().nodeId }, 1);
  new Gauge({
    name: "knot_uptime_seconds",
    help: "Time since the server started, in seconds.",
    registers,
    collect() {
      this.set((clock.monotonicMs() - startedMs) / 1000);
    },
  });
  new Gauge({
    name: "process_resident_memory_bytes",
    help: "Resident memory size in bytes.",
    registers,
    collect() {
      this.set(Deno.memoryUsage().rss);
    },
  });
  new Gauge({
    name: "knot_ready",
    help: "1 if the server has data and is serving requests. See also knot_store_writable.",
    registers,
    collect() {
      this.set(node.status().readiness.kind === "ready" ? 1 : 0);
    },
  });
}

function addStoreGauges(registry: Registry, { node }: ApiDeps): void {
  new Gauge({
    name: "knot_store_writable",
    help: "1 if the database is writable, 0 if the server is read-only.",
    registers: [registry],
    collect() {
      this.set(node.status().store.kind === "writable" ? 1 : 0);
    },
  });
  new Gauge({
    name: "knot_store_damaged_rows",
    help: "Corrupt database rows quarantined at startup.",
    registers: [registry],
    collect() {
      this.set(node.status().damagedRows);
    },
  });
}

function addRecordGauges(registry: Registry, { node }: ApiDeps): void {
  new Gauge({
    name: "knot_records",
    help: "Live records on this server, by kind.",
    labelNames: ["kind"],
    registers: [registry],
    collect() {
      for (const kind of RECORD_KINDS) this.set({ kind }, node.count(kind));
    },
  });
  new Gauge({
    name: "knot_records_quarantined",
    help: "Deprecated and always 0: records are no longer quarantined.",
    registers: [registry],
  }).set(0);
  new Gauge({
    name: "knot_records_held",
    help: "Records on this server, tombstones included.",
    registers: [registry],
    collect() {
      this.set(node.status().recordCount);
    },
  });
}

function addMemberGauges(registry: Registry, { node }: ApiDeps): void {
  new Gauge({
    name: "knot_cluster_problems",
    help: "Problems of the cluster that this server sees, by code. All are 0 while the cluster is healthy.",
    labelNames: ["code", "severity"],
    registers: [registry],
    collect() {
      for (const [code, { severity }] of Object.entries(PROBLEM_KINDS)) this.set({ code, severity }, 0);
      for (const { code, severity } of node.status().problems) this.inc({ code, severity });
    },
  });
  new Gauge({
    name: "knot_members",
    help: "Cluster members known to this server, including itself, by state.",
    labelNames: ["state"],
    registers: [registry],
    collect() {
      const { members } = node.status();
      for (const state of STATES) this.set({ state }, members.filter((member) => member.state === state).length);
    },
  });
  new Gauge({
    name: "knot_members_by_path",
    help: "Live peers by network path: UDP and TCP, UDP only, stream only, or indirect.",
    labelNames: ["path"],
    registers: [registry],
    collect() {
      const paths = node.status().members.filter((member) => !member.self && !isGone(member)).map(pathOf);
      for (const path of PATHS) this.set({ path }, paths.filter((other) => other === path).length);
    },
  });
  /** Adds a gauge with one series per peer whose value is known. */
  const add = (name: string, help: string, read: (member: MemberStatus) => number | undefined) =>
    new Gauge({
      name,
      help,
      labelNames: MEMBER_LABELS,
      registers: [registry],
      collect() {
        this.reset(); // Drop the series of removed members.
        for (const member of node.status().members) {
          const value = member.self ? undefined : read(member);
          const { zone = "", address = "" } = member.metadata ?? {};
          if (value !== undefined) this.set({ node: member.id, zone, address }, value);
        }
      },
    });
  add("knot_member_up", "1 if the peer is alive or suspect.", (member) => isGone(member) ? 0 : 1);
  add(
    "knot_member_round_trip_seconds",
    "Smoothed round-trip time to the peer.",
    ({ roundTripMs }) => inSeconds(roundTripMs),
  );
  add(
    "knot_member_last_contact_timestamp_seconds",
    "Unix time of the last message from the peer.",
    ({ lastContactMs }) => inSeconds(lastContactMs),
  );
  add(
    "knot_member_in_sync",
    "1 if the peer's records match this server's.",
    ({ inSync }) => inSync === undefined ? undefined : Number(inSync),
  );
  add(
    "knot_member_clock_offset_seconds",
    "The peer's clock offset relative to this server.",
    ({ clockOffsetMs }) => inSeconds(clockOffsetMs),
  );
  add("knot_member_records", "Records on the peer, tombstones included.", ({ records }) => records);
}

function pathOf({ relayed, packetsBlocked, streamsBlocked }: MemberStatus): typeof PATHS[number] {
  if (relayed) return "relayed";
  return packetsBlocked ? "stream" : streamsBlocked ? "streams_blocked" : "packets";
}

function inSeconds(ms: number | undefined): number | undefined {
  return ms === undefined ? undefined : ms / 1000;
}
