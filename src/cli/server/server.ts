import { Command, Option } from "commander";
import { configureLog, logger } from "../../base/mod.ts";
import { type KnotConfig, UPSTREAM_FLAGS } from "../../config/mod.ts";
import { CommandFailure, EXIT, readable } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { reload } from "./reload.ts";
import { addConfigOptions, printWarnings, readConfig } from "../settings.ts";

/** A server that runs in this process. */
export interface RunningServer {
  readonly url: string;
  /** Resolves with the exit code when the server has stopped, for whatever reason. */
  readonly finished: Promise<number>;
  /** Shuts down gracefully. Idempotent. */
  stop(): Promise<void>;
  /**
   * Reloads changed certificate files and returns whether the server's own certificate changed.
   *
   * @throws {Error} if the files are invalid; the previous certificates stay in use
   */
  renewCertificates(): boolean;
  /** Switches to a rotated `server.oidc.client_secret`. */
  useOidcClientSecret?(secret: string): void;
}

/** Starts a server in this process. */
export type StartServer = (config: KnotConfig, options: StartOptions) => Promise<RunningServer>;

interface StartOptions {
  /** Aborts startup. */
  readonly signal: AbortSignal;
  /** Moves the local data aside first, to join another cluster or to resync. */
  readonly fresh?: "adopt" | "reseed";
}

/** Server state shared with the hosting process. */
export interface ServerState {
  /** Set from the end of startup until shutdown completes. */
  running?: RunningServer;
  exitCode: number;
}

/** `knot server`: runs until it is stopped. */
export function serverCommand(io: Io, startServer: StartServer, serverState: ServerState): Command {
  const command = new Command("server")
    .description("run a server")
    .addOption(new Option("--adopt", ADOPT_HELP).conflicts("reseed"))
    .addOption(new Option("--reseed", RESEED_HELP))
    .addHelpText("after", EXAMPLES);
  for (const flag of UPSTREAM_FLAGS) command.addOption(new Option(`--${flag} [VALUE]`).hideHelp());
  return addConfigOptions(command).action(async ({ adopt, reseed }: { adopt?: true; reseed?: true }) => {
    const token = io.env.KNOT_JOIN_TOKEN;
    const joined = token ? await (await import("../cluster/join/at_start.ts")).joinAtStart(token, command, io) : [];
    const { config, warnings } = readConfig(command, io);
    const fresh = adopt ? "adopt" : reseed ? "reseed" : undefined;
    if (fresh !== undefined) checkPeers(config, fresh);
    await announce(warnings, config, io);
    if (joined.length > 0) {
      await configureLog(config.log);
      logger("cluster").info("Redeemed KNOT_JOIN_TOKEN", { result: joined.join(" ") });
    }
    let reloaded = Promise.resolve(); // Serializes reloads.
    const unsubscribe = io.onReloadSignal(() => {
      reloaded = reloaded.then(() => reload({ command, io, started: config, serverState }));
    });
    try {
      serverState.exitCode = await serve({ config, fresh, io, startServer, serverState });
    } catch (error) {
      if (config.log.format === "text") throw error;
      logger("server").error("Server failed to start", { reason: readable(error) });
      serverState.exitCode = EXIT.failed;
    } finally {
      unsubscribe();
    }
  });
}

const ADOPT_HELP = "move the local data aside and join the peers' cluster, which has a different ID (use once)";
const RESEED_HELP = "move the local database aside and resync from the cluster (use once)";

/** Requires a peer to resync from before discarding local data. */
function checkPeers({ server: { cluster } }: KnotConfig, fresh: "adopt" | "reseed"): void {
  const reason = cluster.advertiseAddr === ""
    ? "cluster mode is off (server.cluster.advertise_addr)"
    : cluster.peers.length === 0
    ? "no peer is configured (server.cluster.peers)"
    : undefined;
  if (reason === undefined) return;
  throw new CommandFailure(
    `Cannot start with --${fresh}: ${reason}, so there is no peer to sync from; no data was moved`,
    "usage",
  );
}

const EXAMPLES = "\n" +
  "Settings can also come from knot.toml (see knot scaffold --server) or the environment variable in [brackets].\n" +
  "Flags override environment variables, which override the file.\n" +
  "With KNOT_JOIN_TOKEN, a server without a cluster key first joins, and writes the keys to its configuration file.\n" +
  "SIGHUP reloads log settings, certificates and the SSO client secret, and logs changes that need a restart.\n\n" +
  "Examples:\n" +
  "  knot server\n" +
  "  knot server --listen 127.0.0.1:8080 --data-dir /var/lib/knot\n" +
  "  knot server --cluster-advertise-addr knot1.internal:3100 --cluster-peer knot2.internal:3100\n" +
  "  knot server --config /etc/knot/knot.toml --reseed     recover from a corrupt database";

/** Prints configuration warnings, as log entries if the format is JSON. */
async function announce(warnings: readonly string[], config: KnotConfig, io: Io): Promise<void> {
  if (config.log.format === "text") return printWarnings(warnings, io);
  await configureLog({ ...config.log, write: (line) => io.stderr(`${line}\n`) });
  for (const warning of warnings) logger("config").warn("Configuration warning", { warning });
}

/** Runs the server. The first signal stops it gracefully, even during startup; the second exits immediately. */
async function serve({ config, fresh, io, startServer, serverState }: {
  config: KnotConfig;
  fresh: StartOptions["fresh"];
  io: Io;
  startServer: StartServer;
  serverState: ServerState;
}): Promise<number> {
  const stopping = new AbortController();
  const unsubscribe = io.onStopSignal(() => {
    if (stopping.signal.aborted) io.exitNow(EXIT.failed);
    else stopping.abort();
  });
  try {
    const running = await started(config, startServer, { signal: stopping.signal, fresh });
    if (running === undefined) return EXIT.done;
    serverState.running = running;
    const stop = () =>
      void running.stop().catch((error) => io.stderr(`knot: Graceful shutdown failed: ${readable(error)}\n`));
    if (stopping.signal.aborted) stop();
    else stopping.signal.addEventListener("abort", stop, { once: true });
    return await running.finished;
  } finally {
    serverState.running = undefined;
    unsubscribe();
  }
}

async function started(config: KnotConfig, startServer: StartServer, options: StartOptions) {
  try {
    return await startServer(config, options);
  } catch (error) {
    if (options.signal.aborted) return undefined; // Stopping during startup is a clean exit.
    const reason = readable(error);
    const whole = reason.startsWith("Cannot "); // The message already names the operation.
    throw new CommandFailure(whole ? reason : `Cannot start the server: ${reason}`, "failed", { cause: error });
  }
}
