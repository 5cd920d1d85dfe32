import assert from "node:assert/strict";
import { join } from "node:path";
import { ADMIN, denoDir, knotCommandLine, withServer } from "../support/mod.ts";

Deno.test("knot connect and the record commands work from a shell", () =>
  withServer(async (server) => {
    const home = await Deno.makeTempDir({ prefix: "knot-home-" });
    const shell = async (script: string): Promise<string> => {
      const { code, stdout, stderr } = await new Deno.Command("sh", {
        args: ["-c", `knot() { ${knotCommandLine()} "$@"; }\n${script}`],
        env: { HOME: home, XDG_CONFIG_HOME: join(home, ".config"), DENO_DIR: denoDir(), URL: server.url },
        stdin: "null",
      }).output();
      assert.equal(code, 0, new TextDecoder().decode(stderr));
      return new TextDecoder().decode(stdout);
    };
    try {
      await shell(`printf '%s\\n' ${ADMIN.email} ${ADMIN.password} | knot connect "$URL"`);
      assert.equal((await Deno.stat(join(home, ".config", "knot", "connection.json"))).mode! & 0o777, 0o600);
      await shell("echo a long password | knot users create bob --set email=bob@example.com");
      assert.match(await shell("knot users list"), /\nbob +bob@example\.com /);
      const event = shell("knot events --json");
      const isReceived = event.then(() => true);
      let groups = 0; // The first events may precede the command's subscription.
      while (!await Promise.race([isReceived, shell(`knot groups create dev${groups++}`).then(() => false)]));
      assert.match(await event, /^\{"type":"groups:changed",/);
    } finally {
      await Deno.remove(home, { recursive: true });
    }
  }));
