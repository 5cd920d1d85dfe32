import type { Hono } from "hono";
import type { AccountsConfig } from "../../../src/model/accounts/mod.ts";
import type { HostedSpaces } from "../../../src/app/hosting.ts";
import type { MemberStatus } from "../../../src/cluster/node/mod.ts";
import { systemEntropy } from "../../../src/base/mod.ts";
import { createWebProxy } from "../../../src/server/proxy/mod.ts";
import { ADMIN_ROLE_ID } from "../../../src/cluster/records/mod.ts";
import { SingleSignOn } from "../../../src/model/sso/mod.ts";
import type { OidcConfig } from "../../../src/config/mod.ts";
import { type Ui, uiRoutes } from "../../../src/server/ui/mod.ts";
import { SESSION_COOKIE } from "../../../src/server/http/mod.ts";
import { type AccountsFixture, accountsFixture } from "./accounts_fixture.ts";
import { ConnectError } from "../../../src/runtime/connect/mod.ts";
import { Links } from "../../../src/cluster/links/mod.ts";
import { FactsReader } from "../../../src/runtime/maintenance/mod.ts";
import type { MoveLinks } from "../../../src/runtime/moves/mod.ts";
import { idleSpaces } from "../../fakes/idle_spaces.ts";
import { SimulatedEngine } from "../../fakes/simulated_engine.ts";

/** The web UI on real accounts and a memory node, without a socket. */
export interface UiFixture extends AccountsFixture {
  readonly ui: Ui;
  readonly sso: SingleSignOn | undefined;
  readonly app: Hono;
  readonly spaces: HostedSpaces;
  /** Runs the spaces if `runsSpaces` is set. */
  readonly engine: SimulatedEngine;
  /** A visitor with a cookie jar; `username` signs in. */
  visitor(username?: string): Promise<Visitor>;
}

/** A simulated browser without scripts. */
export interface Visitor {
  get(path: string, headers?: Record<string, string>): Promise<Response>;
  /** Sends a form; a list sends each of its values. */
  post(
    path: string,
    fields?: Record<string, string | readonly string[]>,
    headers?: Record<string, string>,
  ): Promise<Response>;
  /** Sends a pre-encoded form. `type` defaults to URL encoding. */
  postRaw(path: string, body: string, type?: string): Promise<Response>;
  /** Sends the first form of the page at `path` as a browser would, with some fields changed. */
  submit(path: string, changes: Record<string, string | readonly string[]>): Promise<Response>;
}

/** Creates the fixture with the administrator `root`, unless the node is empty. */
export async function uiFixture(
  { config, oidc, links: otherLinks, ready = true, runsSpaces = false, url = "http://knot.example:3000", ...site }: {
    config?: Partial<AccountsConfig>;
    /** Enables single sign-on. */
    oidc?: OidcConfig;
    /** Stands in for the links to other members, which are unreachable by default. */
    links?: MoveLinks;
    /** This server has an engine, and is a member `au` of a cluster. */
    runsSpaces?: boolean;
    ready?: boolean;
    url?: string;
    version?: string;
    /** Enables the links to web ports and the browser editor. For example, `.spaces.example.com`. */
    wildcardDomain?: string;
  } = {},
): Promise<UiFixture> {
  const fixture = await accountsFixture({ config: { oidc, ...config }, ready });
  if (ready) await fixture.user("root", { roles: [ADMIN_ROLE_ID] });
  const engine = new SimulatedEngine({ clock: fixture.clock });
  const { node } = fixture;
  const links = otherLinks ?? new Links({ ...fixture, entropy: systemEntropy });
  const spaces = idleSpaces({
    ...fixture,
    links,
    accounts: fixture.accounts,
    engines: runsSpaces ? [engine] : [],
    // Other members act like knot 0.2, which has no links.
    remote: () => Promise.reject(new ConnectError("misdirected", "The space runs on another server")),
    announce(runtimes) {
      const self = memberStatus("au", { self: true, id: node.status().nodeId, roundTripMs: 0 });
      node.setStatus({ clustered: true, members: [{ ...self, metadata: { ...self.metadata!, runtimes } }] });
    },
  });
  if (runsSpaces) {
    spaces.start();
    while (spaces.drivers.available.length === 0) await Promise.resolve();
  }
  const { version = "1.2.3", wildcardDomain = "" } = site;
  const webProxy = createWebProxy({ ...fixture, ...spaces, url, entropy: systemEntropy }, { wildcardDomain });
  const sso = oidc &&
    new SingleSignOn({ ...fixture, config: oidc, url, caCerts: [], timezone: "UTC", entropy: systemEntropy });
  const serverFacts = new FactsReader({
    links,
    drivers: spaces.drivers,
    directories: { Database: "/var/lib/knot" },
    measure: () => Promise.resolve({ freeBytes: 30 * 2 ** 30, totalBytes: 80 * 2 ** 30 }),
    backups: undefined,
    clock: fixture.clock,
  });
  const ui = uiRoutes({
    serverFacts,
    forgetMember(id) {
      const { members } = node.status();
      if (members.some((member) => member.id === id && member.state !== "dead")) return "alive";
      node.setStatus({ members: members.filter((member) => member.id !== id) });
      return "forgotten";
    },
    sso,
    webProxy,
    node: fixture.node,
    accounts: fixture.accounts,
    resources: fixture.resources,
    spaces,
    cli: { executable: Deno.execPath() },
    version,
    zone: "au",
    url,
    clock: fixture.clock,
    log: fixture.log,
  });
  return {
    ...fixture,
    ui,
    sso,
    app: ui.app,
    spaces,
    engine,
    async visitor(username) {
      const cookies = new Map<string, string>();
      if (username !== undefined) cookies.set(SESSION_COOKIE, (await fixture.signIn(username)).sessionToken);
      return visitorWith(ui.app, cookies);
    },
    async [Symbol.asyncDispose]() {
      ui.close();
      sso?.[Symbol.dispose]();
      await spaces.close();
      await fixture[Symbol.asyncDispose]();
    },
  };
}

/** Encodes fields as a browser does. Deno's `FormData` takes seconds for a field with a million lines. */
function multipart(fields: NonNullable<Parameters<Visitor["post"]>[1]>): { type: string; body: string } {
  const boundary = crypto.randomUUID();
  const parts = Object.entries(fields).flatMap(([name, values]) =>
    [values].flat().map((value) =>
      `--${boundary}\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${
        String(value).split(/\r\n?|\n/).join("\r\n")
      }\r\n`
    )
  );
  return { type: `multipart/form-data; boundary=${boundary}`, body: `${parts.join("")}--${boundary}--` };
}

function visitorWith(app: Hono, cookies: Map<string, string>): Visitor {
  const send = async (path: string, init: RequestInit & { headers?: Record<string, string> }) => {
    const cookie = [...cookies].map(([name, value]) => `${name}=${value}`).join("; ");
    const response = await app.request(`http://knot.example:3000${path}`, {
      ...init,
      headers: { Host: "knot.example:3000", ...(cookie === "" ? {} : { Cookie: cookie }), ...init.headers },
    });
    for (const line of response.headers.getSetCookie()) {
      const [, name, value] = /^([^=]+)=([^;]*)/.exec(line)!;
      if (/max-age=0/i.test(line)) cookies.delete(name);
      else cookies.set(name, value);
    }
    return response;
  };
  const visitor: Visitor = {
    get: (path, headers) => send(path, { headers }),
    post(path, fields = {}, headers) {
      const { type, body } = multipart(fields);
      const defaults = { "Content-Type": type, "Sec-Fetch-Site": "same-origin" };
      return send(path, { method: "POST", body, headers: { ...defaults, ...headers } });
    },
    postRaw: (path, body, type = "application/x-www-form-urlencoded") =>
      send(path, { method: "POST", body, headers: { "Sec-Fetch-Site": "same-origin", "Content-Type": type } }),
    async submit(path, changes) {
      const html = await (await visitor.get(path)).text();
      return await visitor.post(path, { ...formFields(html), ...changes });
    },
  };
  return visitor;
}

/** Returns the fields that a browser would submit for the last form in `main`. */
export function formFields(html: string): Record<string, string[]> {
  const main = html.slice(html.indexOf("<main"));
  const form = /<form method="post"[^>]* class="(?:card|split)"[\s\S]*?<\/form>/.exec(main)?.[0] ?? "";
  const fields: Record<string, string[]> = {};
  const add = (name: string, value: string) => (fields[name] ??= []).push(plain(value));
  const controls =
    /(<textarea\b[^>]*>)(?:\r?\n)?([\s\S]*?)<\/textarea>|(<select\b[^>]*>)([\s\S]*?)<\/select>|<input\b[^>]*>/g;
  for (const [tag, area, text, select, options] of form.matchAll(controls)) {
    const name = attribute(area ?? select ?? tag, "name");
    if (name === undefined) continue;
    if (area !== undefined) add(name, text.replace(/\r\n?/g, "\n").replaceAll("\0", "\ufffd")); // HTML §13.2.5.1
    else if (select !== undefined) {
      const chosen = /<option[^>]*\sselected[^>]*>/.exec(options) ?? /<option[^>]*>/.exec(options);
      add(name, attribute(chosen?.[0] ?? "", "value") ?? "");
    } else {
      const type = attribute(tag, "type") ?? "text", value = attribute(tag, "value") ?? "";
      if (/^(checkbox|radio)$/.test(type) && !/\schecked/.test(tag)) continue;
      add(name, type === "hidden" ? value : value.replace(/[\r\n]/g, "")); // HTML §4.10.5.1.2
    }
  }
  return fields;
}

function attribute(tag: string, name: string): string | undefined {
  return new RegExp(`\\s${name}="([^"]*)"`).exec(tag)?.[1];
}

function plain(html: string): string {
  return html.replaceAll("&quot;", '"').replaceAll("&#39;", "'").replaceAll("&lt;", "<").replaceAll("&gt;", ">")
    .replaceAll("&amp;", "&");
}

/** A member of a cluster as the node reports it. */
export function memberStatus(name: string, more: Partial<MemberStatus> & { zone?: string } = {}): MemberStatus {
  const { zone = name, ...rest } = more;
  const startedAtMs = Date.UTC(2026, 0, 5, 9);
  return {
    id: `01920000-0000-7000-8000-${name.padStart(12, "0")}`,
    self: false,
    state: "alive",
    incarnation: 1,
    metadata: {
      address: `${name}.internal:3100`,
      zone,
      hostname: `knot-${name}`,
      version: "1.2.3",
      apiEndpoint: `https://${name}.example`,
      bootId: "00000000000000aa",
      startedAtMs,
      protocolMin: 1,
      protocolMax: 1,
      saidAt: 0,
      clusterId: "lineage",
      publicKey: "qQf7rY2mXw0aQ1sZ8uVbK5tLhJ3nE6cP9dGxR4oMiUk",
      clusterKeyId: "240c78ef",
    },
    lastContactMs: Date.UTC(2026, 0, 5, 11, 59, 58),
    roundTripMs: 1.25,
    records: 42,
    inSync: true,
    shortId: name.padStart(6, "0"),
    label: zone,
    problem: undefined,
    packetsBlocked: false,
    streamsBlocked: false,
    relayed: false,
    clockOffsetMs: 0,
    ...rest,
  };
}
