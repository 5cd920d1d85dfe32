import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import { remoteOf } from "../client/remote.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { confirmOnTerminal, yesOption } from "../io/confirm.ts";

/** Builds `knot users service-password`. */
export function servicePasswordCommand(io: Io): Command {
  return new Command("service-password")
    .description("print your own service password, which templates give to the services in your spaces")
    .option("--generate", "replace it with a random one first; spaces receive it with their next update")
    .addOption(yesOption())
    .option("--json", "print as JSON")
    .addHelpText("after", "\nExamples:\n  knot users service-password\n  knot users service-password --generate")
    .action(async ({ generate, json, yes }: { generate?: true; json?: true; yes?: true }) => {
      if (generate) await confirmOnTerminal(io, { yes }, "The current password cannot be shown again. Replace it?");
      const { service_password } = await remoteOf(io).request(
        `${generate ? "POST" : "GET"} /api/users/whoami/service-password`,
        {
          errorPrefix: `Cannot ${generate ? "generate" : "get"} your service password`,
          notFoundHint: "The server needs knot 0.4 or later",
        },
      );
      if (json) return printJson(io, { service_password });
      if (service_password === "") {
        throw new CommandFailure(
          "You have no service password. Create one with knot users service-password --generate",
        );
      }
      io.stdout(`${io.stdoutIsTerminal ? printable(service_password) : service_password}\n`);
    });
}
