import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import { isAccessDenied, remoteOf } from "../client/remote.ts";
import { readable } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { PortMirror } from "./port_mirror.ts";

const POLL_MS = 1_000;

/** Builds `knot forward ports`. */
export function forwardPortsCommand(io: Io): Command {
  return new Command("ports")
    .description("mirror a space's listening ports on localhost as they appear, until interrupted")
    .argument("<NAME>", "name or ID of the space")
    .option("--all", "also forward ports that the template does not declare, without asking")
    .addHelpText("after", "\nExample:\n  knot forward ports shop")
    .action((space: string, { all = false }: { all?: boolean }) => forwardPorts(io, { space, allowsAll: all }));
}

async function forwardPorts(io: Io, options: { space: string; allowsAll: boolean }): Promise<void> {
  const { space } = options, errorPrefix = `Cannot list the ports of space "${space}"`;
  const remote = remoteOf(io);
  const { state } = await remote.request("GET /api/spaces/:id", { id: space, errorPrefix });
  const note = state === "running" ? "" : `, which is ${printable(state)}`;
  io.stdout(`Watching the ports of space "${space}"${note}. Press Ctrl-C to stop.\n`);
  using mirror = new PortMirror(io, options);
  using cleanup = new DisposableStack();
  const interrupted = new AbortController(), { signal } = interrupted;
  const stopped = new Promise((resolve) => signal.addEventListener("abort", resolve));
  cleanup.defer(io.onStopSignal(() => interrupted.abort()));

  /** Returns a temporary problem, if any. The listeners stay open meanwhile. */
  const poll = async (): Promise<string | undefined> => {
    try {
      const { ports, discovery_error } = await remote
        .request("GET /api/spaces/:id/ports", { id: space, errorPrefix });
      if (discovery_error) return printable(`${errorPrefix}: ${discovery_error}`);
      if (!signal.aborted) await mirror.update(ports);
    } catch (error) {
      if (isAccessDenied(error)) throw error;
      return readable(error);
    }
  };
  const watch = async () => {
    let reported: string | undefined;
    while (!signal.aborted) {
      const problem = await poll();
      if (problem !== undefined && problem !== reported) io.stderr(`knot: ${problem}. Retrying\n`);
      reported = problem;
      await io.pause(POLL_MS);
    }
  };
  await Promise.race([watch(), stopped]);
}
