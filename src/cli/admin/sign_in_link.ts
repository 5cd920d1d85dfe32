import { Command } from "commander";
import type { AdminConnector } from "./connection.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { readServerConfig } from "../settings.ts";
import { type JsonOption, jsonOption, printResult } from "../io/print_json.ts";

/** `knot admin sign-in-link USER`: the recovery path when single sign-on is unavailable. */
export function adminSignInLinkCommand(io: Io, connector: AdminConnector): Command {
  const command = new Command("sign-in-link")
    .description("print a single-use link that signs a user in to this server, without password or SSO")
    .argument("<USER>", "email or username")
    .addOption(jsonOption())
    .addHelpText("after", "\nThe link is valid for 10 minutes.\n\nExample:\n  knot admin sign-in-link ann");
  return command.action(async (user: string, options: JsonOption) => {
    const { dataDir } = readServerConfig(command, io).config.server;
    const failure = (cause: string) => new CommandFailure(`Cannot create a sign-in link for "${user}": ${cause}`);
    await using connection = await connector.connect(dataDir);
    if (connection === undefined) throw failure(`no server is running in "${dataDir}". Start it first`);
    const outcome = await connection.admin.createSignInLink(user);
    if (outcome.kind === "failed") throw failure(outcome.reason);
    printResult(io, options, { text: outcome.url, json: { url: outcome.url } });
  });
}
