import { Command, Option } from "commander";
import { TerminalClient } from "../../../static/terminal_client.js";
import { NEW_SESSION, type TerminalEnd } from "../../../static/terminal_protocol.js";
import { printable } from "../../base/mod.ts";
import { CommandFailure, RemoteExit } from "../failure.ts";
import type { Io } from "../io/io.ts";
import type { RawTerminal } from "../io/raw_terminal.ts";
import { dialSpace, HandshakeFailure } from "../client/dial.ts";
import { rejectionOf } from "../ssh/rejection.ts";
import { findTerminal } from "./terminals.ts";
import { remoteOf } from "../client/remote.ts";

const CTRL_C = 3;
/** Resets modes that a program may have left on: alternate screen, mouse, bracketed paste, colors, hidden cursor. */
const RESET_MODES = "\x1b[?1049l\x1b[?1000;1002;1003;1006;2004l\x1b[0m\x1b[?25h\r\n";

/** `knot spaces shell`: a shell in a space, in this terminal. */
export function shellCommand(io: Io): Command {
  return new Command("shell")
    .description("open an interactive shell in a space")
    .argument("<NAME>", "name or ID")
    .option("--shell <SHELL>", "bash, zsh, fish or sh; auto uses your preferred shell", "auto")
    .option("--attach <TERMINAL>", "reattach to a terminal that knot spaces terminals lists")
    .addOption(new Option("--new", "start a new terminal even if one is detached").conflicts("attach"))
    .addHelpText(
      "after",
      "\nA dropped connection is restored automatically. If you close the window, run the same command\n" +
        "within 24 hours to reattach, from any device.\n\nExample:\n  knot spaces shell web-shop",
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
      await remoteOf(io).read({ path: checkPath, errorPrefix });
      const session = attach === undefined ? (isNew ? NEW_SESSION : "") : await findTerminal(io, name, attach);
      using terminal = io.openTerminal();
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
      throw new RemoteExit(await runSession(terminal, client, { io, errorPrefix, shell, session }));
    });
}

/**
 * Connects the local terminal to the session until the shell exits, and returns its exit code.
 *
 * @throws {CommandFailure} if the session ends in another way or the user detaches
 */
async function runSession(
  terminal: RawTerminal,
  client: TerminalClient,
  { io, errorPrefix, shell, session }: { io: Io; errorPrefix: string; shell: string; session: string },
): Promise<number> {
  const ended = Promise.withResolvers<TerminalEnd | undefined>();
  const detach = () => ended.resolve(undefined);
  const notify = (text: string) => io.stderr(`\r\n\x1b[2m${text}\x1b[0m\r\n`);
  client.on("ended", ended.resolve);
  client.on("lost", (failures) => failures === 0 && notify("Connection lost. Reconnecting; press Ctrl-C to give up."));
  client.on(
    "opened",
    ({ isReplaced }) =>
      isReplaced && notify("The previous session has ended, and unsent input was discarded. This is a new one."),
  );
  client.on("output", ({ bytes, done }) => {
    io.writeBytes("stdout", bytes);
    done();
  });
  const forwardInput = async () => {
    const decoder = new TextDecoder();
    for (let bytes = await terminal.read(); bytes !== undefined; bytes = await terminal.read()) {
      if (!client.isOpen && bytes.includes(CTRL_C)) return;
      client.type(decoder.decode(bytes, { stream: true }));
    }
  };
  const subscriptions = [terminal.onResize(() => client.resize()), io.onStopSignal(detach)];
  try {
    client.open({ shell, name: session });
    forwardInput().then(detach, detach);
    const end = await ended.promise;
    if (end?.type === "exited") return end.exit_code ?? 1;
    if (end?.type === "refused") throw new CommandFailure(printable(`${errorPrefix}: ${end.reason}`));
    if (end?.type === "taken") throw new CommandFailure("Another client has attached to this session");
    io.stdout(RESET_MODES);
    throw new CommandFailure("Detached. Run the same command within 24 hours to reattach");
  } finally {
    client.close();
    for (const unsubscribe of subscriptions) unsubscribe();
  }
}
