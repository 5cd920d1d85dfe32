/**
 * The revocation rule, on random histories of every replicated kind: what one server revokes stays revoked, unless
 * another server grants that same thing again. `SEED=N` reproduces a failure.
 */
import assert from "node:assert/strict";
import fc from "fast-check";
import { ACCESS_FIELDS, namesField } from "../../src/cluster/records/access_fields.ts";
import { edit } from "../../src/cluster/records/edit.ts";
import {
  applyWrite,
  isSpent,
  kindDefinition,
  mergeRecords,
  newestTimestamp,
  passwordChangeFields,
  passwordResetFields,
  recordVersion,
  repairRevocations,
  SHARED_KINDS,
  viewRecord,
} from "../../src/cluster/records/mod.ts";
import type { RecordState, Value } from "../../src/cluster/records/mod.ts";
import { timestampAfter } from "../../src/cluster/records/timestamp.ts";
import { readRegister } from "../../src/cluster/records/value.ts";
import { OPERATOR } from "../../src/model/accounts/mod.ts";
import { KINDS } from "../../src/model/resources/mod.ts";
import { MoveFields } from "../../src/model/spaces/move.ts";
import { SnapshotFields } from "../../src/model/spaces/snapshot_state.ts";
import { SpaceFields, spaceOf } from "../../src/model/spaces/space.ts";
import { VolumeFields } from "../../src/model/spaces/volume_state.ts";
import { repositoryOf } from "../../src/runtime/snapshots/repository.ts";
import { isClassified } from "../fakes/classified_fields.ts";
import { sshKey } from "../fakes/ssh_key.ts";
import { accountsFixture, PASSWORD } from "../support/in_process/accounts_fixture.ts";

const SEED = Number(Deno.env.get("SEED") ?? 44), HISTORIES = 60;

/** The values that a field takes in this test, and what a value lets someone do. */
interface Model {
  readonly values: readonly Value[];
  // deno-lint-ignore no-explicit-any
  access(value: any): string[];
  /** What a change from one value to another grants on purpose. By default, that is the access that it adds. */
  // deno-lint-ignore no-explicit-any
  gives?(before: any, after: any): string[];
  /** The value that a transfer writes. With `onlyTransfer`, no other removal counts as a revocation. */
  readonly transferred?: Value;
  readonly onlyTransfer?: true;
  /** No server with knot 0.4 is a member while the field is in use. */
  readonly needsUpgrade?: true;
}

const subsets = <T>(items: T[]): T[][] =>
  items.reduce<T[][]>((all, item) => all.flatMap((s) => [s, [...s, item]]), [[]]);
const audiences = (level: string) => ({ authenticated: ["users"], public: ["users", "anyone"] }[level] ?? []);
const widened = (before: string, after: string) =>
  audiences(after).length > audiences(before).length ? audiences(after) : [];
const LEVELS = ["private", "authenticated", "public"], SCOPES = ["read", "users", "spaces"];
const KEYS = [1, 2, 3].map(sshKey);
const HOSTS = ["a.org", "b.org", "c.org"];

/** Lifting a restriction grants only what was denied, and a first restriction grants nothing. */
const EGRESS: Model = {
  values: ["open", "open", "open", "none", ...subsets(HOSTS).slice(1)],
  access: (policy) => policy === "open" ? [...HOSTS, "others"] : HOSTS.filter((host) => policy.includes(host)),
  needsUpgrade: true,
};

/** A model of each list, written without the code under test. */
const LISTS: Record<string, Model> = {
  "template.egress": EGRESS,
  "space.egress": EGRESS,
  "role.permissions": { values: subsets([0, 1, 12]), access: (numbers) => numbers.map(String) },
  "user.ssh_public_key": {
    values: subsets(KEYS).flatMap((keys) => [keys.join("\n"), keys.map((key) => ` ${key} renamed\r\n`).join("")])
      .concat(`# ${KEYS[0]}\nrestrict ${KEYS[1]}\n${KEYS[2]}`),
    access: (text) => KEYS.filter((key) => text.split("\n").some((line: string) => line.trim().startsWith(key))),
  },
  "user.git_credential_*": {
    values: [null, ...["t1", "t2"].flatMap((token) => [true, false].map((all_spaces) => ({ token, all_spaces })))],
    access: (credential) => credential?.all_spaces ? ["all spaces"] : [],
  },
  "api_token.scopes": {
    values: subsets(SCOPES),
    access: (scopes) => scopes.length === 0 ? ["everything", ...SCOPES] : SCOPES.filter((one) => scopes.includes(one)),
    gives(before, after) {
      if (before.length === 0) return [];
      return after.length === 0 ? this.access(after) : after.filter((scope: string) => !before.includes(scope));
    },
  },
  "template.max_port_visibility": { values: LEVELS, access: audiences, gives: widened },
  "space.port_visibility": {
    values: LEVELS.flatMap((a) => LEVELS.map((b) => [["80", a], ["81", b]]))
      .map((ports) => Object.fromEntries(ports.filter(([, level]) => level !== "private"))),
    access: (ports) => Object.keys(ports).flatMap((port) => audiences(ports[port]).map((who) => `${port} ${who}`)),
    gives: (before, after) =>
      Object.keys(after).flatMap((port) => widened(before[port], after[port]).map((who) => `${port} ${who}`)),
    transferred: {},
  },
  "space.custom_fields": {
    values: ["", "t1", "t2"].flatMap((token) =>
      ["a", "b"].map((size) => [{ name: "token", value: token }, { name: "size", value: size }])
    ),
    access: ([token]) => token.value ? ["token"] : [],
    transferred: [{ name: "token", value: "" }, { name: "size", value: "a" }],
    onlyTransfer: true,
  },
  "space.repo": {
    values: ["https://git/a", "https://t1@git/a", "https://t1@git/b"],
    access: (url) => url.includes("@") ? ["token"] : [],
    transferred: "https://git/a",
    onlyTransfer: true,
  },
};
const SET: Model = { values: subsets(["a", "b", "c"]), access: (set) => set.filter((one: string) => one.length === 1) };
const VALUE: Model = { values: ["", "x", "y"], access: (value) => value === "" ? [] : [value] };

const namesIn = (names = "") => names.split(/\s+/).filter(Boolean);

/** Lists the fields of a kind that hold grants. Passwords and one-time credentials have tests of their own. */
function fieldsOf(kind: string): Array<{ name: string; model: Model; class: "list" | "set" | "value" }> {
  const { lists = {}, sets, values } = ACCESS_FIELDS[kind];
  return [
    ...Object.keys(lists).map((name) => {
      assert(LISTS[`${kind}.${name}`], `Add a model of ${kind}.${name} to this test`);
      return { name, model: LISTS[`${kind}.${name}`], class: "list" as const };
    }),
    ...namesIn(sets).map((name) => ({ name, model: SET, class: "set" as const })),
    // A space's owner changes through transfers.
    ...namesIn(values).filter((name) => `${kind}.${name}` !== "space.user_id")
      .map((name) => ({ name, model: VALUE, class: "value" as const })),
  ].map((field) => ({ ...field, name: field.name.replace("*", "1") }));
}

/** A server with its copy of one record. The third runs knot 0.4, which knows registers and sets, and no more. */
class Replica {
  /** The grants and revocations that this copy contains. */
  readonly seen = new Set<Event>();
  readonly isOld: boolean;

  constructor(readonly index: number, public state: RecordState) {
    this.isOld = index === 2;
  }

  read(name: string): Value {
    const { fields, sets } = viewRecord(this.state, "");
    return (this.isOld ? readRegister(this.state, name) : fields[name]) ??
      (this.state.fields.has(name) ? null : [...sets[name] ?? []]);
  }

  write(change: { fields?: Record<string, Value>; sets?: Record<string, string[]> }, wallMs: number): void {
    const author = { nodeId: String(this.index + 1).repeat(32), wallMs }, { kind, id } = this.state;
    if (this.isOld) {
      return void (this.state = edit(this.state, change, timestampAfter(newestTimestamp(this.state), author)!));
    }
    const result = applyWrite(this.state, { op: "update", kind, id, ...change }, author);
    assert(result.kind === "applied");
    this.state = result.state;
  }

  receive(other: Replica): void {
    this.state = mergeRecords(this.state, other.state);
    if (!this.isOld) this.state = repairRevocations(this.state);
    for (const event of other.seen) this.seen.add(event);
  }
}

interface Event {
  readonly kind: "grant" | "revocation";
  readonly field: string;
  readonly access: string;
  /** The events that its server had seen. */
  readonly after: ReadonlySet<Event>;
}

function replicasOf(kind: string, contents: object): Replica[] {
  const created = applyWrite(undefined, { op: "create", kind, id: "r", fields: {}, ...contents }, {
    nodeId: "1".repeat(32),
    wallMs: 1,
  });
  assert(created.kind === "applied");
  return [0, 1, 2].map((index) => new Replica(index, created.state));
}

/** Exchanges the copies until they are equal, as anti-entropy does. */
function heal(replicas: Replica[]): void {
  for (let round = 0; round < 3; round++) for (const to of replicas) for (const from of replicas) to.receive(from);
  assert.equal(new Set(replicas.map(({ state }) => recordVersion(state))).size, 1, "The servers converge");
}

const server = fc.nat(2);
/** Clocks are random, so any edit may be the later one. Few values make ties likely. */
const steps = fc.array(
  fc.record({ at: server, from: server, action: fc.nat(9), field: fc.nat(), value: fc.nat(), ms: fc.nat(20) }),
  { minLength: 10, maxLength: 30 },
);

for (const kind of SHARED_KINDS) {
  Deno.test(`no merge of ${kind} records undoes a revocation`, () => {
    assert(ACCESS_FIELDS[kind], `Classify the fields of "${kind}" in src/cluster/records/access_fields.ts`);
    const fields = fieldsOf(kind), lists = fields.filter((field) => field.class === "list");
    // Each list gets histories of its own, in which edits of it are frequent.
    for (const edited of [...lists.map((list) => [list]), ...fields.length > 0 ? [fields] : []]) {
      fc.assert(fc.property(fc.nat(), steps, (first, history) => checkHistory(kind, edited, first, history)), {
        seed: SEED,
        numRuns: HISTORIES,
      });
    }
  });
}

type Step = Record<"at" | "from" | "action" | "field" | "value" | "ms", number>;

function checkHistory(kind: string, fields: ReturnType<typeof fieldsOf>, first: number, history: Step[]): void {
  const pick = ({ values }: Model, index: number) => values[index % values.length];
  const contentsOf = (valueOf: (field: typeof fields[number]) => Value, more = {}) => {
    const entries = (isSet: boolean) =>
      Object.fromEntries(fields.filter((f) => (f.class === "set") === isSet).map((f) => [f.name, valueOf(f)]));
    return { fields: { ...more, ...entries(false) }, sets: entries(true) as Record<string, string[]> };
  };
  const replicas = replicasOf(kind, contentsOf(({ model }) => pick(model, first), { name: "r", user_id: "first" }));
  for (const [number, { at, from, action, field, value, ms }] of history.entries()) {
    const replica = replicas[at];
    if (action < 3) replica.receive(replicas[from]);
    else {
      const isTransfer = action === 9 && kind === "space" && !replica.isOld, target = fields[field % fields.length];
      if (replica.isOld && target.model.needsUpgrade) continue;
      const before = new Map(fields.map(({ name }) => [name, replica.read(name)])), after = new Set(replica.seen);
      // Like a form or a full PUT, each write resends all the fields that it does not change.
      const valueOf = ({ name, model }: typeof target) =>
        (isTransfer ? model.transferred : name === target.name ? pick(model, value) : undefined) ??
          (!isTransfer && name === target.name ? null : before.get(name)!);
      replica.write(contentsOf(valueOf, isTransfer ? { user_id: `owner${number}` } : {}), ms);
      for (const one of fields) {
        const { name, model } = one, had = model.access(before.get(name)), has = model.access(valueOf(one));
        assert.deepEqual(model.access(replica.read(name)), has, `A write of ${name} takes effect`);
        if (replica.isOld && one.class === "list") continue; // The rule covers the lists that 0.5 edits.
        const given = model.gives?.(before.get(name), valueOf(one)) ?? has.filter((access) => !had.includes(access));
        const revoked = model.onlyTransfer && !isTransfer ? [] : had.filter((access) => !has.includes(access));
        for (const access of given) replica.seen.add({ kind: "grant", field: name, access, after });
        for (const access of revoked) replica.seen.add({ kind: "revocation", field: name, access, after });
      }
    }
    if (!replica.isOld) assertRevoked(replica, fields);
  }
  heal(replicas);
  for (const replica of replicas) assertRevoked(replica, fields);
}

function assertRevoked(replica: Replica, fields: ReturnType<typeof fieldsOf>): void {
  const events = [...replica.seen];
  for (const { name, model } of fields) {
    for (const access of model.access(replica.read(name))) {
      const own = events.filter((event) => event.field === name && event.access === access);
      const undone = own.find(({ kind, after }) =>
        kind === "revocation" && own.every((event) => event.kind !== "grant" || after.has(event))
      );
      assert(undone === undefined, `Server ${replica.index} grants "${access}" in ${name}, which was revoked`);
    }
  }
}

Deno.test("no merge restores a password from before the last reset, or the reset's own after it was changed", () => {
  fc.assert(
    fc.property(steps, (history) => {
      const replicas = replicasOf("user", { fields: { password_hash: "first" } });
      /** The reset that each password belongs to. */
      const epochs = new Map([["first", ""]]), changed = new Set<string>();
      for (const [number, { at, from, action }] of history.entries()) {
        const replica = replicas[at], hash = `hash${number}`, user = viewRecord(replica.state, "");
        const ms = 10 * (number + 1) + [0, 25][at]; // The second server's clock is ahead.
        if (action < 4 || replica.isOld) replica.receive(replicas[from]);
        else if (action < 6) {
          replica.write({ fields: passwordResetFields(user, hash, `epoch${number}`) }, ms);
          epochs.set(hash, `epoch${number}`);
        } else {
          replica.write({ fields: passwordChangeFields(user, hash) }, ms);
          epochs.set(hash, String(user.fields.ssh_key_epoch ?? ""));
          changed.add(epochs.get(hash)!);
        }
        if (action >= 4 && !replica.isOld) assert.equal(replica.read("password_hash"), hash);
      }
      heal(replicas);
      const hash = String(replicas[2].read("password_hash")), epoch = readRegister(replicas[0].state, "ssh_key_epoch");
      assert.equal(epochs.get(hash), epoch ?? "");
      assert(!changed.has(String(epoch)) || `epoch${hash.slice(4)}` !== epoch, "The temporary password stays replaced");
    }),
    { seed: SEED, numRuns: 5 * HISTORIES },
  );
});

Deno.test("no merge makes a used one-time credential usable again", () => {
  for (const [kind, { spent }] of Object.entries(ACCESS_FIELDS)) {
    for (const field of namesIn(spent).map((name) => name.replace("*", "0"))) {
      const replicas = replicasOf(kind, { fields: { name: "r" } });
      replicas[0].write({ fields: { [field]: "code of the new secret" } }, 2);
      replicas[2].write({ fields: { [field]: "code of the old secret" } }, 3);
      heal(replicas);
      const view = viewRecord(replicas[0].state, "");
      assert(isSpent(view, field, "code of the new secret") && isSpent(view, field, "code of the old secret"));
      assert(!isSpent(view, field, "unused code"));
    }
  }
});

/** Lists `kind.field` for every field that a schema declares. */
function declaredFields(): string[] {
  const empty = viewRecord(replicasOf("space", { fields: { name: "r" } })[0].state, "");
  const spaceSchemas = [SpaceFields, MoveFields, SnapshotFields, VolumeFields].map(({ shape }) => shape);
  const declared: Array<[kind: string, fields: object]> = [
    ...Object.values(KINDS).map((
      { records, fields, inputs },
    ): [string, object] => [records[0], { ...fields, ...inputs }]),
    ...SHARED_KINDS.map((
      kind,
    ): [string, object] => [kind, Object.fromEntries(kindDefinition(kind)!.sets.map((set) => [set, []]))]),
    ["space", Object.assign({}, spaceOf({ inConflict: () => false }, empty), ...spaceSchemas)],
    ["snapshot_repository", repositoryOf(empty)],
  ];
  const neverStored = `user.password user.current_password user.no_password
    api_token.expires_after snapshot_repository.id space.space_id
    space.clone_url space.created_at_ms space.in_conflict space.version`;
  return declared.flatMap(([kind, fields]) => Object.keys(fields).map((field) => `${kind}.${field}`))
    .filter((name) => !namesField(neverStored, name));
}

/** Lists `kind.field` for what the account services store, because no schema declares their internal registers. */
async function storedFields(): Promise<string[]> {
  await using fixture = await accountsFixture({ config: { totp: { enabled: true, window: 1, issuer: "Knot" } } });
  const { users, tokens, variables, templates, gitCredentials, gitKeys } = fixture.resources;
  const id = await fixture.user("ann", { roles: [await fixture.role("r", [])] });
  await users.update(OPERATOR, id, { password: PASSWORD, groups: [await fixture.group("g")], ssh_public_key: KEYS[0] });
  const { principal } = await fixture.signIn("ann");
  const outcomes = [
    await users.update(principal, id, { password: "another password", current_password: PASSWORD }),
    await tokens.create(principal, { name: "t" }),
    await gitCredentials.set(principal, { host: "git.example.com", token: "t" }),
    await gitKeys.publicKey(id),
    await variables.create(OPERATOR, { name: "secret", value: "v", protected: true }),
    await templates.create(OPERATOR, { name: "t", platform: "manual" }),
  ];
  assert.deepEqual(outcomes.map(({ kind }) => kind), ["updated", "created", "updated", "key", "created", "created"]);
  return [...fixture.node.states.values()]
    .flatMap(({ kind, fields, sets }) => [...fields.keys(), ...sets.keys()].map((field) => `${kind}.${field}`));
}

Deno.test("every field of every replicated kind is classified once, as granting access or not", async () => {
  const wrong = [...new Set([...declaredFields(), ...await storedFields()])].filter((name) => {
    const [kind, field] = name.split(".");
    return !isClassified(kind, field);
  });
  assert.deepEqual(wrong, [], `Classify these fields in src/cluster/records/access_fields.ts: ${wrong.join(", ")}`);
});
