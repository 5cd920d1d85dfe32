import { Command } from "commander";
import { pause, printable, systemClock } from "../../base/mod.ts";
import type { Admin } from "../../ops/admin/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import type { WithAdmin } from "./connection.ts";
import { type CommandResult, jsonOption } from "../io/print_json.ts";
import { confirmOnTerminal, type YesOption, yesOption } from "../io/confirm.ts";
import { parseSeconds } from "../duration.ts";

/** Long enough for a member to restart. */
const DEFAULT_TIMEOUT_SECONDS = 30;
const POLL_INTERVAL_MS = 500;

const HELP = `
To replace server.encrypt without downtime, restart one server at a time after steps 1, 2 and 4:
  1. Add the output of "knot genkey" to server.encrypt_previous on every server.
  2. Swap the two keys on every server, so that server.encrypt is the new one.
  3. Run this command on one server. It is safe to interrupt and repeat.
  4. Remove the old key from every server. Keep a copy for older backups.

The command also encrypts secrets that were stored before server.encrypt was set.`;

const LOSS_ACCEPTED = "Servers store secrets again. Each lost secret keeps failing until it is replaced; " +
  '"knot admin check" counts them.\n';

const MAYBE_NOT_SWAPPED = "If the new key is still in server.encrypt_previous, the old key protects every secret: " +
  "swap the two on every server, and run this command again.\n" +
  "If server.encrypt is the new key, you can remove server.encrypt_previous. Keep the old key for older backups.";

interface Flags extends YesOption {
  readonly timeout: number;
  readonly acceptLoss?: true;
}

/** `knot admin reseal`: re-encrypts all stored secrets with `server.encrypt`. */
export function adminResealCommand(io: Io, withAdmin: WithAdmin): Command {
  const command = new Command("reseal")
    .description("re-encrypt all stored secrets with server.encrypt, so that previous keys can be removed")
    .option(
      "--timeout <DURATION>",
      "time to wait for other servers, such as 90s or 10m",
      parseSeconds,
      DEFAULT_TIMEOUT_SECONDS,
    )
    .option("--accept-loss", "a key is lost: let users replace the secrets that no server can decrypt")
    .addOption(yesOption()).addOption(jsonOption())
    .addHelpText("after", HELP);
  // Without `encrypt`, the command was not given the server's configuration, and cannot know its previous keys.
  return command.action(async (flags: Flags) => {
    if (flags.acceptLoss) {
      await confirmOnTerminal(
        io,
        flags,
        "Secrets that no server can decrypt can then be overwritten. Accept their loss?",
      );
    }
    await withAdmin(
      command,
      (admin, { server: { encrypt, encryptPrevious } }) =>
        reseal(io, admin, { ...flags, encrypt, mayHavePreviousKeys: encrypt === "" || encryptPrevious.length > 0 }),
    );
  });
}

/** Repeats steps until every server has confirmed, or until nothing has changed for the timeout. */
async function reseal(
  io: Io,
  admin: Admin,
  { timeout, acceptLoss, encrypt, mayHavePreviousKeys }: Flags & { encrypt: string; mayHavePreviousKeys: boolean },
): Promise<CommandResult> {
  let total = 0, shown = "", changedMs = systemClock.monotonicMs();
  for (let isFirst = true;; isFirst = false) {
    const outcome = await admin.reseal({ encrypt, acceptLoss: isFirst && acceptLoss === true });
    if (outcome.kind === "failed") throw new CommandFailure(`Cannot reseal: ${outcome.reason}`);
    const { resealed, remaining, unreadable } = outcome, waitingFor = outcome.waitingFor.map((line) => printable(line));
    total += resealed;
    if (remaining === 0 && waitingFor.length === 0) {
      const text = (acceptLoss ? LOSS_ACCEPTED : "") + conclude({ total, unreadable, mayHavePreviousKeys });
      return { text, json: { resealed: total, message: text } };
    }
    const progress = waitingFor.length > 0
      ? waitingFor.map((line) => `Waiting: ${line}\n`).join("")
      : `Re-encrypted ${total} secrets, ${remaining} to go\n`;
    if (progress !== shown) io.stderr(shown = progress);
    if (resealed > 0) changedMs = systemClock.monotonicMs();
    else if (systemClock.monotonicMs() - changedMs < timeout * 1000) await pause(systemClock, POLL_INTERVAL_MS);
    else {
      throw new CommandFailure([
        `The reseal is incomplete after ${timeout} s without progress. Keep the old key, and run the command again`,
        ...waitingFor,
      ]);
    }
  }
}

function conclude(
  { total, unreadable, mayHavePreviousKeys }: { total: number; unreadable: number; mayHavePreviousKeys: boolean },
): string {
  const done = `Re-encrypted ${total} replicated ${
    total === 1 ? "secret" : "secrets"
  }, and every server has re-encrypted its local ones`;
  if (unreadable === 0) {
    if (!mayHavePreviousKeys) {
      return `${done}.\nTake a new backup: older ones keep the encryption that they were taken with.`;
    }
    // A reseal before the swap finds nothing to do, and looks the same as a repeated one after the swap.
    if (total === 0) return `${done}.\n${MAYBE_NOT_SWAPPED}`;
    return `${done}.\nYou can remove server.encrypt_previous now. Take a new backup: older ones need the old key.`;
  }
  throw new CommandFailure([
    `${done}, but no key of this server decrypts ${unreadable} others (see "knot admin check")`,
    "Add their key to server.encrypt_previous and run the command again, or add --accept-loss if that key is lost",
  ]);
}
