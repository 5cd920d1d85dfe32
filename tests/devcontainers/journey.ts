/** The life of the space "shop", from a create link to its recovery. Each step continues from the previous one. */
import assert from "node:assert/strict";
import { openBrowser, problemsAt } from "../support/browser/browser.ts";
import type { Lab } from "../support/devcontainers/lab.ts";
import { SHOP } from "../support/devcontainers/project.ts";
import { HostedSpace } from "../support/engines/space_host.ts";
import { expectSetup } from "../support/engines/space_setup.ts";
import { portUrl, shell, TIMEOUT_MS } from "../support/engines/web_cluster.ts";
import { ADMIN, until } from "../support/mod.ts";

/** Checks the lifecycle commands that ran since the last call, and that the application still serves its row. */
async function expectShop({ api }: Lab, hooks: string): Promise<void> {
  await expectSetup(api, "shop", "succeeded");
  await portUrl(api, "shop", 8000);
  const script = "wget -qO- http://127.0.0.1:8000/cgi-bin/orders; xargs <hooks.log; : >hooks.log";
  assert.equal(await shell(api, "shop", script), `teapot\n${hooks}\n`);
}

export async function createFromLink(lab: Lab): Promise<void> {
  const { api, forge } = lab, repo = await forge.publish("shop", SHOP);
  await using browser = await openBrowser();
  const page = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage();
  page.setDefaultTimeout(TIMEOUT_MS);
  await page.goto(`${api.url}/spaces/create?template=Dev+container&zone=docker&repo=${repo}`);
  await page.getByLabel("Email").fill(ADMIN.email);
  await page.getByLabel("Password").fill(ADMIN.password);
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByLabel("I trust this repository").check();
  await page.getByRole("button", { name: "Create and start" }).click();
  await page.getByText("Starting the dev container…").waitFor();
  await expectSetup(api, "shop", "succeeded");
  await page.getByRole("link", { name: "Rebuild" }).waitFor();
  assert.deepEqual(await problemsAt(page, [360, 1280]), []);
  await page.goto((await page.getByRole("link", { name: "Browser editor" }).getAttribute("href"))!);
  await until(
    "the editor shows the repository",
    TIMEOUT_MS,
    async () => (await page.innerText("body")).includes("hooks.log"),
  );
  await shell(api, "shop", `./sql "insert into orders values ('teapot')"`);
  await page.goto(new URL("/cgi-bin/orders", await portUrl(api, "shop", 8000)).href);
  assert.equal((await page.innerText("body")).trim(), "teapot");
  assert.equal(await shell(api, "shop", "cat /built"), "dockerfile\ntoolchain 7\nlinter\n");
  assert.match(await shell(api, "shop", "cat ~/.local/share/code-server/Machine/settings.json"), /"editor.tabSize": 3/);
  assert.match(JSON.stringify(await api.get("/api/spaces/shop/ports")), /"Shop"/);
  await expectShop(lab, "created started");
}

export async function access({ api, machine }: Lab): Promise<void> {
  await machine.run(`knot ssh-config update; echo copied >note
    scp note knot.shop:/tmp/scp; knot spaces cp note shop:/tmp/cp; knot spaces cp shop:/built built`);
  assert.equal(
    await machine.run("head -n 1 built; ssh knot.shop 'whoami; cat /tmp/scp /tmp/cp'"),
    "dockerfile\ndev\ncopied\ncopied",
  );
  await using terminal = machine.start("ssh -tt knot.shop");
  await terminal.waitForOutput(/\$ /);
  await terminal.type('echo "$PWD $DATABASE_URL"\n');
  await terminal.waitForOutput(/\/srv\/shop postgres:/);
  assert.match(await shell(api, "shop", "git fetch && docker compose ls"), /shop_devcontainer +running\(2\)/);
}

export async function restart(lab: Lab): Promise<void> {
  const space = new HostedSpace(lab.api, "shop");
  await space.run("echo kept >~/note");
  await space.act("restart");
  assert.equal(await space.run("cat ~/note"), "kept", "a command waits for the dev container");
  await expectShop(lab, "started");
  assert.match(await space.run("docker logs shop_devcontainer-db-1"), /database system is shut down/);
}

export async function failedRebuild(lab: Lab): Promise<void> {
  const edits = [
    ["echo 'RUN echo cause-$((6 * 7)); false' >>.devcontainer/Dockerfile", /cause-42/],
    ["sed -i s,acme/postgres,acme/typo, .devcontainer/compose.yaml", /acme\/typo/],
  ] as const;
  for (const [edit, cause] of edits) {
    await shell(lab.api, "shop", edit);
    const { code, stderr } = await lab.machine.attempt("knot spaces rebuild shop");
    assert.equal(code, 1);
    assert.match(stderr, cause);
    assert.equal(await shell(lab.api, "shop", "git checkout -q .; cat ~/note"), "kept\n");
  }
}

export async function rebuild(lab: Lab): Promise<void> {
  await shell(lab.api, "shop", "echo 'RUN touch /rebuilt' >>.devcontainer/Dockerfile");
  await lab.machine.run("knot spaces rebuild shop");
  await expectShop(lab, "created started");
  assert.equal(
    await shell(lab.api, "shop", "ls /rebuilt; git status --short"),
    "/rebuilt\n M .devcontainer/Dockerfile\n",
  );
}

export async function exportVolumes({ machine }: Lab): Promise<void> {
  const names = await machine.run(`curl -fsS --cacert "$KNOT_CA_FILE" -H "Authorization: Bearer $KNOT_TOKEN" \\
    "$KNOT_SERVER/api/spaces/shop/volumes" | tar -t`);
  assert.match(names, /^workspaces\/shop\/sql$/m);
  assert.match(names, /^var\/lib\/engine-volumes\/.*PG_VERSION$/m);
  assert.doesNotMatch(names, /^var\/lib\/engine\//m);
}

export async function move(lab: Lab): Promise<void> {
  await using moving = lab.machine.start("knot spaces move shop --zone podman --yes", TIMEOUT_MS);
  const { code, stderr } = await moving.finished;
  assert.equal(code, 0, stderr);
  await expectShop(lab, "created started");
  assert.equal((await lab.api.get("/api/spaces/shop")).zone, "podman");
}

export async function recover(lab: Lab): Promise<void> {
  const { api, cluster, machine } = lab;
  await new HostedSpace(api, "shop").act("stop");
  await machine.run("knot spaces snapshot shop");
  await cluster.servers[1].kill();
  await until("the host is lost", TIMEOUT_MS, async () => (await api.get("/api/recoverable-spaces")).spaces.length > 0);
  await machine.run("knot spaces recover shop --zone docker --yes; knot spaces start shop");
  await expectShop(lab, "created started");
}
