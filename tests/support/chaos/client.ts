import type { Random } from "../../../src/base/mod.ts";
import { COUNTERS, type Entry, type WriteHistory, type WriteOutcome } from "./write_history.ts";
import type { AtMostOnceConnection, Outcome } from "./at_most_once_connection.ts";

/** Minimum pause between a client's requests, and its random addition. */
const PAUSE_MS = { least: 5, more: 40 };
/** Number of groups that a client keeps updating. Older ones stay unchanged until the final check. */
const CURRENT_MAX = 40;
/** Percentages of creations and deletions. All other requests are updates. */
const CREATE_PERCENT = 25, DELETE_PERCENT = 8;

/** Dependencies of a client. */
export interface ClientDeps {
  /** One connection per server, with permission to manage groups. */
  readonly servers: readonly AtMostOnceConnection[];
  readonly writes: WriteHistory;
  readonly random: Random;
  /** Resolves once writes are not suspended. */
  mayWrite(): Promise<void>;
}

/** Creates, updates and deletes its own groups on random servers, and records each outcome. Requests are sequential. */
export async function runClient(name: string, deps: ClientDeps, signal: AbortSignal): Promise<void> {
  const { random } = deps;
  const current: Entry[] = [];
  for (let createdCount = 0; !signal.aborted;) {
    await deps.mayWrite();
    const server = deps.servers[random.below(deps.servers.length)];
    const draw = random.below(100);
    const entry = current.length === 0 ? undefined : current[random.below(current.length)];
    if (entry === undefined || draw < CREATE_PERCENT) {
      const fresh = await create(server, deps.writes, `${name}_${createdCount++}`);
      if (fresh.created === "acknowledged") current.push(fresh);
      if (current.length > CURRENT_MAX) current.shift();
    } else {
      if (draw < CREATE_PERCENT + DELETE_PERCENT) await remove(server, deps.writes, entry);
      else await update(server, deps.writes, entry, random);
      // Stop using a group in an unknown state, because a delayed write would look like a lost one.
      if (entry.deleted !== undefined || entry.unknownUpdate !== undefined) current.splice(current.indexOf(entry), 1);
    }
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS.least + random.below(PAUSE_MS.more)));
  }
}

async function create(server: AtMostOnceConnection, writes: WriteHistory, name: string): Promise<Entry> {
  const entry = writes.begin(name);
  const { result, body } = await send(server, { method: "POST", path: "/api/groups", sent: { name } }, {
    writes,
    entry,
  });
  writes.created(entry, result, body?.group_id);
  return entry;
}

async function update(server: AtMostOnceConnection, writes: WriteHistory, entry: Entry, random: Random): Promise<void> {
  const counter = COUNTERS[random.below(COUNTERS.length)];
  const value = entry.acknowledged[counter] + 1;
  const request = { method: "PUT", path: `/api/groups/${entry.id}`, sent: { [counter]: value } };
  const { result } = await send(server, request, { writes, entry });
  writes.updated(entry, result, counter, value);
}

async function remove(server: AtMostOnceConnection, writes: WriteHistory, entry: Entry): Promise<void> {
  const { result } = await send(server, { method: "DELETE", path: `/api/groups/${entry.id}` }, { writes, entry });
  writes.deleted(entry, result);
}

async function send(
  server: AtMostOnceConnection,
  { method, path, sent }: { method: string; path: string; sent?: Readonly<Record<string, unknown>> },
  { writes, entry }: { writes: WriteHistory; entry: Entry },
): Promise<{ result: WriteOutcome; body?: Readonly<Record<string, string>> }> {
  const startedAt = new Date().toISOString();
  const outcome = await server.request(method, path, sent);
  const result = classifyOutcome(outcome);
  const request = `${startedAt} ${method} ${server.url}${path} ${JSON.stringify(sent ?? {})}`;
  const response = outcome.kind === "responded"
    ? `${outcome.response.status} ${outcome.response.body}`
    : outcome.reason;
  writes.remember(entry, `${request}: ${result} at ${new Date().toISOString()}: ${response.slice(0, 200)}`);
  const hasBody = result === "acknowledged" && outcome.kind === "responded" && outcome.response.body !== "";
  return { result, body: hasBody ? JSON.parse(outcome.response.body) : undefined };
}

function classifyOutcome(outcome: Outcome): WriteOutcome {
  if (outcome.kind !== "responded") return outcome.kind === "not_sent" ? "rejected" : "unknown";
  const { status } = outcome.response;
  if (status === 200 || status === 201) return "acknowledged";
  // Only these statuses guarantee that nothing was saved.
  return (status >= 400 && status < 500) || status === 503 || status === 507 ? "rejected" : "unknown";
}
