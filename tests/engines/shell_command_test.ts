import assert from "node:assert/strict";
import { ADMIN, knotCommandLine, withServer } from "../support/mod.ts";
import { FaultyProxy } from "../support/engines/faulty_proxy.ts";
import { startEngine } from "../support/engines/real_engine.ts";
import { createSpace } from "../support/engines/space_with_terminal.ts";
import { SystemTerminal } from "../support/engines/system_terminal.ts";

Deno.test("knot spaces shell works in a real terminal on a real container", async () => {
  await using engine = await startEngine("podman");
  await withServer(async (server) => {
    const api = await server.api.signIn(ADMIN.email, ADMIN.password);
    await createSpace(api);
    assert.equal((await api.request("POST", "/api/spaces/web-shop/start")).status, 200);
    using proxy = new FaultyProxy(new URL(server.url));
    const command = `${knotCommandLine()} spaces shell web-shop`;
    await using terminal = new SystemTerminal(
      `stty cols 91 rows 33; echo "before $(stty -g)"; ${command}; echo "code $?, after $(stty -g)"`,
      { KNOT_SERVER: proxy.url, KNOT_TOKEN: api.token ?? "" },
    );
    await terminal.waitForOutput(/\/ # /);
    await terminal.type("stty size\r");
    await terminal.waitForOutput(/33 91/);
    await terminal.type("mark=here; yes endless\r");
    await terminal.waitForOutput(/(endless\r\n){100}/);
    await terminal.type("\x03");
    await terminal.waitForOutput(/\^C/);
    proxy.disconnect();
    await terminal.waitForOutput(/Connection lost/);
    await terminal.type("echo still $mark\r");
    proxy.restore();
    await terminal.waitForOutput(/Reconnected[^]*still here/);
    proxy.blackholeWebSockets();
    await terminal.type("echo typed-$mark-$((n += 1))\r");
    await terminal.waitForOutput(/typed-here-1/);
    await terminal.type("echo now-$n\r");
    await terminal.waitForOutput(/now-1/);
    await terminal.type("exit 7\r");
    const [, code, after] = await terminal.waitForOutput(/code (\d+), after (\S+)/);
    assert.equal(code, "7");
    assert.equal(after, /before (\S+)/.exec(terminal.text)?.[1], "the terminal is as it was");

    const env = { KNOT_SERVER: server.url, KNOT_TOKEN: api.token ?? "" };
    await using second = new SystemTerminal(`${command} --shell fish; ${command}; echo "code $?"`, env);
    await second.waitForOutput(/The space has no fish/);
    await second.type("printf '\\033[?1049h=%s=' full\r");
    await second.waitForOutput(/=full=/);
    await second.type("~.");
    await second.waitForOutput(/\[\?1049l[^]*Detached[^]*=full=/);
    assert.equal((await api.request("POST", "/api/spaces/web-shop/stop")).status, 200);
    await second.waitForOutput(/Detached[^]*\[\?1049l[^]*Space "web-shop" was stopped\s+code 1/);
  }, { args: ["--podman-host", engine.host, "--docker-host", ""] });
});
