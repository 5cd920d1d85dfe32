import { join } from "node:path";

/** The root of the checkout. */
export const ROOT: string = join(import.meta.dirname!, "..", "..");

/**
 * Runs a program to completion and returns its trimmed standard output.
 *
 * @throws {Error} with the program's standard error if it fails.
 */
export async function runProgram(program: string, args: string[], cwd: string = ROOT): Promise<string> {
  const { code, stdout, stderr } = await new Deno.Command(program, { args, cwd }).output();
  const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes).trim();
  if (code !== 0) throw new Error(`"${program} ${args[0]}" exited with code ${code}: ${decode(stderr)}`);
  return decode(stdout);
}
