import { Command } from "commander";
import { printable } from "../../../base/mod.ts";
import { remoteOf } from "../../client/remote.ts";
import type { Io } from "../../io/io.ts";
import { printJson } from "../../io/print_json.ts";
import { startHint } from "../space.ts";
import { awaitSeed } from "./restore.ts";

interface ForkOptions {
  readonly snapshot?: string;
  readonly zone?: string;
  readonly start?: true;
  readonly wait: boolean;
  readonly json?: true;
}

/** Creates `knot spaces fork`. */
export function forkCommand(io: Io): Command {
  return new Command("fork")
    .description("create a space with a copy of another one's volumes")
    .argument("<NAME>", "name or ID of the source")
    .argument("<NEW>", "name of the new space")
    .option("--snapshot <ID>", 'copy this snapshot, or "latest" (default: the current files)')
    .option("--zone <ZONE>", "zone to run in (default: the source's, or else the nearest)")
    .option("--start", "start the new space")
    .option("--no-wait", "return once the space is created, before it has its files")
    .option("--json", "print the ID and the zone as JSON")
    .addHelpText("after", "\nExample:\n  knot spaces fork web-shop experiment --start")
    .action(async (source: string, name: string, { snapshot, zone, start, wait, json }: ForkOptions) => {
      const { space_id, zone: chosenZone, warning } = await remoteOf(io).request("POST /api/spaces/:id/fork", {
        id: source,
        json: { name, snapshot_id: snapshot, zone, start },
        errorPrefix: `Cannot fork space "${source}"`,
      });
      if (warning) io.stderr(`knot: warning: ${printable(warning)}\n`);
      if (wait) await awaitSeed(io, { id: space_id, name });
      if (json) return printJson(io, { space_id, zone: chosenZone });
      const where = chosenZone && (warning || zone) ? ` in zone ${printable(chosenZone)}` : "";
      io.stdout(`Forked space "${source}" as "${name}"${where}${start ? "" : `. ${startHint(name)}`}\n`);
    });
}
