import { awaitExit, type Process } from "../../src/runtime/drivers/mod.ts";

/** Waits for a process to exit, and returns its stdout whatever its exit code. */
export async function collectStdout(process: Process, timeoutMs?: number): Promise<string> {
  const decoder = new TextDecoder();
  let stdout = "";
  await awaitExit(process, { timeoutMs }, async (output) => {
    for await (const { stream, bytes } of output) {
      if (stream === "stdout") stdout += decoder.decode(bytes, { stream: true });
    }
  });
  return stdout;
}
