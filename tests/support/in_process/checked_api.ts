/** The API for in-process tests, with every JSON response checked against the schema that its route declares. */
import assert from "node:assert/strict";
import { TrieRouter } from "hono/router/trie-router";
import { ERROR_CODES } from "../../../src/base/mod.ts";
import { type Api, type ApiDeps, apiRoutes } from "../../../src/server/api/mod.ts";
import { ErrorBody } from "../../../src/server/api/response/api_error.ts";

/** Like `apiRoutes()`, but `app.fetch` and `app.request` throw if a response has an undeclared status or field. */
export function checkedApi(deps: ApiDeps): Api {
  const api = apiRoutes(deps), { fetch } = api.app;
  const router = new TrieRouter<Api["routes"][number]>();
  for (const route of api.routes) router.add(...route.name.split(" ") as [string, string], route);
  api.app.fetch = async (request, ...rest) => {
    const response = await fetch(request, ...rest), { status, ok, headers } = response;
    const route = router.match(request.method, new URL(request.url).pathname)[0][0]?.[0];
    const isJson = headers.get("Content-Type")?.startsWith("application/json") && request.method !== "HEAD";
    const { statuses = [200], media, response: declared } = route ?? {};
    // A WebSocket route answers a plain GET with 200, and a download may be a JSON file.
    if (ok && (route === undefined || statuses.includes(101) || media !== undefined)) return response;
    const about = `${route?.name ?? request.url} returned ${status}`;
    assert.ok(!ok || statuses.includes(status), `${about}, which it does not declare`);
    if (!isJson) return response;
    const body = await response.clone().json(), schema = ok ? declared : ErrorBody;
    assert.ok(schema, `${about} with a body, but declares none`);
    const { data, error } = schema.safeParse(body);
    assert.ok(error === undefined, `${about} with ${JSON.stringify(body).slice(0, 1_000)}: ${error?.message}`);
    assert.deepEqual({ [about]: body }, { [about]: data }); // Parsing drops undeclared fields.
    assert.ok(ok || body.code in ERROR_CODES, `${about} with the unknown code ${body.code}`);
    return response;
  };
  return api;
}
