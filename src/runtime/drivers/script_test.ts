import assert from "node:assert/strict";
import { VirtualClock } from "../../../tests/fakes/virtual_clock.ts";
import type { Process } from "./process.ts";
import { runScript, scriptOutput, scriptTest, type StartCommand } from "./script.ts";

const operation = "check for the clone";

/** Starts a process that prints `stdout`. Without `exitCode` its connection drops, unless it hangs until it is closed. */
function ending({ stdout = "", exitCode, hangs }: { stdout?: string; exitCode?: number; hangs?: true }): StartCommand {
  const closed = Promise.withResolvers<void>();
  const process: Process = {
    output: (async function* () {
      yield { stream: "stdout", bytes: new TextEncoder().encode(stdout) } as const;
      if (hangs) await closed.promise;
    })(),
    write: () => Promise.resolve(),
    closeInput: () => Promise.resolve(),
    resize: () => Promise.resolve(),
    exitCode: () => Promise.resolve(exitCode),
    close: closed.resolve,
  };
  return () => Promise.resolve(process);
}

Deno.test("a script that exits gives its result, and a condition gives its answer", async () => {
  const { exitCode, stdout } = await runScript(ending({ stdout: "x", exitCode: 255 }), "", { operation });
  assert.deepEqual([exitCode, stdout.toString()], [255, "x"]);
  assert.equal(await scriptTest(ending({ stdout: "yes\n", exitCode: 0 }), "", { operation }), true);
  assert.equal(await scriptTest(ending({ stdout: "no\n", exitCode: 0 }), "", { operation }), false);
  await assert.rejects(scriptOutput(ending({ exitCode: 2 }), "", { operation }), /failed with exit code 2/);
});

Deno.test("a condition that is killed, disconnected, silent or not started is an error instead of a no", async () => {
  const cases = [
    [{ exitCode: 137 }, /^Cannot check for the clone: .*killed \(exit code 137\), possibly for lack of memory/],
    [{ stdout: "no\n", exitCode: 143 }, /was killed/],
    [{ stdout: "no\n" }, /lost its connection/],
    [{ exitCode: 0 }, /printed no answer/],
    [{ exitCode: 1 }, /exit code 1/],
    [{ stdout: "x".repeat(70_000), exitCode: 0 }, /wrote more than/],
  ] as const;
  for (const [end, message] of cases) await assert.rejects(scriptTest(ending(end), "", { operation }), { message });
});

Deno.test("a timeout or a cancellation is an error, even if the closed process reports success", async () => {
  const clock = new VirtualClock(), hanging = () => ending({ stdout: "no\n", exitCode: 0, hangs: true });
  const timedOut = assert.rejects(scriptTest(hanging(), "", { operation, clock }), { ending: "timed_out" });
  await Promise.resolve();
  await clock.advance(60_000);
  await timedOut;
  await assert.rejects(scriptTest(hanging(), "", { operation, signal: AbortSignal.abort() }), { ending: "cancelled" });
});
