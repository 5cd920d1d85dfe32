import { Command, Option } from "commander";
import { printable } from "../../base/mod.ts";
import { describeSecretScope, SECRET_BYTES_MAX } from "../../model/resources/mod.ts";
import { remoteOf } from "../client/remote.ts";
import { collect } from "../collect.ts";
import { CommandFailure } from "../failure.ts";
import { confirmOnTerminal, type YesOption, yesOption } from "../io/confirm.ts";
import type { Io } from "../io/io.ts";
import { type JsonOption, jsonOption, printJson, printResult } from "../io/print_json.ts";
import { tableOf } from "../io/table.ts";

const PATH = "/api/users/whoami/secrets";

const SET_HELP = `
A new secret needs --template, --space or --all-spaces. These replace the scope of an existing secret, which otherwise
keeps it. All code in those spaces, and everyone they are shared with, can read the secret.

Examples:
  knot secrets set OPENAI_API_KEY --space web-shop
  knot secrets set NPMRC --file '~/.npmrc' --template node < ~/.npmrc`;

interface SetOptions extends JsonOption {
  readonly file?: string;
  readonly variable?: true;
  readonly template?: string[];
  readonly space?: string[];
  readonly allSpaces?: true;
  readonly keepValue?: true;
}

/** Builds `knot secrets`. */
export function secretsCommand(io: Io): Command {
  return new Command("secrets")
    .description("manage your personal secrets, which your spaces get as variables or files")
    .addCommand(listCommand(io))
    .addCommand(setCommand(io))
    .addCommand(deleteCommand(io));
}

function listCommand(io: Io): Command {
  return new Command("list")
    .description("list your secrets, without their values")
    .addOption(jsonOption())
    .action(async ({ json }: JsonOption) => {
      const secrets = await listSecrets(io, "Cannot list your secrets");
      if (json) return printJson(io, secrets);
      if (secrets.length === 0) return io.stdout("No secrets. Add one with knot secrets set NAME --space SPACE\n");
      const rows = secrets.map((secret) => [secret.name, secret.file || "variable", describeSecretScope(secret)]);
      io.stdout(tableOf([["NAME", "DELIVERED AS", "FOR"], ...rows]));
      for (const warning of secrets.flatMap(({ warnings }) => warnings)) io.stderr(`Warning: ${printable(warning)}\n`);
    });
}

function setCommand(io: Io): Command {
  return new Command("set")
    .description("store or replace a secret, read from a prompt or standard input")
    .argument("<NAME>", "name of the variable, or of the file secret")
    .option("--file <PATH>", "deliver it as a file at this path in the space, such as '~/.npmrc'")
    .addOption(
      new Option("--variable", "deliver it as a variable, which is the default for a new secret").conflicts("file"),
    )
    .option("--template <TEMPLATE>", "give it to your spaces of this template (repeatable)", collect)
    .option("--space <SPACE>", "give it to this space (repeatable)", collect)
    .addOption(new Option("--all-spaces", "give it to all your spaces").conflicts(["template", "space"]))
    .option("--keep-value", "change only the scope or path of an existing secret")
    .addOption(jsonOption())
    .addHelpText("after", SET_HELP)
    .action(async (name: string, options: SetOptions, { args }: Command) => {
      // The message must not repeat the argument, which may hold the value.
      if (args.length > 1 || name.includes("=")) {
        throw new CommandFailure("A value cannot be an argument. Enter it at the prompt, or pipe it in", "usage");
      }
      const errorPrefix = `Cannot store the secret ${name}`, { template, space, allSpaces } = options;
      const stored = (await listSecrets(io, errorPrefix)).find((secret) => secret.name === name);
      if (stored === undefined && options.keepValue) {
        throw new CommandFailure(
          `${errorPrefix}: --keep-value needs an existing secret. See knot secrets list`,
          "usage",
        );
      }
      if (stored === undefined && !template && !space && !allSpaces) {
        throw new CommandFailure(`${errorPrefix}: a new secret needs --template, --space or --all-spaces`, "usage");
      }
      const file = options.variable ? "" : withTilde(io, options.file) ?? stored?.file ?? "";
      const value = options.keepValue ? undefined : await readValue(io, { errorPrefix, isFile: file !== "" });
      const json = { name, value, file, templates: template, spaces: space, all_spaces: allSpaces };
      await remoteOf(io).call({ method: "POST", path: PATH, json, errorPrefix });
      const text =
        `${options.keepValue ? "Kept the value of" : "Stored"} the secret ${name}${file && ` as ${file}`}. ` +
        "New terminals and commands in its spaces get it";
      printResult(io, options, { text: printable(text), json: { name } });
    });
}

function deleteCommand(io: Io): Command {
  return new Command("delete")
    .description("delete a secret, also from running spaces")
    .argument("<NAME>", "name of the secret")
    .addOption(yesOption({ isRequired: true })).addOption(jsonOption())
    .action(async (name: string, options: JsonOption & YesOption) => {
      const errorPrefix = `Cannot delete the secret ${name}`;
      if (!options.yes && !io.stdinIsTerminal) {
        throw new CommandFailure(`${errorPrefix}: confirmation is required. Add --yes`, "usage");
      }
      await confirmOnTerminal(io, options, `Its value cannot be recovered. Delete the secret ${name}?`);
      await remoteOf(io).call({ method: "DELETE", path: `${PATH}/${encodeURIComponent(name)}`, errorPrefix });
      const text = `Deleted the secret ${name}. Processes that are already running keep a variable's value`;
      printResult(io, options, { text, json: { name } });
    });
}

async function listSecrets(io: Io, errorPrefix: string) {
  const notFoundHint = "Personal secrets require knot 0.5 on the server";
  return (await remoteOf(io).request(`GET ${PATH}`, { errorPrefix, notFoundHint })).secrets;
}

/** Undoes the local shell's expansion of an unquoted `~/.npmrc`, because the space has another home directory. */
function withTilde({ home }: Io, path: string | undefined): string | undefined {
  return home && path?.startsWith(`${home}/`) ? `~${path.slice(home.length)}` : path;
}

/** A file keeps its input unchanged. A variable loses one final line break, such as the one that `echo` adds. */
async function readValue(io: Io, { errorPrefix, isFile }: { errorPrefix: string; isFile: boolean }): Promise<string> {
  const reject = (reason: string) => new CommandFailure(`${errorPrefix}: ${reason}`, "usage");
  // The prompt ends at the first line break, and the user's shell would run the other lines of a pasted file.
  if (io.stdinIsTerminal && isFile) throw reject("a file is read from standard input. Add < FILE to the command");
  let text = io.stdinIsTerminal ? await io.readSecret("Value: ") ?? "" : "";
  if (!io.stdinIsTerminal) {
    const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: isFile });
    const decode = (bytes?: Uint8Array) => {
      try {
        return decoder.decode(bytes, { stream: bytes !== undefined });
      } catch {
        throw reject("the value is not UTF-8 text. Encode binary data, for example with base64");
      }
    };
    for await (const bytes of io.inputBytes()) {
      if ((text += decode(bytes)).length > 2 * SECRET_BYTES_MAX) throw reject("the value is larger than 16 KiB");
    }
    text += decode();
  }
  const value = isFile ? text : text.replace(/\r?\n$/, "");
  if (value === "") throw reject("no value was entered. To change only the scope or path, add --keep-value");
  return value;
}
