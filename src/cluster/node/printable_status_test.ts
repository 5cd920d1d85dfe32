import assert from "node:assert/strict";
import { memberStatus } from "../../../tests/support/in_process/ui_fixture.ts";
import { printableStatus } from "./printable_status.ts";

Deno.test("printableStatus() sanitizes every peer-controlled string", () => {
  const evil = "x\u202e\u001b[2J";
  const member = memberStatus("gb", { label: evil });
  const texts = { address: evil, zone: evil, hostname: evil, version: evil, apiEndpoint: evil };
  const shown = printableStatus({ ...member, metadata: { ...member.metadata!, ...texts } });
  assert.deepEqual(JSON.stringify(shown).match(/\\\\u202e\\\\u001b/g)?.length, 6);
  assert.equal(printableStatus(memberStatus("gb", { metadata: undefined })).metadata, undefined);
  assert.deepEqual(printableStatus(member).id, member.id);
});
