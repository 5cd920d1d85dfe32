import { Buffer } from "node:buffer";
import { memberProofMessage, safeOrigin, staggeredRace, systemClock } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import type { Connection } from "./connection.ts";
import { hasOrigin, type Member, MemberCache } from "./member_cache.ts";
import { bearer, RESPONSE_TIMEOUT_MS, sendRequest } from "./request.ts";
import type { ApiResponses } from "../../server/api/mod.ts";

/** The preferred server's lead over the next: enough for TCP, TLS and a request across the globe. */
const HEAD_START_MS = 1_500;
/** The delay between attempts on the remaining servers. */
const STAGGER_MS = 250;
/** Bounds the cache file. */
const MAX_REMEMBERED_HOSTS = 100;

/** The servers of a connection's cluster: discovers them, verifies them and finds one that responds. */
export class Members {
  readonly connection: Connection;
  readonly cache: MemberCache;
  readonly #io: Io;
  readonly #isPinned: boolean;
  /** A member reports a new key. The only server that still has the known one may be stolen, so no proof counts. */
  #isKeyInDoubt = false;

  /** A pinned connection has no candidate but its own server, and saves nothing. */
  constructor(io: Io, connection: Connection, { isPinned }: { isPinned: boolean }) {
    this.#io = io;
    this.#isPinned = isPinned;
    this.connection = connection;
    this.cache = new MemberCache(io, { server: connection.server, isPersistent: !isPinned });
  }

  /** The version of the known member list, or undefined if the connection is pinned. */
  get version(): string | undefined {
    return this.#isPinned ? undefined : this.cache.read().version ?? "none";
  }

  /** Lists the origins to try: the one in use, the configured one, then the others with live ones first. */
  candidates(): string[] {
    const { server } = this.connection;
    if (this.#isPinned) return [server];
    const { members, fallback, isRemoved } = this.cache.read();
    const origins = members.toSorted((a, b) => Number(b.isAlive) - Number(a.isAlive)).map(({ origin }) => origin);
    const inUse = origins.filter((origin) => origin === fallback?.origin);
    return [...new Set([...inUse, ...isRemoved && origins.length > 0 ? [] : [server], ...origins])];
  }

  /** Whether there is any candidate besides the configured server. If not, requests need no check. */
  get hasAlternatives(): boolean {
    return this.candidates().some((origin) => origin !== this.connection.server);
  }

  /** Fetches the member list, and the host of `space`, from a verified server. On failure the known list remains. */
  async refresh(from: string, { space }: { space?: string } = {}): Promise<void> {
    const { server, token } = this.connection;
    const query = space === undefined ? "" : `?${new URLSearchParams({ space })}`;
    const list: ApiResponses["GET /api/members"] | undefined = await this.#get(from, `/api/members${query}`, {
      Authorization: bearer(token),
    })
      .then((response) => response.json()).catch(() => undefined);
    if (!Array.isArray(list?.members)) return;
    const members = list.members.flatMap(({ node_id, url, alive }): Member[] => {
      const origin = safeOrigin(url, { from: server });
      return origin === undefined ? [] : [{ id: node_id, origin, isAlive: alive }];
    });
    const { hosts, reachable, members: before, isRemoved, publicKey } = this.cache.read();
    const isListed = (origin: string) => origin === server || hasOrigin(members, origin);
    const host = space !== undefined && list.host_id !== undefined ? [{ space, id: list.host_id }] : [];
    this.#isKeyInDoubt &&= list.public_key === publicKey;
    this.cache.update({
      members,
      version: list.version,
      cluster: list.cluster,
      publicKey: list.public_key,
      isRemoved: from !== server && !hasOrigin(members, server) && (isRemoved || hasOrigin(before, server)),
      ...from === server && { zone: list.zone },
      reachable: Object.fromEntries(Object.entries(reachable).filter(([origin]) => isListed(origin))),
      hosts: [...host, ...hosts.filter((known) => known.space !== space)].slice(0, MAX_REMEMBERED_HOSTS),
    });
  }

  /**
   * Checks, without sending the token, that a server responds and belongs to the cluster.
   *
   * @throws {CommandFailure} otherwise
   */
  async verify(origin: string): Promise<void> {
    const nonce = crypto.randomUUID();
    const response = await this.#get(origin, `/api/members/proof?nonce=${nonce}`);
    if (response.status >= 500) {
      throw new CommandFailure(`${origin} is unavailable (status ${response.status})`, "failed", { cause: response });
    }
    if (!this.#isTrusted(origin) && !await this.#isValidProof(response, { nonce, origin })) {
      throw new CommandFailure(
        `${origin} did not prove that it belongs to your cluster, so the token was not sent. If the cluster was ` +
          `restored or its key was replaced, run knot connect ${this.connection.server}`,
      );
    }
    this.#setReachable(origin, true);
  }

  /** Checks whether a connection can skip {@link verify}: TLS identifies a server that passed it last time. */
  isVerified(origin: string): boolean {
    const wasReachable = this.cache.read().reachable[origin];
    return this.#isTrusted(origin) ? wasReachable !== false : wasReachable === true && origin.startsWith("https:");
  }

  /**
   * Runs `connect` on the origins in order until one succeeds. A server that failed last time delays no other. If
   * `isUrgent`, the first server's lead is too short to tell whether it is reachable.
   *
   * @throws {AggregateError} if all fail
   */
  async race<T>(
    origins: readonly string[],
    connect: (origin: string, signal: AbortSignal) => Promise<T>,
    { isUrgent = false }: { isUrgent?: boolean } = {},
  ): Promise<{ origin: string; value: T }> {
    const { reachable } = this.cache.read();
    const preferred = isUrgent ? undefined : origins.find((origin) => reachable[origin] !== false);
    const attempts = origins.map((origin) => ({
      run: (signal: AbortSignal) => connect(origin, signal),
      headStartMs: reachable[origin] === false ? 0 : origin === preferred ? HEAD_START_MS : STAGGER_MS,
    }));
    const { index, value } = await staggeredRace(systemClock, attempts);
    // Only a server that lost despite a head start is at fault.
    const losers = isUrgent ? [] : origins.slice(0, index);
    for (const origin of losers) if (reachable[origin] !== false) this.#setReachable(origin, false);
    return { origin: origins[index], value };
  }

  /** The configured server needs no proof over TLS, and can give none under an alias such as a load balancer. */
  #isTrusted(origin: string): boolean {
    const { members, isRemoved } = this.cache.read();
    if (origin !== this.connection.server || isRemoved) return false;
    return origin.startsWith("https:") || !hasOrigin(members, origin);
  }

  async #isValidProof(response: Response, challenge: { nonce: string; origin: string }): Promise<boolean> {
    try {
      const { cluster, publicKey = "" } = this.cache.read();
      const proof: ApiResponses["GET /api/members/proof"] = await response.json();
      this.#isKeyInDoubt ||= proof.cluster === cluster && proof.public_key !== publicKey;
      const key = await crypto.subtle.importKey("raw", Buffer.from(publicKey, "base64url"), "Ed25519", false, [
        "verify",
      ]);
      const signature = Buffer.from(proof.signature, "base64url");
      return await crypto.subtle.verify("Ed25519", key, signature, memberProofMessage(challenge)) &&
        !this.#isKeyInDoubt;
    } catch {
      return false; // Not a proof at all.
    }
  }

  #setReachable(origin: string, isReachable: boolean): void {
    this.cache.update({ reachable: { ...this.cache.read().reachable, [origin]: isReachable } });
  }

  #get(origin: string, path: string, headers: Record<string, string> = {}): Promise<Response> {
    const { ca } = this.connection;
    return sendRequest(this.#io, origin, () =>
      this.#io.fetch(`${origin}${path}`, {
        method: "GET",
        headers: { Accept: "application/json", ...headers },
        caCerts: ca === undefined ? [] : [ca],
        timeoutMs: RESPONSE_TIMEOUT_MS,
      }));
  }
}
