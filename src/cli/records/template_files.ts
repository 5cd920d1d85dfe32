import { Command } from "commander";
import { load } from "js-yaml";
import { lookalikeHint, printable } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { fieldsIn, readText } from "./given_fields.ts";
import type { Kind } from "./kinds.ts";
import { checkTemplateEgress } from "./template_egress.ts";
import { type Fields, remoteOf } from "../client/remote.ts";

interface Issue {
  readonly field: string;
  readonly message: string;
  readonly line: number;
}

/** `knot templates export|import|validate`: portable template files. */
export function templateFileCommands(io: Io, kind: Kind): Command[] {
  return [exportCommand(io, kind), importCommand(io, kind), validateCommand(io, kind)];
}

function exportCommand(io: Io, { path }: Kind): Command {
  return new Command("export")
    .description("export a template as YAML")
    .argument("<NAME>", "name or ID")
    .option("--json", "print as JSON")
    .addHelpText("after", "\nExample:\n  knot templates export debian > debian.yaml")
    .action(async (name: string, { json }: { json?: true }) => {
      const response = await remoteOf(io).call({
        path: `${path}/${encodeURIComponent(name)}/export`,
        headers: { Accept: "application/yaml, application/json;q=0.5" },
        errorPrefix: `Cannot export template "${name}"`,
        notFoundHint: "See knot templates list",
      });
      const yaml = await response.text();
      if (json) printJson(io, load(yaml));
      else io.stdout(yaml);
    });
}

function importCommand(io: Io, { path }: Kind): Command {
  return new Command("import")
    .description("create a template from a file, or update the template with the same name")
    .argument("<FILE>", "template file, or - for standard input")
    .option("--json", "print the API response as JSON")
    .addHelpText("after", "\nExample:\n  knot templates import debian.yaml")
    .action(async (file: string, { json }: { json?: true }) => {
      const errorPrefix = `Cannot import "${file}"`;
      const remote = remoteOf(io), yaml = await readText(io, file, errorPrefix);
      await checkTemplateEgress(remote, fieldsOrNone(yaml), errorPrefix);
      const { response, body: result } = await remote
        .readWithResponse({ method: "POST", path: `${path}/import`, yaml, errorPrefix });
      printWarnings(io, file, result.warnings);
      if (json) return printJson(io, result);
      const done = response.status === 201 ? "Created" : "Updated";
      io.stdout(`${done} template ${printable(String(result.template_id))} from "${file}"\n`);
    });
}

/** Parses a template file. Invalid YAML has no fields, because the server reports that error with its line. */
function fieldsOrNone(yaml: string): Fields {
  try {
    return Object(load(yaml));
  } catch {
    return {};
  }
}

function validateCommand(io: Io, kind: Kind): Command {
  return new Command("validate")
    .description("validate a template file without saving it; exits with 1 if it has errors")
    .argument("<FILE>", "template file, or - for standard input")
    .option("--json", "print the API response as JSON")
    .addHelpText("after", "\nExample:\n  knot templates validate debian.yaml")
    .action(async (file: string, { json }: { json?: true }) => {
      const errorPrefix = `Cannot validate "${file}"`;
      const text = await readText(io, file, errorPrefix);
      // Servers of version 0.2 ignore `file` and validate these three fields.
      const { platform, job = "", volumes = "" } = fieldsIn(text, {
        kind,
        errorPrefix,
        source: "the file",
      });
      const result = await remoteOf(io).read<{ valid: boolean; errors: readonly Issue[]; warnings?: readonly Issue[] }>(
        {
          method: "POST",
          path: `${kind.path}/validate`,
          json: { platform, job, volumes, file: text },
          errorPrefix,
        },
      );
      if (json) printJson(io, result);
      printWarnings(io, file, result.warnings);
      if (!result.valid) {
        const problems = result.errors.map((issue) => describe(file, issue)).join("\n");
        // YAML accepts a lookalike as part of a key or value, which is then invalid for no visible reason.
        throw new CommandFailure(problems + (problems.includes("(U+") ? "" : lookalikeHint(text)));
      }
      if (!json) io.stdout(`${file} is valid\n`);
    });
}

function printWarnings(io: Io, file: string, warnings: unknown): void {
  for (const issue of Array.isArray(warnings) ? warnings : []) io.stderr(`Warning: ${describe(file, issue)}\n`);
}

function describe(file: string, { field, line, message }: Issue): string {
  return printable(`${file}: ${field}${line > 0 ? `, line ${line}` : ""}: ${message}`);
}
