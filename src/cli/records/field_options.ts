import type { Command } from "commander";
import { collect } from "../collect.ts";
import type { Kind } from "./kinds.ts";
import { isReference } from "./names.ts";

/** Adds the `--set`, `--file` and `--secret` options. */
export function withFieldOptions(command: Command): Command {
  return command
    .option("--set <FIELD=VALUE>", "set a field (repeatable)", collect)
    .option("-f, --file <FILE>", "read fields from a YAML or JSON file, or - for standard input")
    .option("--secret <FIELD>", "read a field from a hidden prompt or standard input", collect);
}

/** Value formats for help output. */
const FORMS = {
  text: "text",
  number: "number",
  yes_no: "yes or no",
  texts: "comma-separated values",
  objects: "list: JSON or --file",
  secret: "secret: --secret or --file",
  private_text: "string: --secret or --file",
} as const;

/** Lists the writable fields for help output. */
export function fieldHelp(kind: Kind, task: "create" | "edit"): string {
  const lines = [...kind.fieldsFor(task)].map(([name, field]) =>
    `  ${name.padEnd(28)}  ${isReference(field) ? "comma-separated names" : FORMS[field]}`
  );
  return `\nFields:\n${lines.join("\n")}`;
}
