import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import { remoteOf, type ResponseOf } from "../client/remote.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";

type SignInLink = ResponseOf<"POST /api/users/:id/sign-in-link">;

/** Builds `knot users sign-in-link`. */
export function signInLinkCommand(io: Io): Command {
  return new Command("sign-in-link")
    .description("print a single-use link with which a user chooses a password; it replaces their previous link")
    .argument("<USER>", "username, email or ID")
    .option("--json", "print the URL and its expiry as JSON")
    .addHelpText("after", "\nExample:\n  knot users sign-in-link ann")
    .action(async (user: string, { json }: { json?: true }) => {
      const link = await requestSignInLink(io, user, `Cannot create a sign-in link for "${user}"`);
      if (json) printJson(io, link);
      else printSignInLink(io, link);
    });
}

/** Creates a sign-in link for a user, given by name or ID. */
export function requestSignInLink(io: Io, user: string, errorPrefix: string): Promise<SignInLink> {
  return remoteOf(io).request("POST /api/users/:id/sign-in-link", { id: user, errorPrefix });
}

/** Prints the URL on standard output, and its explanation on standard error. */
export function printSignInLink(io: Io, { url, expires_at }: SignInLink): void {
  io.stderr(`Send this link to the user privately. It works once, until ${printable(expires_at)}:\n`);
  io.stdout(`${printable(url)}\n`);
}
