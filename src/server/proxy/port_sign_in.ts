import { type Accounts, ClusterSecret, type Principal } from "../../model/accounts/mod.ts";
import type { Entropy } from "../../base/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { type Authorization, authorize } from "../../model/spaces/mod.ts";
import { SESSION_COOKIE } from "../http/mod.ts";
import { INVALID_TICKET } from "./errors.ts";
import type { PortHosts } from "./hosts.ts";
import { type Initiator, initiatorOf } from "./initiator.ts";
import { PortCookies } from "./port_cookies.ts";
import type { StatusPage } from "./status_page.tsx";
import { resolveTarget, type Target } from "./target.ts";

/** The page on knot's own origin that issues tickets. */
export const AUTHORIZE_PATH = "/ports/authorize";
/** The path on a port's host that redeems tickets. */
export const CALLBACK_PATH = "/.knot/callback";

/** Dependencies of {@link PortSignIn}. */
export interface PortSignInDeps {
  readonly node: Node;
  readonly accounts: Pick<Accounts, "authenticator">;
  readonly hosts: PortHosts;
  readonly entropy: Entropy;
  /** `server.url`. */
  readonly url: string;
}

/** The sender of a request to a port's host. */
export interface Visitor {
  /** Undefined without a valid credential. Cookies do not count when a foreign page sent the request. */
  readonly principal: Principal | undefined;
  readonly initiator: Initiator;
  /** The `Authorization` header holds a knot credential, which the application must not see. */
  readonly hasKnotBearer: boolean;
  /** The cause and the remedy, if that credential is suspended until its user's next single sign-on. */
  readonly suspension?: string;
}

/** Result of {@link PortSignIn.grant}. */
export type Grant = { readonly kind: "granted"; readonly url: string } | Exclude<Authorization, { kind: "allowed" }>;

/** Authenticates requests to port hosts, and runs the redirects that {@link PortCookies} describes. */
export class PortSignIn {
  readonly #deps: PortSignInDeps;
  readonly #cookies: PortCookies;

  constructor(deps: PortSignInDeps) {
    this.#deps = deps;
    this.#cookies = new PortCookies({
      secret: new ClusterSecret(deps),
      entropy: deps.entropy,
      wallMs: () => deps.node.agreedWallMs(),
      isSecure: deps.hosts.isSecure,
    });
  }

  /** Identifies the sender by a bearer token or the host's cookie. */
  identify(request: Request, target: Target, ip: string): Visitor {
    const { headers } = request;
    const { authenticator } = this.#deps.accounts;
    const byToken = (bearer: string | null | undefined) =>
      bearer ? authenticator.authenticate({ bearer, ip, userAgent: "" }) : undefined;
    const initiator = initiatorOf(request, (page) => this.#isTrustedPage(page, target));
    const bearer = /^Bearer +(.+)$/i.exec(headers.get("authorization") ?? "")?.[1];
    const byBearer = byToken(bearer);
    const principal = byBearer ?? byToken(headers.get(SESSION_COOKIE)) ??
      (initiator === "foreign" ? undefined : this.#byCookie(headers, target));
    const suspension = bearer !== undefined && byBearer === undefined
      ? authenticator.suspension({ bearer })
      : undefined;
    const hasKnotBearer = bearer !== undefined &&
      (byBearer !== undefined || authenticator.isUnverifiable({ bearer }) || suspension !== undefined);
    return { principal, initiator, hasKnotBearer, suspension };
  }

  /** Redirects from a port's host to knot. `next` is the path to return to. */
  begin(request: Request, { hostname }: Target, next: string): Response {
    const { challenge, setCookie } = this.#cookies.begin(request.headers);
    const query = new URLSearchParams({ host: hostname, challenge, next });
    return redirect(`${this.#deps.url}${AUTHORIZE_PATH}?${query}`, [setCookie]);
  }

  /** Decides a request to {@link AUTHORIZE_PATH}, and returns the URL that carries the ticket to the port's host. */
  async grant(principal: Principal, query: Readonly<Record<string, string | undefined>>): Promise<Grant> {
    const { node, hosts } = this.#deps;
    const { host = "", challenge = "", next = "/" } = query;
    const target = resolveTarget(node, host, hosts.parse(host));
    if (target === undefined) return { kind: "not_found" };
    const access = authorize(node, principal, target.space, target.action);
    if (access.kind !== "allowed") return access;
    const ticket = await this.#cookies.issueTicket(target, { sessionId: principal.credential.id, challenge });
    if (ticket === undefined) return { kind: "unavailable", reason: "The server cannot store its signing key" };
    return { kind: "granted", url: `${hosts.originOf(host)}${CALLBACK_PATH}?${new URLSearchParams({ ticket, next })}` };
  }

  /** Responds to {@link CALLBACK_PATH}. */
  complete(request: Request, target: Target, url: URL): Response | StatusPage {
    const next = nextPathIn(url);
    const cookies = this.#cookies.redeem(target, request.headers, url.searchParams.get("ticket") ?? "");
    // Another tab may have completed the sign-in and used up the nonce.
    if (cookies !== undefined || this.#byCookie(request.headers, target) !== undefined) return redirect(next, cookies);
    return { ...INVALID_TICKET, link: { label: "Try again", url: next } };
  }

  #byCookie(headers: Headers, target: Target): Principal | undefined {
    for (const cookie of this.#cookies.cookiesFor(target, headers)) {
      const id = this.#cookies.sessionIdOf(target, cookie);
      const principal = id && this.#deps.accounts.authenticator.resume({ kind: "session", id });
      if (principal) return principal;
    }
  }

  /** Application ports trust every origin of their space. The editor trusts only its own. */
  #isTrustedPage(pageUrl: string, target: Target): boolean {
    const { node, hosts } = this.#deps;
    const page = URL.parse(pageUrl);
    if (page === null || page.origin !== hosts.originOf(page.hostname)) return false;
    if (page.hostname === target.hostname) return true;
    return target.endpoint !== "editor" &&
      resolveTarget(node, page.hostname, hosts.parse(page.hostname))?.spaceId === target.spaceId;
  }
}

/** Returns a URL's `next` parameter, reduced to a path on the same host. */
export function nextPathIn(url: URL): string {
  const next = URL.parse(url.searchParams.get("next") ?? "/", url);
  return next?.origin === url.origin ? `/${next.pathname.replace(/^\/+/, "")}${next.search}` : "/";
}

/** Creates a redirect that is never cached and does not leak its URL as a referrer. */
export function redirect(location: string, cookies: readonly string[] = []): Response {
  const headers = new Headers({ location, "cache-control": "no-store", "referrer-policy": "no-referrer" });
  for (const cookie of cookies) headers.append("set-cookie", cookie);
  return new Response(null, { status: 303, headers });
}
