import assert from "node:assert/strict";
import { join } from "node:path";
import { until } from "./deadline.ts";
import { cpuTimes, isRunning, KnotProcess } from "./knot_process.ts";

Deno.test("an exited process is not signaled while its output is still being read", async () => {
  const directory = await Deno.makeTempDir({ prefix: "knot-process-test-" });
  try {
    const binary = join(directory, "knot");
    // A child process keeps the output open until the test removes the file.
    const lines = ["#!/bin/sh", `: > ${directory}/open`, `while test -e ${directory}/open; do :; done &`, "exit 0", ""];
    await Deno.writeTextFile(binary, lines.join("\n"), { mode: 0o700 });
    const process = new KnotProcess([], { binary });
    await until("The process is gone", 60_000, () => !isRunning(process.pid));
    assert.equal(process.ended, undefined);
    process.signal("SIGKILL");
    await Deno.remove(join(directory, "open"));
    assert.equal((await process.finished).code, 0);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test({
  name: "cpuTimes() grows with CPU use and omits exited processes",
  ignore: Deno.build.os !== "linux",
  fn: async () => {
    const ended = new Deno.Command("true").spawn();
    await ended.status;
    const first = (await cpuTimes([Deno.pid, ended.pid])).get(Deno.pid)!;
    for (let now = first; now < first + 20; now = (await cpuTimes([Deno.pid])).get(Deno.pid)!);
    assert.deepEqual([...(await cpuTimes([Deno.pid, ended.pid])).keys()], [Deno.pid]);
  },
});
