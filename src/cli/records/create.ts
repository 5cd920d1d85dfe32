import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { fieldHelp, withFieldOptions } from "./field_options.ts";
import { type FieldOptions, givenFields, known } from "./given_fields.ts";
import type { Kind } from "./kinds.ts";
import { Names } from "./names.ts";
import { sendable } from "./record.ts";
import { printSignInLink, requestSignInLink } from "./sign_in_link.ts";
import { checkTemplateEgress } from "./template_egress.ts";
import { remoteOf } from "../client/remote.ts";

/** `knot KIND create NAME`. */
export function createCommand(io: Io, kind: Kind): Command {
  const { command, one, path, idName, nameField, columns, example, prompted } = kind;
  /** Read-only fields that appear in the output of `show`. */
  const shownOnly = [idName, "in_conflict", "withheld_grants", ...columns].filter((field) =>
    !Object.hasOwn(kind.fields, field)
  );
  const secrets = prompted.length === 0 ? "" : `; reads the ${prompted.join(" and ")} from a prompt or standard input`;
  const create = withFieldOptions(new Command("create"));
  if (one === "user") {
    create.option("--sign-in-link", "print a link with which the user chooses a password, instead of reading one");
  }
  return create
    .description(`create a ${one}${secrets}`)
    .argument("<NAME>")
    .option("--json", "print the API response as JSON")
    .addHelpText(
      "after",
      `\nExample:\n  knot ${command} create ${example.name} ${example.create}\n${fieldHelp(kind, "create")}`,
    )
    .action(
      async (name: string, { json, signInLink, ...options }: FieldOptions & { json?: true; signInLink?: true }) => {
        const errorPrefix = `Cannot create ${one} "${name}"`;
        const remote = remoteOf(io);
        const task = { kind, task: "create", errorPrefix } as const;
        const set = [...options.set ?? [], ...signInLink ? ["no_password=yes"] : []];
        const fields = Object.entries(await givenFields(io, { ...options, set }, task)).filter(([field]) =>
          !shownOnly.includes(field)
        );
        const given = { ...Object.fromEntries(fields), [nameField]: name };
        for (const field of Object.keys(given)) known(field, task);
        await checkTemplateEgress(remote, given, errorPrefix);
        const body = await sendable(kind, given, { names: new Names(remote), errorPrefix });
        const created = await remote.read({ method: "POST", path, json: body, errorPrefix });
        const link = signInLink &&
          await requestSignInLink(
            io,
            String(created[idName]),
            `Created user "${name}", but cannot create a sign-in link`,
          );
        if (json) return printJson(io, { ...created, sign_in_link: link });
        if (link) return printSignInLink(io, link);
        const id = printable(String(created[idName]));
        io.stdout(
          kind.isOwned
            ? `Created ${one} "${name}". Copy it now; it will not be shown again:\n${id}\n`
            : `Created ${one} "${name}", id ${id}\n`,
        );
      },
    );
}
