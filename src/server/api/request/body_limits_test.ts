import assert from "node:assert/strict";
import { Packr } from "msgpackr";
import { apiFixture } from "../../../../tests/support/in_process/api_fixture.ts";
import { largestRecords } from "../../../../tests/fakes/largest_records.ts";
import { MESSAGE_PACK } from "./message_pack.ts";

/** Encodes JSON with every string character escaped, the largest possible form. */
function escapedJson(value: unknown): string {
  if (typeof value === "string") {
    const escapes = Array.from(
      { length: value.length },
      (_, at) => `\\u${value.charCodeAt(at).toString(16).padStart(4, "0")}`,
    );
    return `"${escapes.join("")}"`;
  }
  if (Array.isArray(value)) {
    const isIds = value.every((part) => typeof part === "string" && /^[\w!-]+$/.test(part));
    return isIds ? JSON.stringify(value) : `[${value.map(escapedJson).join(", ")}]`;
  }
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  return `{${Object.entries(value).map(([name, part]) => `"${name}": ${escapedJson(part)}`).join(", ")}}`;
}

const ENCODINGS: Readonly<Record<string, readonly [string, (value: unknown) => BodyInit]>> = {
  "JSON": ["application/json", JSON.stringify],
  "JSON with escapes": ["application/json", escapedJson],
  "MessagePack": [MESSAGE_PACK, (value) => new Uint8Array(new Packr({ useRecords: false }).pack(value))],
};

const PATHS = {
  user: "/api/users",
  role: "/api/roles",
  template: "/api/templates",
  variable: "/api/templatevars",
} as const;

for (const [encoding, [type, encode]] of Object.entries(ENCODINGS)) {
  for (const [words, character] of [["line breaks", "\n"], ["long characters", "一"]] as const) {
    Deno.test(`maximum-size records of ${words} can be created and written back as ${encoding}`, async () => {
      await using fixture = await apiFixture();
      const as = await fixture.admin();
      const records = await largestRecords(fixture.node, character);
      const send = (method: string, path: string, record: unknown) =>
        fixture.send(method, path, { as, raw: encode(record), headers: { "content-type": type } });
      for (const [kind, path] of Object.entries(PATHS)) {
        const record = records[kind as keyof typeof records];
        const created = await send("POST", path, record);
        assert.equal(created.status, 201, `${kind}: ${created.text.slice(0, 200)}`);
        const address = `${path}/${record.name ?? record.username}`;
        const { body: read } = await fixture.send("GET", address, { as });
        const kept = await send("PUT", address, read);
        assert.equal(kept.status, 200, `${kind}: ${kept.text.slice(0, 200)}`);
      }
      const { text: file } = await fixture.send("GET", `/api/templates/${records.template.name}/export`, {
        as,
        headers: { accept: "application/yaml" },
      });
      const yaml = { as, raw: file, headers: { "content-type": "application/yaml" } };
      assert.equal((await fixture.send("POST", "/api/templates/import", yaml)).status, 200);
      const quoted = { as, body: file };
      assert.equal((await fixture.send("POST", "/api/templates/import", quoted)).status, 200);
    });
  }
}

Deno.test("an oversized body returns 413 with the limit", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  await fixture.user("ann");
  const { principal } = await fixture.signIn("root");
  await fixture.resources.tokens.create(principal, { name: "script" });
  const [token] = fixture.resources.tokens.owned(principal);
  const KIB = 1_024;
  for (
    const [method, path, bytesMax] of [
      ["POST", "/api/auth", 64 * KIB],
      ["POST", "/api/setup", 64 * KIB],
      ["POST", "/api/groups", 64 * KIB],
      ["POST", "/api/roles", 64 * KIB],
      ["POST", "/api/tokens", 64 * KIB],
      ["PUT", `/api/tokens/${token.id}`, 64 * KIB],
      ["POST", "/api/users", 256 * KIB],
      ["PUT", "/api/users/ann", 256 * KIB],
      ["POST", "/api/templates", 6_400 * KIB],
      ["POST", "/api/templates/validate", 6_400 * KIB],
      ["POST", "/api/templates/import", 6_400 * KIB],
      ["POST", "/api/templatevars", 6_400 * KIB],
    ] as const
  ) {
    const raw = new Uint8Array(bytesMax + 1).fill(0x20);
    // With a Content-Length, and chunked.
    for (const body of [raw, ReadableStream.from([raw.subarray(0, bytesMax), raw.subarray(bytesMax)])]) {
      const length: Record<string, string> = body === raw ? { "content-length": String(raw.length) } : {};
      const { status, text } = await fixture.send(method, path, {
        as,
        raw: body,
        headers: { "content-type": "application/json", ...length },
      });
      assert.equal(status, 413, path);
      assert.ok(text.includes(String(bytesMax)), text);
    }
    const fits = await fixture.send(method, path, {
      as,
      raw: raw.subarray(1),
      headers: { "content-type": "application/json" },
    });
    assert.equal(fits.status, 400, `${path}: read, and no JSON`);
  }
});

Deno.test("a body with too many values is rejected before parsing", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const post = (raw: BodyInit, type = "application/json") =>
    fixture.send("POST", "/api/templates", { as, raw, headers: { "content-type": type } });
  for (const part of ["0", "[]", "{}", '""', '{"a":0}']) {
    const { status, text } = await post(`[${Array(10_001).fill(part).join(",")}]`);
    assert.deepEqual([status, text.includes("10000 values")], [413, true], part);
  }
  const many = new Uint8Array(20_000).fill(0xc0);
  many.set([0xdd, 0, 0, 0x4e, 0x1b]); // An array of that many nils.
  assert.equal((await post(many, MESSAGE_PACK)).status, 413);
  // Inside a string they do not count as values.
  const job = '[{"a":0,\\\\"b":"\\""}],'.repeat(5_000);
  assert.equal(
    (await fixture.send("POST", "/api/templates", {
      as,
      body: { name: "commas", platform: "nomad", job },
    })).status,
    201,
  );
});

Deno.test("a deeply nested body is rejected on every parsing path", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  await fixture.group("devs");
  const { headers } = await fixture.send("GET", "/api/groups/devs", { as });
  const deep = `{"name":${"[".repeat(4_000)}${"]".repeat(4_000)}}`;
  const { status } = await fixture.send("PUT", "/api/groups/devs", {
    as,
    raw: deep,
    headers: { "content-type": "application/json", "if-match": headers.get("etag")! },
  });
  assert.equal(status, 400);
});

Deno.test("an oversized stored string can be read, exported and written back, but not changed", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const job = 'image: debian # é "quoted"\n'.repeat(300_000); // 8 MiB.
  const value = "x\n".repeat(4 * 1024 * 1024);
  await fixture.node.write([
    { op: "create", kind: "template", id: "t", fields: { name: "old", platform: "docker", job } },
    { op: "create", kind: "template_variable", id: "v", fields: { name: "old", value } },
  ]);
  for (const [path, long, field] of [["/api/templates/old", job, "job"], ["/api/templatevars/old", value, "value"]]) {
    const read = await fixture.send("GET", path, { as });
    assert.equal(read.body[field], long);
    const put = async (body: unknown, headers = {}) => (await fixture.send("PUT", path, { as, body, headers })).status;
    const current = async () => (await fixture.send("GET", path, { as })).body;
    assert.equal(await put({ zones: ["au"] }), 200, "without the text");
    assert.equal(await put({ ...await current(), zones: ["gb"] }), 200, "the whole record");
    // A stale copy, read before the concurrent edits.
    assert.equal(await put({ ...read.body, zones: ["us"] }, { "if-match": read.headers.get("etag")! }), 200);
    assert.equal((await current())[field], long);
    assert.equal(await put({ [field]: `${long}.` }), 400);
    assert.equal(await put({ [field]: "image: short" }), 200);
    assert.equal(await put({ [field]: long }), 413, "it is short now");
  }
});

Deno.test("a template with an oversized stored string can be exported and reimported unchanged", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const job = "image: debian\n".repeat(40_000); // 547 KiB.
  await fixture.node.write([{
    op: "create",
    kind: "template",
    id: "t",
    fields: { name: "old", platform: "docker", job },
  }]);
  const { body: yaml } = await fixture.send("GET", "/api/templates/old/export", { as });
  const importing = (text: string) =>
    fixture.send("POST", "/api/templates/import", { as, raw: text, headers: { "content-type": "application/yaml" } });
  assert.equal((await importing(yaml.replace("platform: docker", "platform: podman"))).status, 200);
  const { body: after } = await fixture.send("GET", "/api/templates/old", { as });
  assert.deepEqual([after.platform, after.job], ["podman", job]);
  assert.equal((await importing(yaml.padEnd(2 * 1024 * 1024 + 1))).status, 413);
  const other = await importing(yaml.replace("name: old", "name: new"));
  assert.deepEqual([other.status, other.body.fields], [400, { job: "can have at most 256 KiB" }]);
});
