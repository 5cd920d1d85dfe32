import { printable, safeOrigin } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { currentConnection } from "./connection.ts";
import { hasOrigin } from "./member_cache.ts";
import { Members } from "./members.ts";
import { wasNeverSent } from "./request.ts";

/** After this long without a response, the server is verified again, so that no write is lost on a dead one. */
const RECHECK_AFTER_MS = 3_000;
/** Time for writes on a fallback server to replicate before commands return to the configured one. */
const RETURN_AFTER_MS = 60_000;
/** What a reverse proxy returns when its server is down. */
const GATEWAY_ERRORS = [502, 504];
const VERSION_HEADER = "Knot-Members";

/** A response and the server that sent it. */
export interface Reply {
  readonly response: Response;
  readonly server: string;
}

/** A request that any member can serve. */
export interface RoutedRequest {
  readonly send: (server: string, headers: Record<string, string>) => Promise<Response>;
  readonly isWrite: boolean;
}

const instances = new WeakMap<Io, Failover>();

/**
 * Returns the current connection's failover state, which all requests of a command share.
 *
 * @throws {CommandFailure} if there is no connection
 */
export function failoverOf(io: Io): Failover {
  const connection = currentConnection(io), known = instances.get(io);
  if (known?.members.connection.token === connection.token) return known;
  const failover = new Failover(io, new Members(io, connection, { isPinned: Boolean(io.env.KNOT_SERVER) }));
  instances.set(io, failover);
  return failover;
}

/** Keeps API requests on one server, for read-your-writes, and moves to another member when it is unreachable. */
export class Failover {
  readonly members: Members;
  readonly #io: Io;
  #last: { readonly server: string; readonly atMs: number } | undefined;
  #selecting: Promise<string> | undefined;

  constructor(io: Io, members: Members) {
    this.#io = io;
    this.members = members;
  }

  /** Returns the verified server for the next request. @throws {CommandFailure} if no member responds */
  async server(): Promise<string> {
    if (this.#last && this.#io.nowMs() - this.#last.atMs < RECHECK_AFTER_MS) return this.#last.server;
    return await (this.#selecting ??= this.#select().finally(() => this.#selecting = undefined));
  }

  /** Sends a request. If the server fails, a read is repeated on another member; a write only if it was never sent. */
  async send(request: RoutedRequest): Promise<Reply> {
    const server = await this.server();
    const attempt = this.#sendTo(server, request);
    const canRepeat = await attempt.then(
      ({ response }) => !request.isWrite && GATEWAY_ERRORS.includes(response.status),
      (error) => !request.isWrite || wasNeverSent(error),
    );
    const next = canRepeat ? await this.server().catch(() => server) : server;
    return await (next === server ? attempt : this.#sendTo(next, request));
  }

  /**
   * Returns the origin of one specific server, for a request that no other can serve.
   *
   * @throws {CommandFailure} if it must not receive the token
   */
  async verified(url: string): Promise<string> {
    const { members } = this, { server } = members.connection;
    if (url === server && !members.hasAlternatives) return server;
    const origin = safeOrigin(url, { from: server });
    if (origin === undefined) {
      throw new CommandFailure(printable(`Cannot use "${url}" safely from ${server}: check that server's server.url`));
    }
    if (origin === server && members.cache.read().isRemoved) {
      throw new CommandFailure(`${server} is no longer a member. Run knot connect ${members.candidates()[0]}`);
    }
    if (members.cache.read().publicKey === undefined) await members.refresh(await this.server());
    // Older servers are not listed and cannot give a proof, so only TLS can identify them.
    if (origin === server || hasOrigin(members.cache.read().members, origin)) {
      await members.verify(origin);
    } else if (!origin.startsWith("https:")) {
      throw new CommandFailure(
        `Cannot verify ${origin} without TLS: upgrade the servers, or run knot connect ${origin}`,
      );
    }
    return origin;
  }

  async #sendTo(server: string, { send, isWrite }: RoutedRequest): Promise<Reply> {
    const { version } = this.members;
    if (isWrite) this.#stayOn(server, { wroteAtMs: this.#io.nowMs() });
    const response = await send(server, version === undefined ? {} : { [VERSION_HEADER]: version }).catch((error) => {
      this.#last = undefined;
      throw error;
    });
    this.#last = GATEWAY_ERRORS.includes(response.status) ? undefined : { server, atMs: this.#io.nowMs() };
    if ((response.headers.get(VERSION_HEADER) ?? version) !== version) await this.members.refresh(server);
    return { response, server };
  }

  async #select(): Promise<string> {
    const { members } = this, candidates = members.candidates(), [previous] = candidates;
    if (!members.hasAlternatives) return previous;
    if (candidates.indexOf(members.connection.server) > 0) void this.#tryReturn();
    const { origin } = await members.race(candidates, (origin) => members.verify(origin)).catch(({ errors }) => {
      throw noServerAvailable(errors[0], candidates);
    });
    if (origin !== previous) {
      this.#io.stderr(`knot: ${previous} is unreachable; using ${origin}\n`);
      this.#stayOn(origin, { wroteAtMs: 0 });
    }
    this.#last = { server: origin, atMs: this.#io.nowMs() };
    return origin;
  }

  #stayOn(origin: string, { wroteAtMs }: { wroteAtMs: number }): void {
    const { cache, connection } = this.members;
    cache.update({ fallback: origin === connection.server ? undefined : { origin, wroteAtMs } });
  }

  /** Sends later commands to the configured server again, if it is back and has had time to receive our writes. */
  async #tryReturn(): Promise<void> {
    const { cache, connection: { server } } = this.members;
    if (!await this.members.verify(server).then(() => true, () => false)) return;
    const { fallback, members } = cache.read();
    const isPartitioned = members.find(({ origin }) => origin === server)?.isAlive === false;
    if (fallback && !isPartitioned && this.#io.nowMs() - fallback.wroteAtMs >= RETURN_AFTER_MS) {
      cache.update({ fallback: undefined });
    }
  }
}

/** Extends the error of the first server that was tried with the names of the others. */
export function noServerAvailable(error: Error, origins: readonly string[]): Error {
  if (origins.length === 1) return error;
  const lines = [error.message, `No other server is available: tried ${origins.slice(1).join(", ")}`];
  return new CommandFailure(lines, "failed", { cause: error.cause });
}
