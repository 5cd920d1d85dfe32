import type { Api, ApiDeps } from "../../../src/server/api/mod.ts";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { ADMIN_ROLE_ID } from "../../../src/cluster/records/mod.ts";
import { type AccountsFixture, accountsFixture } from "./accounts_fixture.ts";
import { idleSpaces } from "../../fakes/idle_spaces.ts";
import { checkedApi } from "./checked_api.ts";

/** A parsed response. */
export interface TestResponse {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  // deno-lint-ignore no-explicit-any
  readonly body: any;
}

/** The API on top of the accounts fixture, without a socket. */
export interface ApiFixture extends AccountsFixture {
  readonly api: Api;
  /** Sends JSON; `as` is a session or token sent as bearer. */
  send(method: string, path: string, options?: RequestOptions): Promise<TestResponse>;
  /** Creates an admin and returns their bearer token. */
  admin(): Promise<string>;
}

export interface RequestOptions {
  readonly as?: string;
  readonly body?: unknown;
  readonly headers?: Record<string, string>;
  readonly raw?: BodyInit;
  readonly ip?: string;
}

export async function apiFixture(
  { ready, deps, config }: {
    ready?: boolean;
    deps?: Partial<ApiDeps>;
    config?: Parameters<typeof accountsFixture>[0] extends infer T
      ? NonNullable<T> extends { config?: infer C } ? C : never
      : never;
  } = {},
): Promise<ApiFixture> {
  const fixture = await accountsFixture({ ready, config });
  const { node, clock, log, accounts, resources } = fixture;
  const api = checkedApi({
    node,
    accounts,
    resources,
    spaces: idleSpaces({ node, resources, accounts, clock, log }),
    version: "1.2.3",
    zone: "au",
    url: "http://127.0.0.1:3000",
    clock,
    log,
    ...deps,
  });
  const send: ApiFixture["send"] = async (method, path, { as, body, headers = {}, raw, ip = "192.0.2.1" } = {}) => {
    const request = new Request(`http://127.0.0.1:3000${path}`, {
      method,
      headers: {
        ...(body === undefined ? {} : { "content-type": "application/json" }),
        ...(as === undefined ? {} : { authorization: `Bearer ${as}` }),
        ...headers,
      },
      body: raw ?? (body === undefined ? undefined : JSON.stringify(body)),
    });
    const response = await api.app.fetch(request, { remoteAddr: { transport: "tcp", hostname: ip, port: 1 } });
    const text = await response.text();
    let parsed: unknown;
    try {
      parsed = JSON.parse(text);
    } catch {
      parsed = undefined;
    }
    return { status: response.status, headers: response.headers, text, body: parsed };
  };
  return {
    ...fixture,
    api,
    send,
    async admin() {
      await fixture.user("root", { roles: [ADMIN_ROLE_ID] });
      return (await fixture.signIn("root")).sessionToken;
    },
    async [Symbol.asyncDispose]() {
      api.close();
      await fixture[Symbol.asyncDispose]();
    },
  };
}

export { OPERATOR };
