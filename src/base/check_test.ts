import assert from "node:assert/strict";
import { z } from "zod";
import { check } from "./check.ts";

Deno.test("a required string or list that is empty is reported as missing", () => {
  const schema = z.object({ name: z.string().min(1), command: z.array(z.string()).min(1), count: z.number().min(1) });
  assert.deepEqual(check(schema, { name: "", command: [], count: 0 }), {
    ok: false,
    fields: { name: "is required", command: "is required", count: "must be 1 or more" },
  });
});
