import assert from "node:assert/strict";
import { parseRfc3339 } from "./rfc3339.ts";

Deno.test("parseRfc3339() reads a time without a zone as UTC, wherever the server stands", () => {
  const before = Deno.env.get("TZ");
  Deno.env.set("TZ", "Asia/Tokyo");
  try {
    const texts = ["2027-01-05T12:00", "2027-01-05 12:00", "2027-01-05T12:00:00Z", "2027-01-05T14:00:00+02:00"];
    for (const text of texts) assert.equal(parseRfc3339(text), Date.UTC(2027, 0, 5, 12), text);
    assert.equal(parseRfc3339("2027-01-05"), Date.UTC(2027, 0, 5));
  } finally {
    if (before === undefined) Deno.env.delete("TZ");
    else Deno.env.set("TZ", before);
  }
});
