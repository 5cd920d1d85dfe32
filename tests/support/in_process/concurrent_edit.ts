import assert from "node:assert/strict";
import { applyWrite, type Value } from "../../../src/cluster/records/mod.ts";
import type { AccountsFixture } from "./accounts_fixture.ts";

/**
 * Makes the edit `local` lose a merge: another server, which has not seen it, receives a later edit of `fields` by the
 * user "remote", and that edit then arrives.
 */
export async function loseEdit(
  { node, clock }: Pick<AccountsFixture, "node" | "clock">,
  { kind, id, fields }: { kind: string; id: string; fields: Record<string, Value> },
  local: () => Promise<unknown>,
): Promise<void> {
  const before = node.state(kind, id);
  clock.advance(1_000);
  await local();
  clock.advance(1_000);
  const author = { nodeId: "b".repeat(32), wallMs: clock.wallMs() };
  const result = applyWrite(before, { op: "update", kind, id, fields, editor: "remote" }, author);
  assert.ok(result.kind === "applied");
  node.accept([result.state]);
}
