import type { Admin, Inspection } from "../../../ops/admin/mod.ts";
import type { Io } from "../../io/io.ts";

/**
 * One line of the report of `knot doctor`. Only `failed` makes the command exit with 1. `warning` means that the server
 * works but lacks something, and `skipped` that the check could not run, so that nothing is known.
 *
 * @example
 * const result: Result = { status: "failed", message: "Docker is unreachable", remedy: "Start Docker." };
 */
export interface Result {
  readonly status: "ok" | "warning" | "failed" | "skipped";
  readonly message: string;
  readonly remedy?: string;
  /** The code of the cluster problem that the result repeats. */
  readonly code?: string;
}

/** What the checks know about the server. */
export interface Subject extends Inspection {
  readonly io: Io;
  /** The server's view of its cluster, if it is running. */
  readonly status: Awaited<ReturnType<Admin["members"]>> | undefined;
}

/** Reports that something was tested and works. */
export const ok = (message: string): Result => ({ status: "ok", message });
/** Reports something that an operator probably wants to improve. */
export const warning = (message: string, remedy: string): Result => ({ status: "warning", message, remedy });
/** Reports something that does not work. */
export const failed = (message: string, remedy: string): Result => ({ status: "failed", message, remedy });
/** Reports why a check could not run. */
export const skipped = (message: string): Result => ({ status: "skipped", message });

/** The result of a check that only a running server can answer. */
export const NEEDS_SERVER: Result = skipped("Not checked without a response from the server");
