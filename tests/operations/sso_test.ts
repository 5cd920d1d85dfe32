import assert from "node:assert/strict";
import { fakeIdentityProvider } from "../fakes/identity_provider.ts";
import { Cluster } from "../support/mod.ts";

const REDIRECTS_MAX = 8;

/** Follows a sign-in's redirects as a browser does. Returns the signed-in username, or else the last page. */
async function signIn(server: string, subject: string, issuer: string): Promise<string> {
  const cookies = new Map<string, string>();
  let url = new URL(`${server}/auth/oidc/login?next=/api/users/whoami`);
  for (let count = 0; count < REDIRECTS_MAX; count++) {
    if (url.origin === issuer) url.searchParams.set("login_hint", subject);
    const response = await fetch(url, { redirect: "manual", headers: { Cookie: [...cookies.values()].join("; ") } });
    for (const line of response.headers.getSetCookie()) cookies.set(line.split("=")[0], line.split(";")[0]);
    const text = await response.text(), location = response.headers.get("Location");
    if (location === null) return text.startsWith("{") && JSON.parse(text).username || `${url}: ${text.slice(-600)}`;
    url = new URL(location, url);
  }
  return `Too many redirects, the last to ${url}`;
}

Deno.test("simultaneous first sign-ins on two new servers all succeed", async () => {
  await using provider = fakeIdentityProvider();
  await using cluster = await Cluster.prepare({ servers: 2, transport: "udp" });
  await Promise.all(cluster.servers.map(async (server) => {
    await server.spawn([...provider.flags, "--oidc-default-roles", "Developer"]);
    await server.untilResponding();
  }));
  await cluster.setUp(); // The second server is still joining when the sign-ins begin.
  const attempts = ["ann", "ann", "ann", "bob", "eve"].flatMap((subject) =>
    cluster.servers.map(({ url }) => ({ url, subject }))
  );
  const names = await Promise.all(attempts.map(({ url, subject }) => signIn(url, subject, provider.issuer)));
  assert.deepEqual(names, attempts.map(({ subject }) => subject));
  const [admin] = await cluster.signIn();
  const { users } = await admin.get("/api/users");
  const summary = users.map(({ username, roles }: { username: string; roles: string[] }) =>
    `${username} ${roles.length}`
  );
  assert.deepEqual(summary.sort(), ["admin 1", "ann 1", "bob 1", "eve 1"]);
});
