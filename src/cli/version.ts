import { Command, Option } from "commander";
import product from "../../deno.json" with { type: "json" };
import { buildInfo } from "../base/mod.ts";
import { CommandFailure } from "./failure.ts";
import type { Io } from "./io/io.ts";
import { jsonOption, printJson } from "./io/print_json.ts";

/** The product's version, as in `deno.json`. */
export const VERSION: string = product.version;

/** Creates `knot version`. */
export function versionCommand(io: Io): Command {
  return new Command("version")
    .description("print the version")
    .option("--verbose", "also print the commit, runtime and build form")
    .addOption(new Option("--licenses", "print the licenses of knot and everything it contains").conflicts("verbose"))
    .addOption(jsonOption().conflicts("licenses"))
    .addHelpText("after", "\nExamples:\n  knot version\n  knot version --verbose")
    .action(({ verbose, licenses, json }: { verbose?: true; licenses?: true; json?: true }) => {
      if (!json) return io.stdout(licenses ? readLicenses() : verbose ? describeBuild() : `${VERSION}\n`);
      const { form, commit = null } = buildInfo();
      printJson(io, { version: VERSION, commit, deno: Deno.version.deno, target: Deno.build.target, build: form });
    });
}

function readLicenses(): string {
  const { bundleDir } = buildInfo();
  if (bundleDir !== undefined) return Deno.readTextFileSync(`${bundleDir}/LICENSES.txt`);
  throw new CommandFailure(
    "Cannot print the licenses when running from source, because the build generates them. Run `deno task compile`",
    "failed",
  );
}

function describeBuild(): string {
  const { form, commit = "unknown" } = buildInfo();
  return `Version: ${VERSION}
Commit:  ${commit}
Runtime: Deno ${Deno.version.deno} (${Deno.build.target})
Build:   ${form}
`;
}
