import { Argument, Command } from "commander";
import type { Io } from "./io/io.ts";
import { shellScript } from "../base/mod.ts";
import completionScript from "./completion.sh" with { type: "text" };

const SHELLS = ["bash", "zsh", "fish"] as const;
type Shell = (typeof SHELLS)[number];

/** `knot completion SHELL`: prints a completion script for the command tree that `program` returns. */
export function completionCommand(io: Io, program: () => Command): Command {
  return new Command("completion")
    .description("print a completion script for bash, zsh or fish")
    .addArgument(new Argument("<SHELL>").choices(SHELLS))
    .addHelpText("after", EXAMPLES)
    .action((shell: Shell) => io.stdout(scriptOf(shell, wordsByCommand(program()))));
}

const EXAMPLES = `
Examples:
  source <(knot completion bash)                                   in ~/.bashrc, likewise zsh in ~/.zshrc
  knot completion fish > ~/.config/fish/completions/knot.fish`;

/** Completions by command path: `""`, `"cluster"`, `"cluster members"`. */
type Words = ReadonlyMap<string, { readonly commands: readonly string[]; readonly flags: readonly string[] }>;

function wordsByCommand(program: Command, path = ""): Words {
  const words = new Map();
  const commands = program.createHelp().visibleCommands(program);
  const flags = program.options.filter((option) => !option.hidden).map((option) => option.long!.slice(2));
  words.set(path, { commands: commands.map((command) => command.name()), flags: [...flags, "help"] });
  for (const command of commands) {
    const below = wordsByCommand(command, `${path} ${command.name()}`.trim());
    for (const [name, entry] of below) words.set(name, entry);
  }
  return words;
}

/** Loads zsh's completion system, which a minimal ~/.zshrc may not have done. */
const ZSH_START = `(( $+functions[compdef] )) || { autoload -U compinit && compinit }
autoload -U +X bashcompinit && bashcompinit`;

function scriptOf(shell: Shell, words: Words): string {
  switch (shell) {
    case "bash":
      return bashScript(words);
    case "zsh":
      return `${ZSH_START}\n${bashScript(words)}`;
    case "fish":
      return fishScript(words);
  }
}

/** Generates a script that completes the current subcommand's arguments, falling back to file names. */
function bashScript(words: Words): string {
  const cases = [...words].map(([path, { commands, flags }]) =>
    `    "${path}") words="${[...commands, ...flags.map((flag) => `--${flag}`)].join(" ")}" ;;`
  );
  const lookup = ["_knot_words() {", '  case "$1" in', ...cases, "    *) return 1 ;;", "  esac", "}"].join("\n");
  return `${lookup}\n${shellScript(completionScript)}\n`;
}

function fishScript(words: Words): string {
  const lines = [...words].flatMap(([path, { commands, flags }]) => {
    const condition = fishCondition(path, commands);
    return [
      ...commands.map((command) => `complete -c knot -f -n '${condition}' -a ${command}`),
      ...flags.map((flag) => `complete -c knot -n '${condition}' -l ${flag}`),
    ];
  });
  return `${lines.join("\n")}\n`;
}

function fishCondition(path: string, commands: readonly string[]): string {
  if (path === "") return "__fish_use_subcommand";
  const seen = path.split(" ").map((command) => `__fish_seen_subcommand_from ${command}`);
  const notBelow = commands.length === 0 ? [] : [`not __fish_seen_subcommand_from ${commands.join(" ")}`];
  return [...seen, ...notBelow].join("; and ");
}
