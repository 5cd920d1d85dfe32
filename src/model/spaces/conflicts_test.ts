import assert from "node:assert/strict";
import { type ConnectFixture, connectFixture } from "../../../tests/support/in_process/connect_fixture.ts";
import { memberOf } from "../../../tests/simulation/spaces/cluster.ts";
import type { Value } from "../../cluster/node/mod.ts";
import { OPERATOR } from "../accounts/mod.ts";
import { type Access, conflictOf, CONFLICTS, findSpace, rebuildDevContainer, retrySetup, type Space } from "./mod.ts";

type Fields = Record<string, Value>;
type Row = keyof typeof CONFLICTS;

/** The accesses that each kind of work rejects, as docs/operations.md lists them. */
const VOLUMES = "update relocate transfer move snapshot restore setup rebuild write_files";
const EXPECTED: Record<Row, string> = {
  move: `start ${VOLUMES}`,
  snapshot: "relocate transfer",
  restore: `${VOLUMES} shell sftp`,
  fork: VOLUMES,
  path_restore: `${VOLUMES} sftp`,
  setup: "setup",
  rebuild: "setup rebuild write_files sftp",
  sibling_move: "start update restore write_files",
  sibling_restore: "restore write_files sftp",
};

const MOVE = { id: "1", from: "here", to: "there" };
const WHOLE = { id: "1", action: { kind: "snapshot", snapshot_id: "a" } };
const PATH = { id: "1", action: { kind: "path", snapshot_id: "a", path: "/home", mode: "merge" } };
/** The registers of the space, or of its sibling, while each kind of work is in progress. */
const REGISTERS: Record<Row, Fields> = {
  move: { move: MOVE },
  snapshot: { snapshot_request: 1 },
  restore: { restore: WHOLE },
  fork: { restore: WHOLE, seed: { source_id: "other", subjects: [], is_recovery: false } },
  path_restore: { restore: PATH },
  setup: { setup_request: "1" },
  rebuild: { setup_request: "1", rebuild: { request: "1", no_cache: false } },
  sibling_move: { move: { ...MOVE, user_volumes: { home: "ann-home" } } },
  sibling_restore: { restore: { ...PATH, is_shared: true } },
};

const connect =
  (...args: [action: "files" | "exec" | "terminal", options?: { isWrite: boolean }]) =>
  async ({ spaces }: ConnectFixture, space: Space) =>
    (await spaces.connector.connect(OPERATOR, space, ...args)).close();

/** Attempts each access as an adapter would. */
const ATTEMPTS: Record<Access, (fixture: ConnectFixture, space: Space) => unknown> = {
  start: ({ spaces }, { space_id }) => spaces.service.act(OPERATOR, space_id, "restart"),
  stop: ({ spaces }, { space_id }) => spaces.service.act(OPERATOR, space_id, "stop"),
  update: ({ spaces }, { space_id }) => spaces.service.act(OPERATOR, space_id, "update"),
  relocate: ({ spaces }, { space_id }) => spaces.service.update(OPERATOR, space_id, { selected_node_id: "there" }),
  async transfer({ spaces, node, ben }, { space_id: id, state, wanted, details }) {
    const stopped = { wanted: { ...wanted, run: false }, state: { ...state, phase: "stopped" } };
    const fields = { ...stopped, details: { ...details, has_user_volumes: false } };
    await node.write([{ op: "update", kind: "space", id, fields }]);
    return await spaces.service.transfer(OPERATOR, id, { user_id: ben.userId });
  },
  delete: ({ spaces }, { space_id }) => spaces.service.delete(OPERATOR, space_id, { force: true }),
  move: ({ spaces }, space) => spaces.moves.request(OPERATOR, space, { zone: "gb" }),
  snapshot: ({ spaces }, space) => spaces.snapshots.requests.snapshot(OPERATOR, space),
  restore: ({ spaces }, space) => spaces.snapshots.requests.undo(OPERATOR, space),
  setup: (fixture, space) => retrySetup(fixture, OPERATOR, space),
  rebuild: (fixture, space) => rebuildDevContainer(fixture, OPERATOR, space, {}),
  read_files: connect("files", { isWrite: false }),
  write_files: connect("files", { isWrite: true }),
  shell: connect("exec"),
  sftp: ({ node }, space) => conflictOf(node, space, "sftp"), // The SSH server's tests cover its use.
};

/** Creates a running dev container space that mounts a volume of its owner, and has finished its setup. */
async function addSpace({ node, spaceId }: ConnectFixture, user_id: string, more: Fields = {}): Promise<Space> {
  const { state, setup, wanted, template_id, node_id } = findSpace(node, spaceId)!, id = crypto.randomUUID();
  const { container_id, since_ms } = state!;
  const instance = { container_id, user_id, spec_hash: "", update_available: false, directories: ["/home"], ports: [] };
  const fields = {
    name: id,
    user_id,
    template_id,
    node_id,
    wanted: { ...wanted },
    state: { ...state, has_started: true },
    details: { ...instance, has_user_volumes: true, is_runner: true },
    setup: { ...setup, start: `${container_id}@${since_ms}`, status: "succeeded" },
    ...more,
  };
  await node.write([{ op: "create", kind: "space", id, fields }]);
  return findSpace(node, id)!;
}

async function startFixture(): Promise<ConnectFixture> {
  const fixture = await connectFixture(), { node } = fixture, self = memberOf(node.status().nodeId, { self: true });
  node.setStatus({ members: [{ ...self, metadata: { ...self.metadata!, services: { snapshotStorage: "disk" } } }] });
  return fixture;
}

async function isRejected(attempt: () => unknown): Promise<boolean> {
  const outcome = await Promise.try(attempt).catch((error) =>
    error.rejection ?? (error.apiCode ? { code: error.apiCode } : Promise.reject(error))
  );
  return Object(outcome).code === "operation_conflict";
}

Deno.test("each kind of work rejects exactly the accesses that conflict with it", async () => {
  await using fixture = await startFixture();
  for (const [row, registers] of Object.entries(REGISTERS)) {
    const owner = await fixture.user(row.replace("_", "")), isSiblings = row.startsWith("sibling"), rejected = [];
    if (isSiblings) await addSpace(fixture, owner, registers);
    for (const [access, attempt] of Object.entries(ATTEMPTS)) {
      const space = await addSpace(fixture, owner, isSiblings ? {} : registers);
      if (await isRejected(() => attempt(fixture, space))) rejected.push(access);
    }
    assert.deepEqual(rejected.sort(), EXPECTED[row as Row].split(" ").sort(), row);
  }
});

Deno.test("work on another user's volume, on another server or on a space's own volume leaves other spaces alone", async () => {
  await using fixture = await startFixture();
  const { ann, ben, node } = fixture;
  await addSpace(fixture, ben.userId, REGISTERS.sibling_restore);
  await addSpace(fixture, ann.userId, { ...REGISTERS.sibling_restore, node_id: "there" });
  await addSpace(fixture, ann.userId, REGISTERS.path_restore);
  await addSpace(fixture, ann.userId, REGISTERS.move);
  assert.equal(conflictOf(node, await addSpace(fixture, ann.userId), "write_files"), undefined);
});

Deno.test("a cancellation lifts the conflicts, unless the operation has passed its commit point", async () => {
  await using fixture = await startFixture();
  const restore_state = { id: "1", phase: "restoring", reason: "" },
    cancelled = { restore: PATH, restore_cancelled: "1" };
  const conflictWith = async (fields: Fields) =>
    conflictOf(fixture.node, await addSpace(fixture, fixture.ann.userId, fields), "write_files")?.code;
  assert.equal(await conflictWith({ ...cancelled, restore_state }), undefined);
  const committed = { ...cancelled, restore_state: { ...restore_state, is_overwriting: true } };
  assert.equal(await conflictWith(committed), "operation_conflict");
});

Deno.test("a restore closes open commands and uploads within a second, and leaves downloads open", async () => {
  await using fixture = await startFixture();
  const { ann, node, clock, spaceId: id } = fixture;
  const open = [
    await fixture.connect(ann, "exec"),
    await fixture.connect(ann, "terminal"),
    await fixture.connect(ann, "files", { isWrite: true }),
    await fixture.connect(ann, "files", { isWrite: false }),
  ];
  await node.write([{ op: "update", kind: "space", id, fields: REGISTERS.restore }]);
  clock.advance(1_000);
  assert.deepEqual(open.map(({ closed }) => closed.reason?.code), ["rejected", "rejected", "rejected", undefined]);
  assert.match(open[0].closed.reason.message, /"web-shop" is being restored/);
});

Deno.test("the host rejects conflicts that an entry server has let through", async () => {
  await using fixture = await startFixture();
  const { ann: caller, node, spaces, spaceId } = fixture;
  await node.write([{ op: "update", kind: "space", id: spaceId, fields: REGISTERS.restore }]);
  await assert.rejects(spaces.connector.accept({ spaceId, caller, action: "terminal" }), /is being restored/);
  using files = await spaces.connector.accept({ spaceId, caller, action: "files" }); // As knot 0.4 sends it.
  await assert.rejects(files.writeFiles({ directory: "/", owner: "archive" }, new Blob([]).stream()), /being restored/);
  await assert.rejects(files.exec({ command: ["touch", "file"] }), /is being restored/);
});
