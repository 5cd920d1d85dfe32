import { STALE_ACCESS_MESSAGE } from "../../model/accounts/mod.ts";
import type { Logger } from "../../base/mod.ts";
import type { Spaces } from "../../runtime/subsystem/mod.ts";
import type { Resources } from "../../model/resources/mod.ts";
import { isGone } from "../../cluster/node/mod.ts";
import { authorize, type Space, statusOf } from "../../model/spaces/mod.ts";
import { isHttps, type VirtualHosts } from "../http/mod.ts";
import { Backends, type BackendsDeps } from "./backends.ts";
import * as errors from "./errors.ts";
import { requestHeaders } from "./headers.ts";
import { type Endpoint, PortHosts } from "./hosts.ts";
import { approvePreflight, forbidEmbedding, mayBeNavigation } from "./initiator.ts";
import { presentAsLocalhost, rewriteLocalRedirect } from "./localhost.ts";
import { configOfPort } from "./port_list.ts";
import { CALLBACK_PATH, nextPathIn, PortSignIn, type PortSignInDeps, redirect, type Visitor } from "./port_sign_in.ts";
import { renderStatusPage, type StatusPage } from "./status_page.tsx";
import { namesOf, resolveTarget, type Target } from "./target.ts";

const SIGN_IN_PATH = "/.knot/sign-in";
const START_PATH = "/.knot/start";
/** code-server rewrites links to `localhost:PORT` into this path of its own proxy, which is disabled. */
const EDITOR_PORT_LINK = /^\/proxy\/([1-9]\d{0,4})(?:\/(.*))?$/;

/** Dependencies of {@link WebProxy}. */
export interface WebProxyDeps extends PortSignInDeps, BackendsDeps {
  readonly resources: Pick<Resources, "templates">;
  readonly service: Pick<Spaces["service"], "act">;
  /** `server.wildcard_domain`, or "" if the loopback default applies. */
  readonly wildcardDomain: string;
  readonly log: Logger;
}

/** A request with everything that is known about it before it is authorized. */
interface Exchange extends Visitor {
  readonly request: Request;
  readonly url: URL;
  readonly target: Target;
  readonly clientIp: string;
}

/** Creates the proxy of a server, or returns undefined if its configuration gives it no web ports. */
export function createWebProxy(
  deps: Omit<WebProxyDeps, "hosts" | "wildcardDomain">,
  { wildcardDomain, cluster }: {
    readonly wildcardDomain: string;
    readonly cluster?: { readonly advertiseAddr: string; readonly websocketAddr?: string };
  },
): WebProxy | undefined {
  const advertiseAddr = cluster?.websocketAddr || cluster?.advertiseAddr;
  const hosts = PortHosts.of({ url: deps.url, wildcardDomain, advertiseAddr });
  return hosts && new WebProxy({ ...deps, hosts, wildcardDomain });
}

/** Serves all hosts under the wildcard domain. Every request is authorized against the current records. */
export class WebProxy implements VirtualHosts {
  readonly signIn: PortSignIn;
  readonly #deps: WebProxyDeps;
  readonly #backends: Backends;
  readonly #results = new Map<string, number>();
  readonly #unsubscribe: () => void;
  #downServers: ReadonlySet<string> | undefined;

  constructor(deps: WebProxyDeps) {
    this.#unsubscribe = deps.node.onStatus(() => this.#downServers = undefined);
    this.#deps = deps;
    this.signIn = new PortSignIn(deps);
    this.#backends = new Backends(deps);
  }

  /** The pattern of this server's port hosts, such as `*.example.net`. */
  get wildcard(): string {
    return this.#deps.hosts.wildcard;
  }

  /** Open requests, and completed ones by result: `ok` or the code of a status page. */
  get stats(): { readonly active: number; readonly results: ReadonlyMap<string, number> } {
    return { active: this.#backends.active, results: this.#results };
  }

  /** Returns the URL of a space's port or editor on this server. */
  urlOf(space: Space, endpoint: Endpoint): string {
    return this.#deps.hosts.urlOf(namesOf(this.#deps.node, space), endpoint);
  }

  needsHostCookies(request: Request): boolean {
    return this.#deps.wildcardDomain !== "" && isHttps(request, this.#deps.url);
  }

  handle(request: Request, clientIp: string): Promise<Response> | undefined {
    const url = URL.parse(request.url);
    const host = url === null ? undefined : this.#deps.hosts.parse(url.hostname);
    if (url === null || host === undefined) return undefined;
    return this.#respond(request, { url, clientIp, target: resolveTarget(this.#deps.node, url.hostname, host) });
  }

  /** Ends all open requests and WebSockets. */
  close(): void {
    this.#unsubscribe();
    this.#backends.close();
  }

  async #respond(
    request: Request,
    { url, clientIp, target }: { url: URL; clientIp: string; target: Target | undefined },
  ): Promise<Response> {
    const result = target === undefined
      ? errors.NOT_FOUND
      : await this.#route({ request, url, target, clientIp, ...this.signIn.identify(request, target, clientIp) });
    const code = result instanceof Response ? "ok" : result.code;
    this.#results.set(code, (this.#results.get(code) ?? 0) + 1);
    return result instanceof Response ? result : renderStatusPage(request, result);
  }

  #route(exchange: Exchange): Response | StatusPage | Promise<Response | StatusPage> {
    const { request, url, target, principal } = exchange;
    if (url.pathname === CALLBACK_PATH) return this.signIn.complete(request, target, url);
    if (url.pathname === SIGN_IN_PATH) return this.signIn.begin(request, target, nextPathIn(url));
    const access = authorize(this.#deps.node, principal, target.space, target.action);
    if (access.kind === "unavailable") return errors.unavailable(access.reason);
    if (access.kind !== "allowed") {
      if (principal === undefined) return this.#unauthenticated(exchange);
      return access.kind === "not_found" ? errors.NOT_FOUND : errors.forbidden(access.reason);
    }
    if (url.pathname === START_PATH) return this.#start(exchange);
    const [, port, path = ""] = target.endpoint === "editor" && EDITOR_PORT_LINK.exec(url.pathname) || [];
    if (port) return redirect(this.urlOf(target.space, Number(port)) + path + url.search);
    if (statusOf(target.space) !== "running") return this.#notRunning(exchange);
    // Pooled connections pause during an outage, so a request on one would wait instead of failing.
    return this.#isDown(target.space.node_id) ? errors.hostUnreachable() : this.#forward(exchange);
  }

  #isDown(serverId: string): boolean {
    this.#downServers ??= new Set(this.#deps.node.status().members.filter(isGone).map(({ id }) => id));
    return this.#downServers.has(serverId);
  }

  #unauthenticated({ request, url, target, initiator, hasKnotBearer, suspension }: Exchange): Response | StatusPage {
    if (suspension !== undefined) return { ...errors.SIGN_IN_REQUIRED, detail: `${suspension}.` };
    if (hasKnotBearer) return errors.unavailable(STALE_ACCESS_MESSAGE);
    if (initiator === "foreign") return errors.CROSS_ORIGIN;
    const isPreflight = request.method === "OPTIONS" && request.headers.has("access-control-request-method");
    if (isPreflight && initiator === "trusted") return approvePreflight(request);
    const sentToken = /^Bearer /i.test(request.headers.get("authorization") ?? "");
    if (sentToken || !mayBeNavigation(request)) return errors.SIGN_IN_REQUIRED;
    const { status, headers } = this.signIn.begin(request, target, url.pathname + url.search);
    // For clients that do not follow redirects, such as curl.
    return new Response(`${errors.SIGN_IN_REQUIRED.title}. ${errors.SIGN_IN_REQUIRED.detail}\n`, { status, headers });
  }

  #notRunning({ url, target: { space }, principal }: Exchange): StatusPage {
    const { node } = this.#deps;
    const { nodeId, members } = node.status();
    const isReachable = space.node_id === nodeId || members.some((one) => one.id === space.node_id && !isGone(one));
    const status = statusOf(space, isReachable);
    const page = errors.notRunning(status);
    const next = new URLSearchParams({ next: url.pathname + url.search });
    if (principal === undefined) return { ...page, link: { label: "Sign in", url: `${SIGN_IN_PATH}?${next}` } };
    if (authorize(node, principal, space, "operate").kind !== "allowed") return page;
    const startAction = status === "stopped" || status === "failed" ? `${START_PATH}?${next}` : undefined;
    return { ...page, startAction, link: this.#linkTo(space) };
  }

  async #start({ request, url, target: { space }, principal, initiator }: Exchange): Promise<Response | StatusPage> {
    if (request.method !== "POST" || principal === undefined) return errors.NOT_FOUND;
    if (initiator !== "trusted") return errors.CROSS_ORIGIN;
    const isStarted = ["starting", "running"].includes(statusOf(space));
    const outcome = isStarted ? undefined : await this.#deps.service.act(principal, space.space_id, "start");
    if (outcome === undefined || outcome.kind === "updated") return redirect(nextPathIn(url));
    if (outcome.kind === "not_found") return errors.NOT_FOUND;
    const detail = "reason" in outcome ? outcome.reason : "Start it from its page in knot to see why.";
    return { status: 409, code: "start_failed", title: "Cannot start the space", detail, link: this.#linkTo(space) };
  }

  async #forward(exchange: Exchange): Promise<Response | StatusPage> {
    const { request, url, target, clientIp, principal } = exchange;
    const { hosts, log } = this.#deps;
    const { space, spaceId, endpoint } = target;
    const headers = requestHeaders(request.headers, { host: url.host, clientIp, isSecure: hosts.isSecure });
    if (exchange.hasKnotBearer) delete headers.authorization;
    const config = endpoint === "editor" ? undefined : configOfPort(this.#deps, space, endpoint);
    const usesTls = config?.protocol === "https", isLocal = config?.host_header === "localhost";
    const publicOrigin = hosts.originOf(target.hostname);
    if (isLocal) {
      presentAsLocalhost(headers, {
        publicOrigin,
        localOrigin: `${usesTls ? "https" : "http"}://localhost:${endpoint}`,
      });
    }
    try {
      const backend = await this.#backends.get(principal, target, { usesTls });
      const result = await backend?.forward(request, { path: rawPathOf(request), headers }) ?? errors.OVERLOADED;
      if (!(result instanceof Response) || result.status === 101) return result;
      if (exchange.initiator === "unknown" && config?.visibility !== "public") forbidEmbedding(result.headers);
      rewriteLocalRedirect(result.headers, (port) => {
        if (port === endpoint) return publicOrigin;
        // An application that knows its public name may mean the visitor's machine, as in a native app's OAuth flow.
        return isLocal ? new URL(this.urlOf(space, port)).origin : undefined;
      });
      return result;
    } catch (error) {
      log.debug("Web port request failed", { spaceId, endpoint, error });
      return errors.forwardingFailed(error, endpoint);
    }
  }

  #linkTo({ space_id }: Space): StatusPage["link"] {
    return { label: "Open the space in knot", url: `${this.#deps.url}/spaces/${space_id}` };
  }
}

/** Returns the path and query as the client sent them; `URL` would normalize and re-encode them. */
function rawPathOf({ url }: Request): string {
  const start = url.indexOf("/", "https://".length);
  return start < 0 ? "/" : url.slice(start);
}
