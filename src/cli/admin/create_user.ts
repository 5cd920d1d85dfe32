import { Command } from "commander";
import type { Admin } from "../../ops/admin/mod.ts";
import { invalidFields, type WithAdmin } from "./connection.ts";
import { collect } from "../collect.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { readNewPassword } from "../io/password.ts";
import { type CommandResult, jsonOption } from "../io/print_json.ts";

type NewUser = Parameters<Admin["createUser"]>[0];

/** The fixed ID of the built-in admin role. */
const ADMIN_ROLE = "00000000-0000-0000-0000-000000000000";

/** `knot admin create-user`: also recovers access when no admin remains. */
export function adminCreateUserCommand(io: Io, withAdmin: WithAdmin): Command {
  const command = new Command("create-user")
    .description("create a user; reads the password from a prompt, standard input or KNOT_PASSWORD")
    .argument("<USERNAME>")
    .argument("<EMAIL>", "email address used to sign in")
    .option("--admin", "grant the Admin role (always granted to the first user)")
    .option("--role <ROLE>", "grant a role by name or ID (repeatable)", collect)
    .option("--new", "create the data directory if the server has never been started")
    .addOption(jsonOption())
    .addHelpText("after", EXAMPLES);
  return command.action(
    async (username: string, email: string, options: { admin?: true; role?: string[]; new?: true }) => {
      const roles = [...options.admin ? [ADMIN_ROLE] : [], ...options.role ?? []];
      const password = await readNewPassword(io);
      await withAdmin(command, (admin) => create(admin, { username, email, password, roles }), {
        mayCreate: options.new,
      });
    },
  );
}

const EXAMPLES = `
Examples:
  knot admin create-user ann ann@example.com --admin
  pass show knot/ann | knot admin create-user ann ann@example.com --role Developer`;

async function create(admin: Admin, user: NewUser): Promise<CommandResult> {
  const errorPrefix = `Cannot create user "${user.username}"`;
  const outcome = await admin.createUser(user);
  switch (outcome.kind) {
    case "created":
      return {
        text: `Created ${outcome.admin ? "admin" : "user"} ${user.username}, who signs in as ${user.email}.`,
        json: { username: user.username, email: user.email, admin: outcome.admin },
      };
    case "invalid":
    case "name_taken":
      throw new CommandFailure(invalidFields(errorPrefix, outcome.fields));
    case "joining":
      throw new CommandFailure(`${errorPrefix}: the server has no data yet and is still joining its cluster`);
    case "failed":
      throw new CommandFailure(`${errorPrefix}: ${outcome.reason}`);
  }
}
