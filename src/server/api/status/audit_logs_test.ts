import assert from "node:assert/strict";
import { apiFixture } from "../../../../tests/support/in_process/api_fixture.ts";
import { Permission } from "../../../model/accounts/mod.ts";

Deno.test("the audit log supports pagination and filters, with upstream's field names", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  for (const name of ["one", "two", "three"]) {
    fixture.clock.advance(1_000);
    await fixture.send("POST", "/api/groups", { as, body: { name } });
  }
  const get = async (query: string) => (await fixture.send("GET", `/api/audit-logs${query}`, { as })).body;
  const details = (body: { items: Array<{ details: string }> }) => body.items.map((item) => item.details);
  const page = await get("?event=Group+Create&start=1&max-items=1");
  assert.deepEqual([page.count, details(page)], [3, ["Created group two"]]);
  assert.deepEqual([page.items[0].actor, page.items[0].actor_type, page.items[0].properties.via], [
    "root",
    "User",
    "session",
  ]);
  assert.deepEqual(details(await get("?q=THREE")), ["Created group three"]);
  const last = new Date(fixture.clock.wallMs()).toISOString();
  for (const from of [encodeURIComponent(last), last.replace("Z", "+00:00")]) { // The format of `date -Iseconds`.
    assert.deepEqual(details(await get(`?from=${from}`)), ["Created group three"], from);
  }
  const today = new Date(fixture.clock.wallMs()).toISOString().slice(0, 10);
  assert.equal(
    (await get(`?event=Group+Create&from=${today}&to=${today}`)).count,
    3,
    "a day ends with its last second",
  );
  assert.equal((await get("?actor=nobody")).count, 0);
  for (const query of ["from=yesterday", "to=2026-02-30", "from=05.01.2026", "start=-1", "max-items=x", "scope=all"]) {
    const { status, body } = await fixture.send("GET", `/api/audit-logs?${query}`, { as });
    assert.deepEqual([status, Object.keys(body.fields)], [400, [query.split("=")[0]]]);
  }
});

Deno.test("the audit log's CSV export prevents formula injection", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  fixture.accounts.audit.record({ actor: '=1+"1"', actorType: "User", event: "Login Failed", details: "a, b" });
  const { status, headers, text } = await fixture.send("GET", "/api/audit-logs/export?event=Login+Failed", { as });
  assert.equal(status, 200);
  assert.match(headers.get("content-type")!, /^text\/csv/);
  const [head, line, end] = text.split("\r\n");
  assert.equal(head, "time,zone,actor,actor_type,event,details,when,properties");
  assert.match(
    line,
    /^"2026-01-05T12:00:00.000Z","","'=1\+""1""","User","Login Failed","a, b","2026-01-05T12:00:00.000Z","\{\}"$/,
  );
  assert.equal(end, "");
});

Deno.test("the audit log is downloaded as a JSON list", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  for (const name of ["one", "two"]) await fixture.send("POST", "/api/groups", { as, body: { name } });
  const { body: items, headers } = await fixture.send("GET", "/api/audit-logs/export?format=json", { as });
  assert.match(headers.get("content-disposition")!, /audit-logs\.json/);
  assert.deepEqual(items, (await fixture.send("GET", "/api/audit-logs", { as })).body.items);
  assert.ok(items[0].audit_log_id > items[1].audit_log_id && Number.isSafeInteger(items[0].audit_log_id));
});

Deno.test("viewing and downloading the audit log require separate permissions", async () => {
  await using fixture = await apiFixture();
  const role = await fixture.role("lookers", [Permission.ViewAuditLogs]);
  await fixture.user("ann", { roles: [role] });
  const { sessionToken: as } = await fixture.signIn("ann");
  assert.equal((await fixture.send("GET", "/api/audit-logs", { as })).status, 200);
  assert.equal((await fixture.send("GET", "/api/audit-logs/export", { as })).status, 403);
});

Deno.test("pages continue beyond the size limit of one server's log", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const { audit } = fixture.accounts;
  const { items: [entry] } = await audit.find({}, { start: 0, itemsMax: 1 });
  const items = [...Array(100_001).fill(entry), { ...entry, details: "oldest" }];
  audit.find = (_query, { itemsMax }) => Promise.resolve({ count: items.length, items: items.slice(0, itemsMax) });
  const { body } = await fixture.send("GET", "/api/audit-logs?scope=cluster&start=100001", { as });
  assert.deepEqual(body.items.map(({ details }: { details: string }) => details), ["oldest"]);
});
