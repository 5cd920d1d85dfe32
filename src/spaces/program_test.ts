import assert from "node:assert/strict";
import { simulatedEngine } from "../../tests/fakes/running_space.ts";
import { systemClock } from "../base/mod.ts";
import type { OutputChunk, Process } from "../drivers/mod.ts";
import { runProgram } from "./program.ts";

Deno.test("a command ends also when its client leaves before it has begun", async () => {
  const engine = simulatedEngine(systemClock);
  const begin = Promise.withResolvers<void>();
  const closed = Promise.withResolvers<void>();
  const killed = Promise.withResolvers<string>();
  async function* output(): AsyncGenerator<OutputChunk> {
    await Promise.race([begin.promise, closed.promise]);
    yield { stream: "stderr", bytes: new TextEncoder().encode("\x1b]knot;42;\x07") };
  }
  const process = { output: output(), close: closed.resolve } as Partial<Process> as Process;
  engine.run = (_, { command }) => {
    if (command.at(-1)!.startsWith("kill")) killed.resolve(command.at(-1)!);
    return Promise.resolve(process);
  };
  const place = { kind: "here", engine, containerId: "web" } as const;
  const program = await runProgram(place, { command: ["sleep", "100"], workdir: "" });
  const read = Array.fromAsync(program.output);
  const ended = program.hangUp();
  begin.resolve();
  await ended;
  assert.deepEqual(await read, []);
  assert.equal(await Promise.race([killed.promise, "nobody"]), "kill -HUP -42");
});
