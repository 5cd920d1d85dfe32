import { printable } from "../../base/mod.ts";
import type { Io } from "./io.ts";

/** Prompts for confirmation on stderr. The default is no. */
export async function confirm(io: Io, question: string): Promise<boolean> {
  io.stderr(`${printable(question)} [y/N] `);
  return /^y(es)?$/i.test((await io.readLine() ?? "").trim());
}
