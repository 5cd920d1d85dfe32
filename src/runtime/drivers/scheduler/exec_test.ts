import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import fc from "fast-check";
import type { Clock } from "../../../base/mod.ts";
import type { OutputChunk, Process } from "../process.ts";
import { ReliableExec } from "./exec.ts";
import { MarkerScanner } from "./exec_framing.ts";
import type { ExecChannel } from "./scheduler.ts";
import { download, parseUsage, upload } from "./scripts.ts";

const INSTANCE = { spaceId: "space", id: "instance" };

/** Fires only the hold timeout, as soon as pending promises have settled. */
const clock: Clock = {
  wallMs: () => 0,
  monotonicMs: () => 0,
  after(delayMs, callback) {
    const timer = delayMs <= 100 ? setTimeout(callback) : undefined;
    return () => clearTimeout(timer);
  },
};

function marker(nonce: string, number: number): Buffer {
  return Buffer.from(`\xf5${nonce}${String(number).padStart(10, "0")}`, "latin1");
}

/** A number stands for a marker, and "stall" for a command that waits for input. */
type Script = ReadonlyArray<readonly [OutputChunk["stream"], string | number] | "stall">;

/** Starts a command on a scheduler whose exec sessions play the scripts in turn. Counts the writes to each. */
async function play(...scripts: Script[]): Promise<{ process: Process; writes: number[] }> {
  const writes: number[] = [];
  const done = () => Promise.resolve();
  const exec = new ReliableExec({
    openExec(_instance, { argv }): Promise<ExecChannel> {
      const session = writes.push(0) - 1;
      async function* output(): AsyncGenerator<OutputChunk> {
        for (const step of scripts[session] ?? []) {
          if (step === "stall") return await new Promise(() => {});
          const [stream, item] = step;
          yield { stream, bytes: typeof item === "number" ? marker(argv[3], item) : Buffer.from(item, "latin1") };
        }
      }
      const write = () => done().then(() => void writes[session]++);
      return Promise.resolve({
        output: output(),
        write,
        closeInput: done,
        resize: done,
        close() {},
        failure: () => "no such task",
      });
    },
  }, clock);
  return { process: await exec.start(INSTANCE, { command: ["true"] }), writes };
}

Deno.test("the marker scanner recovers data and markers wherever the stream is split", () => {
  const nonce = "abcdef";
  const nearMisses = fc.array(fc.constantFrom("\xf5", "\xf5abc", "\xf5abcde", "x", "\0")).map((parts) =>
    parts.join("")
  );
  fc.assert(fc.property(nearMisses, fc.integer({ min: 1, max: 40 }), (data, size) => {
    const bytes = Buffer.concat([marker(nonce, 7), Buffer.from(data, "latin1"), marker(nonce, 255)]);
    const scanner = new MarkerScanner(nonce);
    let seen = "";
    for (let at = 0; at < bytes.length; at += size) {
      for (const item of scanner.scan(bytes.subarray(at, at + size))) {
        seen += typeof item === "number" ? `<${item}>` : Buffer.from(item).toString("latin1");
      }
    }
    assert.equal(seen, `<7>${data}<255>`);
  }));
});

Deno.test("a marker whose beginning was flushed as data is reported as damaged", () => {
  const scanner = new MarkerScanner("nonce"), bytes = marker("nonce", 0);
  assert.deepEqual([...scanner.scan(bytes.subarray(0, 2))], []);
  assert.equal(scanner.flush().length, 2);
  assert.deepEqual([...scanner.scan(bytes.subarray(2))], [NaN]);
});

Deno.test("a response that ends like a marker is delivered while the command waits for input", async () => {
  const { process } = await play([["stdout", 9], ["stdout", "\xf5"], "stall"]);
  assert.deepEqual((await process.output[Symbol.asyncIterator]().next()).value.bytes, Uint8Array.of(0xf5));
});

Deno.test("a session that ends before its first marker is retried, and only the last one runs the command", async () => {
  const { process, writes } = await play([], [], [["stdout", 9], ["stdout", 3], ["stderr", "late"], ["stderr", 3]]);
  assert.deepEqual((await Array.fromAsync(process.output)).map(({ stream }) => stream), ["stderr"]);
  assert.deepEqual([await process.exitCode(), writes], [3, [0, 0, 1]]);
});

Deno.test("a command that never starts fails with the scheduler's error", async () => {
  await assert.rejects(play(), /no such task/);
});

for (const [truncated, complete] of [["stdout", "stderr"], ["stderr", "stdout"]] as const) {
  Deno.test(`a copy fails when the scheduler drops the end of ${truncated}`, async () => {
    const script: Script = [["stdout", 9], ["stdout", "data"], [complete, 0]];
    await assert.rejects(new Response(await download((await play(script)).process, "read")).text(), /was lost/);
    await assert.rejects(upload((await play(script)).process, new Blob(["x"]).stream(), "write"), /was lost/);
  });
}

Deno.test("an extraction tolerates a mount point that root owns, but no other error of tar", async () => {
  const extract = async (stderr: string) => {
    const { process } = await play([["stdout", 9], ["stderr", stderr], ["stderr", 2], ["stdout", 2]]);
    await upload(process, new Blob(["x"]).stream(), "write");
  };
  const harmless = "tar: home: Cannot utime: Operation not permitted\n";
  await extract(harmless);
  await assert.rejects(extract(`${harmless}tar: home/a: Cannot write: No space left on device\n`), /No space left/);
  await assert.rejects(extract(""), /exit code 2/);
});

Deno.test("usage is computed from the files of cgroup v1 and v2", () => {
  const memory = "used 900\ninactive_file 100\nlimit";
  assert.deepEqual(
    parseUsage(`uptime 1.0\nusage_nsec 0\nuptime 1.5\nusage_nsec 250000000\n${memory} 9223372036854771712`),
    { cpuPercent: 50, memoryBytes: 800, memoryLimitBytes: 0 },
  );
  assert.deepEqual(
    parseUsage(`uptime 1.0\nusage_usec 5\nuptime 1.5\nusage_usec 1000005\n${memory} 4096`),
    { cpuPercent: 200, memoryBytes: 800, memoryLimitBytes: 4096 },
  );
  assert.throws(() => parseUsage(""), /cannot read \/sys\/fs\/cgroup/);
});
