import { Command } from "commander";
import type { Io } from "../io/io.ts";
import { remoteOf } from "../client/remote.ts";
import { addressOf } from "./space.ts";

/** `knot spaces extend`: postpones the idle stop. */
export function extendCommand(io: Io): Command {
  return new Command("extend")
    .description("keep a space running even if it is idle")
    .argument("<NAME>", "name or ID")
    .option("--minutes <N>", "minutes from now, up to 1440", "60")
    .action(async (name: string, { minutes }: { minutes: string }) => {
      const json = { minutes: Number(minutes) };
      await remoteOf(io).call({
        method: "POST",
        path: `${addressOf(name)}/extend`,
        json,
        errorPrefix: `Cannot extend space "${name}"`,
      });
      io.stdout(`Postponed the idle stop of space "${name}" for at least ${minutes} min\n`);
    });
}
