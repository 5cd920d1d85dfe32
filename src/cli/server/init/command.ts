import { existsSync } from "node:fs";
import { join } from "node:path";
import { Command } from "commander";
import type { KnotConfig, Settings } from "../../../config/mod.ts";
import type { StoreCheck } from "../../../ops/admin/mod.ts";
import type { AdminConnector } from "../../admin/connection.ts";
import { CommandFailure, readable } from "../../failure.ts";
import type { Io } from "../../io/io.ts";
import { generateKey } from "../genkey.ts";
import { applyInit } from "./apply.ts";
import { addInitOptions, type InitPlan, planInit } from "./plan.ts";

const START_TIMEOUT_MS = 60_000;
const POLL_INTERVAL_MS = 250;

const HELP = `
Every other flag of "knot server" is accepted too. Settings and comments that the file already has are never changed.
Snapshots and backups are on by default. With the Debian package, run the command as root: it also restarts the service.

Examples:
  sudo knot init
  sudo knot init --zone eu --url https://eu.example.com --acme-enabled --engine docker
  sudo knot init --cluster-advertise-addr eu.example.com:3100    # prepare a standalone server for a cluster`;

/** `knot init`: writes or extends the configuration of a first server. */
export function initCommand(io: Io, admin: AdminConnector): Command {
  const command = new Command("init")
    .description("configure the first server, and generate its keys")
    .addHelpText("after", HELP);
  return addInitOptions(command).action(async () => {
    const plan = await planInit(command, io);
    const { keys, notes } = await generateKeys(plan, admin);
    const { restarted } = await applyInit(plan, io, { settings: keys });
    for (const note of notes) io.stdout(`${note}\n`);
    if (restarted) await waitForStart(plan.config, { io, admin });
    io.stdout(`\n${nextSteps(plan, { io, restarted }).join("\n")}\n`);
  });
}

/** Generates the missing keys, unless a new one would cut the server off from its secrets or its cluster. */
async function generateKeys(
  { config, existing, settings, file }: InitPlan,
  admin: AdminConnector,
): Promise<{ keys: Settings; notes: string[] }> {
  const known = { ...existing, ...settings }, { cluster } = config.server;
  const needsClusterKey = cluster.advertiseAddr !== "" && known["server.cluster.key"] === undefined;
  if (needsClusterKey && cluster.peers.length > 0) {
    throw new CommandFailure('A server with peers needs the key of their cluster: use "knot cluster join"', "usage");
  }
  const keys = needsClusterKey ? { "server.cluster.key": generateKey() } : {};
  if (existing["server.encrypt"] !== undefined) return { keys, notes: [] };
  const isGiven = settings["server.encrypt"] !== undefined;
  if (!isGiven && (existing["server.cluster.advertise_addr"] || cluster.peers.length > 0)) {
    return { keys, notes: ["server.encrypt was not generated, because every member of a cluster needs the same key."] };
  }

  const { secrets = [] } = await inspectData(config, admin) ?? {};
  // A running server reports what its own key opens, which may come from its environment and be unknown here.
  const isLocked = secrets.some(({ byKey, unreadable }) => unreadable > 0 || (!isGiven && byKey.some(Boolean)));
  if (isLocked) {
    throw new CommandFailure(
      `"${config.server.dataDir}" holds secrets that are encrypted with a key that ${file} lacks: pass that key in ` +
        "KNOT_ENCRYPT. Nothing was changed",
      "usage",
    );
  }
  const notes = [`Keep a copy of ${file} elsewhere: without server.encrypt, the secrets in backups are unreadable.`];
  if (secrets.some(({ plaintext }) => plaintext > 0)) {
    notes.push('Existing secrets are still in plaintext. After the restart, encrypt them with "knot admin reseal".');
  }
  return { keys: isGiven ? keys : { ...keys, "server.encrypt": generateKey() }, notes };
}

/** Counts the contents of the server's database, if it has one. */
async function inspectData(config: KnotConfig, admin: AdminConnector): Promise<StoreCheck | undefined> {
  const { dataDir } = config.server;
  if (!await admin.hasData(dataDir)) return undefined;
  try {
    await using connection = await admin.connect(dataDir);
    const outcome = await connection?.admin.checkDatabase();
    if (outcome?.kind === "failed") throw new Error(outcome.reason);
    const { check, faults } = outcome === undefined ? await admin.checkOffline(config) : { ...outcome, faults: [] };
    if (check?.secrets === undefined) throw new Error(faults[0] ?? "the running server is older: restart it first");
    return check;
  } catch (cause) {
    const problem = `Cannot check whether "${dataDir}" holds encrypted secrets: ${readable(cause)}`;
    throw new CommandFailure(`${problem}. Nothing was changed`, "failed", { cause });
  }
}

async function waitForStart({ server }: KnotConfig, { io, admin }: { io: Io; admin: AdminConnector }): Promise<void> {
  for (let waitedMs = 0; waitedMs < START_TIMEOUT_MS; waitedMs += POLL_INTERVAL_MS) {
    await using connection = await admin.connect(server.dataDir).catch(() => undefined); // It is still starting.
    if (connection !== undefined) return io.stdout("The service is running.\n");
    await io.pause(POLL_INTERVAL_MS);
  }
  throw new CommandFailure([
    'The configuration was written, but the service has not started: see "journalctl -u knot"',
    ...server.acme.enabled ? ["A first start waits for the ACME certificate, which needs DNS and port 80"] : [],
  ]);
}

function nextSteps({ config, file, service }: InitPlan, { io, restarted }: { io: Io; restarted: boolean }): string[] {
  const { url, dataDir, cluster } = config.server;
  const isFound = service !== undefined || file === join(io.cwd, "knot.toml");
  const knot = (words: string) => `${service ? "sudo " : ""}knot ${words}${isFound ? "" : ` --config ${file}`}`;
  const tokenFile = join(dataDir, "setup-token");
  const steps: string[][] = [];
  if (!restarted) {
    const start = service === undefined ? knot("server") : "sudo systemctl restart knot";
    steps.push(["Start or restart the server. A new one logs a link that creates the first admin", start]);
  } else if (existsSync(tokenFile)) {
    steps.push(["Create the first admin", `${url}/setup?token=${io.readFile(tokenFile).trim()}`]);
  }
  steps.push(["Check the server", knot("doctor")]);
  if (cluster.advertiseAddr !== "") steps.push(["Invite another server", knot("cluster invite")]);
  return ["Next:", ...steps.map(([what, how], index) => `  ${index + 1}. ${what}:\n     ${how}`)];
}
