import { Command } from "commander";
import type { Io } from "../io/io.ts";
import { remoteOf } from "../client/remote.ts";
import { addressOf, printSpaceResult } from "./space.ts";
import { type JsonOption, jsonOption } from "../io/print_json.ts";

/** `knot spaces extend`: postpones the idle stop. */
export function extendCommand(io: Io): Command {
  return new Command("extend")
    .description("keep a space running even if it is idle")
    .argument("<NAME>", "name or ID")
    .option("--minutes <N>", "minutes from now, up to 1440", "60")
    .addOption(jsonOption())
    .action(async (name: string, { minutes, ...options }: JsonOption & { minutes: string }) => {
      const json = { minutes: Number(minutes) };
      await remoteOf(io).call({
        method: "POST",
        path: `${addressOf(name)}/extend`,
        json,
        errorPrefix: `Cannot extend space "${name}"`,
      });
      const text = `Postponed the idle stop of space "${name}" for at least ${minutes} min`;
      await printSpaceResult(io, options, { name, text });
    });
}
