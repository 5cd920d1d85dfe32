import assert from "node:assert/strict";
import fc from "fast-check";
import { normaliseName, uniqueNames } from "./kinds.ts";
import { NameIndex } from "./names.ts";
import { anyTimestamp } from "../../../tests/fakes/record_arbitrary.ts";
import type { RecordState } from "./record.ts";
import { formatTimestamp } from "./timestamp.ts";
import { encodeValue } from "./value.ts";

const at = (ms: number) => formatTimestamp({ ms, counter: 0, node: "a".repeat(32) });

function user(id: string, email: string, timestamp = at(1)): RecordState {
  return { kind: "user", id, fields: new Map([["email", { timestamp, value: encodeValue(email) }]]), sets: new Map() };
}

function tombstone(id: string): RecordState {
  return { kind: "user", id, deletedAt: at(9), fields: new Map(), sets: new Map() };
}

/** A name index with its backing records. */
class Names {
  readonly #states = new Map<string, RecordState>();
  readonly index = new NameIndex((kind, id) => this.#states.get(`${kind}/${id}`));

  /** Replaces a record, or removes it if `state` is undefined. */
  set(id: string, state: RecordState | undefined, kind = "user"): void {
    const before = this.#states.get(`${kind}/${id}`);
    if (state === undefined) this.#states.delete(`${kind}/${id}`);
    else this.#states.set(`${kind}/${id}`, state);
    this.index.update(before, state);
  }

  owner(kind: string, field: string, name: string, within?: string): string | undefined {
    return this.index.owner(kind, field, name, within);
  }

  loses(id: string): boolean {
    return this.index.loses("user", id);
  }
}

Deno.test("NameIndex.owner() finds the owner in any spelling", () => {
  const names = new Names();
  names.set("u1", user("u1", "Ann@x"));
  assert.equal(names.owner("user", "email", "aNN@X"), "u1");
  assert.equal(names.owner("user", "email", "bob@x"), undefined);
  assert.equal(names.owner("user", "username", "ann@x"), undefined);
  assert.equal(names.owner("group", "email", "ann@x"), undefined);
});

Deno.test("NameIndex.owner() searches all scopes if none is given", () => {
  const names = new Names();
  const variable = (id: string, ...zones: string[]): RecordState => ({
    kind: "template_variable",
    id,
    fields: new Map([["name", { timestamp: at(1), value: encodeValue("region") }]]),
    sets: new Map(
      zones.length === 0 ? [] : [["zones", new Map(zones.map((zone) => [zone, { timestamp: at(1), present: true }]))]],
    ),
  });
  const owner = (within?: string) => names.owner("template_variable", "name", "region", within);
  names.set("v1", variable("v1", "gb", "us"), "template_variable");
  names.set("v2", variable("v2", "au"), "template_variable");
  assert.deepEqual([owner(), owner(""), owner("us"), owner("au")], ["v2", undefined, "v1", "v2"]);
  names.set("v3", variable("v3"), "template_variable");
  assert.deepEqual([owner(), owner("")], ["v3", "v3"]);
  for (const id of ["v3", "v2"]) names.set(id, undefined, "template_variable");
  assert.equal(owner(), "v1");
  names.set("v1", undefined, "template_variable");
  assert.equal(owner(), undefined);
});

Deno.test("NameIndex assigns a contested name to the earlier timestamp", () => {
  const names = new Names();
  names.set("u1", user("u1", "ann@x", at(2)));
  names.set("u2", user("u2", "ANN@x", at(1)));
  assert.equal(names.owner("user", "email", "ann@x"), "u2");
  assert.equal(names.loses("u1"), true);
  assert.equal(names.loses("u2"), false);
});

Deno.test("NameIndex breaks a timestamp tie by the lower ID", () => {
  const names = new Names();
  names.set("u2", user("u2", "ann@x"));
  names.set("u1", user("u1", "ann@x"));
  assert.equal(names.owner("user", "email", "ann@x"), "u1");
  assert.equal(names.loses("u2"), true);
});

Deno.test("NameIndex ends a conflict when either record is renamed or deleted", () => {
  const [first, second] = [user("u1", "ann@x", at(1)), user("u2", "ann@x", at(2))];
  for (
    const [before, after] of [[second, user("u2", "bob@x", at(3))], [first, tombstone("u1")], [
      first,
      undefined,
    ]] as const
  ) {
    const names = new Names();
    names.set("u1", first);
    names.set("u2", second);
    names.set(before.id, after);
    assert.equal(names.loses("u2"), false);
    assert.equal(names.owner("user", "email", "ann@x"), before === first ? "u2" : "u1");
  }
});

Deno.test("NameIndex drops names that are no longer claimed", () => {
  const names = new Names();
  names.set("u1", user("u1", "ann@x"));
  names.set("u1", user("u1", "bob@x", at(2)));
  assert.equal(names.owner("user", "email", "ann@x"), undefined);
  assert.equal(names.owner("user", "email", "bob@x"), "u1");
});

Deno.test("NameIndex is independent of update order", () => {
  const anyUser = fc
    .tuple(fc.constantFrom("u1", "u2", "u3", "u4"), fc.constantFrom("a@x", "A@x", "b@x", ""), anyTimestamp, fc.nat(4))
    .map(([id, email, timestamp, dies]) => dies === 0 ? tombstone(id) : user(id, email, timestamp));
  fc.assert(fc.property(fc.array(anyUser, { maxLength: 20 }), (history) => {
    const names = new Names();
    const records = new Map<string, RecordState>();
    for (const record of history) {
      names.set(record.id, record);
      records.set(record.id, record);
    }
    for (const name of ["a@x", "b@x"]) assert.equal(names.owner("user", "email", name), expectedOwner(records, name));
    for (const record of records.values()) {
      const lost = uniqueNames(record).some(({ name }) => expectedOwner(records, name) !== record.id);
      assert.equal(names.loses(record.id), lost);
    }
  }));
});

function expectedOwner(records: ReadonlyMap<string, RecordState>, email: string): string | undefined {
  const normalized = normaliseName("user", "email", email);
  return [...records.values()]
    .flatMap((record) =>
      uniqueNames(record).map(({ name, timestamp }) => ({ name, order: timestamp + record.id, id: record.id }))
    )
    .filter(({ name }) => name === normalized)
    .sort((a, b) => a.order < b.order ? -1 : 1)[0]?.id;
}

Deno.test("NameIndex allows the same space name for different users", () => {
  const space = (id: string, user: string, ms: number): RecordState => {
    const register = (value: string) => ({ timestamp: at(ms), value: encodeValue(value) });
    return {
      kind: "space",
      id,
      fields: new Map([["name", register("web")], ["user_id", register(user)]]),
      sets: new Map(),
    };
  };
  const names = new Names();
  for (const state of [space("s1", "ann", 1), space("s2", "bob", 2), space("s3", "bob", 3)]) {
    names.set(state.id, state, "space");
  }
  assert.equal(names.owner("space", "name", "web", "ann"), "s1");
  assert.equal(names.owner("space", "name", "web", "bob"), "s2");
  assert.deepEqual(["s1", "s2", "s3"].map((id) => names.index.loses("space", id)), [false, false, true]);
});
