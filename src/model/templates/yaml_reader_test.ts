import assert from "node:assert/strict";
import { VirtualClock } from "../../../tests/fakes/virtual_clock.ts";
import { YamlReader } from "./yaml_reader.ts";

const KIB = 1_024;
/** Too long to be parsed inline. */
const long = (text: string) => `${text}\n# ${"x".repeat(20 * KIB)}`;

Deno.test("long documents are parsed in a worker, with the same outcome as short ones", async () => {
  const reader = new YamlReader(new VirtualClock());
  for (const lengthen of [(text: string) => text, long]) {
    const read = (text: string, valuesMax?: number) => reader.read("ann", lengthen(text), { valuesMax });
    assert.deepEqual(await read("a: [1, 'b']", 10), { kind: "read", value: { a: ["1", "b"] } });
    assert.deepEqual(await read("a: [1, 'b']"), { kind: "read", value: undefined });
    const broken = await read("a: 1\nb: 'c\n");
    assert.ok(broken.kind === "broken" && broken.line >= 2);
    assert.equal((await read("[1, 2, 3, 4, 5, 6]", 5)).kind, "broken");
  }
});

Deno.test("a slow start of the worker does not count towards the parse timeout", async () => {
  const clock = new VirtualClock();
  const read = new YamlReader(clock).read("ann", long("a: 1"));
  clock.advance(60_000);
  assert.equal((await read).kind, "read");
});

Deno.test("a worker that does not start fails the request instead of rejecting its text", async () => {
  const clock = new VirtualClock();
  const read = new YamlReader(clock).read("ann", long("a: 1"));
  clock.advance(120_000);
  await assert.rejects(read, /worker did not start within 120 s/);
});

Deno.test("a document that times out does not block the next one", async () => {
  const clock = new VirtualClock();
  const reader = new YamlReader(clock);
  await reader.read("ann", long("started: true"));
  const [slow, next] = [reader.read("ann", long("a: 1")), reader.read("ann", long("b: 2"))];
  clock.advance(5_000);
  assert.deepEqual(await slow, { kind: "broken", reason: "parsing timed out after 5 s", line: 0 });
  assert.equal((await next).kind, "read");
  clock.advance(10_000);
  assert.equal(clock.timers, 0, "the worker has been terminated");
});

Deno.test("users are served round-robin, and one cannot fill the queue", async () => {
  const reader = new YamlReader(new VirtualClock());
  const order: string[] = [];
  const read = async (user: string, text: string) => {
    const { kind } = await reader.read(user, long(text));
    order.push(kind === "read" ? text : kind);
  };
  const flood = Array.from({ length: 12 }, (_, at) => read("mallory", `m${at}`));
  await Promise.all([...flood, read("ann", "a")]);
  assert.deepEqual(order.slice(0, 3), ["busy", "busy", "busy"], "of twelve, one is parsed and eight are queued");
  assert.deepEqual(order.slice(3, 6), ["m0", "m1", "a"]);
  const many = Array.from({ length: 70 }, (_, at) => reader.read(`user ${at}`, long("x")));
  const busy = (await Promise.all(many)).filter(({ kind }) => kind === "busy");
  assert.equal(busy.length, 5, "one is parsed and 64 are queued");
});
