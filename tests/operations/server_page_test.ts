import assert from "node:assert/strict";
import { SESSION_COOKIE } from "../../src/server/http/mod.ts";
import { Cluster, releaseBinary } from "../support/mod.ts";

Deno.test("the pages report on other servers, forget a dead one, and name one that runs knot 0.4", async () => {
  await using cluster = await Cluster.start({ servers: 3, transport: "udp" });
  const [here, there, old] = cluster.servers, [api] = await cluster.signIn();
  const send = (path: string, method = "GET") =>
    fetch(here.url + path, {
      method,
      headers: { Cookie: `${SESSION_COOKIE}=${api.token}`, "Sec-Fetch-Site": "same-origin" },
    });
  const shows = (path: string, pattern: RegExp) =>
    cluster.until(
      `${path} shows ${pattern}`,
      async () => pattern.test((await (await send(path)).text()).replace(/<[^>]*>/g, "")),
    );
  await shows("/cluster-info/servers/knot2", new RegExp(`Last backupNot scheduled.*Database.* free${there.dataDir}`));
  await shows("/volumes", /take disk space\.No unused volumesA volume/);

  await old.stop();
  await Deno.remove(old.dataDir, { recursive: true });
  await shows("/cluster-info/servers/knot3", /Forget…/);
  assert.match(await (await send("/cluster-info/servers/knot3/forget", "POST")).text(), /2 of 2 servers alive/);
  await shows("/audit-log", /Cluster Forget/);

  old.binary = await releaseBinary("0.4");
  await old.start();
  await shows("/cluster-info/servers/knot3", /Version0\.4.*Last backupUnknown.*The server runs knot 0\.4/s);
  await shows("/volumes", /knot3: The server runs knot 0\.4/);
});
