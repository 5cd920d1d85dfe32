import assert from "node:assert/strict";
import { join } from "node:path";
import { tempDirectory } from "../fakes/temp_directory.ts";
import { ADMIN, denoDir, knotCommandLine, withServer } from "../support/mod.ts";

Deno.test("a server with a low open file limit warns and serves, and its JSON log has no runtime notice", async () => {
  using directory = tempDirectory();
  const binary = join(directory.path, "knot");
  await Deno.writeTextFile(binary, `#!/bin/sh\nulimit -n 256\nexec ${knotCommandLine()} "$@"\n`, { mode: 0o755 });
  await withServer(async (server) => {
    const admin = await server.api.signIn(ADMIN.email, ADMIN.password);
    // Waiting for a record uses the request's signal, which Deno then aborts after the response.
    assert.equal((await admin.request("GET", `/api/groups/${crypto.randomUUID()}?wait=10ms`)).status, 404);
    await server.stop();

    assert.deepEqual(server.process.lines.filter((line) => !line.startsWith("{")), []);
    const warnings = server.process.lines.filter((line) => line.includes("open file limit is low"));
    assert.equal(warnings.length, 1);
    assert.match(warnings[0], /"limit":256.*LimitNOFILE/);
  }, { binary, args: ["--log-format", "json"], env: { DENO_DIR: denoDir() } });
});
