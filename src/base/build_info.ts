/** How the running program was built. */
export interface BuildInfo {
  /** In the `compiled` form `Deno.execPath()` is knot itself; in the other forms it is a plain `deno`. */
  readonly form: "source" | "compiled" | "self-extracting";
  /** Abbreviated Git commit. Absent when running from source, or when built outside a Git checkout. */
  readonly commit?: string;
  /** Absolute path of the `knot` executable. Absent when running from source. */
  readonly executable?: string;
  /** Directory that holds the bundles and `static/`. Absent when running from source. */
  readonly bundleDir?: string;
}

/** Returns the description that the executable's entry point published before it loaded the program. */
export function buildInfo(): BuildInfo {
  return (globalThis as { knotBuild?: BuildInfo }).knotBuild ?? { form: "source" };
}
