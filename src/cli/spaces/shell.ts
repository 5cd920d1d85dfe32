import { Command, Option } from "commander";
import { TerminalClient } from "../../../static/terminal_client.js";
import { NEW_SESSION, type TerminalEnd } from "../../../static/terminal_protocol.js";
import { printable } from "../../base/mod.ts";
import { CommandFailure, RemoteExit } from "../failure.ts";
import type { Io } from "../io/io.ts";
import type { RawTerminal } from "../io/raw_terminal.ts";
import { ScreenModes } from "../io/screen_modes.ts";
import { dialSpace, HandshakeFailure } from "../client/dial.ts";
import { rejectionOf } from "../ssh/rejection.ts";
import { DetachKeys } from "./detach_keys.ts";
import { isNotRunning, startHint } from "./space.ts";
import { findTerminal } from "./terminals.ts";
import { hasCode, remoteOf } from "../client/remote.ts";

const CTRL_C = 3;
const AUTO_SHELL = "auto";
/** A signal's number is added to this in an exit code. */
const SIGNAL_EXIT_BASE = 128;

/** `knot spaces shell`: a shell in a space, in this terminal. */
export function shellCommand(io: Io): Command {
  return new Command("shell")
    .description("open an interactive shell in a space")
    .argument("<NAME>", "name or ID")
    .option("--shell <SHELL>", "bash, zsh, fish or sh; auto uses your preferred shell", AUTO_SHELL)
    .option("--attach <TERMINAL>", "reattach to a terminal that knot spaces terminals lists")
    .addOption(new Option("--new", "start a new terminal even if one is detached").conflicts("attach"))
    .addHelpText(
      "after",
      "\nA dropped connection is restored automatically. To detach, type ~. on a new line or close the\n" +
        "window. Run the same command within 24 hours to reattach, from any device.\n\nExample:\n  knot spaces shell web-shop",
    )
    .action(async (name: string, { shell, attach, new: isNew }: { shell: string; attach?: string; new?: true }) => {
      const errorPrefix = `Cannot open a shell in space "${name}"`;
      if (!io.stdinIsTerminal || !io.stdoutIsTerminal) {
        throw new CommandFailure(
          `${errorPrefix}: a terminal is required. Use knot spaces exec ${name} -- COMMAND`,
          "usage",
        );
      }
      const path = `/proxy/spaces/${encodeURIComponent(name)}/terminal`;
      const checkPath = `${path}/${encodeURIComponent(shell)}?name=`;
      await remoteOf(io).read({ path: checkPath, errorPrefix }).catch((error) => {
        if (!hasCode(error, "space_not_running")) throw error;
        throw new CommandFailure(`${errorPrefix}: the space is not running. ${startHint(name)}`);
      });
      const session = attach === undefined ? (isNew ? NEW_SESSION : "") : await findTerminal(io, name, attach);
      using cleanup = new DisposableStack();
      const terminal = cleanup.use(io.openTerminal());
      const quietIo = { ...io, stderr() {} }; // Reports of failovers would garble the screen.
      const client: TerminalClient = new TerminalClient({
        openSocket(rest) {
          const { promise, resolve: onSocket, reject } = Promise.withResolvers<WebSocket>();
          dialSpace(quietIo, { space: name, path: `${path}/${rest}`, hasSideEffects: true, onSocket }).catch(
            async (error) => {
              reject(error);
              const reason = error instanceof HandshakeFailure && await rejectionOf(quietIo, checkPath);
              if (reason) client.end({ type: "refused", reason });
            },
          );
          return promise;
        },
        size: () => terminal.size,
      });
      const end = await runSession(terminal, client, { io, shell, session });
      cleanup.dispose();
      throw new RemoteExit(await reportEnd(io, name, end));
    });
}

/**
 * Returns the shell's exit code.
 *
 * @throws {CommandFailure} if the session has ended in another way or the user has detached
 */
async function reportEnd(io: Io, space: string, end: TerminalEnd | undefined): Promise<number> {
  if (end === undefined) {
    throw new CommandFailure(`Detached. Reattach within 24 hours with: knot spaces shell ${space}`);
  }
  if (end.type === "taken") throw new CommandFailure("Another client has attached to this session");
  if (end.type === "exited" && !wasKilled(end)) return end.exit_code!;
  const stopped = await isNotRunning(io, space) ? `Space "${space}" was stopped` : undefined;
  if (end.type === "refused") {
    throw new CommandFailure(printable(stopped ?? `The terminal in space "${space}" was closed: ${end.reason}`));
  }
  if (stopped) io.stderr(`knot: ${printable(stopped)}\n`);
  return end.exit_code ?? 1;
}

function wasKilled({ exit_code }: Extract<TerminalEnd, { type: "exited" }>): boolean {
  return exit_code === null || exit_code > SIGNAL_EXIT_BASE;
}

/** Connects the local terminal to the session until that ends. Returns undefined if the user detaches. */
async function runSession(
  terminal: RawTerminal,
  client: TerminalClient,
  { io, shell, session }: { io: Io; shell: string; session: string },
): Promise<TerminalEnd | undefined> {
  const ended = Promise.withResolvers<TerminalEnd | undefined>(), modes = new ScreenModes();
  const detach = () => ended.resolve(undefined);
  const notify = (text: string) => io.stderr(`\r\n\x1b[2m${text}\x1b[0m\r\n`);
  let isLost = false;
  client.on("ended", ended.resolve);
  client.on("lost", () => {
    if (!isLost) notify("Connection lost. Reconnecting; press Ctrl-C to give up.");
    isLost = true;
  });
  client.on("opened", ({ isReplaced }) => {
    if (isReplaced) {
      io.stdout(modes.reset());
      notify("The previous session has ended, and unsent input was discarded. This is a new one.");
    } else if (isLost) notify("Reconnected.");
    isLost = false;
  });
  client.on("started", (shells) => {
    if (shell !== AUTO_SHELL && !shells.includes(shell)) notify(`The space has no ${shell}. This is ${shells[0]}.`);
    client.on("started", () => {}); // The event repeats after each reconnect.
  });
  client.on("output", ({ bytes, done }) => {
    modes.observe(bytes);
    io.writeBytes("stdout", bytes);
    done();
  });
  const forwardInput = async () => {
    const decoder = new TextDecoder(), keys = new DetachKeys();
    for (let bytes = await terminal.read(); bytes !== undefined; bytes = await terminal.read()) {
      if (!client.isOpen && bytes.includes(CTRL_C)) return;
      const { input, isDetach } = keys.filter(decoder.decode(bytes, { stream: true }));
      client.type(input);
      if (isDetach) return;
    }
  };
  const subscriptions = [terminal.onResize(() => client.resize()), io.onStopSignal(detach)];
  try {
    client.open({ shell, name: session });
    forwardInput().then(detach, detach);
    const end = await ended.promise;
    if (end?.type !== "exited" || wasKilled(end)) io.stdout(modes.reset());
    return end;
  } finally {
    client.close();
    for (const unsubscribe of subscriptions) unsubscribe();
  }
}
