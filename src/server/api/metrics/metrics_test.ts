import assert from "node:assert/strict";
import { apiFixture } from "../../../../tests/support/in_process/api_fixture.ts";
import { memberStatus } from "../../../../tests/support/in_process/ui_fixture.ts";

Deno.test("metrics cover the process, requests, records and members, and drop departed members", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const [au, gb] = [memberStatus("au", { self: true }), memberStatus("gb", { state: "dead", inSync: undefined })];
  const us = memberStatus("us", { roundTripMs: 120, inSync: false, streamsBlocked: true, clockOffsetMs: -3_500 });
  fixture.node.setStatus({ clustered: true, members: [au, gb, us] });
  fixture.clock.advance(5_000);
  await fixture.send("GET", "/api/ping", { as });
  await fixture.send("BREW", "/api/ping", { as });
  const { status, headers, text } = await fixture.send("GET", "/metrics", { as });
  assert.equal(status, 200);
  assert.match(headers.get("content-type")!, /^text\/plain; version=0\.0\.4/);
  const labels = (name: string) => `node="${name.padStart(36, "01920000-0000-7000-8000-0000000000")}"`;
  assert.match(text, /^knot_build_info\{version="1\.2\.3",zone="au",node="[^"]+"\} 1$/m);
  for (
    const line of [
      "knot_uptime_seconds 5",
      "knot_ready 1",
      'knot_records{kind="user"} 1',
      'knot_members{state="alive"} 2',
      'knot_members{state="dead"} 1',
      'knot_members_by_path{path="packets"} 0',
      'knot_members_by_path{path="streams_blocked"} 1',
      `knot_member_clock_offset_seconds{${labels("us")},zone="us",address="us.internal:3100"} -3.5`,
      'knot_http_requests_total{method="GET",status="200"} 1',
      'knot_http_requests_total{method="other",status="405"} 1',
      `knot_member_up{${labels("gb")},zone="gb",address="gb.internal:3100"} 0`,
      `knot_member_round_trip_seconds{${labels("us")},zone="us",address="us.internal:3100"} 0.12`,
      `knot_member_in_sync{${labels("us")},zone="us",address="us.internal:3100"} 0`,
    ]
  ) assert.ok(text.split("\n").includes(line), `${line}\n${text}`);
  assert.match(text, /^process_resident_memory_bytes [1-9]/m);
  assert.ok(!text.includes('state="left"'), "removed members are not listed");
  assert.ok(!/^knot_member_in_sync\{[^}]*zone="gb"/m.test(text), "a dead server's record count is unknown");
  fixture.node.setStatus({ members: [au] });
  assert.ok(!(await fixture.send("GET", "/metrics", { as })).text.includes('zone="us"'));
});

Deno.test("metrics require permission to view the cluster", async () => {
  await using fixture = await apiFixture();
  await fixture.user("ann");
  const { sessionToken: as } = await fixture.signIn("ann");
  assert.equal((await fixture.send("GET", "/metrics")).status, 401);
  assert.equal((await fixture.send("GET", "/metrics", { as })).status, 403);
});

Deno.test("/readyz and metrics report an unwritable disk without its path, and reads continue", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  fixture.node.setStatus({
    store: { kind: "refusing", reason: 'Cannot write to "/secret/knot.db"', sinceMs: 0 },
    damagedRows: 2,
  });
  const { status, text } = await fixture.send("GET", "/readyz");
  assert.equal(status, 503);
  assert.match(text, /disk is not writable/);
  assert.ok(!text.includes("/secret"), "the route is public");
  const metrics = (await fixture.send("GET", "/metrics", { as })).text.split("\n");
  for (
    const line of ["knot_ready 1", "knot_store_writable 0", "knot_store_damaged_rows 2"]
  ) {
    assert.ok(metrics.includes(line), line);
  }
  assert.equal((await fixture.send("GET", "/healthz")).status, 200);
  assert.equal((await fixture.send("GET", "/api/groups", { as })).status, 200);
  fixture.node.setStatus({ store: { kind: "writable" } });
  assert.equal((await fixture.send("GET", "/readyz")).status, 200);
});

Deno.test("wrong credentials are counted by cause, starting from a series of zero", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const failures = async () => {
    const { text } = await fixture.send("GET", "/metrics", { as });
    assert.match(text, /^knot_audit_entries_dropped_total 0$/m);
    const series = text.matchAll(/^knot_auth_failures_total\{cause="(\w+)"\} (\d+)$/gm);
    return Object.fromEntries(series.map(([, cause, count]) => [cause, Number(count)]));
  };
  const none = { password: 0, one_time_code: 0, current_password: 0, setup_token: 0, rate_limited: 0 };
  assert.deepEqual(await failures(), none);
  await fixture.user("ann");
  const { sessionToken } = await fixture.signIn("ann");
  const change = { password: "another long password", current_password: "a guess" };
  assert.equal((await fixture.send("PUT", "/api/users/ann", { as: sessionToken, body: change })).status, 400);
  for (const email of ["nobody@example.com", ...Array(12).fill("ann@example.com")]) {
    await fixture.send("POST", "/api/auth", { body: { email, password: "a guess" }, ip: "198.51.100.9" });
  }
  assert.deepEqual(await failures(), { ...none, password: 11, rate_limited: 2, current_password: 1 });
});
