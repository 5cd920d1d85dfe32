/** Collects the history of records from this server's table and, over links, from those of the other members. */
import { z } from "zod";
import { isActive, isPrincipalStale, permissionName, type Principal, principalOf } from "../accounts/mod.ts";
import { type Clock, lineKey } from "../../base/mod.ts";
import { messagesOf, sendBytes, StreamError } from "../../channels/mod.ts";
import type { Links } from "../../cluster/links/mod.ts";
import {
  decodePastVersion,
  hasCapability,
  historyRow,
  type MemberStatus,
  type Node,
  purgedVersion,
} from "../../cluster/node/mod.ts";
import { type HistoryEntry, isLocalKind, type PastVersion, unpackRecord } from "../../cluster/records/mod.ts";
import { hasHistory, KINDS } from "../resources/mod.ts";
import { exposedEntries } from "./retention.ts";

const SERVICE = "history.find";
/** A command may query twice, and must still respond within the CLI's timeout of 10 s. */
const TIMEOUT_MS = 4_000;
/** Maximum deletions that one server lists, newest first. Older ones can still be found by name or ID. */
const DELETIONS_MAX = 1_000;
/** Stands for the contents of a version that the requester has, or did not ask for. */
const OMITTED = new Uint8Array();

/** A server whose part of the history is absent from a result. */
export const MissingHistory = z.object({ node_id: z.string(), server: z.string(), reason: z.string() });
export type MissingHistory = z.infer<typeof MissingHistory>;

const Query = z.object({
  kind: z.string(),
  /** Selects all versions of these records. Without it, the query selects deletions, and omits their contents. */
  ids: z.array(z.string()).optional(),
  /** Selects only the deletions of records with this name or ID. */
  idOrName: z.string().optional(),
});
type Query = z.infer<typeof Query>;

const FindRequest = Query.extend({ userId: z.string(), known: z.array(z.string()) });

/** The dependencies of {@link findVersions}. */
export interface SourceDeps {
  readonly node: Node;
  /** Absent if there is no network. */
  readonly links?: Pick<Links, "open">;
  readonly clock: Clock;
}

/** The distinct versions that the servers hold, unordered. */
export interface FoundVersions {
  readonly versions: readonly PastVersion[];
  readonly missing: readonly MissingHistory[];
}

/** Queries all members. The caller checks the principal's permission, and each other member checks it again. */
export async function findVersions(deps: SourceDeps, { userId }: Principal, query: Query): Promise<FoundVersions> {
  const { node, clock } = deps;
  const found = new Map<string, PastVersion>();
  const add = (version: PastVersion) => {
    const key = `${version.id}/${version.version}`, known = found.get(key);
    found.set(key, known === undefined ? version : combine(known, version));
  };
  for await (const version of localVersions(node, query, [])) add(version);
  const request = { ...query, userId, known: query.ids ? [...found.keys()] : [] };
  const members = isLocalKind(query.kind) ? [] : node.status().members.filter((one) => !one.self);
  const timeout = new AbortController();
  const cancelTimeout = clock.after(TIMEOUT_MS, () => timeout.abort("It did not respond in time"));
  const missing: MissingHistory[] = [];
  await Promise.all(members.map(async (member) => {
    try {
      for await (const version of remoteVersions(deps, member, request, timeout.signal)) add(version);
    } catch (error) {
      const reason = timeout.signal.aborted ? timeout.signal.reason : StreamError.from(error).message;
      missing.push({ node_id: member.id, server: member.metadata?.hostname || member.id, reason });
    }
  }));
  cancelTimeout();
  // A server behind a partition may still hold the plaintext of a variable that this one knows to be protected.
  const versions = [...found.values()];
  const exposed = new Set<HistoryEntry>(exposedEntries([...versions, ...await node.history.entries()], node));
  return {
    versions: versions.map((version) => exposed.has(version) && query.ids ? purgedVersion(version) : version),
    missing: missing.sort((a, b) => a.server.localeCompare(b.server)),
  };
}

/** Lets the other members query this server's history, except that of local variables. */
export function serveHistory(links: Pick<Links, "serve">, node: Node): void {
  links.serve(SERVICE, FindRequest, async (incoming) => {
    const { kind, userId, known } = incoming.request;
    const permission = Object.values(KINDS).filter(hasHistory).find(({ records }) => records[0] === kind)?.permission;
    if (permission === undefined) throw new StreamError("rejected", `It shares no history of the kind "${kind}"`);
    const user = node.get("user", userId);
    const principal = user && isActive(user) ? principalOf(node, user, { kind: "session", id: "" }) : undefined;
    if (principal?.can(permission) !== true || isPrincipalStale(node, principal)) {
      throw new StreamError("rejected", `It cannot confirm that you have the ${permissionName(permission)} permission`);
    }
    const stream = incoming.accept();
    for await (const version of localVersions(node, incoming.request, known)) {
      await sendBytes(stream, historyRow(version).value);
    }
    await stream.closeWrite();
  });
}

/** Yields this server's matches. Those in `known` have no contents, but may describe a deletion or a lost edit. */
async function* localVersions(
  node: Node,
  { kind, ids, idOrName }: Query,
  known: readonly string[],
): AsyncGenerator<PastVersion> {
  const all = await node.history.entries(), entries = all.filter((entry) => entry.kind === kind);
  if (ids === undefined) {
    const deletions = entries.filter(({ deletion, id, name }) =>
      deletion !== undefined && (idOrName === undefined || idOrName === id || lineKey(idOrName) === lineKey(name))
    ).sort((a, b) => a.replacedAt < b.replacedAt ? 1 : -1);
    for (const entry of deletions.slice(0, DELETIONS_MAX)) yield { ...entry, packed: OMITTED };
    return;
  }
  const exposed = new Set(exposedEntries(all, node)); // The pruner may not have run yet.
  for (const entry of entries.filter(({ id }) => ids.includes(id))) {
    if (known.includes(`${entry.id}/${entry.version}`)) {
      yield { ...entry, ...(exposed.has(entry) && { value: "purged" }), packed: OMITTED };
      continue;
    }
    const version = await node.history.read(entry);
    if (version !== undefined) yield exposed.has(entry) ? purgedVersion(version) : version;
  }
}

async function* remoteVersions(
  { links }: SourceDeps,
  { id, state, metadata }: MemberStatus,
  request: z.infer<typeof FindRequest>,
  signal: AbortSignal,
): AsyncGenerator<PastVersion> {
  if (metadata !== undefined && !hasCapability(metadata, "history")) {
    throw new Error(`It runs knot ${metadata.version}, which keeps no history`);
  }
  if (links === undefined || (state !== "alive" && state !== "suspect")) throw new Error("It is not reachable");
  const { stream } = await links.open(id, SERVICE, request, { signal });
  signal.addEventListener("abort", () => stream.reset());
  try {
    for await (const message of messagesOf(stream)) {
      if (message.kind !== "bytes") continue;
      const version = decodePastVersion(message.bytes);
      const isKnown = request.known.includes(`${version.id}/${version.version}`);
      if (request.ids && !isKnown) unpackRecord(version.packed); // Throws here, where the member can be named.
      yield version;
    }
  } finally {
    stream.reset();
  }
}

/** Combines two servers' copies of one version. Only one of them may know its deleter, or that it lost a merge. */
function combine(first: PastVersion, second: PastVersion): PastVersion {
  const isPurged = first.value === "plaintext" && second.value === "purged" && first.packed.length > 0;
  return {
    ...isPurged ? purgedVersion(first) : first,
    ...(second.deletion && !first.deletion?.editor && { deletion: second.deletion, replacedAt: second.replacedAt }),
    lost: first.lost ?? second.lost,
  };
}
