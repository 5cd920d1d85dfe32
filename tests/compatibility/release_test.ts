import assert from "node:assert/strict";
import { join } from "node:path";
import { ADMIN, freePorts, knot, Server } from "../support/mod.ts";
import { captureSurface } from "./surface.ts";

const ROOT = join(import.meta.dirname!, "..", "..");

/** Response fields that hold prose, which may be reworded. */
const PROSE_FIELDS = ["reason"];

/** In 0.2 these commands were placeholders that always failed, so no program depends on their arguments. */
const PLACEHOLDERS = ["knot admin backup with 0 arguments", "knot admin restore with 0 arguments"];

/** Asserts that `actual` has every value of `expected`. Objects may have gained fields. */
function assertPreserved(actual: unknown, expected: unknown, path: string): void {
  if (typeof expected !== "object" || expected === null) {
    return assert.deepEqual({ [path]: actual }, { [path]: expected });
  }
  if (Array.isArray(expected)) assertPreserved(Object(actual).length, expected.length, `${path}.length`);
  for (const [name, value] of Object.entries(expected)) {
    if (!PROSE_FIELDS.includes(name)) assertPreserved(Object(actual)[name], value, `${path}.${name}`);
  }
}

for (const release of ["0.2", "0.3", "0.4"]) {
  Deno.test(`a server on a data directory of release ${release}`, (test) => testRelease(test, release));
}

async function testRelease(test: Deno.TestContext, release: string): Promise<void> {
  const fixtures = join(ROOT, "tests", "fixtures", `release_${release}`);
  await using cleanup = new AsyncDisposableStack();
  const directory = await Deno.makeTempDir({ prefix: "knot-compatibility-" });
  cleanup.defer(() => Deno.remove(directory, { recursive: true }));
  const server = new Server({ zone: "au", hostname: "knot1", directory, port: freePorts(1)[0] });
  cleanup.defer(() => server.kill());
  await Deno.mkdir(server.dataDir, { mode: 0o700 });
  await Deno.writeFile(join(server.dataDir, "knot.db"), await Deno.readFile(join(fixtures, "knot.db")), {
    mode: 0o600,
  });
  await server.start();
  await server.ready();
  const admin = await server.api.signIn(ADMIN.email, ADMIN.password);

  await test.step(`returns every record as ${release} did`, async () => {
    const responses = JSON.parse(await Deno.readTextFile(join(fixtures, "responses.json")));
    for (const [path, expected] of Object.entries(responses)) assertPreserved(await admin.get(path), expected, path);
    assert.match(await admin.get("/metrics"), /^knot_store_damaged_rows 0$/m);
  });

  await test.step(`keeps the routes, fields, commands, flags, keys and metrics of ${release}`, async () => {
    const current = new Set(await captureSurface(ROOT, admin));
    const released = (await Deno.readTextFile(join(fixtures, "surface.txt"))).trimEnd().split("\n");
    assert.deepEqual(released.filter((fact) => !current.has(fact) && !PLACEHOLDERS.includes(fact)), []);
  });

  await test.step("keeps the deprecated command and metric of 0.1", async () => {
    assert.match(await admin.get("/metrics"), /^knot_records_quarantined 0$/m);
    const { code, stdout } = await knot(["cluster", "lost-edits", "--config", server.configFile]);
    assert.equal(code, 0);
    assert.match(stdout, /deprecated.*server log/s);
  });
}
