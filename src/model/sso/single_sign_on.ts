import {
  type Accounts,
  type Caller,
  ClusterSecret,
  createSealer,
  isSealed,
  newSecret,
  type Principal,
  type Sealer,
  type SignInOutcome,
} from "../accounts/mod.ts";
import { type Clock, directClient, isLoopback, withTimeout } from "../../base/mod.ts";
import { mixedVersionError } from "../../cluster/node/mod.ts";
import type { Attempt, Provider } from "./provider.ts";
import { Provisioning, type ProvisioningDeps } from "./provisioning.ts";
import { SsoError } from "./sso_error.ts";

/** Path that the provider redirects to. */
export const SSO_CALLBACK_PATH = "/auth/oidc/callback";
/** Time that a user has to sign in at the provider. */
export const SSO_FLOW_TTL_MS = 15 * 60_000;
/** Time that a request waits for a new server to join its cluster. */
const JOIN_WAIT_MS = 10_000;
/** The purpose of the key that encrypts flows. */
const FLOW_KEY_USE = "oidc flow";
/** Lifetime of cached provider metadata. */
const DISCOVERY_TTL_MS = 10 * 60_000;

/** Dependencies of {@link SingleSignOn}. */
export interface SingleSignOnDeps extends Omit<ProvisioningDeps, "audit" | "sealer"> {
  readonly accounts: Pick<Accounts, "audit" | "sealer" | "signIn">;
  /** `server.url`. */
  readonly url: string;
  /** Private CAs to trust for the provider, in PEM. */
  readonly caCerts: string[];
  readonly clock: Clock;
}

/** State of one flow. The browser carries it encrypted with the cluster secret, so any server can finish the flow. */
interface Flow extends Attempt {
  readonly expiresAtMs: number;
  readonly next: string;
  /** ID of the session whose user asked to link the identity. Absent for a sign-in. */
  readonly linkSessionId?: string;
}

/** A started flow: the provider's URL to redirect to, and the cookie value that the callback needs. */
export interface StartedFlow {
  readonly url: string;
  readonly state: string;
  readonly cookie: string;
}

/** Result of a finished flow. `next` is the local path to continue at. */
export type SsoResult =
  /** The authorization request must be repeated with other parameters. */
  | { readonly kind: "repeated"; readonly flow: StartedFlow }
  | { readonly kind: "linked"; readonly next: string }
  | {
    readonly kind: "signed_in";
    readonly next: string;
    readonly session: Extract<SignInOutcome, { kind: "signed_in" }>;
  };

/** The OpenID Connect authorization code flow with PKCE. */
export class SingleSignOn implements Disposable {
  /** Provider name to show to users. */
  readonly name: string;
  readonly redirectUrl: string;
  readonly #deps: SingleSignOnDeps;
  readonly #users: Provisioning;
  readonly #http: Deno.HttpClient;
  #clientSecret: string;
  #discovery: { readonly provider: Promise<Provider>; readonly expiresAtMs: number } | undefined;

  constructor(deps: SingleSignOnDeps) {
    const { config, url, caCerts, accounts } = deps;
    this.#deps = deps;
    this.#clientSecret = config.clientSecret;
    this.name = config.name;
    this.redirectUrl = config.redirectUrl || url + SSO_CALLBACK_PATH;
    this.#users = new Provisioning({ ...deps, audit: accounts.audit, sealer: accounts.sealer });
    this.#http = (isLoopback(new URL(config.issuer).hostname) ? directClient : Deno.createHttpClient)({ caCerts });
  }

  /** Waits briefly for this server to receive its cluster's records, because a browser does not repeat a redirect. */
  async whenJoined(): Promise<void> {
    const { node, clock } = this.#deps, isReady = () => node.status().readiness.kind === "ready";
    if (isReady() || !node.status().clustered) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const unsubscribe = node.onStatus(() => isReady() && resolve());
    await withTimeout(clock, JOIN_WAIT_MS, promise).finally(unsubscribe);
  }

  /** Switches to a rotated client secret, also for flows in progress. */
  useClientSecret(secret: string): void {
    if (secret === this.#clientSecret) return;
    this.#clientSecret = secret;
    this.#discovery = undefined;
    this.#deps.log.info("Loaded the new OpenID Connect client secret");
  }

  /** Starts a flow. @throws {SsoError} */
  async begin(purpose: Pick<Flow, "next" | "linkSessionId" | "omitsGroupsScope">): Promise<StartedFlow> {
    const { entropy, node } = this.#deps;
    const sealer = await this.#flowSealer();
    const flow: Flow = {
      ...purpose,
      state: newSecret(entropy),
      nonce: newSecret(entropy),
      verifier: newSecret(entropy),
      redirectUrl: this.redirectUrl,
      expiresAtMs: node.agreedWallMs() + SSO_FLOW_TTL_MS,
    };
    const url = await this.#withProvider((provider) => provider.authorizationUrl(flow));
    return { url, state: flow.state, cookie: sealer.seal(JSON.stringify(flow)) };
  }

  /** Finishes a flow that any server of the cluster began. @throws {SsoError} */
  async finish(
    { query, cookie, caller, principal }: {
      query: URLSearchParams;
      cookie: string;
      caller: Caller;
      principal: Principal | undefined;
    },
  ): Promise<SsoResult> {
    const { accounts, config } = this.#deps;
    const flow = this.#openFlow(cookie, query.get("state"));
    if (await this.#withProvider((provider) => provider.rejectsGroupsScope(query, flow))) {
      this.#deps.log.info("The identity provider rejected the groups scope; repeating the sign-in without it", {
        remedy: 'assign the scope to the client, or set server.oidc.scopes = ["profile", "email"]',
      });
      const { next, linkSessionId } = flow;
      return { kind: "repeated", flow: await this.begin({ next, linkSessionId, omitsGroupsScope: true }) };
    }
    const identity = await this.#withProvider((provider) => provider.exchange(query, flow));
    try {
      if (config.allowedGroups.length > 0 && !config.allowedGroups.some((group) => identity.groups.includes(group))) {
        throw new SsoError("rejected", "You are not in a group that may use knot. Ask an administrator for access");
      }
      if (flow.linkSessionId === undefined) {
        return {
          kind: "signed_in",
          next: flow.next,
          session: await this.#signIn(await this.#users.provision(identity), caller),
        };
      }
      if (principal?.credential.id !== flow.linkSessionId) {
        throw new SsoError("rejected", "The session that began linking has ended. Sign in and link again");
      }
      await this.#users.link(principal.userId, identity);
      return { kind: "linked", next: flow.next };
    } catch (error) {
      const properties = {
        ip: caller.ip,
        user_agent: caller.userAgent,
        subject: identity.subject,
        email: identity.email ?? "",
        provider_groups: identity.groups.join(", "),
        via: "SSO",
      };
      accounts.audit.record({
        actor: "",
        actorType: "User",
        event: "Login Failed",
        details: (error as Error).message,
        properties,
      });
      throw error;
    }
  }

  [Symbol.dispose](): void {
    this.#http.close();
  }

  async #signIn(userId: string, caller: Caller): Promise<Extract<SignInOutcome, { kind: "signed_in" }>> {
    const outcome = await this.#deps.accounts.signIn.signInVerified(userId, caller, "single sign-on");
    if (outcome.kind === "signed_in") return outcome;
    if (outcome.kind === "unavailable") throw new SsoError("unavailable", outcome.reason);
    if (outcome.kind === "rate_limited") {
      throw new SsoError("unavailable", "Too many sign-ins. Try again in a few minutes");
    }
    throw new SsoError("rejected", "Your account is deactivated. Ask an administrator to activate it");
  }

  #openFlow(cookie: string, state: string | null): Flow {
    const keys = isSealed(cookie) ? new ClusterSecret(this.#deps).acceptedKeysFor(FLOW_KEY_USE) : [];
    const json = keys.map((key) => createSealer(key.toString("hex"), this.#deps.entropy).open(cookie)).find(Boolean);
    this.#requireUpgradedMembers();
    const flow = json === undefined ? undefined : JSON.parse(json) as Flow;
    if (flow?.state === state && flow.expiresAtMs > this.#deps.node.agreedWallMs()) return flow;
    throw new SsoError(
      "rejected",
      "This sign-in has expired, or was started in another browser or tab. Start it again",
    );
  }

  async #flowSealer(): Promise<Sealer> {
    const { node, entropy } = this.#deps;
    this.#requireUpgradedMembers();
    const secret = new ClusterSecret({ node, entropy });
    await secret.ensure();
    const key = secret.keyFor(FLOW_KEY_USE);
    if (key === undefined) {
      throw new SsoError("unavailable", "This server cannot store the cluster secret. Use another server");
    }
    return createSealer(key.toString("hex"), entropy);
  }

  #requireUpgradedMembers(): void {
    const outdated = mixedVersionError(this.#deps.node.status(), "sso", "Single sign-on");
    if (outdated !== undefined) throw new SsoError("unavailable", outdated);
  }

  /** Runs a call to the provider, and maps its failures to {@link SsoError}. */
  async #withProvider<T>(call: (provider: Provider) => T | Promise<T>): Promise<T> {
    const { clock, node } = this.#deps, config = { ...this.#deps.config, clientSecret: this.#clientSecret };
    if (this.#discovery === undefined || this.#discovery.expiresAtMs < clock.monotonicMs()) {
      const options = { http: this.#http, clockSkewSeconds: Math.round((node.agreedWallMs() - clock.wallMs()) / 1000) };
      const provider = import("./provider.ts").then(({ Provider }) => Provider.discover(config, options));
      this.#discovery = { provider, expiresAtMs: clock.monotonicMs() + DISCOVERY_TTL_MS };
    }
    try {
      return await call(await this.#discovery.provider);
    } catch (cause) {
      if (cause instanceof SsoError) throw cause;
      this.#discovery = undefined;
      const message =
        `The identity provider ${config.issuer} is unreachable or misconfigured. The server's log has the cause`;
      throw new SsoError("unavailable", message, { cause });
    }
  }
}
