import { z } from "zod";
import type { AuditItem, AuditQuery, AuditService } from "../accounts/mod.ts";
import type { Clock } from "../../base/mod.ts";
import { receiveValues, sendValues, StreamError } from "../../channels/mod.ts";
import type { Links } from "../../cluster/links/mod.ts";
import type { MemberStatus, Node } from "../../cluster/node/mod.ts";

const SERVICE = "audit.find";
/** Below the CLI's response timeout of 10 s, so that an unresponsive member yields a partial result, not an error. */
const DEFAULT_TIMEOUT_MS = 8_000;

/** The logs to search: this server's, or those of all members. */
export type AuditScope = "server" | "cluster";

/** An entry and the server that recorded it. `audit_log_id` is unique only within that server. */
export interface AuditEntry extends AuditItem {
  readonly node_id: string;
  readonly server: string;
}

/** A server whose entries are absent from a result, in whole or in part. */
export interface MissingServer {
  readonly node_id: string;
  readonly server: string;
  readonly reason: string;
}

/** Matching entries, newest first, in the names of the REST API. */
export interface AuditResult<Items = readonly AuditEntry[]> {
  /** The number of matches on the servers that responded. */
  readonly count: number;
  readonly items: Items;
  readonly missing_servers: readonly MissingServer[];
}

/** The options of a search. */
export interface AuditSearch {
  readonly scope: AuditScope;
  /** How long a server may take to respond before it counts as missing. */
  readonly timeoutMs?: number;
}

/** The dependencies of an {@link AuditView}. */
export interface AuditViewDeps {
  readonly accounts: { readonly audit: LocalLog };
  readonly node: Pick<Node, "status">;
  readonly links?: Pick<Links, "open">;
  readonly clock: Clock;
}

type LocalLog = Pick<AuditService, "find">;

interface FindRequest {
  readonly query: AuditQuery;
  readonly itemsMax: number;
}

const findRequest: z.ZodType<FindRequest> = z.object({
  query: z.object({
    text: z.string(),
    actor: z.string(),
    actorType: z.string(),
    event: z.string(),
    fromMs: z.number(),
    toMs: z.number(),
    withinNewest: z.number(),
  }).partial(),
  itemsMax: z.number(),
});

/** One server's matches. */
interface Source {
  readonly origin: Pick<AuditEntry, "node_id" | "server">;
  readonly count: number;
  readonly items: AsyncIterator<AuditItem> | Iterator<AuditItem>;
  close?(): void;
}

/** A search over the audit logs of one or all servers. Callers check permissions. */
export class AuditView {
  readonly #deps: AuditViewDeps;

  constructor(deps: AuditViewDeps) {
    this.#deps = deps;
  }

  /** Returns one page of the merged logs. */
  async find(
    query: AuditQuery,
    { start, itemsMax, ...search }: AuditSearch & { start: number; itemsMax: number },
  ): Promise<AuditResult> {
    using merged = await this.#open({ query, itemsMax: start + itemsMax }, search);
    const items: AuditEntry[] = [];
    let position = 0;
    for await (const entry of merged.items) {
      if (items.length === itemsMax) break;
      if (position++ >= start) items.push(entry);
    }
    return { count: merged.count, items, missing_servers: merged.missing_servers };
  }

  /** Streams all matches. `missing_servers` grows if a server fails midway. The caller disposes of the result. */
  stream(query: AuditQuery, search: AuditSearch): Promise<AuditResult<AsyncIterable<AuditEntry>> & Disposable> {
    return this.#open({ query, itemsMax: Number.MAX_SAFE_INTEGER }, search);
  }

  async #open(
    request: FindRequest,
    { scope, timeoutMs = DEFAULT_TIMEOUT_MS }: AuditSearch,
  ): Promise<AuditResult<AsyncIterable<AuditEntry>> & Disposable> {
    const { nodeId, members } = this.#deps.node.status();
    const self = { id: nodeId, metadata: members.find(({ self }) => self)?.metadata, self: true };
    const servers = [self, ...scope === "cluster" ? members.filter(({ self }) => !self) : []];
    const timeout = new AbortController();
    const cancelTimeout = this.#deps.clock.after(timeoutMs, () => timeout.abort("The request timed out"));
    // A search of one server has no partial result to fall back on.
    if (scope === "server") cancelTimeout();
    const outcomes = await Promise.allSettled(servers.map((server) => this.#query(server, request, timeout.signal)));
    cancelTimeout();
    const sources: Source[] = [];
    const missing: MissingServer[] = [];
    for (const [index, outcome] of outcomes.entries()) {
      if (outcome.status === "fulfilled") sources.push(outcome.value);
      else if (scope === "server") throw outcome.reason;
      else missing.push({ ...originOf(servers[index]), reason: StreamError.from(outcome.reason).message });
    }
    return {
      count: sources.reduce((sum, { count }) => sum + count, 0),
      items: mergeNewestFirst(sources, missing),
      missing_servers: missing,
      [Symbol.dispose]: () => sources.forEach((source) => source.close?.()),
    };
  }

  async #query(
    server: Pick<MemberStatus, "id" | "metadata" | "self">,
    request: FindRequest,
    signal: AbortSignal,
  ): Promise<Source> {
    const { accounts, links } = this.#deps;
    const origin = originOf(server);
    if (server.self) {
      const { count, items } = await findLocally(accounts.audit, request, signal);
      return { origin, count, items: items.values() };
    }
    if (!links) throw new Error("This server has no links to other servers");
    const { stream, response } = await links.open(server.id, SERVICE, request, { signal });
    return { origin, count: Number(response), items: receiveValues<AuditItem>(stream), close: () => stream.reset() };
  }
}

/** Lets the other members search this server's log. */
export function serveAuditLog(links: Pick<Links, "serve">, audit: LocalLog): void {
  links.serve(SERVICE, findRequest, async (incoming) => {
    const cancelled = new AbortController();
    void incoming.closed.then(() => cancelled.abort());
    const { count, items } = await findLocally(audit, incoming.request, cancelled.signal);
    await sendValues(incoming.accept(count), items);
  });
}

async function findLocally(
  audit: LocalLog,
  { query, itemsMax }: FindRequest,
  signal: AbortSignal,
): ReturnType<LocalLog["find"]> {
  const found = await audit.find(query, { start: 0, itemsMax }, signal);
  signal.throwIfAborted();
  return found;
}

function originOf({ id, metadata }: Pick<MemberStatus, "id" | "metadata">): Source["origin"] {
  return { node_id: id, server: metadata?.hostname || id };
}

/** Merges sorted sources, holding one entry of each. Ties go by server ID, so every server pages identically. */
async function* mergeNewestFirst(sources: readonly Source[], missing: MissingServer[]): AsyncGenerator<AuditEntry> {
  const heads: { source: Source; entry: AuditEntry }[] = [];
  const advance = async (source: Source): Promise<void> => {
    try {
      const next = await source.items.next();
      if (!next.done) heads.push({ source, entry: { ...next.value, ...source.origin } });
    } catch (error) {
      missing.push({ ...source.origin, reason: StreamError.from(error).message });
    }
  };
  await Promise.all(sources.map(advance));
  while (heads.length > 0) {
    // An entry's ID is its time in milliseconds.
    heads.sort(({ entry: a }, { entry: b }) => a.audit_log_id - b.audit_log_id || (a.node_id < b.node_id ? -1 : 1));
    const { source, entry } = heads.pop()!;
    yield entry;
    await advance(source);
  }
}
