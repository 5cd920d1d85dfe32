import { Command } from "commander";
import { printable } from "../../../base/mod.ts";
import type { Settings } from "../../../config/mod.ts";
import type { AdminConnector } from "../../admin/connection.ts";
import { CommandFailure } from "../../failure.ts";
import type { Io } from "../../io/io.ts";
import { addInitOptions, applyInit, type InitPlan, planInit } from "../../server/init/mod.ts";

/** Allows for an ACME certificate and the first sync. */
const READY_TIMEOUT_MS = 120_000;
const POLL_INTERVAL_MS = 250;
/** The keys that `knot init` generates. */
const GENERATED_KEYS = ["server.encrypt", "server.cluster.key"] as const;

const HELP = `
Reads the token of "knot cluster invite" from standard input or KNOT_JOIN_TOKEN, tests the path in both directions, and
writes the cluster's keys and shared settings to the configuration file. Takes the flags of "knot init". With the Debian
package, run it as root: it also restarts the service. If it is interrupted, repeat it with the same token.

Examples:
  sudo knot cluster join
  sudo knot cluster join --zone us --url https://us.example.com --acme-enabled --engine docker < token.txt`;

/** `knot cluster join`: configures this machine as a member of the cluster that issued a token. */
export function clusterJoinCommand(io: Io, connector: AdminConnector): Command {
  const command = new Command("join")
    .description("configure this server to join a cluster, with an invitation's token")
    .addHelpText("after", HELP);
  return addInitOptions(command).action(async () => {
    const { finishJoin, parseToken, redeem } = await import("./redeem.ts"); // Other commands need none of its code.
    const token = parseToken(io.env.KNOT_JOIN_TOKEN || await readToken(io));
    const plan = await planInit(command, io, { joining: true });
    const { file, config, existing, copies } = plan, { cluster, tls } = config.server;
    const joinedId = existing["server.cluster.id"];
    if (joinedId && joinedId !== token.clusterId) {
      throw new CommandFailure(
        `Cannot join: ${file} belongs to another cluster (${cluster.id}). To give that up, stop the server, move the ` +
          "file and the data directory aside, and repeat this. The invitation was not used",
      );
    }
    const caCerts = tls.caFile === "" ? [] : [io.readFile(copies.get(tls.caFile) ?? tls.caFile)];
    const { settings, paths } = joinedId
      ? { settings: {}, paths: ["This server has joined the cluster before, so the token is not needed."] }
      : await redeem(token, { file, config, own: { ...existing, ...plan.settings }, caCerts });
    io.stdout(paths.map((line) => `${line}\n`).join(""));
    const { restarted } = await applyInit(plan, io, { settings }).catch((error) => {
      if (!(error instanceof CommandFailure)) throw error;
      const remedy = "This machine can repeat the command with the same token until that expires";
      throw new CommandFailure([error.message, ...adviseOnOwnKeys(plan, settings), remedy], error.kind, {
        cause: error,
      });
    });
    await finishJoin(file);
    if (restarted) await waitUntilJoined(plan, { io, connector });
    else {
      const start = plan.service === undefined ? `knot server --config ${file}` : "sudo systemctl restart knot";
      io.stdout(`\nStart or restart the server, which then receives the cluster's records:\n  ${start}\n`);
    }
  });
}

async function readToken(io: Io): Promise<string> {
  if (!io.stdinIsTerminal) return await io.readInput();
  const token = await io.readSecret('Token from "knot cluster invite": ');
  if (token === undefined) throw new CommandFailure("Cancelled: nothing was changed");
  return token;
}

/** Explains how to continue if the file has keys other than the cluster's, as it does after `knot init`. */
function adviseOnOwnKeys({ existing, file }: InitPlan, received: Settings): string[] {
  const own = GENERATED_KEYS.filter((key) => existing[key] && received[key] && existing[key] !== received[key]);
  if (own.length === 0) return [];
  return [
    `Only the first server needs "knot init"; the others receive its keys. If this server is new, delete ` +
    `${own.join(" and ")} from ${file}`,
  ];
}

/** Waits until the restarted service has the cluster's records. @throws {CommandFailure} with what it last reported */
async function waitUntilJoined({ config }: InitPlan, { io, connector }: { io: Io; connector: AdminConnector }) {
  io.stdout("Waiting for the service to receive the cluster's records.\n");
  let attempts: string[] = [];
  for (let waitedMs = 0; waitedMs < READY_TIMEOUT_MS; waitedMs += POLL_INTERVAL_MS) {
    await using connection = await connector.connect(config.server.dataDir).catch(() => undefined); // Still starting.
    const readiness = (await connection?.admin.members())?.readiness;
    if (readiness?.kind === "ready") {
      return io.stdout(`Joined the cluster. Sign in at ${config.server.url}, and run "sudo knot doctor".\n`);
    }
    attempts = readiness?.tried.map(({ address, result }) => printable(`${address}: ${result}`)) ?? [];
    await io.pause(POLL_INTERVAL_MS);
  }
  throw new CommandFailure([
    ...attempts,
    'The configuration was written, but the service has not joined yet: see "journalctl -u knot"',
  ]);
}
