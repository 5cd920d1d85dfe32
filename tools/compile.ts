/** `deno task compile`: builds the executable. */
import { Command, Option } from "commander";
import { buildExecutable, type BuildOptions } from "./build/mod.ts";

const command = new Command("deno task compile")
  .description("Build the knot executable and smoke-test it.")
  .option("--target <TRIPLE>", "platform, as in deno compile (default: this machine)")
  .option("--output <FILE>", "file to write (default: dist/knot)")
  .addOption(
    new Option("--form <FORM>", "build form (default: compiled if possible)").choices(["compiled", "self-extracting"]),
  )
  .parse(Deno.args, { from: "user" });

await buildExecutable(command.opts<BuildOptions>()).catch((error: Error) =>
  command.error(`Cannot build knot: ${error.message}`)
);
