import assert from "node:assert/strict";
import { VirtualClock } from "../../../tests/fakes/virtual_clock.ts";
import { SecretMask } from "./secret_mask.ts";
import { StepOutput } from "./setup_logs.ts";

function maskOf(...values: string[]): SecretMask {
  const mask = new SecretMask();
  mask.add(values);
  return mask;
}

const LONG = Array.from({ length: 1_500 }, (_, index) => `${index}é`).join("");

Deno.test("values are masked whole, also if they overlap, repeat or have several lines", () => {
  const mask = maskOf("hunter2", "er2-and-more", "-----BEGIN\r\n  c2VjcmV0\n}\n", "1", ".*", LONG);
  assert.equal(mask.apply("a hunter2-and-more b hunter2hunter2 1 .*"), "a *** b *** 1 .*");
  assert.equal(mask.apply("[key] -----BEGIN\n[key] c2VjcmV0\n[key] }"), "[key] ***\n[key] ***\n[key] }");
  assert.equal(mask.apply(`<${LONG}>`), "<***>");
  assert.equal(mask.apply("hunter"), "hunter");
});

Deno.test("setup output is masked wherever its chunks end, and before long lines are wrapped", async () => {
  const padding = "x".repeat(4_090), bytes = new TextEncoder().encode(`${padding}hunter2\n<${LONG}>\nlast hunter2`);
  for (const size of [1, 2, 7, 31, 4_093, bytes.length]) {
    const output = new StepOutput(new VirtualClock(), 0);
    const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, index) => ({
      stream: "stdout" as const,
      bytes: bytes.subarray(index * size, (index + 1) * size),
    }));
    await output.capture(ReadableStream.from(chunks), maskOf("hunter2", LONG));
    assert.deepEqual(output.lines.map(({ text }) => text), [`${padding}***`, "<***>", "last ***"], `${size}`);
  }
});
