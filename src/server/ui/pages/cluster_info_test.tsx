import assert from "node:assert/strict";
import { memberStatus, uiFixture } from "../../../../tests/support/in_process/ui_fixture.ts";
import type { MemberStatus } from "../../../cluster/node/mod.ts";
import { ClusterTable } from "../parts/cluster_table.tsx";
import { ClusterSummaryFacts } from "./cluster_info.tsx";

const SELF = memberStatus("au", { self: true });

/** Renders the member table and returns the text of one column. */
function column(label: string, members: readonly MemberStatus[]): string[] {
  const html = String(<ClusterTable members={members} recordCount={42} spaces={new Map([[SELF.id, 3]])} nowMs={0} />);
  const cells = html.matchAll(new RegExp(`data-label="${label}">(.*?)</td>`, "g"));
  return [...cells].map(([, cell]) => cell.replace(/<[^>]*>/g, ""));
}

Deno.test("the member table shows drivers, spaces and free memory, or a dash if unknown", () => {
  const metadata = { ...SELF.metadata!, services: { drivers: ["docker", "nomad"] } };
  const members = [{ ...SELF, metadata, freeMemoryMib: 1536 }, memberStatus("gb")];
  assert.deepEqual(column("Drivers", members), ["docker, nomad", "–"]);
  assert.deepEqual(column("Spaces", members), ["3", "0"]);
  assert.deepEqual(column("Free memory", members), ["1.5 GB", "–"]);
});

Deno.test("the summary agrees with the table for every combination of peer state, sync state and problem", async () => {
  await using fixture = await uiFixture();
  const problems = [{}, { findings: [{ code: "clock_skew", detail: "its clock is 5 s ahead of ours" }] }] as const;
  const peers = (["alive", "suspect", "dead", "leaving"] as const).flatMap((state) =>
    [true, false, undefined].flatMap((inSync) => problems.map((problem) => ({ state, inSync, ...problem })))
  );
  for (const peer of peers) {
    fixture.node.setStatus({ members: [SELF, memberStatus("gb", peer)] });
    const status = fixture.node.status(), { members } = status;
    const summary = String(<ClusterSummaryFacts status={status} />);
    const count = (label: string, pattern: RegExp) =>
      column(label, members).filter((cell) => pattern.test(cell)).length;
    const total = count("State", /^(?!Left)/);
    const context = JSON.stringify(peer);
    assert.ok(summary.includes(`${count("State", /^Alive/)} of ${total} servers alive`), context);
    assert.ok(summary.includes(`In sync</dt><dd>${count("Sync", /^In sync/)} of ${total}<`), context);
    assert.equal(summary.includes("Healthy"), count("Sync", /^In sync\d+ records$/) === total, context);
  }
});
