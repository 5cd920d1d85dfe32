import assert from "node:assert/strict";
import { ResendBuffer } from "../../../static/resend_buffer.js";

Deno.test("unconfirmed input is resent exactly once", () => {
  const typed = new ResendBuffer();
  for (const text of ["a", "b", "c"]) typed.add(text, true);
  typed.confirm(1);
  typed.add("d", false);
  assert.deepEqual(typed.unconfirmed(2), ["c", "d"]);
  typed.add("e", true);
  assert.deepEqual(typed.unconfirmed(4), ["e"]);
  assert.deepEqual(typed.unconfirmed(5), []);
  typed.add("f", false);
  typed.clear();
  assert.deepEqual(typed.unconfirmed(0), [], "another shell gets nothing of it");
});

Deno.test("the buffer is bounded and never resends input without its beginning", () => {
  const typed = new ResendBuffer();
  const half = "x".repeat(50_000);
  for (const text of [half, half, "late"]) typed.add(text, false);
  assert.deepEqual(typed.unconfirmed(0), [half, half]);
  typed.add("y", true); // The first one is forgotten.
  assert.deepEqual(typed.unconfirmed(0), []);
  typed.add("z", true);
  assert.deepEqual(typed.unconfirmed(0), ["z"]);
  assert.deepEqual(typed.unconfirmed(1), []);
});
