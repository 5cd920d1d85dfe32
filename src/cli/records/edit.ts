import { Command } from "commander";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { editText } from "./edit_text.ts";
import { fieldHelp, withFieldOptions } from "./field_options.ts";
import { type FieldOptions, fieldsIn, givenFields } from "./given_fields.ts";
import type { Kind } from "./kinds.ts";
import { openRecord } from "./open_record.ts";
import { type Fields, remoteOf } from "../client/remote.ts";
import { type YesOption, yesOption } from "../io/confirm.ts";
import { checkTemplateEgress, confirmRestriction } from "./template_egress.ts";

/** `knot KIND edit NAME`: sends only the changed fields. */
export function editCommand(io: Io, kind: Kind): Command {
  const { command, one, idName, example } = kind;
  const edit = withFieldOptions(new Command("edit"));
  if (one === "template") edit.addOption(yesOption());
  return edit
    .description(`edit a ${one} in $EDITOR or with flags`)
    .argument("<NAME>", "name or ID")
    .option("--json", "print the ID and changed fields as JSON")
    .addHelpText(
      "after",
      `\nExamples:\n  knot ${command} edit ${example.name}\n  knot ${command} edit ${example.name} ${example.edit}\n` +
        fieldHelp(kind, "edit"),
    )
    .action(async (name: string, { json, yes, ...options }: FieldOptions & YesOption & { json?: true }) => {
      const errorPrefix = `Cannot edit ${one} "${name}"`;
      const isGiven = Object.keys(options).length > 0;
      if (!isGiven && !io.stdinIsTerminal) {
        throw new CommandFailure(`${errorPrefix}: specify changes with --set, --file or --secret`, "usage");
      }
      const given = isGiven ? await givenFields(io, options, { kind, task: "edit", errorPrefix }) : undefined;
      const remote = remoteOf(io), record = await openRecord(remote, kind, { name, errorPrefix });
      const send = async (changes: Fields) => {
        await checkTemplateEgress(remote, changes, errorPrefix);
        await confirmRestriction(io, { yes }, { template: record.stored, changes });
        await record.send(changes);
      };
      const changes = given === undefined
        ? await editText(io, {
          one,
          name,
          command: `knot ${command} edit ${shellWord(name)}`,
          fields: record.fields,
          changesIn: (text) => record.changesIn(fieldsIn(text, { kind, errorPrefix, source: "the edited file" })),
          send,
        })
        : record.changesIn(given);
      const changed = Object.keys(changes);
      if (given !== undefined && changed.length > 0) await send(changes);
      if (json) printJson(io, { [idName]: record.id, changed });
      else io.stdout(changed.length === 0 ? "Nothing changed\n" : `Updated ${one} "${name}": ${changed.join(", ")}\n`);
    });
}

/** Quotes a name as one shell word. */
function shellWord(name: string): string {
  return /^[\w.@-]+$/.test(name) ? name : `'${name.replaceAll("'", `'\\''`)}'`;
}
