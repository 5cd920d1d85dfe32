import { systemClock, within } from "../base/mod.ts";
import { type Command, DriverError, type OutputChunk, type Process } from "../drivers/mod.ts";
import type { Place } from "./inside.ts";
import { readStart } from "./shell_command.ts";

/** As a command by ssh begins. Tells its process id, as a shell of a terminal does, and becomes the command. */
const TELL = `printf '\\033]knot;%s;\\007' $$ >&2`;
const GO_HOME = "cd ~ 2>/dev/null || cd /";
const BECOME = `exec "$@"`;

/** Most engines start a command in some ms. */
const START_MS_MAX = 1_000;

/** A command that runs in a space. */
export interface Program {
  readonly process: Process;
  readonly output: AsyncIterable<OutputChunk>;
  /** Ends it, and what it has started: engines let a command run on when nobody waits for it. Never rejects. */
  hangUp(): Promise<void>;
}

/** Runs a command in a space: in the home folder where `workdir` is "". @throws {DriverError} */
export async function runProgram(
  place: Place,
  { command, workdir }: { command: readonly string[]; workdir: string },
): Promise<Program> {
  const script = [TELL, ...(workdir === "" ? [GO_HOME] : []), BECOME].join("\n");
  const process = await run(place, { command: ["sh", "-c", script, "sh", ...command], workdir });
  let hasStarted = false;
  const told = Promise.withResolvers<number | undefined>();
  async function* output(): AsyncGenerator<OutputChunk> {
    try {
      for await (const piece of process.output) {
        const isFirst = !hasStarted && piece.stream === "stderr";
        const { started, rest } = isFirst ? readStart(piece.bytes) : { started: undefined, rest: piece.bytes };
        hasStarted ||= started !== undefined;
        if (started !== undefined) told.resolve(started.processId);
        if (rest.length > 0) yield { stream: piece.stream, bytes: rest };
      }
    } finally {
      told.resolve(undefined);
    }
  }
  return {
    process,
    output: output(),
    async hangUp() {
      const processId = await within(systemClock, START_MS_MAX, told.promise); // Who leaves at once leaves before it is told.
      process.close();
      if (processId === undefined) return;
      try {
        // Each command is the first of a group of its own.
        const { output } = await place.engine.run(place.containerId, {
          command: ["sh", "-c", `kill -HUP -${processId}`],
        });
        for await (const _ of output); // Until it is done.
      } catch {
        // It went with its container.
      }
    },
  };
}

/** Engines refuse it in their own words where the container does not run. */
async function run({ engine, containerId }: Place, command: Command): Promise<Process> {
  try {
    return await engine.run(containerId, command);
  } catch (error) {
    if ((await engine.container(containerId))?.state === "running") throw error;
    throw new DriverError("rejected", "The space does not run: start it first", { cause: error });
  }
}
