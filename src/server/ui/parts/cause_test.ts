import assert from "node:assert/strict";
import { summarize } from "./cause.tsx";

Deno.test("a long message is shortened to its first clause that explains something", () => {
  const raw = "dial tcp 10.0.0.1:443: i/o timeout ".repeat(4);
  assert.equal(summarize("No image box:1: not found"), "No image box:1: not found");
  assert.equal(summarize(`Cannot pull the image box:1: ${raw}`), "Cannot pull the image box:1");
  assert.equal(summarize(`Service "db": exited with code 1. ${raw}`), 'Service "db": exited with code 1');
  assert.equal(summarize("The container exited with code 1\nline 2"), "The container exited with code 1");
  assert.equal(summarize("🙂".repeat(200)), `${"🙂".repeat(120)}…`);
});
