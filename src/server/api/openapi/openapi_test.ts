import assert from "node:assert/strict";
import { type ApiFixture, apiFixture } from "../../../../tests/support/in_process/api_fixture.ts";
import { type ApiDocument, RandomClient } from "../../../../tests/fakes/random_client.ts";
import { OPERATOR } from "../../../model/accounts/mod.ts";
import { ADMIN_ROLE_ID } from "../../../cluster/records/mod.ts";

/** `KNOT_REQUESTS=10000 KNOT_SEED=7 deno test src/server/api/openapi/openapi_test.ts` sends more, or others. */
const COUNT = Number(Deno.env.get("KNOT_REQUESTS") ?? 400);
const SEED = Number(Deno.env.get("KNOT_SEED") ?? 1);

async function documentOf(fixture: ApiFixture): Promise<ApiDocument> {
  return (await fixture.send("GET", "/api/openapi.json")).body;
}

Deno.test("the OpenAPI document lists exactly the API's routes", async () => {
  await using fixture = await apiFixture();
  const { paths = {} } = await documentOf(fixture);
  const documented = Object.entries(paths).flatMap(([path, operations]) =>
    Object.keys(operations).map((method) => `${method.toUpperCase()} ${path}`)
  );
  const served = fixture.api.app.routes.filter(({ method }) => method !== "ALL")
    .map(({ method, path }) => `${method} ${path.replace(/:(\w+)/g, "{$1}")}`);
  assert.deepEqual(documented.sort(), [...new Set(served)].sort());
});

Deno.test("the OpenAPI document marks required authentication and request bodies", async () => {
  await using fixture = await apiFixture();
  const { paths = {} } = await documentOf(fixture);
  for (const [path, operations] of Object.entries(paths)) {
    for (const [method, { security, requestBody }] of Object.entries(operations)) {
      const { status } = await fixture.send(method.toUpperCase(), path.replaceAll(/[{}]/g, ""));
      assert.equal(status === 401, security === undefined, `${method} ${path}: ${status}`);
      assert.ok(requestBody === undefined || requestBody.required, `${method} ${path}`);
    }
  }
});

Deno.test("requests generated from the OpenAPI document get documented responses", async () => {
  await using fixture = await apiFixture({ config: { ipRateLimiting: false } });
  let as = await fixture.admin();
  const { id } = fixture.resources.users.get(OPERATOR, "root")!;
  const client = new RandomClient(await documentOf(fixture), async ({ method, path, body }) => {
    const init = body === undefined ? {} : { body: JSON.stringify(body) };
    const headers = { authorization: `Bearer ${as}`, "content-type": "application/json" };
    const response = await fixture.api.app.request(path, { method, headers, ...init });
    // The client removed its own permissions.
    if (response.status === 403) await fixture.resources.users.update(OPERATOR, id, { roles: [ADMIN_ROLE_ID] });
    if (response.status === 401) { // It signed out.
      fixture.clock.advance(180_000); // Waits out the sign-in rate limit.
      as = (await fixture.signIn("root")).sessionToken;
    }
    return response;
  });
  const responses = await client.run({ count: COUNT, seed: SEED });
  const countOf = (predicate: (key: string) => boolean) =>
    [...responses].reduce((sum, [key, count]) => predicate(key) ? sum + count : sum, 0);
  const isPossible = (key: string) => !/\/(spaces|volumes|logs|space-io)/.test(key); // There is no engine here to run a space.
  const [good, all] = [countOf((key) => isPossible(key) && / 2\d\d$/.test(key)), countOf(isPossible)];
  // 26 to 37 % of requests succeed, depending on the seed. Far fewer would indicate a broken generator.
  assert.ok(good > all / 5, `only ${good} of ${all} requests succeeded`);
  assert.deepEqual(fixture.log.lines.filter(({ level }) => level === "error"), []);
});
