import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { ADMIN, Cluster, knot, KnotProcess, type Server } from "../support/mod.ts";
import { accessibilityProblems, openBrowser } from "../support/browser/browser.ts";
import { startIdentityProvider } from "../support/browser/identity_provider.ts";

async function authenticateAtProvider(page: Page, login: string): Promise<void> {
  await page.fill("[name=login]", login);
  await page.fill("[name=password]", "any");
  await page.getByRole("button", { name: "Sign-in" }).click();
  await page.getByRole("button", { name: "Continue" }).click();
  await page.locator("main").waitFor();
}

Deno.test("single sign-on against a real provider", async (t) => {
  await using cluster = await Cluster.prepare({ servers: 2, transport: "udp" });
  const [first, second] = cluster.servers;
  const callback = (server: Server) => `${server.url}/auth/oidc/callback`;
  using provider = await startIdentityProvider(cluster.servers.map(callback));
  const mappings = ["--oidc-group-map", "eng=backend", "--oidc-role-map", "eng=Developer"];
  const start = async (server: Server, ...flags: string[]) => {
    await server.spawn([...provider.flags, ...mappings, ...flags]);
    await server.untilResponding();
  };
  await Promise.all([start(first, "--oidc-redirect-url", callback(second)), start(second, "--oidc-sso-only")]);
  await cluster.setUp();
  const [, admin] = await cluster.signIn();
  const { group_id } = await admin.create("/api/groups", { name: "backend" });
  await using browser = await openBrowser();
  const signIn = async (url: string, login: string) => {
    const page = await browser.newPage();
    await page.goto(url);
    await page.getByRole("link", { name: "Sign in with SSO" }).click();
    await authenticateAtProvider(page, login);
    return page;
  };
  const whoami = (page: Page) => page.evaluate(async () => (await (await fetch("/api/users/whoami")).json()).username);

  await t.step("the flow starts on one server and finishes on another", async () => {
    provider.groups.set("ann", ["eng"]);
    await using page = await signIn(`${first.url}/account`, "ann");
    assert.equal(page.url(), `${second.url}/account`);
    assert.equal(await whoami(page), "ann");
    assert.equal(await page.locator("[name=current_password]").count(), 0);
    await page.fill("[name=git_name]", "Ann Lee");
    await page.getByRole("button", { name: "Save profile" }).click();
    await page.locator('[name=git_name][value="Ann Lee"]').waitFor();
    const { groups, roles, git_name } = await admin.get("/api/users/ann");
    assert.deepEqual([groups, roles.length, git_name], [[group_id], 1, "Ann Lee"]);
  });

  await t.step("a removed group membership applies at the next sign-in", async () => {
    provider.groups.delete("ann");
    await using _page = await signIn(first.url, "ann");
    const { groups, roles } = await admin.get("/api/users/ann");
    assert.deepEqual([groups, roles], [[], []]);
  });

  await t.step("a callback without this server's flow cookie is rejected", async () => {
    const forged = encodeURIComponent(JSON.stringify({ state: "s", expiresAtMs: 9e15 }));
    const response = await second.api.request("GET", "/auth/oidc/callback?code=c&state=s", undefined, {
      cookie: `knot_sso=${forged}`,
    });
    assert.equal(response.status, 403);
    assert.match(response.body, /started in another browser/);
  });

  await t.step(
    "in SSO-only mode a recovery link signs in once, and the account is linked from that session",
    async () => {
      await using unlinked = await signIn(second.url, "admin");
      assert.match(await unlinked.getByRole("alert").innerText(), /already exists/);
      assert.equal((await second.api.request("POST", "/api/auth", ADMIN)).status, 403);
      const link = (await knot(["admin", "sign-in-link", "admin", "--data-dir", second.dataDir])).stdout.trim();
      await using page = await browser.newPage();
      for (const visitor of [page, unlinked]) {
        await visitor.goto(link);
        await visitor.getByRole("button").click();
        await visitor.waitForURL(visitor === page ? `${second.url}/` : `${second.url}/auth/link`);
      }
      assert.match(await unlinked.getByRole("alert").innerText(), /link was used/);
      await page.goto(`${second.url}/account/security`);
      assert.deepEqual(await accessibilityProblems(page), []);
      await page.fill("#sso-password", ADMIN.password);
      await page.getByRole("button", { name: "Link SSO" }).click();
      await authenticateAtProvider(page, "boss");
      await using linked = await signIn(second.url, "boss");
      assert.equal(await whoami(linked), "admin");
    },
  );

  await t.step("knot connect signs in through the browser", async () => {
    const env = {
      HOME: cluster.directory,
      DENO_DIR: Deno.env.get("DENO_DIR") ?? `${Deno.env.get("HOME")}/.cache/deno`,
    };
    const cli = new KnotProcess(["connect", second.url, "--browser"], { env });
    using _stop = { [Symbol.dispose]: () => cli.signal("SIGKILL") };
    const [, url, code] = await cluster.until(
      "the CLI prints its URL",
      () => /(http\S+)\n.*code ([\d-]+)/.exec(cli.lines.join("\n")) ?? false,
    );
    await using page = await signIn(url, "ann");
    await page.fill("[name=code]", "1");
    await page.getByRole("button", { name: "Authorize" }).click();
    await page.getByText("does not match").first().waitFor();
    await page.fill("[name=code]", code);
    await page.getByRole("button", { name: "Authorize" }).click();
    assert.equal((await cli.finished).code, 0);
    assert.match((await knot(["tokens", "list"], { env })).stdout, /knot connect on/);
  });

  await t.step("first sign-ins on two isolated servers yield one user, and a deactivation holds", async () => {
    await first.kill();
    await using _before = await signIn(second.url, "bob");
    await admin.update("/api/users/bob", { active: false });
    await second.kill();
    await start(first);
    await using after = await signIn(first.url, "bob");
    assert.equal(await whoami(after), "bob");
    await start(second);
    await cluster.until("the deactivation has replicated", async () => await whoami(after) === undefined);
    const { users } = await first.api.withToken(admin.token!).get("/api/users");
    assert.deepEqual(users.map(({ username }: { username: string }) => username).sort(), ["admin", "ann", "bob"]);
    await using rejected = await signIn(first.url, "bob");
    assert.match(await rejected.getByRole("alert").innerText(), /deactivated/);
  });
});
