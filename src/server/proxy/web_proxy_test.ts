import assert from "node:assert/strict";
import { CLOSED_PORT, SPACE_ID, webProxyFixture } from "../../../tests/support/in_process/web_proxy_fixture.ts";

type Fixture = Awaited<ReturnType<typeof webProxyFixture>>;
type HeaderMap = Record<string, string>;

const echoHeaders = (request: Request) => Response.json(Object.fromEntries(request.headers));
const cookieOf = ({ headers }: { headers: Headers }) => headers.getSetCookie()[0].split(";")[0];

async function send(fixture: Fixture, url: string, headers: HeaderMap = {}, method = "GET") {
  const response = await fixture.fetch(url, { headers, method });
  return { status: response.status, headers: response.headers, text: await response.text() };
}

/** Follows the sign-in as far as the ticket. */
async function requestTicket(fixture: Fixture, url: string, username = "ana") {
  const { principal } = await fixture.signIn(username);
  const begun = await send(fixture, url);
  const query = Object.fromEntries(new URL(begun.headers.get("location")!).searchParams);
  const grant = await fixture.proxy.signIn.grant(principal, query);
  return { principal, grant, callback: "url" in grant ? grant.url : "", nonce: cookieOf(begun) };
}

async function signIn(fixture: Fixture, url: string, username = "ana") {
  const { callback, nonce, principal } = await requestTicket(fixture, url, username);
  return { principal, cookie: cookieOf(await send(fixture, callback, { cookie: nonce })) };
}

Deno.test("a ticket works only for its host and nonce, for 30 seconds, and never redirects off the host", async () => {
  await using f = await webProxyFixture(echoHeaders);
  const { callback, nonce: cookie, principal } = await requestTicket(f, `${f.origin()}/cart?item=1`);
  assert.equal((await send(f, callback)).status, 403);
  assert.equal((await send(f, callback, { cookie: "__KNOT_NONCE=other" })).status, 403);
  assert.equal((await send(f, callback.replace("8080", "8081"), { cookie })).status, 403);
  assert.equal((await send(f, callback, { cookie })).headers.get("location"), "/cart?item=1");
  for (const next of ["//other.test", "/\\other.test", "/.//other.test", "https://other.test"]) {
    const { headers } = await send(f, callback.replace(/next=.*/, `next=${encodeURIComponent(next)}`), { cookie });
    assert.equal(new URL(headers.get("location")!, f.origin()).origin, f.origin(), next);
  }
  assert.equal((await f.proxy.signIn.grant(principal, { host: "other.test" })).kind, "not_found");
  await f.clock.advance(30_000);
  assert.equal((await send(f, callback, { cookie })).status, 403);
});

Deno.test("one sign-in covers the space's ports but not its editor, and ends with the session", async () => {
  await using f = await webProxyFixture(echoHeaders);
  const { cookie, principal } = await signIn(f, f.origin());
  assert.equal((await send(f, f.origin(`3000--${SPACE_ID}`), { cookie, origin: f.origin() })).status, 200);
  const renamed = cookie.replace(/^[^=]+/, "__KNOT_EDITOR");
  assert.equal((await send(f, f.origin(`code--${SPACE_ID}`), { cookie: `${cookie}; ${renamed}` })).status, 303);
  await f.accounts.sessions.delete(principal, principal.credential.id);
  const signedOut = await send(f, f.origin(), { cookie });
  assert.equal(signedOut.status, 303);
  assert.match(signedOut.text, /Sign-in required.*Authorization: Bearer/);
});

Deno.test("a port cookie gets 503 while a change of its user could not be stored", async () => {
  await using f = await webProxyFixture(echoHeaders);
  const { cookie, principal } = await signIn(f, f.origin());
  f.node.stale.set(principal.userId, "user");
  assert.equal((await send(f, f.origin(), { cookie })).status, 503);
  f.node.stale.clear();
  assert.equal((await send(f, f.origin(), { cookie })).status, 200);
});

Deno.test("cookies do not count on requests from foreign pages", async () => {
  await using f = await webProxyFixture(echoHeaders);
  const { cookie } = await signIn(f, f.origin());
  const foreign = f.origin("ben--other--80");
  const cases: [HeaderMap, number][] = [
    [{ origin: foreign }, 403],
    [{ origin: "null" }, 403],
    [{ referer: foreign }, 403],
    [{ "sec-fetch-site": "same-site", "sec-fetch-dest": "script" }, 403],
    [{ "sec-fetch-site": "same-site", "sec-fetch-dest": "iframe", referer: foreign }, 403],
    [{ "sec-fetch-site": "same-site", "sec-fetch-dest": "image", referer: f.origin("ana--shop--80") }, 200],
    [{ "sec-fetch-site": "cross-site", "sec-fetch-dest": "document", referer: foreign }, 200],
  ];
  for (const [headers, status] of cases) {
    assert.equal((await send(f, f.origin(), { cookie, ...headers })).status, status, JSON.stringify(headers));
  }
  assert.equal((await send(f, f.origin(), { cookie })).headers.get("cross-origin-resource-policy"), "same-origin");
  const editor = f.origin(`code--${SPACE_ID}`);
  const editorCookie = (await signIn(f, editor)).cookie;
  assert.equal((await send(f, editor, { cookie: editorCookie, origin: editor })).status, 200);
  assert.equal((await send(f, editor, { cookie: editorCookie, origin: f.origin() })).status, 403);
});

Deno.test("the application gets its own credentials and none of knot's", async () => {
  await using f = await webProxyFixture(echoHeaders);
  const { cookie } = await signIn(f, f.origin());
  const { sessionToken } = await f.signIn("ana");
  const { text } = await send(f, f.origin(), {
    cookie: `${cookie}; cart=1; __Host-__KNOT_WEBUI_SESSION=${sessionToken}`,
    authorization: `Bearer ${sessionToken}`,
    __KNOT_WEBUI_SESSION: sessionToken,
    "x-forwarded-for": "203.0.113.9",
  });
  const seen = JSON.parse(text);
  assert.ok(!text.includes(sessionToken), text);
  assert.deepEqual([seen.cookie, seen.host, seen["x-forwarded-for"]], [
    "cart=1",
    new URL(f.origin()).host,
    "192.0.2.1",
  ]);
  assert.match((await send(f, f.origin(), { cookie, authorization: "Bearer app" })).text, /Bearer app/);
});

Deno.test("visibility decides who else can open a port, and a read token opens none", async () => {
  await using f = await webProxyFixture(echoHeaders);
  const token = await f.resources.tokens.create((await f.signIn("ana")).principal, { name: "ci", scopes: ["read"] });
  assert.equal(token.kind, "created");
  const bearers = [(await f.signIn("ben")).sessionToken, token.secret, "invalid"];
  const statuses = () =>
    Promise.all(bearers.map(async (one) => (await send(f, f.origin(), { authorization: `Bearer ${one}` })).status));
  assert.deepEqual(await statuses(), [404, 403, 401]);
  assert.equal((await requestTicket(f, f.origin(), "ben")).grant.kind, "not_found");
  await f.updateSpace({ port_visibility: { 8080: "authenticated" } });
  assert.deepEqual(await statuses(), [200, 403, 401]);
  const { cookie } = await signIn(f, f.origin(), "ben");
  assert.equal((await send(f, f.origin("ana--shop--8081"), { cookie })).status, 404);
  await f.updateSpace({ port_visibility: { 8080: "public" } });
  assert.deepEqual(await statuses(), [200, 200, 200]);
});

Deno.test("a web port does not start a space whose template requires an update", async () => {
  await using f = await webProxyFixture(echoHeaders);
  const headers = { cookie: (await signIn(f, f.origin())).cookie, accept: "text/html", origin: f.origin() };
  await f.node.write([{
    op: "update",
    kind: "template",
    id: f.node.list("template")[0].id,
    fields: { require_update: true },
  }]);
  await f.updateSpace({ state: { server: f.node.status().nodeId, request: "", phase: "stopped", made_from: "older" } });
  const { status, text } = await send(f, `${f.origin()}/.knot/start`, headers, "POST");
  assert.equal(status, 409);
  assert.match(text, /requires an update/);
});

Deno.test("error pages name the cause, and offer Start only to those who may start the space", async () => {
  await using f = await webProxyFixture(echoHeaders);
  const owner = { cookie: (await signIn(f, f.origin())).cookie, accept: "text/html" };
  assert.equal((await send(f, `${f.origin("unknown")}/api/ping`)).status, 404);
  assert.match((await send(f, f.origin(`ana--shop--${CLOSED_PORT}`), owner)).text, /Nothing is listening on port 9/);
  const state = { server: f.node.status().nodeId, request: "", phase: "stopped" };
  await f.updateSpace({ state, port_visibility: { 8080: "public" } });
  assert.match((await send(f, f.origin(), owner)).text, /The space is stopped.*>Start</s);
  assert.doesNotMatch((await send(f, f.origin(), { accept: "text/html" })).text, />Start</);
  const start = (headers: HeaderMap) => send(f, `${f.origin()}/.knot/start`, headers, "POST");
  assert.equal((await start({ ...owner, origin: "http://other.test" })).status, 404);
  assert.equal((await start({ ...owner, origin: f.origin() })).status, 303);
  assert.match((await send(f, f.origin(), owner)).text, /The space is starting/);
  await f.updateSpace({ node_id: "elsewhere" });
  assert.equal((await send(f, f.origin(), owner)).headers.get("knot-error"), "host_unreachable");
  assert.equal(f.proxy.stats.results.get("not_listening"), 1);
});

Deno.test("the editor's links to local ports redirect to the web port", async () => {
  await using f = await webProxyFixture(echoHeaders);
  const editor = f.origin(`code--${SPACE_ID}`);
  const { cookie } = await signIn(f, editor);
  const locationOf = async (path: string) => (await send(f, editor + path, { cookie })).headers.get("location");
  assert.equal(await locationOf("/proxy/8080/cart?item=1"), `${f.origin()}/cart?item=1`);
  assert.equal(await locationOf("/proxy/8080"), `${f.origin()}/`);
  assert.equal(await locationOf("/proxy/8080.js"), null);
});
