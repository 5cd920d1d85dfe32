/** Generates docs/cli-reference.md from the help of every command. Run it with `deno task docs:cli`. */
import { Command } from "commander";
import { type CommandDeps, loadCommands } from "../src/cli/commands.ts";
import { GROUPED_HELP } from "../src/cli/help_groups.ts";
import { fakeIo, runIn } from "../src/cli/run_fixture.ts";

const INTRODUCTION = `# CLI reference

This page is generated from \`knot help\` by \`deno task docs:cli\`. [CLI](cli.md) explains how to connect, and the rules
that all commands share.
`;

/** Lists the commands that the help shows, in its order, each with its path such as `spaces list`. */
export async function listCommands(): Promise<Array<{ path: string; command: Command }>> {
  const program = new Command("knot");
  await loadCommands("help", { io: fakeIo({}), program: () => program } as CommandDeps);
  const below = (parent: Command, prefix: string): Array<{ path: string; command: Command }> =>
    parent.configureHelp(GROUPED_HELP).createHelp().visibleCommands(parent)
      .filter((command) => parent.commands.includes(command)) // Omits the parser's own `help` subcommands.
      .flatMap((
        command,
      ) => [{ path: prefix + command.name(), command }, ...below(command, `${prefix}${command.name()} `)]);
  return below(program, "");
}

/** Returns the text of the reference page. */
export async function renderReference(): Promise<string> {
  const helpOf = async (...path: string[]) => {
    const { stdout } = await runIn({}, ...path, "--help");
    const text = stdout.replace(/^ {2}-h, --help .*\n/m, "").replace("Options:\n\n", "").replace(/\nOptions:\n$/, "");
    return `\`\`\`text\n${text.replace(/ +$/gm, "").trim()}\n\`\`\`\n`;
  };
  const sections = [INTRODUCTION, await helpOf()];
  for (const { path } of await listCommands()) {
    sections.push(`${path.includes(" ") ? "###" : "##"} knot ${path}\n`, await helpOf(...path.split(" ")));
  }
  return sections.join("\n");
}

if (import.meta.main) {
  await Deno.writeTextFile(new URL("../docs/cli-reference.md", import.meta.url), await renderReference());
}
