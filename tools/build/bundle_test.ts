import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { withoutExternalModules } from "./bundle.ts";

Deno.test("a bundle loads built-in modules, but no optional dependency from the disk", () => {
  const load = (name: string) =>
    new Function("__require", withoutExternalModules(`return __require("${name}")`))(createRequire(import.meta.url));
  assert.equal(load("node:path").posix.sep, "/");
  for (const name of ["bufferutil", "../../deno.json"]) assert.throws(() => load(name), /built-in module/);
});
