/** The commands that show and end the sign-in of `knot connect`. */
import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import { yesOption } from "../io/confirm.ts";
import type { Io } from "../io/io.ts";
import { type JsonOption, jsonOption, printResult } from "../io/print_json.ts";
import { currentConnection, removeConnection, savedConnection } from "./connection.ts";
import { hasCode, remoteOf } from "./remote.ts";

/** Creates `knot whoami`. */
export function whoamiCommand(io: Io): Command {
  return new Command("whoami")
    .description("show the server and the user that commands use")
    .addOption(jsonOption())
    .addHelpText("after", "\nExample:\n  knot whoami --json | jq -r .username")
    .action(async (options: JsonOption) => {
      // Only these fields, because the response also has the user's secrets.
      const { user_id, username, email } = await remoteOf(io)
        .request("GET /api/users/whoami", { errorPrefix: "Cannot identify you" });
      const { server } = currentConnection(io), source = io.env.KNOT_TOKEN ? ", with KNOT_TOKEN" : "";
      printResult(io, options, {
        text: printable(`Connected to ${server} as ${username} (${email})${source}`),
        json: { server, user_id, username, email },
      });
    });
}

/** Creates `knot logout`. */
export function logoutCommand(io: Io): Command {
  return new Command("logout")
    .description("revoke the API token that knot connect saved, and delete it from this machine")
    .option("--force", "delete the saved token even if it cannot be revoked")
    .addOption(jsonOption())
    .addOption(yesOption().hideHelp()) // Scripts pass it out of habit. Users need no warning about their own sign-out.
    .addHelpText("after", "\nA token in KNOT_TOKEN is not affected.\n\nExample:\n  knot logout")
    .action(async (options: JsonOption & { force?: true }) => {
      const saved = savedConnection(io);
      if (io.env.KNOT_TOKEN) io.stderr("knot: warning: KNOT_TOKEN stays valid. Revoke it with knot tokens delete\n");
      if (saved === undefined) {
        return printResult(io, options, { text: "Not connected", json: { server: null, revoked: false } });
      }
      const { server, token } = saved, revoked = await revoke(io, token, options);
      removeConnection(io);
      printResult(io, options, {
        text: `Signed out of ${server}${revoked ? ", and revoked the token" : ""}`,
        json: { server, revoked },
      });
    });
}

/** Revokes the saved token. Returns false if the server already rejects it, or if it fails despite `force`. */
async function revoke(io: Io, token: string, { force }: { force?: true }): Promise<boolean> {
  const remote = remoteOf({ ...io, env: { ...io.env, KNOT_SERVER: undefined, KNOT_TOKEN: undefined } });
  const path = `/api/tokens/${encodeURIComponent(token)}`;
  try {
    await remote.call({ method: "DELETE", path, errorPrefix: "Cannot revoke the token" });
    return true;
  } catch (error) {
    if (hasCode(error, "unauthenticated")) return false;
    if (!(error instanceof CommandFailure)) throw error;
    if (!force) {
      throw new CommandFailure([
        error.message,
        "You are still signed in. Retry, or add --force to only delete the token",
      ]);
    }
    io.stderr("knot: warning: the token could not be revoked. Delete it under Account in the web UI\n");
    return false;
  }
}
