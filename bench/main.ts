/**
 * Runs one of the benchmarks. Usage: `deno task bench [cluster]`, `deno task bench membership [--quick] [what …]`,
 * `deno task bench replication [--quick] [--only ROW…]`, `deno task bench flood`, `deno task bench http`, `deno task bench peers`.
 */
import { benchMembership } from "./membership.ts";

const USAGE = `Usage: deno task bench [cluster]
       deno task bench membership [--quick] [idle|crashes|suspicions|spread|speed …]
       deno task bench replication [--quick] [--only ROW…]
       deno task bench http [--seconds N]
       deno task bench flood [--seconds N] [--connections N] [--templates N] [--only PATTERN]
       deno task bench access [ssh|web|links|agent|release …]
       deno task bench wan [login|echo|scp|downloads|page|failover …] [--loss PERCENT]
       deno task bench backup
       deno task bench cli
       deno task bench devcontainer
       deno task bench egress
       deno task bench ready [plain|devcontainer]
       deno task bench latency [PATH…]
       deno task bench move [--files N] [--mbit N]
       deno task bench snapshots [--files N,N…] [--file-bytes N]
       deno task bench spaces [idle-docker|idle-scheduler|nomad|kubernetes …]
       deno task bench regions [--quick]
       deno task bench users
       deno task bench catch-up [slow-link|udp-only]
       deno task bench peers [writes]`;

if (import.meta.main) Deno.exitCode = await main(Deno.args);

async function main([name = "cluster", ...args]: readonly string[]): Promise<number> {
  if (name === "membership") return await benchMembership(args);
  // Imported lazily, because these need more permissions and real processes.
  if (name === "replication") return await (await import("./replication.ts")).benchReplication(args);
  if (name === "peers") return await (await import("./peers.ts")).benchPeers({ writesOnly: args[0] === "writes" });
  if (name === "regions") return await (await import("./regions.ts")).benchRegions(args);
  if (name === "catch-up") return await (await import("./catch_up.ts")).benchCatchUp(args);
  if (name === "cli" && args.length === 0) return await (await import("./cli.ts")).benchCli();
  if (name === "backup" && args.length === 0) return await (await import("./backup.ts")).benchBackup();
  if (name === "devcontainer") return await (await import("./devcontainer.ts")).benchDevContainer();
  if (name === "egress" && args.length === 0) return await (await import("./egress.ts")).benchEgress();
  if (name === "ready") return await (await import("./ready.ts")).benchReady(args);
  if (name === "access") return await (await import("./access.ts")).benchAccess(args);
  if (name === "wan") return await (await import("./wan.ts")).benchWan(args);
  if (name === "latency") return await (await import("./latency.ts")).benchLatency(args);
  if (name === "http") return await (await import("./http.ts")).benchHttp(args);
  if (name === "move") return await (await import("./move.ts")).benchMove(args);
  if (name === "snapshots") return await (await import("./snapshots.ts")).benchSnapshots(args);
  if (name === "spaces") return await (await import("./spaces.ts")).benchSpaces(args);
  if (name === "users" && args.length === 0) return await (await import("./users.ts")).benchUsers();
  if (name === "flood") return await (await import("./flood.ts")).benchFlood(args);
  if (name !== "cluster" || args.length > 0) {
    console.error(USAGE);
    return 2;
  }
  await (await import("./cluster.ts")).benchCluster();
  return 0;
}
