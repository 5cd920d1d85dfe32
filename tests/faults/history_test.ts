import assert from "node:assert/strict";
import { ADMIN_ROLE_ID } from "../../src/cluster/records/mod.ts";
import { openBrowser, problemsAt } from "../support/browser/browser.ts";
import { ADMIN, type ApiClient, knot, releaseBinary, until } from "../support/mod.ts";
import { launcher, NamespaceCluster } from "../support/netns/mod.ts";

const WITHIN_MS = 60_000;
const BOB = { username: "bob", email: "bob@example.com", password: "correct horse" };

const job = (image: string) => `image: ${image}\nmemory: 4G\n`;
const post = async (api: ApiClient, path: string) => {
  const { status, body } = await api.request("POST", path, {});
  assert.equal(status, 200, JSON.stringify(body));
  return body;
};

Deno.test("history and undo on two upgraded servers and one of 0.4, across partitions", async (test) => {
  await using cluster = await NamespaceCluster.start({
    servers: 3,
    transport: "udp",
    binary: await releaseBinary("0.4"),
  });
  const [first, second] = cluster.servers, [a, b, old] = cluster.admins;
  const everywhere = (what: string, check: (api: ApiClient) => Promise<boolean>, apis = cluster.admins) =>
    Promise.all(apis.map((api) => until(`${api.url}: ${what}`, WITHIN_MS, () => check(api))));
  /** Runs `edit` while the second server is cut off from the others. */
  const partitioned = async (edit: () => Promise<void>) => {
    const { address } = second.labHost;
    await cluster.lab.drop([{ from: address }, { to: address }]);
    await edit();
    await cluster.lab.heal();
  };
  const cli = async (line: string) => {
    const { code, stdout, stderr } = await knot(line.split(" "), { env: { KNOT_SERVER: a.url, KNOT_TOKEN: a.token! } });
    assert.equal(code, 0, stderr);
    return stdout + stderr;
  };

  const { group_id } = await old.create("/api/groups", { name: "developers", max_spaces: 5 });
  await old.create("/api/users", { ...BOB, roles: [ADMIN_ROLE_ID], groups: [group_id] });
  await old.create("/api/templates?copies=all&wait=20s", {
    name: "debian",
    platform: "docker",
    job: job("debian:12"),
    groups: [group_id],
  });
  await Promise.all([first, second].map(async (server) => {
    await server.stop();
    await launcher(server.settings.binary!, server.labHost.namespace);
    await server.start();
    await server.ready();
  }));
  await cluster.allAlive();
  const bob = await b.signIn(BOB.email, BOB.password);
  await using browser = await openBrowser();
  const page = await browser.newPage({ reducedMotion: "reduce" });
  await page.goto(`${first.url}/login`);
  await page.getByLabel("Email").fill(ADMIN.email);
  await page.getByLabel("Password").fill(ADMIN.password);
  await page.keyboard.press("Enter");
  await page.waitForURL(`${first.url}/`);
  /** Follows a link, and checks the next page's accessibility and layout. */
  const follow = async (name: string | RegExp, heading: string | RegExp) => {
    await page.getByRole("link", { name }).first().click();
    await page.getByRole("heading", { name: heading, level: 1 }).waitFor();
    assert.deepEqual(await problemsAt(page, [390, 1280]), [], page.url());
  };

  await test.step("the job that lost a merge is flagged, found on the other server and restored in the browser", async () => {
    await partitioned(async () => {
      await bob.update("/api/templates/debian", { job: job("bobs-image") });
      await a.update("/api/templates/debian", { job: job("admins-image"), description: "Kept" });
    });
    await everywhere("the flag", async (api) => (await api.get("/api/templates/debian")).has_lost_edits, [a, b]);
    await until("the log", WITHIN_MS, () => second.process.lines.some((line) => line.includes("An edit lost")));
    const history = await cli("templates history debian");
    assert.match(history, /edited by admin on knot1 +\(current\)[^]*by bob on knot2 +\(lost a merge: job\)/);
    assert.match(history, /versions from knot3 are missing\. It runs knot 0\.4/);

    await page.goto(`${first.url}/templates`);
    await follow("Review a lost edit", "History of debian");
    await page.getByText(/An edit of Job by bob on knot2/).waitFor();
    await follow("Compare and restore", /^Version/);
    await page.locator("ins", { hasText: "image: bobs-image" }).waitFor();
    await page.getByRole("button", { name: "Restore selected fields" }).click();
    await page.getByText("Restored template “debian”").waitFor();
    await everywhere("the restored job, reviewed", async (api) => {
      const template = await api.get("/api/templates/debian");
      return template.job === job("bobs-image") && template.description === "Kept" && !template.has_lost_edits;
    });
  });

  await test.step("an edit through 0.4 is kept without an author, and flags nothing when it wins", async () => {
    await partitioned(async () => {
      await bob.update("/api/groups/developers", { max_spaces: 6 });
      await old.update("/api/groups/developers", { max_spaces: 7 });
    });
    await everywhere("the winner", async (api) => (await api.get("/api/groups/developers")).max_spaces === 7);
    const { events, lost_edits } = await until("both servers respond", WITHIN_MS, async () => {
      const history = await a.get("/api/groups/developers/history");
      return history.missing_servers.length === 1 && history;
    });
    const origins = events.map(({ author, server }: Record<string, string>) => `${author} ${server}`);
    assert.deepEqual([origins, lost_edits], [["null knot3", "bob knot2", "null knot3"], []]);
  });

  const isRelinked = (id: string) =>
    everywhere("the group with its member and template", async (api) => {
      const { groups } = await api.get("/api/groups");
      const holders = [await api.get("/api/users/bob"), await api.get("/api/templates/debian")];
      return groups.length === 1 && groups[0].group_id === id && !groups[0].in_conflict &&
        holders.every((holder) => holder.groups.join() === id);
    });

  await test.step("a group deleted through 0.4 returns in the browser, with its members and templates", async () => {
    await old.remove("/api/groups/developers?copies=all&wait=20s");
    await page.goto(`${first.url}/groups`);
    await follow("Deleted groups", "Deleted groups");
    await follow(/^Undelete/, "Undelete group “developers”?");
    await page.getByText("1 user: bob").waitFor();
    await page.getByRole("button", { name: "Undelete group" }).click();
    await page.getByText("Gave it back to 1 user and 1 template.").waitFor();
    const group = await a.get("/api/groups/developers");
    assert.equal(group.max_spaces, 7);
    await isRelinked(group.group_id);
  });

  await test.step("undeletes on both sides of a partition merge, and keep an edit that followed the first", async () => {
    await a.remove("/api/groups/developers?copies=all&wait=20s");
    let id = "";
    await partitioned(async () => {
      id = /new ID (\S+)/.exec(await cli("groups undelete developers"))![1];
      await a.update("/api/groups/developers", { max_spaces: 8 });
      const other = await post(bob, "/api/groups/developers/undelete");
      assert.deepEqual([other.id, other.missing_servers.length], [id, 2]);
    });
    await isRelinked(id);
    await everywhere("the edit", async (api) => (await api.get("/api/groups/developers")).max_spaces === 8);
  });
});
