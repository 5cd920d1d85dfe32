import { Command } from "commander";
import type { Admin } from "../../ops/admin/mod.ts";
import type { WithAdmin } from "./connection.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { type CommandResult, jsonOption } from "../io/print_json.ts";
import { confirmOnTerminal, type YesOption, yesOption } from "../io/confirm.ts";

/** `knot admin reset-totp`: recovers from a lost authenticator. */
export function adminResetTotpCommand(io: Io, withAdmin: WithAdmin): Command {
  const command = new Command("reset-totp")
    .description("reset a user's two-factor authentication; they enroll again at the next sign-in")
    .argument("<USER>", "email or username")
    .addOption(yesOption()).addOption(jsonOption())
    .addHelpText("after", "\nExample:\n  knot admin reset-totp ann@example.com");
  return command.action(async (user: string, options: YesOption) => {
    await confirmOnTerminal(io, options, `The authenticator of "${user}" will stop working. Reset it?`);
    await withAdmin(command, (admin) => resetTotp(admin, user));
  });
}

async function resetTotp(admin: Admin, user: string): Promise<CommandResult> {
  const errorPrefix = `Cannot reset two-factor authentication for "${user}"`;
  const outcome = await admin.resetTotp(user);
  switch (outcome.kind) {
    case "updated":
      return {
        text: `Reset two-factor authentication for ${outcome.username}. The next sign-in shows a new secret.`,
        json: { username: outcome.username },
      };
    case "not_found":
      throw new CommandFailure(`${errorPrefix}: no user has this email or username`);
    case "failed":
      throw new CommandFailure(`${errorPrefix}: ${outcome.reason}`);
  }
}
