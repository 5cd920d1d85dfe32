import assert from "node:assert/strict";
import { OPERATOR, Permission } from "../../../src/model/accounts/mod.ts";
import { systemClock, systemEntropy } from "../../../src/base/mod.ts";
import { fromConn } from "../../../src/channels/mod.ts";
import { ConnectError, type SpaceConnection } from "../../../src/runtime/connect/mod.ts";
import type { Value } from "../../../src/cluster/node/mod.ts";
import { createWebProxy } from "../../../src/server/proxy/mod.ts";
import { accountsFixture } from "./accounts_fixture.ts";
import { idleSpaces } from "../../fakes/idle_spaces.ts";

export const SPACE_ID = "01920000-0000-7000-8000-00000000abcd";
/** Every other port of the space leads to the application. */
export const CLOSED_PORT = 9;
/** The template declares this port as `https`. */
export const TLS_PORT = 8443;

const LOOPBACK = { hostname: "127.0.0.1", port: 0, onListen() {}, onError: () => new Response(null, { status: 500 }) };

/** Starts the web proxy and `app` on real sockets. `app` stands in for the running space "shop" of user "ana". */
export async function webProxyFixture(
  app: Deno.ServeHandler | { readonly port: number },
  tls?: Deno.TlsCertifiedKeyPem,
  options?: Parameters<typeof accountsFixture>[0],
) {
  await using stack = new AsyncDisposableStack();
  const fixture = stack.use(await accountsFixture(options));
  const { node, resources, accounts } = fixture;
  const roles = [await fixture.role("developer", [Permission.UseSpaces, Permission.UseCodeServer])];
  const user_id = await fixture.user("ana", { roles });
  await fixture.user("ben", { roles });
  const template = await resources.templates.create(OPERATOR, {
    name: "box",
    platform: "container",
    job: "image: box",
    with_code_server: true,
    max_port_visibility: "public",
    ports: [{ name: "TLS", port: TLS_PORT, protocol: "https" }],
  });
  assert.equal(template.kind, "created");
  const node_id = node.status().nodeId;
  const state = { server: node_id, request: "", phase: "running" };
  const fields = { name: "shop", user_id, template_id: template.id, node_id, state };
  await node.write([{ op: "create", kind: "space", id: SPACE_ID, fields }]);

  const appPort = "port" in app ? app.port : stack.use(Deno.serve({ ...LOOPBACK, ...tls }, app)).addr.port;
  const handle = (request: Request): Response | Promise<Response> =>
    proxy.handle(request, "192.0.2.1") ?? new Response("knot");
  const { port } = stack.use(Deno.serve(LOOPBACK, handle)).addr;
  const config = { url: `http://127.0.0.1:${port}`, wildcardDomain: "" };
  const spaces = stack.adopt(idleSpaces({ ...fixture, accounts }), (spaces) => spaces.close());
  const proxy = createWebProxy({
    ...fixture,
    ...config,
    clock: systemClock,
    entropy: systemEntropy,
    service: spaces.service,
    connector: { connect: () => Promise.resolve(connectionTo(appPort)) },
  }, config)!;
  stack.defer(() => proxy.close());
  const client = stack.use(Deno.createHttpClient({ proxy: { transport: "tcp", hostname: "127.0.0.1", port } }));
  const owned = stack.move();
  return {
    ...fixture,
    proxy,
    spaces,
    client,
    origin: (label = "ana--shop--8080") => `http://${label}.knot.localhost:${port}`,
    fetch: (url: string, init: RequestInit = {}) => fetch(url, { redirect: "manual", client, ...init }),
    updateSpace: (fields: Record<string, Value>) => node.write([{ op: "update", kind: "space", id: SPACE_ID, fields }]),
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

function connectionTo(appPort: number): SpaceConnection {
  const closing = new AbortController();
  const connection: Partial<SpaceConnection> = {
    closed: closing.signal,
    close: () => closing.abort(new ConnectError("closed", "The connection was closed")),
    async dial(address) {
      if ("port" in address && address.port === CLOSED_PORT) throw new ConnectError("connection_refused", "Refused");
      const stream = fromConn(await Deno.connect({ hostname: "127.0.0.1", port: appPort }));
      closing.signal.addEventListener("abort", () => stream.reset(closing.signal.reason));
      return stream;
    },
  };
  return connection as SpaceConnection;
}
