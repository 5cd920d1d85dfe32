import { join, relative } from "node:path";
import { ADMIN, type ApiClient, type Cluster, knotCommandLine, type Server } from "../local_cluster/mod.ts";
import type { DemoOptions } from "./options.ts";
import type { DemoSpace } from "./space.ts";

/** Writes `knot` into the cluster's directory: a wrapper that is signed in as `admin`, to keep printed commands short. */
export async function writeWrapper(cluster: Cluster, admin: ApiClient, { binary }: DemoOptions): Promise<void> {
  const caFile = cluster.servers[0].settings.certificates?.caFile;
  const lines = [
    "#!/bin/sh",
    `export KNOT_SERVER=${admin.url} KNOT_TOKEN=${quote(admin.token!)}${
      caFile ? ` KNOT_CA_FILE=${quote(caFile)}` : ""
    }`,
    `exec ${knotCommandLine(binary)} "$@"\n`,
  ];
  await Deno.writeTextFile(join(cluster.directory, "knot"), lines.join("\n"), { mode: 0o700 });
}

/** Prints the servers, commands to try, the credentials and the space's links. */
export function printSummary(cluster: Cluster, { transport }: DemoOptions, space: DemoSpace): void {
  const { servers, directory, admin } = cluster;
  const first = servers[0], last = servers.at(-1)!;
  const config = ({ configFile }: Server) => `--config ${relative(directory, configFile)}`;
  const rows = servers.map(({ settings, url, process }) => [
    settings.zone,
    url,
    transport === "udp" ? `127.0.0.1:${settings.cluster!.clusterPort}` : "/cluster",
    String(process.pid),
  ]);
  printSection(`Servers, connected over ${transport === "udp" ? "TCP and UDP" : "secure WebSockets"}:`, [
    ["zone", "web UI and API", "cluster", "PID"],
    ...rows,
  ]);
  printSection("Try in another terminal:", [
    [`cd ${quote(directory)}`],
    [`./knot cluster members ${config(first)}`],
    ...space.kind === "running" ? [[`./knot spaces shell ${space.name}`]] : [],
    [`kill ${last.process.pid}`, `# stop server ${last.settings.zone}`],
    [`./knot server ${config(last)}`, "# start it again"],
  ]);
  printSection(`Open ${first.url}${transport === "wss" ? " (browsers warn about the demo's private CA)" : ""}`, [
    ["sign in", ADMIN.email],
    ["password", admin.password, "(also for ana, ben, chloe and dario @example.com)"],
  ]);
  if (space.kind === "missing") return console.log(`\n${space.reason}`);
  printSection(`Space "${space.name}" is running in zone ${space.zone}. Open it through ${first.settings.zone}:`, [
    ["space", `${first.url}/spaces/${space.name}`],
    ["web port", space.portUrl],
  ]);
}

function printSection(title: string, rows: readonly string[][]): void {
  const widthOf = (column: number) => Math.max(...rows.map((row) => row[column]?.length ?? 0)) + 3;
  const lines = rows.map((row) => `  ${row.map((text, column) => text.padEnd(widthOf(column))).join("").trimEnd()}`);
  console.log(`\n${title}\n\n${lines.join("\n")}`);
}

function quote(word: string): string {
  return /^[\w./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
