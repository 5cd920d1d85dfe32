import { resolve } from "node:path";
import { FAILSAFE_SCHEMA, load, YAMLException } from "js-yaml";
import { closestMatch, lookalikeHint } from "../../base/mod.ts";
import { CommandFailure, readable } from "../failure.ts";
import type { Io } from "../io/io.ts";
import type { Field, Kind } from "./kinds.ts";
import { isReference } from "./names.ts";
import type { Fields } from "../client/remote.ts";

/** The options that supply fields to `create` and `edit`. */
export interface FieldOptions {
  /** One `field=value` per entry. */
  readonly set?: readonly string[];
  /** YAML or JSON; `-` is standard input. */
  readonly file?: string;
  /** Fields to read from a prompt or standard input. */
  readonly secret?: readonly string[];
}

interface Task {
  readonly kind: Kind;
  readonly task: "create" | "edit";
  readonly errorPrefix: string;
}

/**
 * Collects field values from all options, with references still as names. `--set` overrides the file.
 *
 * @throws {CommandFailure} for an unknown field, a malformed value or a secret passed as an argument
 */
export async function givenFields(io: Io, options: FieldOptions, task: Task): Promise<Fields> {
  const { set = [], file, secret = [] } = options;
  const inFile = file === undefined
    ? {}
    : fieldsIn(await readText(io, file, task.errorPrefix), { ...task, source: `"${file}"` });
  const inArguments = Object.fromEntries(set.map((given) => argumentField(given, task)));
  const given = { ...inFile, ...inArguments };
  // A field such as `no_password` states that the secret is left out on purpose.
  const prompted = task.task === "create"
    ? task.kind.prompted.filter((name) => !(name in given) && given[`no_${name}`] !== true)
    : [];
  const secrets = [...new Set([...prompted, ...secret])];
  for (const name of secrets) known(name, task);
  if (secrets.length > 0 && file === "-") {
    throw new CommandFailure(
      `${task.errorPrefix}: standard input is already used by --file: include ${secrets[0]} in that input`,
      "usage",
    );
  }
  return { ...given, ...await readSecrets(io, secrets, task) };
}

/** Reads a file, or standard input for `-`. */
export async function readText(io: Io, file: string, errorPrefix: string): Promise<string> {
  try {
    return file === "-" ? await io.readInput() : io.readFile(resolve(io.cwd, file));
  } catch (error) {
    const source = file === "-" ? "standard input" : `"${file}"`;
    throw new CommandFailure(`${errorPrefix}: cannot read ${source}: ${readable(error)}`, "usage", { cause: error });
  }
}

/** Parses YAML or JSON fields. String fields stay strings, so the password `0815` is not a number. */
export function fieldsIn(
  yaml: string,
  { kind, errorPrefix, source }: { kind: Kind; errorPrefix: string; source: string },
): Fields {
  let values: unknown, texts: unknown;
  try {
    values = load(yaml);
    texts = load(yaml, { schema: FAILSAFE_SCHEMA });
  } catch (error) {
    const hint = lookalikeHint(yaml, error instanceof YAMLException && error.mark ? error.mark.line + 1 : undefined);
    throw new CommandFailure(`${errorPrefix}: ${source} is not valid YAML: ${readable(error)}${hint}`, "usage", {
      cause: error,
    });
  }
  if (typeof values !== "object" || values === null || Array.isArray(values)) {
    const problem = `must be a mapping, such as "${kind.nameField}: …"${lookalikeHint(yaml)}`;
    throw new CommandFailure(`${errorPrefix}: ${source} ${problem}`, "usage");
  }
  const written = withoutSection(texts);
  return Object.fromEntries(
    Object.entries(withoutSection(values)).map(([name, value]) => {
      const field = name === kind.nameField ? "text" : kind.fields[name];
      if (isReference(field) || field === "texts" || field === "objects") return [name, value ?? []];
      const isWord = (field === "number" || field === "yes_no") && value !== null;
      if (isWord) return [name, valueOf(String(written[name]), field, `${errorPrefix}: ${name}`)];
      const isText = field === "text" || field === "secret" || field === "private_text";
      return [name, isText && typeof value !== "string" ? written[name] : value];
    }),
  );
}

/** A file of `knot templates export` has some of its fields in the section `features`. */
function withoutSection(parsed: unknown): Fields {
  const { features, ...fields } = Object(parsed);
  return { ...fields, ...features };
}

/** Returns a field's type. Throws a `CommandFailure` with a suggestion if it is unknown. */
export function known(name: string, { kind, task, errorPrefix }: Task): Field {
  const fields = kind.fieldsFor(task);
  const field = fields.get(name);
  if (field !== undefined) return field;
  if (Object.hasOwn(kind.fields, name)) {
    const restriction = task === "create"
      ? "can only be set after creation, with edit"
      : "cannot be changed after creation";
    throw new CommandFailure(`${errorPrefix}: ${name} ${restriction}`, "usage");
  }
  const suggestion = closestMatch(name, fields.keys());
  const hint = suggestion === undefined
    ? `valid fields are ${[...fields.keys()].join(", ")}`
    : `did you mean ${suggestion}?`;
  throw new CommandFailure(`${errorPrefix}: unknown field "${name}": ${hint}`, "usage");
}

function argumentField(given: string, task: Task): [string, unknown] {
  const { errorPrefix } = task;
  const [, name, text] = /^([^=]+)=(.*)$/s.exec(given) ?? [];
  if (name === undefined) {
    throw new CommandFailure(`${errorPrefix}: --set expects field=value, not "${given}"`, "usage");
  }
  const field = known(name, task);
  if (field === "secret" || field === "private_text") {
    throw new CommandFailure(
      `${errorPrefix}: ${name} may be secret, and command-line arguments are visible to other users. Use --secret ` +
        `${name} to read it from a prompt or standard input`,
      "usage",
    );
  }
  return [name, valueOf(text, field, `${errorPrefix}: ${name}`)];
}

const YES_NO: Readonly<Record<string, boolean>> = {
  yes: true,
  true: true,
  on: true,
  no: false,
  false: false,
  off: false,
};

function valueOf(text: string, field: Field, subject: string): unknown {
  if (isReference(field) || field === "texts") return text.split(",").map((one) => one.trim()).filter((one) => one);
  switch (field) {
    case "number":
      if (/^-?\d+$/.test(text)) return Number(text);
      throw new CommandFailure(`${subject} must be an integer, such as 1000, not "${text}"`, "usage");
    case "yes_no":
      if (Object.hasOwn(YES_NO, text.toLowerCase())) return YES_NO[text.toLowerCase()];
      throw new CommandFailure(`${subject} must be yes or no, not "${text}"`, "usage");
    case "objects":
      try {
        return JSON.parse(text);
      } catch {
        throw new CommandFailure(`${subject} must be JSON. Alternatively, use --file FILE`, "usage");
      }
    default:
      return text;
  }
}

/** Reads secrets. A single piped secret may span lines; multiple secrets take one line each. */
async function readSecrets(io: Io, names: readonly string[], { errorPrefix }: Task): Promise<Fields> {
  if (names.length === 0) return {};
  if (io.stdinIsTerminal) {
    const secrets: Record<string, string> = {};
    for (const name of names) secrets[name] = await typedSecret(io, name);
    return secrets;
  }
  const text = (await readText(io, "-", errorPrefix)).replace(/\r?\n$/, "");
  const parts = names.length === 1 ? [text] : text.split(/\r?\n/);
  const missing = names.find((_, index) => !parts[index]);
  if (missing === undefined) return Object.fromEntries(names.map((name, index) => [name, parts[index]]));
  throw new CommandFailure(`${errorPrefix}: no ${missing} on standard input: pipe it in or use --file`, "usage");
}

async function typedSecret(io: Io, name: string): Promise<string> {
  const typed = await io.readSecret(`${name}: `);
  if (typed === undefined || (typed === "" && name === "password")) {
    throw new CommandFailure(`Canceled: no ${name} entered`);
  }
  if (name !== "password") return typed;
  const again = await io.readSecret("Confirm password: ");
  if (again !== typed) throw new CommandFailure("The passwords do not match; nothing was changed");
  return typed;
}
