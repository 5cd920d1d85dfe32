import { Permission, type Principal } from "../../../model/accounts/mod.ts";
import type { RecordChange } from "../../../cluster/node/mod.ts";
import { apiPath, type Collection } from "../../../model/resources/mod.ts";
import { ApiError } from "../response/api_error.ts";
import { EventStream } from "../response/event_stream.ts";
import { type AuthMiddleware, credentialsOf } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { route } from "../route.ts";

/** Maximum streams per server. Each costs a socket and a few kilobytes. */
const STREAMS_MAX = 1_000;
/** Maximum streams per user, typically one per browser tab. */
const STREAMS_OF_USER_MAX = 20;
/** Batching window for changes. */
const BATCH_MS = 50;
/** Maximum records per batch. On overflow the stream closes and the client must refetch. */
const BATCH_RECORDS_MAX = 1_000;
/** Shorter than the 60 s after which common proxies close a quiet connection. */
const KEEP_ALIVE_MS = 15_000;

/** `GET /api/events`: streams `{type, payload: {id}}` events, such as `users:changed`, for visible records. */
export function eventRoutes(deps: ApiDeps, auth: AuthMiddleware, closing: DisposableStack) {
  const streams = new Map<EventStream, string>();
  closing.defer(() => [...streams.keys()].forEach((stream) => stream.close()));
  return [route("GET /api/events", {
    access: auth.signedIn(),
    summary: "Stream change events",
    media: "text/event-stream",
  }, async (c) => {
    const { principal } = c.var;
    const own = [...streams.values()].filter((userId) => userId === principal.userId).length;
    if (streams.size >= STREAMS_MAX || own >= STREAMS_OF_USER_MAX) {
      throw new ApiError(503, "overloaded", "Too many event streams are open", { retryAfterSeconds: 10 });
    }
    const credentials = credentialsOf(c);
    const feed = new Feed(
      deps,
      () => deps.accounts.authenticator.authenticate(credentials),
      (stream) => streams.delete(stream),
    );
    streams.set(feed.stream, principal.userId);
    await feed.start(principal);
    c.header("Content-Type", "text/event-stream; charset=utf-8");
    c.header("X-Accel-Buffering", "no"); // Disable nginx response buffering.
    return c.body(feed.stream.body);
  })];
}

/** One client's event subscription. Re-authenticates for each batch, because permissions may change. */
class Feed {
  readonly stream: EventStream;
  readonly #deps: ApiDeps;
  readonly #principal: () => Principal | undefined;
  readonly #stops: Array<() => void> = [];
  /** Collections by record kind. Per-user resources produce no events. */
  readonly #collections: ReadonlyMap<string, Collection>;
  /** Records that were visible to the client, so it can be notified when they disappear. */
  readonly #seen = new Set<string>();
  /** Owner of each space that was visible to the client. */
  readonly #seenSpaces = new Map<string, string>();
  readonly #batch = new Map<string, RecordChange>();
  #statusChanged = false;
  #cancelFlush: (() => void) | undefined;
  #cancelKeepAlive: (() => void) | undefined;

  constructor(deps: ApiDeps, principal: () => Principal | undefined, onClose: (stream: EventStream) => void) {
    this.#deps = deps;
    this.#principal = principal;
    const shared = deps.resources.all.filter(({ kind }) => kind.permission !== undefined);
    this.#collections = new Map(shared.flatMap((one) => one.kind.records.map((record) => [record, one])));
    this.stream = new EventStream(() => {
      for (const stop of this.#stops) stop();
      this.#cancelFlush?.();
      this.#cancelKeepAlive?.();
      onClose(this.stream);
    });
  }

  async start(principal: Principal): Promise<void> {
    const readByAll = [...this.#collections.values()].filter(({ kind }) => kind.readFor === "everybody");
    for (const one of readByAll) for (const { id } of await one.list(principal)) this.#seen.add(id);
    for (const space of this.#deps.spaces.service.list(principal)) {
      this.#seenSpaces.set(space.space_id, space.user_id);
    }
    this.stream.send("connected", { status: "ok" });
    this.#stops.push(
      this.#deps.node.onChange((change) => {
        if (!this.#collections.has(change.kind) && change.kind !== "space") return;
        this.#batch.set(`${change.kind}:${change.id}`, change);
        if (this.#batch.size > BATCH_RECORDS_MAX) this.stream.close();
        else this.#schedule();
      }),
      this.#deps.node.onStatus(() => {
        this.#statusChanged = true;
        this.#schedule();
      }),
    );
    this.#keepAlive();
  }

  #schedule(): void {
    this.#cancelFlush ??= this.#deps.clock.after(BATCH_MS, () => this.#guarded(() => this.#flush()));
  }

  #flush(): void {
    this.#cancelFlush = undefined;
    const principal = this.#reauthenticate();
    if (!principal) return;
    const changes = [...this.#batch.values()];
    this.#batch.clear();
    for (const change of changes) {
      const event = change.kind === "space" ? this.#ofSpace(change, principal) : this.#ofRecord(change, principal);
      if (event) this.stream.send("message", event);
    }
    if (this.#statusChanged && principal.can(Permission.ViewClusterInfo)) {
      this.stream.send("message", { type: "cluster-info:changed", payload: { id: "" } });
    }
    this.#statusChanged = false;
  }

  /** Returns the event for a change, or undefined if the client may not see it. */
  #ofRecord({ kind, id, change }: RecordChange, principal: Principal) {
    const collection = this.#collections.get(kind)!;
    const { permission = 0, readFor } = collection.kind;
    const logged = (action: string) => ({ type: `${apiPath(collection.kind)}:${action}`, payload: { id } });
    if (readFor !== "everybody") {
      const isAllowed = principal.can(permission) || (readFor === "self" && id === principal.userId);
      return isAllowed ? logged(change) : undefined;
    }
    const isVisible = collection.get(principal, id) !== undefined;
    const wasVisible = this.#seen.delete(id);
    if (isVisible) this.#seen.add(id);
    return isVisible ? logged("changed") : wasVisible ? logged("deleted") : undefined;
  }

  #ofSpace({ id }: RecordChange, principal: Principal) {
    const space = this.#deps.spaces.service.get(principal, id);
    const user_id = space?.user_id ?? this.#seenSpaces.get(id);
    if (user_id === undefined) return undefined;
    if (space === undefined) this.#seenSpaces.delete(id);
    else this.#seenSpaces.set(id, user_id);
    return { type: space === undefined ? "space:deleted" : "space:changed", payload: { id, user_id } };
  }

  #keepAlive(): void {
    this.#cancelKeepAlive = this.#deps.clock.after(KEEP_ALIVE_MS, () =>
      this.#guarded(() => {
        if (!this.#reauthenticate()) return;
        this.stream.keepAlive();
        this.#keepAlive();
      }));
  }

  /** Runs a timer callback so that an exception closes the stream instead of crashing the server. */
  #guarded(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#deps.log.error("Event stream failed", { error: String(error) });
      this.stream.close();
    }
  }

  /** Re-authenticates the client. On failure, notifies it and closes the stream. */
  #reauthenticate(): Principal | undefined {
    const principal = this.#principal();
    if (principal) return principal;
    this.stream.send("message", { type: "auth:required" });
    this.stream.close();
    return undefined;
  }
}
