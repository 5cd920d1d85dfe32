/** Creates a temporary directory that is removed at the end of the scope. */
export function tempDirectory(): { readonly path: string } & Disposable {
  const path = Deno.makeTempDirSync({ prefix: "knot-test-" });
  return { path, [Symbol.dispose]: () => Deno.removeSync(path, { recursive: true }) };
}
