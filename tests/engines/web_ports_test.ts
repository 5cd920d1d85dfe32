/** Web ports and the browser editor in Chromium, through a server that does not host the space. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { Permission } from "../../src/model/accounts/mod.ts";
import { openBrowser, problemsAt } from "../support/browser/browser.ts";
import { signInAt } from "../support/browser/port_sign_in.ts";
import { ADMIN, freePorts, until } from "../support/mod.ts";
import {
  glibcJob,
  installationOf,
  portUrl,
  shell,
  startSpace,
  startWebCluster,
  TIMEOUT_MS,
} from "../support/engines/web_cluster.ts";

/** Logs every request, allows every origin and accepts every WebSocket, so that only knot can deny anything. */
const PERMISSIVE_APP = `
const log = (request) => fs.appendFileSync("/tmp/requests", request.url + JSON.stringify(request.headers) + "\\n");
for (const port of [3000, 3001]) http.createServer((request, response) => {
  log(request);
  response.writeHead(200, { "content-type": "text/html", "access-control-allow-origin": request.headers.origin ?? "*",
    "access-control-allow-credentials": "true" }).end("<h1>port " + port + "</h1>");
}).on("upgrade", (request, socket) => {
  log(request);
  const key = request.headers["sec-websocket-key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  socket.on("error", () => {}).write("HTTP/1.1 101 OK\\r\\nConnection: Upgrade\\r\\nUpgrade: websocket\\r\\n" +
    "Sec-WebSocket-Accept: " + require("crypto").hash("sha1", key, "base64") + "\\r\\n\\r\\n");
}).listen(port, "127.0.0.1");`;

/** knot and the ports are on one site, where `SameSite` protects nothing. */
const knotUrl = (port: number) => `https://knot.example.localhost:${port}`;

type Scene = Awaited<ReturnType<typeof setUp>>;

async function setUp(stack: AsyncDisposableStack) {
  const codeServer = installationOf("code-server");
  const [sshPort] = freePorts(1);
  const serverArgs = (index: number, port: number) => [
    `--url=${knotUrl(port)}`,
    "--wildcard-domain=*.spaces.example.localhost",
    index === 0 ? `--ssh-listen=127.0.0.1:${sshPort}` : `--code-server-dir=${codeServer}`,
  ];
  const { cluster, entry: api, host } = stack.use(await startWebCluster({ transport: "wss", serverArgs }));
  const { template_id } = await api.create("/api/templates", {
    name: "web",
    platform: "docker",
    job: glibcJob([`${codeServer}:/opt/node`, `${installationOf("vite")}:/opt/vite`]),
    with_terminal: true,
    with_ssh: true,
    with_code_server: true,
    max_port_visibility: "public",
  });
  const [spaceId] = await Promise.all(["shop", "other"].map(async (name) => {
    const id = await startSpace(api, { name, template_id });
    await shell(api, name, 'setsid /opt/node/bin/node -e "$1" >/tmp/app.log 2>&1 &', PERMISSIVE_APP);
    return id;
  }));
  const browser = stack.use(await openBrowser());
  const appUrl = await portUrl(api, "shop", 3000);
  const page = await signInAt(browser, appUrl, ADMIN.email);
  await page.getByRole("heading", { name: "port 3000" }).waitFor();
  const knot = knotUrl(cluster.servers[0].settings.port);
  return { cluster, api, host, browser, page, knot, appUrl, spaceId, sshPort };
}

async function run(program: string, args: string[]): Promise<void> {
  const { success, stderr } = await new Deno.Command(program, { args }).output();
  assert.ok(success, new TextDecoder().decode(stderr));
}

/** Opens a WebSocket from a page, keeps it as `socket`, and reports whether it opened. */
function opensSocket(page: Page, url: string): Promise<boolean> {
  return page.evaluate((url) =>
    new Promise<boolean>((resolve) => {
      const socket = Object.assign(new WebSocket(url), { onopen: () => resolve(true), onclose: () => resolve(false) });
      Object.assign(globalThis, { socket });
    }), url);
}

function fetchFrom(page: Page, url: string, init: { method?: string; mode?: "no-cors" } = {}): Promise<string> {
  return page.evaluate(
    ({ url, init }) => fetch(url, { credentials: "include", ...init }).then((one) => one.text(), () => "blocked"),
    { url, init },
  );
}

async function hotReload({ api, page, cluster, knot, sshPort }: Scene): Promise<void> {
  await shell(
    api,
    "shop",
    `mkdir /root/app && cd /root/app && echo "$1" >index.html && echo "$2" >main.js
     setsid /opt/node/bin/node /opt/vite/bin/vite.js --host 127.0.0.1 </dev/null >/tmp/vite.log 2>&1 &`,
    '<h1></h1><script type="module" src="/main.js"></script>',
    'document.querySelector("h1").textContent = "before"; import.meta.hot.accept();',
  );
  const key = join(cluster.directory, "id");
  await run("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]);
  const account = { ssh_public_key: await Deno.readTextFile(`${key}.pub`), current_password: ADMIN.password };
  await api.update("/api/users/admin?wait=30s", account);
  await page.goto(`${knot}/spaces/shop`);
  const url = await page.getByRole("link", { name: "Port 5173" }).getAttribute("href");
  await Promise.all([page.waitForEvent("console", (line) => line.text() === "[vite] connected."), page.goto(url!)]);
  await page.getByRole("heading", { name: "before" }).waitFor();
  const options = [
    "-F",
    "/dev/null",
    "-oStrictHostKeyChecking=no",
    "-oUserKnownHostsFile=/dev/null",
    "-oBatchMode=yes",
  ];
  // Vite reloads the whole page if a network change drops its WebSocket, so that attempt is repeated.
  for (const text of ["edit 1", "edit 2", "edit 3"]) {
    await page.evaluate("globalThis.isSamePage = true");
    const edit = `echo 'document.querySelector("h1").textContent = "${text}";' >>/root/app/main.js`;
    await run("ssh", [...options, "-i", key, `-p${sshPort}`, "shop@127.0.0.1", edit]);
    await page.getByRole("heading", { name: text }).waitFor();
    if (await page.evaluate("globalThis.isSamePage")) return;
  }
  assert.fail("Every edit reloaded the page");
}

async function editInBrowser({ api, page, knot }: Scene): Promise<void> {
  const settings = { "security.workspace.trust.enabled": false, "workbench.startupEditor": "none" };
  const user = "/root/.local/share/code-server/User";
  const script = `echo first >/root/notes.txt && mkdir -p ${user} && echo "$1" >${user}/settings.json`;
  await shell(api, "shop", script, JSON.stringify(settings));
  await page.goto(`${knot}/spaces/shop`);
  await page.goto((await page.getByRole("link", { name: "Browser editor" }).getAttribute("href"))!);
  await page.getByRole("treeitem", { name: "notes.txt" }).click();
  await page.locator(".view-line", { hasText: "first" }).click();
  await page.keyboard.type(" 2345");
  await page.keyboard.press("Control+S");
  await until(
    "the file is saved",
    TIMEOUT_MS,
    async () => (await shell(api, "shop", "cat notes.txt")).includes("2345"),
  );
}

async function nonRootEditor({ api, page, cluster }: Scene): Promise<void> {
  const unreadable = await Deno.makeTempDir({ dir: cluster.directory });
  const job = `${glibcJob([`${unreadable}:${installationOf("code-server")}`])}\nuser: "1000"`;
  const template = { name: "non-root", platform: "docker", job, with_code_server: true };
  await startSpace(api, { name: "non-root", template_id: (await api.create("/api/templates", template)).template_id });
  await page.goto((await api.get("/api/spaces/non-root")).code_server_url);
  const workbench = page.locator("#vscode-workbench-web-configuration");
  await workbench.or(page.getByRole("link", { name: "Try again" })).waitFor({ state: "attached" });
  assert.equal(await workbench.count(), 1, await page.innerText("body"));
  await page.goto("about:blank");
}

async function imageEditorFails({ api, page, knot }: Scene): Promise<void> {
  const broken = "#!/bin/sh\necho '<b>out of memory</b>'; exit 1";
  await shell(api, "other", 'echo "$1" >/bin/code-server && chmod +x /bin/code-server', broken);
  await page.goto(`${knot}/proxy/spaces/other/code-server/`);
  await page.getByText("<b>out of memory</b>").waitFor();
  await page.getByRole("link", { name: "Try again" }).waitFor();
}

async function isolation({ api, page, knot, appUrl, spaceId }: Scene): Promise<void> {
  const other = await portUrl(api, "other", 3000);
  const editor = (await api.get("/api/spaces/shop")).code_server_url;
  await page.goto(other); // The browser now holds cookies for knot, the editor and both spaces.
  assert.equal(await opensSocket(page, other), true);
  await page.goto(appUrl);
  assert.match(await fetchFrom(page, await portUrl(api, "shop", 3001), { method: "PUT" }), /port 3001/);
  assert.equal(await page.evaluate("document.cookie"), "");
  assert.doesNotMatch(await shell(api, "shop", "cat /tmp/requests"), /cookie|authorization|ticket|__knot/i);

  for (const url of [`${knot}/api/users/whoami`, editor, `${other}probe`]) {
    assert.equal(await fetchFrom(page, url), "blocked", url);
  }
  for (const url of [`${knot}/proxy/spaces/${spaceId}/terminal/sh`, editor, `${other}probe`]) {
    assert.equal(await opensSocket(page, url), false, url);
  }
  for (const url of [`${knot}/api/spaces/other/stop`, `${knot}/spaces/other/stop`, `${other}probe`]) {
    await fetchFrom(page, url, { method: "POST", mode: "no-cors" });
  }
  await page.setContent(`<img src="${other}probe"><iframe src="${other}probe"></iframe>
    <script referrerpolicy="no-referrer" src="${other}probe"></script>`);
  assert.equal((await api.get("/api/spaces/other")).state, "running");
  assert.doesNotMatch(await shell(api, "other", "cat /tmp/requests"), /probe/);
}

async function plantedSession({ api, browser, knot }: Scene): Promise<void> {
  await api.update("/api/spaces/shop/ports/3001?wait=30s", { visibility: "public" });
  await using page = await browser.newPage({ ignoreHTTPSErrors: true });
  await page.goto(await portUrl(api, "shop", 3001));
  assert.equal(await page.textContent("h1"), "port 3001");
  await page.evaluate(`document.cookie = "__KNOT_WEBUI_SESSION=${api.token}; domain=example.localhost"`);
  assert.equal((await page.context().cookies(knot)).length, 1);
  assert.equal((await page.goto(`${knot}/api/users/whoami`))!.status(), 401);
  const cookie = `__KNOT_WEBUI_SESSION=${api.token}`;
  const script = await api.request("GET", "/api/users/whoami", undefined, { cookie, authorization: "" });
  assert.equal(script.status, 200, "clients other than browsers keep the plain cookie name");
}

async function revocation({ api, host, browser, appUrl }: Scene): Promise<void> {
  const { role_id } = await api.create("/api/roles", { name: "guest", permissions: [Permission.UseSpaces] });
  const ben = { username: "ben", email: "ben@example.com", password: ADMIN.password, active: true, roles: [role_id] };
  await api.create("/api/users?wait=30s", ben);
  await using page = await signInAt(browser, appUrl, ben.email);
  await page.getByText("you do not have access").waitFor();
  for (const removed of ["/api/spaces/shop/share?user_id=ben", "/api/users/ben"]) {
    assert.equal((await host.request("POST", "/api/spaces/shop/share?wait=30s", { shares: ["ben"] })).status, 200);
    await page.goto(appUrl);
    assert.equal(await opensSocket(page, appUrl), true);
    await host.remove(removed);
    await page.waitForFunction("socket.readyState === WebSocket.CLOSED");
    assert.doesNotMatch(await fetchFrom(page, appUrl), /port 3000/);
  }
}

async function errorPages({ api, page, cluster }: Scene): Promise<void> {
  const url = await portUrl(api, "other", 3000);
  await api.request("POST", "/api/spaces/other/stop");
  await page.goto(url);
  await page.getByRole("heading", { name: "The space is stopped" }).waitFor();
  assert.deepEqual(await problemsAt(page, [360]), []);
  await page.getByRole("button", { name: "Start" }).click();
  await page.getByRole("heading", { name: "Nothing is listening on port 3000" }).waitFor();
  await cluster.servers[1].kill();
  await page.getByRole("heading", { name: "The space's host is unreachable" }).waitFor();
}

Deno.test("web ports through a second server", async (test) => {
  await using stack = new AsyncDisposableStack();
  const scene = await setUp(stack);
  await test.step("Vite hot-reloads after an edit over SSH", () => hotReload(scene));
  await test.step("code-server edits and saves a file", () => editInBrowser(scene));
  await test.step("the image's own code-server is preferred, and its failure is shown", () => imageEditorFails(scene));
  await test.step("a space's page gets no credential and reaches only its own ports", () => isolation(scene));
  await test.step("ports are isolated in localhost mode too", async () => {
    await scene.api.update("/api/templates/web", { port_host_header: "localhost" });
    await isolation(scene);
    assert.match(await shell(scene.api, "other", "cat /tmp/requests"), /"origin":"http:..localhost:3000"/);
  });
  await test.step("code-server starts as a user who cannot enter its path on the host", () => nonRootEditor(scene));
  await test.step("a public page cannot plant a knot session", () => plantedSession(scene));
  await test.step("removing a share or user on another server closes WebSockets", () => revocation(scene));
  const hostPage = await scene.page.context().newPage();
  await hostPage.goto(`${knotUrl(scene.cluster.servers[1].settings.port)}/spaces/shop`);
  await test.step("error pages follow the space from stopped to unreachable", () => errorPages(scene));
  await test.step("a page of the stopped server links to the same page on the other", async () => {
    const link = hostPage.getByRole("complementary", { name: "Other servers" }).getByRole("link");
    await link.waitFor();
    assert.deepEqual(await problemsAt(hostPage, [360]), []);
    await link.click();
    await hostPage.waitForURL(`${scene.knot}/spaces/shop`);
  });
});
