import { Buffer } from "node:buffer";
import { createHash, createHmac, timingSafeEqual } from "node:crypto";
import type { ClusterSecret } from "../../model/accounts/mod.ts";
import { BoundedMap, type Entropy } from "../../base/mod.ts";
import type { Endpoint } from "./hosts.ts";

const TICKET_TTL_MS = 30_000;
const NONCE_BYTES = 16;
/** Long enough to type a password and a one-time code. */
const NONCE_MAX_AGE_S = 1_800;
/** Keeps cookies of spaces that are no longer used from piling up. Renewal is an invisible redirect. */
const COOKIE_MAX_AGE_S = 7 * 86_400;
/** A page can plant further cookies under the same name. This bounds the signatures checked per request. */
const CANDIDATES_MAX = 4;
/** An evicted cookie is simply verified again. */
const VERIFIED_MAX = 10_000;

/** The host that a ticket or cookie is for. */
export interface Audience {
  readonly hostname: string;
  readonly domain: string;
  readonly spaceId: string;
  readonly endpoint: Endpoint;
}

/** Dependencies of {@link PortCookies}. */
export interface PortCookiesDeps {
  readonly secret: Pick<ClusterSecret, "keyFor" | "ensure">;
  readonly entropy: Entropy;
  readonly wallMs: () => number;
  readonly isSecure: boolean;
}

/**
 * Carries a sign-in session over to a port's host without exposing the session token there.
 *
 * 1. The port's host sets a nonce cookie and redirects to knot with the nonce's hash, the challenge.
 * 2. knot redirects back with a ticket that is bound to the host and the challenge.
 * 3. The port's host exchanges the ticket for a cookie that holds the session's ID, signed for this space.
 *
 * No step stores anything, so each can run on a different server.
 */
export class PortCookies {
  readonly #deps: PortCookiesDeps;
  readonly #nonceName: string;
  /** Session IDs of cookies whose signature has been checked, which saves two HMACs per request. */
  readonly #verified = new BoundedMap<string, string>(VERIFIED_MAX);

  constructor(deps: PortCookiesDeps) {
    this.#deps = deps;
    this.#nonceName = `${deps.isSecure ? "__Host-" : ""}__KNOT_NONCE`;
  }

  /** Starts a sign-in. An existing nonce is kept, so that several tabs can sign in concurrently. */
  begin(headers: Headers): { readonly challenge: string; readonly setCookie: string } {
    const [nonce = Buffer.from(this.#deps.entropy(NONCE_BYTES)).toString("hex")] = cookies(headers, this.#nonceName);
    return { challenge: challengeOf(nonce), setCookie: this.#cookie(this.#nonceName, nonce, NONCE_MAX_AGE_S) };
  }

  /** Issues a ticket, or returns undefined if the cluster has no signing secret yet and cannot store one. */
  async issueTicket(audience: Audience, grant: { sessionId: string; challenge: string }): Promise<string | undefined> {
    await this.#deps.secret.ensure();
    const expiresAtMs = Math.round(this.#deps.wallMs() + TICKET_TTL_MS);
    return this.#sign(`${grant.sessionId}.${expiresAtMs}`, ticketContext(audience, grant.challenge));
  }

  /** Returns the `Set-Cookie` values that complete a sign-in, or undefined if the ticket is invalid or expired. */
  redeem(audience: Audience, headers: Headers, ticket: string): string[] | undefined {
    for (const nonce of cookies(headers, this.#nonceName)) {
      const payload = this.#verify(ticket, ticketContext(audience, challengeOf(nonce)));
      const [sessionId, expiresAtMs] = payload?.split(".") ?? [];
      if (!(Number(expiresAtMs) > this.#deps.wallMs())) continue;
      const value = this.#sign(sessionId, cookieContext(audience))!;
      const domain = spansPorts(audience) ? `; Domain=${audience.domain}` : "";
      return [
        this.#cookie(this.#cookieName(audience), value, COOKIE_MAX_AGE_S) + domain,
        this.#cookie(this.#nonceName, "", 0),
      ];
    }
  }

  /** Returns the unverified values of the request's sign-in cookie for `audience`. */
  cookiesFor(audience: Audience, headers: Headers): string[] {
    return cookies(headers, this.#cookieName(audience));
  }

  /** Returns the session ID in a correctly signed cookie. The caller checks that the session is still open. */
  sessionIdOf(audience: Audience, cookie: string): string | undefined {
    const context = cookieContext(audience);
    const key = `${context} ${cookie}`;
    const sessionId = this.#verified.get(key) ?? this.#verify(cookie, context);
    if (sessionId !== undefined) this.#verified.set(key, sessionId);
    return sessionId;
  }

  #cookieName(audience: Audience): string {
    const prefix = !this.#deps.isSecure ? "" : spansPorts(audience) ? "__Secure-" : "__Host-";
    return `${prefix}__KNOT_${audience.endpoint === "editor" ? "EDITOR" : `PORTS_${audience.spaceId.slice(-12)}`}`;
  }

  #cookie(name: string, value: string, maxAgeSeconds: number): string {
    const secure = this.#deps.isSecure ? "; Secure" : "";
    return `${name}=${value}; Path=/; Max-Age=${maxAgeSeconds}; HttpOnly; SameSite=Lax${secure}`;
  }

  #sign(payload: string, context: readonly string[]): string | undefined {
    const key = this.#deps.secret.keyFor("web ports");
    if (key === undefined) return undefined;
    return `${payload}.${createHmac("sha256", key).update(JSON.stringify([payload, ...context])).digest("base64url")}`;
  }

  #verify(signed: string, context: readonly string[]): string | undefined {
    const payload = signed.slice(0, signed.lastIndexOf("."));
    const expected = this.#sign(payload, context);
    if (expected === undefined || Buffer.byteLength(expected) !== Buffer.byteLength(signed)) return undefined;
    return timingSafeEqual(Buffer.from(expected), Buffer.from(signed)) ? payload : undefined;
  }
}

/** Whether one cookie serves all application ports. Browsers reject cookies for a top-level domain such as localhost. */
function spansPorts({ endpoint, domain }: Audience): boolean {
  return endpoint !== "editor" && domain.includes(".");
}

function ticketContext({ hostname, spaceId }: Audience, challenge: string): string[] {
  return ["ticket", hostname, spaceId, challenge];
}

function cookieContext({ endpoint, spaceId }: Audience): string[] {
  return [endpoint === "editor" ? "editor" : "ports", spaceId];
}

function challengeOf(nonce: string): string {
  return createHash("sha256").update(nonce).digest("base64url");
}

/** Returns every value of a cookie, where cookie libraries return only the first. */
function cookies(headers: Headers, name: string): string[] {
  const prefix = `${name}=`;
  return (headers.get("cookie")?.split(/; */) ?? [])
    .filter((pair) => pair.startsWith(prefix) && pair !== prefix)
    .slice(0, CANDIDATES_MAX)
    .map((pair) => pair.slice(prefix.length));
}
