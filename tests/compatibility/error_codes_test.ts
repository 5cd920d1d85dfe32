import assert from "node:assert/strict";
import { errorCodeOf } from "../../src/cli/client/error_code.ts";
import { Cluster } from "../support/mod.ts";
import { releaseBinary } from "../support/releases.ts";

Deno.test("the CLI infers the codes of errors from a server that runs 0.4", async () => {
  await using cluster = await Cluster.prepare({ servers: 1, transport: "udp", binary: await releaseBinary("0.4") });
  const [server] = cluster.servers;
  await server.spawn();
  await server.untilResponding();
  await cluster.setUp();
  const { token } = await server.api.signIn(cluster.admin.email, cluster.admin.password);
  const codeOf = async (method: string, path: string, bearer = token) => {
    const response = await fetch(server.url + path, { method, headers: { Authorization: `Bearer ${bearer}` } });
    const body = await response.json();
    assert.equal(body.code, undefined);
    return errorCodeOf(response.status, body);
  };
  assert.equal(await codeOf("GET", "/api/spaces/shop/operations"), "route_not_found");
  assert.equal(await codeOf("GET", "/api/spaces/shop"), "not_found");
  assert.equal(await codeOf("PUT", "/api/spaces"), "method_not_allowed");
  assert.equal(await codeOf("POST", "/api/groups"), "invalid_request");
  assert.equal(await codeOf("GET", "/api/spaces", "revoked"), "unauthenticated");
});
