import assert from "node:assert/strict";
import { memberStatus } from "../../../tests/support/in_process/ui_fixture.ts";
import { PROBLEM_KINDS } from "../core/mod.ts";
import { type ClusterView, diagnose } from "./cluster_problems.ts";

const DAY_MS = 86_400_000;

function member(zone: string, metadata: object, status: object = {}) {
  const base = memberStatus(zone, { label: zone, ...status });
  return { ...base, metadata: { ...base.metadata!, ...metadata } };
}

function diagnosed(members: ClusterView["members"], view: Partial<ClusterView> = {}) {
  return diagnose({ members, store: { kind: "writable" }, damagedRows: 0, ...view }, 100 * DAY_MS);
}

Deno.test("diagnose() reports only live members that share an address", () => {
  const findings = [{ code: "clock_skew", detail: "its clock is 5 s behind ours" }];
  const { members } = diagnosed([
    member("au", { address: "10.0.0.1:3100" }),
    member("gb", { address: "10.0.0.1:3100" }, { state: "suspect", findings }),
    member("us", { address: "10.0.0.2:3100" }),
    member("old", { address: "10.0.0.2:3100" }, { state: "dead" }),
    memberStatus("new", { metadata: undefined }),
    memberStatus("newer", { metadata: undefined }),
  ]);
  assert.deepEqual(members.slice(0, 3).map(({ problem }) => problem), [
    "gb has the same address",
    "its clock is 5 s behind ours; au has the same address",
    undefined,
  ]);
  assert.match(members[3].problem!, /^another server is at its address/);
});

Deno.test("diagnose() lists errors before warnings, each with its server", () => {
  const expiring = (days: number) => ({ services: { certificateExpiresAtMs: (100 + days) * DAY_MS } });
  const { problems } = diagnosed([
    member("gb", expiring(13)),
    member("us", expiring(15)),
    member("de", expiring(-1)),
    member("au", { services: { fullDisk: "/data" } }, { self: true }),
  ], { damagedRows: 2, store: { kind: "refusing", reason: "", sinceMs: 0 } });
  assert.deepEqual(problems.map(({ server, code }) => `${server} ${code}`), [
    "knot-de certificate_expired",
    "knot-au disk_unwritable",
    "knot-au damaged_rows",
    "knot-gb certificate_expiring",
    "knot-au disk_full",
  ]);
});

Deno.test("diagnose() neutralizes escape sequences in a detail", () => {
  const findings = [{ code: "connection_failed", detail: "x\u001b[2J" }];
  assert.equal(diagnosed([member("gb", {}, { findings })]).problems[0].detail, "x\\u001b[2J");
});

Deno.test("the troubleshooting guide lists every problem code with its severity", async () => {
  const guide = await Deno.readTextFile(new URL("../../../docs/troubleshooting.md", import.meta.url));
  for (const [code, { severity }] of Object.entries(PROBLEM_KINDS)) {
    assert.match(guide, new RegExp(`\\| \`${code}\` +\\| ${severity} `));
  }
});
