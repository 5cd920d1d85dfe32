import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { tableOf, timeCell } from "../io/table.ts";
import { createCommand } from "./create.ts";
import { editCommand } from "./edit.ts";
import { yamlOf } from "./edit_text.ts";
import { confirmDeletion, historyCommands } from "./history.ts";
import { type Field, type Kind, KINDS } from "./kinds.ts";
import { isReference, Names } from "./names.ts";
import { editable, find } from "./record.ts";
import { type Fields, remoteOf, rowsOf } from "../client/remote.ts";
import { prebuildCommand } from "./prebuild.ts";
import { remainingSpacesNotice } from "./remaining_spaces.ts";
import { servicePasswordCommand } from "./service_password.ts";
import { signInLinkCommand } from "./sign_in_link.ts";
import { templateFileCommands } from "./template_files.ts";
import { confirmOnTerminal, willAsk, yesOption } from "../io/confirm.ts";

interface Output {
  readonly json?: true;
}

/** Creates a command, such as `knot users`, for each resource kind. */
export function recordCommands(io: Io): Command[] {
  return KINDS.map((kind) => {
    const { command, one, example } = kind;
    const group = new Command(command)
      .description(`manage ${command}`)
      .addHelpText("after", `\nExamples:\n  knot ${command} list\n  knot ${command} show ${example.name}`)
      .addCommand(listCommand(io, kind))
      .addCommand(showCommand(io, kind))
      .addCommand(createCommand(io, kind))
      .addCommand(editCommand(io, kind))
      .addCommand(deleteCommand(io, kind));
    if (kind.hasHistory) { for (const more of historyCommands(io, kind)) group.addCommand(more); }
    if (one === "user") group.addCommand(signInLinkCommand(io)).addCommand(servicePasswordCommand(io));
    if (one === "template") {
      for (const more of [...templateFileCommands(io, kind), prebuildCommand(io)]) group.addCommand(more);
    }
    return group;
  });
}

function listCommand(io: Io, kind: Kind): Command {
  const { command, path, nameField } = kind;
  return new Command("list")
    .description(`list ${command}`)
    .option("--json", "print as a JSON array")
    .addHelpText(
      "after",
      `\nExamples:\n  knot ${command} list\n  knot ${command} list --json | jq -r '.[].${nameField}'`,
    )
    .action(async ({ json }: Output) => {
      const remote = remoteOf(io);
      const rows = rowsOf(await remote.read({ path, errorPrefix: `Cannot list ${command}` }));
      if (json) return printJson(io, rows);
      const names = new Names(remote);
      const columns = [nameField, ...kind.columns];
      const cells = rows.map((row) => Promise.all(columns.map((name) => cellOf(row[name], kind.fields[name], names))));
      const header = columns.map((name) => name.replaceAll("_", " ").toUpperCase());
      io.stdout(tableOf([header, ...await Promise.all(cells)], { columns: io.columns }));
      for (const row of rows.filter(({ has_lost_edits }) => has_lost_edits)) {
        const hint = `See knot ${command} history ${row[kind.idName]}`;
        io.stderr(`${printable(`Warning: an edit of "${row[nameField]}" lost a merge. ${hint}`)}\n`);
      }
      for (const row of rows.filter(({ withheld_grants }) => withheld_grants)) {
        const warning = `Warning: an edit of "${row[nameField]}" through an older server included revoked access, ` +
          `which stays revoked. See withheld_grants in knot ${command} show ${row[kind.idName]}`;
        io.stderr(`${printable(warning)}\n`);
      }
    });
}

async function cellOf(value: unknown, field: Field | undefined, names: Names): Promise<string> {
  if (isReference(field)) return (await names.of(field, value)).join(", ") || "-";
  if (Array.isArray(value)) return value.join(", ") || "-";
  if (typeof value === "boolean") return value ? "yes" : "no";
  return timeCell(String(value ?? "-")) || "-";
}

function showCommand(io: Io, kind: Kind): Command {
  const { command, one, idName, example } = kind;
  return new Command("show")
    .description(`show a ${one} as YAML`)
    .argument("<NAME>", "name or ID")
    .option("--json", "print the API response as JSON")
    .addHelpText(
      "after",
      `\nExamples:\n  knot ${command} show ${example.name}\n  knot ${command} show ${example.name} --json`,
    )
    .action(async (name: string, { json }: Output) => {
      const remote = remoteOf(io);
      const { record } = await find(remote, kind, { name, errorPrefix: `Cannot show ${one} "${name}"` });
      if (json) return printJson(io, record);
      const shownFields = [idName, kind.nameField, ...kind.columns, "in_conflict", "has_lost_edits", "withheld_grants"]
        .filter((field) => field in record);
      const fields = { ...pick(record, shownFields), ...await editable(kind, record, new Names(remote)) };
      const text = yamlOf(fields);
      // Escape control characters only on a terminal.
      io.stdout(io.stdoutIsTerminal ? text.split("\n").map(printable).join("\n") : text);
    });
}

function deleteCommand(io: Io, kind: Kind): Command {
  const { command, one, path, idName, example } = kind;
  return new Command("delete")
    .description(kind.hasHistory ? `delete a ${one}; undelete brings it back` : `permanently delete a ${one}`)
    .argument("<NAME>", "name or ID")
    .addOption(yesOption())
    .option("--json", "print the ID as JSON")
    .addHelpText("after", `\nExample:\n  knot ${command} delete ${example.name}`)
    .action(async (name: string, { json, yes }: Output & { yes?: true }) => {
      const errorPrefix = `Cannot delete ${one} "${name}"`;
      const remote = remoteOf(io);
      const { record } = await find(remote, kind, { name, errorPrefix });
      const id = String(record[idName]);
      const notice = one === "user" ? await remainingSpacesNotice(remote, id) : "";
      if (!kind.hasHistory) {
        const effect = one === "user"
          ? `Their sessions, tokens and SSH access end${notice && ", and their spaces are stopped"}`
          : "Programs that use it lose their access";
        await confirmOnTerminal(io, { yes }, `${effect}. Permanently delete ${one} "${name}"?`);
      } else if (willAsk(io, { yes })) await confirmDeletion(io, kind, { id, name, errorPrefix });
      await remote.call({ method: "DELETE", path: `${path}/${encodeURIComponent(id)}`, errorPrefix });
      if (json) printJson(io, { [idName]: id });
      else io.stdout(`Deleted ${one} "${name}"\n`);
      if (notice) io.stderr(notice);
    });
}

function pick(record: Fields, names: readonly string[]): Fields {
  return Object.fromEntries(names.map((name) => [name, record[name]]));
}
