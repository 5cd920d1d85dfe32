import { Command } from "commander";
import type { Admin } from "../../ops/admin/mod.ts";
import { invalidFields, type WithAdmin } from "./connection.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { readNewPassword } from "../io/password.ts";
import { type CommandResult, jsonOption } from "../io/print_json.ts";
import { confirmOnTerminal, type YesOption, yesOption } from "../io/confirm.ts";

/** `knot admin set-password`: recovers from a lost password. */
export function adminSetPasswordCommand(io: Io, withAdmin: WithAdmin): Command {
  const command = new Command("set-password")
    .description("set a user's password; reads it from a prompt, standard input or KNOT_PASSWORD")
    .argument("<USER>", "email or username")
    .addOption(yesOption()).addOption(jsonOption())
    .addHelpText(
      "after",
      "\nRevokes the user's sessions and API tokens, and disables their SSH keys.\n\nExample:\n  knot admin set-password ann@example.com",
    );
  return command.action(async (user: string, options: YesOption) => {
    await confirmOnTerminal(
      io,
      options,
      `This revokes the sessions and API tokens of "${user}", and disables their SSH keys. Set the password?`,
    );
    const password = await readNewPassword(io);
    await withAdmin(command, (admin) => setPassword(admin, { user, password }));
  });
}

async function setPassword(admin: Admin, change: { user: string; password: string }): Promise<CommandResult> {
  const errorPrefix = `Cannot set the password of "${change.user}"`;
  const outcome = await admin.setPassword(change);
  switch (outcome.kind) {
    case "updated":
      return {
        text: `Set the password of ${outcome.username} and revoked existing sessions.`,
        json: { username: outcome.username },
      };
    case "not_found":
      throw new CommandFailure(`${errorPrefix}: no user has this email or username`);
    case "invalid":
      throw new CommandFailure(invalidFields(errorPrefix, outcome.fields));
    case "failed":
      throw new CommandFailure(`${errorPrefix}: ${outcome.reason}`);
  }
}
