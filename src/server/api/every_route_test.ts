import assert from "node:assert/strict";
import { memberStatus } from "../../../tests/support/in_process/ui_fixture.ts";
import { Packr } from "msgpackr";
import { type ApiFixture, apiFixture } from "../../../tests/support/in_process/api_fixture.ts";
import { PASSWORD } from "../../../tests/support/in_process/accounts_fixture.ts";
import { OPERATOR } from "../../model/accounts/mod.ts";
import { History } from "../../model/history/mod.ts";
import { apiPath } from "../../model/resources/mod.ts";
import { MESSAGE_PACK } from "./request/message_pack.ts";
import { accessOf } from "./mod.ts";

const packr = new Packr({ useRecords: false });

/** The non-empty request bodies by route. `NAME` is replaced with a unique name. */
const BODIES: Readonly<Record<string, unknown>> = {
  "POST /api/auth": { email: "root@example.com", password: PASSWORD },
  "POST /api/auth/web": { email: "root@example.com", password: PASSWORD },
  "PUT /api/users/whoami/ssh-public-key": { ssh_public_key: "" },
  "PUT /api/users/whoami/ssh-private-key": { ssh_private_key: "" },
  "POST /api/users/whoami/git-credentials": { host: "git.test", token: "secret" },
  "POST /api/users/whoami/secrets": { name: "NAME", value: "secret", all_spaces: true },
  "PUT /api/users/preferences/nav": { starred: ["/users"] },
  "POST /api/users": { username: "NAME", email: "NAME@example.com", password: PASSWORD },
  "POST /api/groups": { name: "NAME" },
  "POST /api/roles": { name: "NAME" },
  "POST /api/templates": { name: "NAME", platform: "manual" },
  "POST /api/templates/validate": { platform: "docker", job: "image: a" },
  "POST /api/templates/import": "name: NAME\nplatform: manual\n",
  "POST /api/templatevars": { name: "NAME" },
  "POST /api/tokens": { name: "NAME" },
};
/** Tested elsewhere: setup has already run, and streams do not end. */
const ELSEWHERE = ["POST /api/setup", "GET /api/events"];
/** Routes that accept any body and report on it. */
const LENIENT_ROUTES = ["POST /api/users/:id/reset-totp", "POST /api/templates/validate"];

/** Space operations need an engine, and are covered by `tests/engines`. */
const isForEngines = (path: string) => /^\/((api|proxy)\/(spaces|volumes)|logs|space-io)/.test(path);

function collectionAt({ resources }: ApiFixture, path: string) {
  return resources.all.find(({ kind }) => path.startsWith(`/api/${apiPath(kind)}/`))!;
}

async function currentVersion(fixture: ApiFixture, path: string, id: string): Promise<string> {
  const history = await new History(fixture, collectionAt(fixture, path)).list(OPERATOR, id, { limit: 1 });
  assert.ok(history.kind === "done");
  return history.value.events[0].version!;
}

/** Creates the record that a path refers to if it is missing, and returns its ID or name. */
async function idIn(fixture: ApiFixture, path: string, by: "id" | "name"): Promise<string> {
  const { users, templates, tokens } = fixture.resources;
  const { principal } = await fixture.signIn("root");
  fixture.clock.advance(120_000); // Stays within the rate limit for new sessions.
  const name = `old${by}`;
  if (path.includes("/git-credentials/")) {
    await fixture.resources.gitCredentials.set(principal, { host: name, token: "secret" });
    return name;
  }
  if (path.includes("/secrets/")) {
    await fixture.resources.personalSecrets.set(principal, { name, value: "secret", all_spaces: true });
    return name;
  }
  if (path.endsWith("/undelete") && !isForEngines(path)) {
    const collection = collectionAt(fixture, path), unique = `${name}${fixture.clock.wallMs()}`;
    await collection.create(OPERATOR, { name: unique, platform: "manual" });
    const id = collection.idOf(unique)!;
    await collection.delete(OPERATOR, id);
    return by === "name" ? unique : id;
  }
  switch (isForEngines(path) ? "spaces" : path.split("/")[2]) {
    case "sessions":
      return fixture.accounts.sessions.list(principal)[0].session_id;
    case "spaces": {
      await templates.create(OPERATOR, { name: "open", platform: "manual", with_terminal: true, with_ssh: true });
      const fields = { name, user_id: principal.userId, template_id: templates.idOf("open")! };
      const id = fixture.node.findByName("space", "name", name, principal.userId)?.id ?? crypto.randomUUID();
      await fixture.node.write([{ op: "create", kind: "space", id, fields }]);
      return by === "name" ? name : id;
    }
    case "servers": {
      const { nodeId } = fixture.node.status();
      fixture.node.setStatus({ members: [memberStatus("au", { id: nodeId, self: true })] });
      return by === "name" ? "au" : nodeId;
    }
    case "tokens":
      await tokens.create(principal, { name });
      return tokens.owned(principal)[0].id;
    case "users":
      await users.create(OPERATOR, { username: name, email: `${name}@example.com`, password: PASSWORD });
      return by === "name" ? name : users.idOf(name)!;
    case "templates":
      await templates.create(OPERATOR, { name, platform: "manual" });
      if (path.endsWith("/prebuilds")) {
        const prebuilds = [{ repo: "https://git.test/shop.git", user: "root" }];
        await templates.update(OPERATOR, name, { platform: "docker", job: "image: a", prebuilds });
      }
      return by === "name" ? name : templates.idOf(name)!;
    default: {
      const collection = collectionAt(fixture, path);
      await collection.create(OPERATOR, { name });
      return by === "name" ? name : collection.idOf(name)!;
    }
  }
}

Deno.test("every route handles authentication, permissions, names, MessagePack and invalid bodies", async () => {
  await using fixture = await apiFixture({ config: { ipRateLimiting: false, encrypt: "k".repeat(32) } });
  await fixture.admin();
  await fixture.user("nobody");
  let number = 0, sentCount = 0;
  for (const { method, path, handler } of fixture.api.app.routes) {
    const [access, route] = [accessOf(handler), `${method} ${path}`];
    if (access === undefined || ELSEWHERE.includes(route)) continue;
    sentCount++;
    const nobody = (await fixture.signIn("nobody")).sessionToken;
    const hasBody = method === "POST" || method === "PUT";
    const good = () => JSON.parse(JSON.stringify(BODIES[route] ?? {}).replaceAll("NAME", `name${++number}`));
    const statusOf = async (
      { as, by = "id", body = good(), isPacked = false }: {
        as?: string;
        by?: "id" | "name";
        body?: unknown;
        isPacked?: boolean;
      },
    ) => {
      const id = path.includes(":id") ? await idIn(fixture, path, by) : "";
      const version = /\/(revert|:version)$/.test(path) ? await currentVersion(fixture, path, id) : "";
      if (version !== "" && !Array.isArray(body)) body = { version };
      const address = path.replace(":id", id).replace(":version", version);
      const packed = { raw: new Uint8Array(packr.pack(body)), headers: { "content-type": MESSAGE_PACK } };
      const sent = !hasBody ? {} : isPacked ? packed : { body };
      return (await fixture.send(method, `${address}?permission=0`, { as, ...sent })).status;
    };
    const root = async () => { // Sign in again, because a route may have ended the session.
      fixture.clock.advance(120_000); // Stays within the rate limit for new sessions.
      return (await fixture.signIn("root")).sessionToken;
    };
    if (access.kind !== "open") assert.equal(await statusOf({}), 401, `${route} without authentication`);
    if ("permission" in access) assert.equal(await statusOf({ as: nobody }), 403, `${route} without the permission`);
    for (const variant of [{}, { by: "name" }, { isPacked: true }] as const) {
      const status = await statusOf({ as: await root(), ...variant });
      const isHandled = status < 300 || (isForEngines(path) && [400, 404, 409, 423, 503].includes(status));
      assert.ok(isHandled, `${route} ${JSON.stringify(variant)}: ${status}`);
    }
    const described = fixture.api.routes.find(({ name }) => name === route)!;
    const isStrict = hasBody && described.body !== undefined &&
      !LENIENT_ROUTES.includes(route);
    if (isStrict) assert.equal(await statusOf({ as: await root(), body: [7] }), 400, `${route} with a bad body`);
  }
  assert.ok(sentCount > 50, `${sentCount} routes`);
});
