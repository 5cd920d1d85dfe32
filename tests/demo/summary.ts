import { ADMIN, type Cluster, knotWords } from "../e2e/mod.ts";
import type { DemoOptions } from "./options.ts";

/** Prints where the servers are, how to sign in, and what to try. */
export function printSummary(cluster: Cluster, { transport, binary }: DemoOptions, elapsedMs: number): void {
  const rows = cluster.servers.map(({ settings, url, process }) => [
    settings.zone,
    url,
    transport === "udp" ? `127.0.0.1:${settings.cluster!.clusterPort}` : "the same, /cluster",
    String(process.pid),
  ]);
  const over = transport === "udp" ? "TCP and UDP" : "secure websockets";
  console.log(`\n${rows.length} servers over ${over}, ready after ${(elapsedMs / 1000).toFixed(1)} s\n`);
  console.log(table(["zone", "pages and API", "cluster", "process"], rows));
  console.log(`\n  sign in   ${ADMIN.email}`);
  console.log(`  password  ${cluster.admin.password}   (ana, ben, chloe and dario @example.com have the same)`);
  if (transport === "wss") {
    console.log(`\n  The certificates are signed by ${cluster.folder}/ca.pem, made for this demo: browsers will warn.`);
  }
  console.log(`\n  Each server's folder, with its knot.toml and its data:\n`);
  for (const { configFile, settings } of cluster.servers) console.log(`  ${settings.zone.padEnd(6)} ${configFile}`);
  const start = knotWords(binary);
  const [first] = cluster.servers;
  const last = cluster.servers.at(-1)!;
  console.log(
    `\n  In another terminal, to ask a server, and to start server ${last.settings.zone} again after \`kill PROCESS\`:\n`,
  );
  console.log(`  ${start} cluster members --config ${first.configFile}`);
  console.log(`  ${start} server --config ${last.configFile}`);
}

function table(head: readonly string[], rows: readonly string[][]): string {
  const widths = head.map((title, column) => Math.max(title.length, ...rows.map((row) => row[column].length)));
  return [head, ...rows].map((row) =>
    "  " + row.map((text, column) => text.padEnd(widths[column] + 3)).join("").trimEnd()
  )
    .join("\n");
}
