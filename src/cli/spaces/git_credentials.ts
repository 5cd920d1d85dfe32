import { Command } from "commander";
import { remoteOf } from "../client/remote.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { type JsonOption, jsonOption, printJson, printResult } from "../io/print_json.ts";
import { tableOf } from "../io/table.ts";
import { confirmOnTerminal, type YesOption, yesOption } from "../io/confirm.ts";

const PATH = "/api/users/whoami/git-credentials";

/** `knot spaces git-credentials`. */
export function gitCredentialsCommand(io: Io): Command {
  return new Command("git-credentials")
    .description("manage the access tokens with which your spaces reach private HTTPS repositories")
    .addCommand(listCommand(io))
    .addCommand(setCommand(io))
    .addCommand(deleteCommand(io));
}

function listCommand(io: Io): Command {
  return new Command("list")
    .description("list the hosts for which you have stored a token")
    .option("--json", "print JSON")
    .action(async ({ json }: { json?: true }) => {
      const { credentials } = await remoteOf(io).request(`GET ${PATH}`, {
        errorPrefix: "Cannot list your Git credentials",
      });
      if (json) return printJson(io, credentials);
      if (credentials.length === 0) {
        return io.stdout("No Git credentials. Add one with knot spaces git-credentials set HOST\n");
      }
      const rows = credentials.map((
        { host, username, all_spaces },
      ) => [host, username, all_spaces ? "all" : "those that clone from it"]);
      io.stdout(tableOf([["HOST", "USERNAME", "SPACES"], ...rows]));
    });
}

function setCommand(io: Io): Command {
  return new Command("set")
    .description("store a host's token, read from a prompt or standard input; omitted options stay as they are")
    .argument("<HOST>", "Git host, such as github.com or git.example.com:8443")
    .option("--username <NAME>", "username, if the host requires a specific one")
    .option("--all-spaces", "also offer it in spaces whose repository and dotfiles are on other hosts")
    .option("--no-all-spaces", "offer it only in spaces whose repository or dotfiles are on this host")
    .addOption(jsonOption())
    .action(
      async (host: string, { username, allSpaces, json }: JsonOption & { username?: string; allSpaces?: boolean }) => {
        const remote = remoteOf(io), errorPrefix = "Cannot store the Git credential";
        const token = await (io.stdinIsTerminal ? io.readSecret("Access token: ") : io.readLine());
        if (!token) throw new CommandFailure(`${errorPrefix}: no token was entered`, "usage");
        await remote.call({
          method: "POST",
          path: PATH,
          json: { host, username, token, all_spaces: allSpaces },
          errorPrefix,
        });
        printResult(io, { json }, { text: "Stored the Git credential", json: { host } });
      },
    );
}

function deleteCommand(io: Io): Command {
  return new Command("delete")
    .description("remove the token for a host, also from running spaces")
    .argument("<HOST>", "Git host")
    .addOption(yesOption()).addOption(jsonOption())
    .action(async (host: string, options: JsonOption & YesOption) => {
      await confirmOnTerminal(
        io,
        options,
        `Your spaces lose access to private repositories on ${host}. Remove the token?`,
      );
      await remoteOf(io).call({
        method: "DELETE",
        path: `${PATH}/${encodeURIComponent(host)}`,
        errorPrefix: `Cannot remove the Git credential for ${host}`,
      });
      printResult(io, options, { text: `Removed the Git credential for ${host}`, json: { host } });
    });
}
