import assert from "node:assert/strict";
import type { Io } from "../io/io.ts";
import { follow, type Progress } from "./progress.ts";

Deno.test("without a terminal, progress prints one line per step and never repeats a line", async () => {
  const reports: Progress[] = [
    { message: "Saving: 1 MB", step: "saving" },
    { message: "Saving: 2 MB", step: "saving" },
    { message: "Cancelling", step: "verifying" },
    { message: "Cancelling" },
  ];
  let output = "";
  const io = { nowMs: () => 0, pause: () => Promise.resolve(), stderr: (text: string) => void (output += text) };
  await follow(io as unknown as Io, {
    read: () => Promise.resolve(reports.shift()),
    isEnded: (report) => report === undefined,
    describe: (report) => report,
  });
  assert.equal(output, "Saving: 1 MB\nCancelling\n");
});
