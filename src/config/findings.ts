import type { ReadFile } from "./file_ownership.ts";
import type { Key, Values } from "./keys.ts";

/** Input to cross-key validation. */
export interface CheckContext {
  /** Individually valid values, with defaults in place of invalid ones. */
  readonly values: Values;
  /** Keys that failed their own validation and are skipped here. */
  readonly invalid: ReadonlySet<Key>;
  /** Returns a key's message prefix, such as `knot.toml:5: server.cluster.key`. */
  readonly name: (key: Key) => string;
  readonly cwd: string;
  readonly readFile: ReadFile;
  /** Unix milliseconds, for certificate expiry checks. */
  readonly nowMs: number;
}

/** Printable errors and warnings. */
export interface Findings {
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
}
