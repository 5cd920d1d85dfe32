import { Command, Option } from "commander";
import { configureLog, logger } from "../base/mod.ts";
import { type KnotConfig, ORIGINAL_FLAGS } from "../config/mod.ts";
import { CommandFailure, EXIT, readable } from "./failure.ts";
import type { Io } from "./io.ts";
import { reload } from "./reload.ts";
import { addConfigOptions, printWarnings, readConfig } from "./settings.ts";

/** A server that runs in this process. */
export interface RunningServer {
  readonly url: string;
  /** Resolves with the exit code when the server has stopped, for whatever reason. */
  readonly finished: Promise<number>;
  /** Stops gracefully; repeated calls wait for the same end. */
  stop(): Promise<void>;
  /**
   * Takes up certificates whose files have changed; tells whether the server's own had.
   *
   * @throws {Error} when they cannot be used; then the old ones stay
   */
  renewCertificates(): boolean;
}

/** Starts a server in this process. */
export type StartServer = (config: KnotConfig, options: StartOptions) => Promise<RunningServer>;

interface StartOptions {
  /** Ends an unfinished start. */
  readonly signal: AbortSignal;
  /** The local data are set aside before: for a cluster's other data set, or to be filled again. */
  readonly fresh?: "adopt" | "reseed";
}

/** What a server tells the process that runs it. */
export interface ServerLife {
  /** Between the end of the start and the end of the stop. */
  running?: RunningServer;
  exitCode: number;
}

/** `knot server`: runs until it is told to stop. */
export function serverCommand(io: Io, startServer: StartServer, life: ServerLife): Command {
  const command = new Command("server")
    .description("run a server")
    .addOption(new Option("--adopt", ADOPT_HELP).conflicts("reseed"))
    .addOption(new Option("--reseed", RESEED_HELP))
    .addHelpText("after", EXAMPLES);
  for (const flag of ORIGINAL_FLAGS) command.addOption(new Option(`--${flag} [VALUE]`).hideHelp());
  return addConfigOptions(command).action(async ({ adopt, reseed }: { adopt?: true; reseed?: true }) => {
    const { config, warnings } = readConfig(command, io);
    const fresh = adopt ? "adopt" : reseed ? "reseed" : undefined;
    if (fresh !== undefined) checkPeers(config, fresh);
    await announce(warnings, config, io);
    let reloaded = Promise.resolve(); // In the order of the signals.
    const unsubscribe = io.onReloadSignal(() => {
      reloaded = reloaded.then(() => reload({ command, io, started: config, life }));
    });
    try {
      life.exitCode = await serve({ config, fresh, io, startServer, life });
    } catch (error) {
      if (config.log.format === "text") throw error;
      logger("server").error("Server failed to start", { reason: readable(error) });
      life.exitCode = EXIT.failed;
    } finally {
      unsubscribe();
    }
  });
}

const ADOPT_HELP = "move the local data aside and join the peers' cluster, which has a different ID (use once)";
const RESEED_HELP = "move the local database aside and resync from the cluster (use once)";

/** Nobody could fill a server on its own. */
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
  "SIGHUP reloads log settings and certificates, and logs any changes that require a restart.\n\n" +
  "Examples:\n" +
  "  knot server\n" +
  "  knot server --listen 127.0.0.1:8080 --data-dir /var/lib/knot\n" +
  "  knot server --cluster-advertise-addr knot1.internal:3100 --cluster-peer knot2.internal:3100\n" +
  "  knot server --config /etc/knot/knot.toml --reseed     recover from a corrupt database";

/** Whoever reads the log as JSON reads it line by line: there, warnings are log lines. */
async function announce(warnings: readonly string[], config: KnotConfig, io: Io): Promise<void> {
  if (config.log.format === "text") return printWarnings(warnings, io);
  await configureLog({ ...config.log, write: (line) => io.stderr(`${line}\n`) });
  for (const warning of warnings) logger("config").warn("Configuration warning", { warning });
}

/** The first signal stops gracefully, also in the middle of the start; the second ends the process at once. */
async function serve({ config, fresh, io, startServer, life }: {
  config: KnotConfig;
  fresh: StartOptions["fresh"];
  io: Io;
  startServer: StartServer;
  life: ServerLife;
}): Promise<number> {
  const stopping = new AbortController();
  const unsubscribe = io.onStopSignal(() => {
    if (stopping.signal.aborted) io.exitNow(EXIT.failed);
    else stopping.abort();
  });
  try {
    const running = await started(config, startServer, { signal: stopping.signal, fresh });
    if (running === undefined) return EXIT.done;
    life.running = running;
    const stop = () =>
      void running.stop().catch((error) => io.stderr(`knot: Graceful shutdown failed: ${readable(error)}\n`));
    if (stopping.signal.aborted) stop();
    else stopping.signal.addEventListener("abort", stop, { once: true });
    return await running.finished;
  } finally {
    life.running = undefined;
    unsubscribe();
  }
}

async function started(config: KnotConfig, startServer: StartServer, options: StartOptions) {
  try {
    return await startServer(config, options);
  } catch (error) {
    if (options.signal.aborted) return undefined; // Told to stop before it had started: that is a clean end.
    const reason = readable(error);
    const whole = reason.startsWith("Cannot "); // Says itself what was tried.
    throw new CommandFailure(whole ? reason : `Cannot start the server: ${reason}`, "failed", { cause: error });
  }
}
