/**
 * Keeps a merge from widening the `egress` register of a template or space, which holds "open", "none" or a list.
 *
 * Concurrent edits of one list merge like other lists of grants: a removed entry stays removed (see `revocations.ts`).
 * That is not enough for "open", because a restriction of an open record has no entries to remove. Each server therefore
 * also keeps its last edit in a register of its own. A change from or to "open" starts a new series of edits, and
 * concurrent edits from different series allow only the entries that all of them have.
 *
 * For example, one server restricts an open template to [a, b], and another later restricts it to [b, c]. The second
 * list wins the merge, but the first edit is still there and was not replaced, so the template has [b].
 */
import type { RecordState, RecordView, Timestamp, Value } from "./record.ts";
import { parseTimestamp } from "./timestamp.ts";
import { encodeValue, readRegister } from "./value.ts";

/** The start of the names of the registers with each server's last edit. The server's ID follows. */
const EDIT_PREFIX = "egress_edit_";

type EgressEdit = {
  policy: Value;
  timestamp: Timestamp;
  /** The timestamp of the edit that started this edit's series, or "" for the list that the record was created with. */
  series: string;
  /** The timestamps of the edits that its server had seen. */
  replaces: Timestamp[];
};

/** Checks whether a record has a restriction, which a server before 0.5 would ignore. */
export function restrictsEgress(state: RecordState | undefined): boolean {
  return state !== undefined && (correctedEgress(state) ?? storedPolicy(state)) !== "open";
}

/** Checks whether a record is open because a user lifted its restriction, and not because it never had one. */
export function wasEgressLifted({ fields }: Pick<RecordView, "fields">): boolean {
  return fields.egress === "open" && Object.keys(fields).some((name) => name.startsWith(EDIT_PREFIX));
}

/** Returns the registers to write for a policy. A record that was never restricted needs none. */
export function egressRegisters(
  record: RecordView | undefined,
  policy: string | readonly string[],
): Record<string, Value> {
  if (policy === "open" && record?.fields.egress === undefined) return {};
  return { egress: typeof policy === "string" ? policy : [...policy] };
}

/** Adds the writer's register to the result of an update that changed the policy. Returns any other result itself. */
export function recordEgressEdit(
  { before, after }: { readonly before: RecordState; readonly after: RecordState },
  timestamp: Timestamp,
): RecordState {
  if (after.fields.get("egress") === before.fields.get("egress")) return after;
  const former = storedPolicy(before), policy = storedPolicy(after);
  if (former === "open" && policy === "open") return after;
  const [series = "", ...otherSeries] = new Set(currentEdits(before).map((edit) => edit.series));
  const edit: EgressEdit = {
    policy,
    timestamp,
    series: former === "open" || policy === "open" || otherSeries.length > 0 ? timestamp : series,
    replaces: editsOf(before).map((edit) => edit.timestamp),
  };
  const name = EDIT_PREFIX + parseTimestamp(timestamp).node;
  return { ...after, fields: new Map(after.fields).set(name, { timestamp, value: encodeValue(edit) }) };
}

/** Returns the policy that applies if concurrent edits make it narrower than `stored`, and otherwise undefined. */
export function correctedEgress(state: RecordState, stored: Value = storedPolicy(state)): Value | undefined {
  if (!state.fields.has("egress")) return undefined;
  const edits = currentEdits(state);
  const limits = edits.filter(({ policy, series }) =>
    policy !== "open" && (stored === "open" || series !== edits[0].series)
  ).map(({ policy }) => entriesOf(policy));
  if (limits.length === 0) return undefined;
  const entries = stored === "open" ? limits[0] : entriesOf(stored);
  const common = entries.filter((entry) => limits.every((limit) => limit.includes(entry)));
  return stored === "open" || common.length < entries.length ? common : undefined;
}

/** Returns the edits that no other edit replaces, newest first. There are several after concurrent edits. */
function currentEdits(state: RecordState): EgressEdit[] {
  const edits = editsOf(state), replaced = new Set(edits.flatMap((edit) => edit.replaces));
  return edits.filter((edit) => !replaced.has(edit.timestamp)).sort((a, b) => a.timestamp < b.timestamp ? 1 : -1);
}

function editsOf(state: RecordState): EgressEdit[] {
  return [...state.fields.keys()].filter((name) => name.startsWith(EDIT_PREFIX))
    .map((name) => ({ policy: "none", timestamp: "", series: "", replaces: [], ...Object(readRegister(state, name)) }));
}

function storedPolicy(state: RecordState): Value {
  return readRegister(state, "egress") ?? "open";
}

function entriesOf(policy: Value): readonly Value[] {
  return Array.isArray(policy) ? policy : [];
}
