/** Real development servers with default settings, in Chromium, through a server that does not host the space. */
import assert from "node:assert/strict";
import { STARTER_TEMPLATES } from "../../src/model/templates/mod.ts";
import { openBrowser } from "../support/browser/browser.ts";
import { signInAt } from "../support/browser/port_sign_in.ts";
import { Workstation } from "../support/engines/ssh_client.ts";
import { glibcJob, portUrl, shell, startSpace, startWebCluster } from "../support/engines/web_cluster.ts";
import { ADMIN, freePorts } from "../support/mod.ts";
import { installDevServers } from "./install.ts";

/** For compiling a first page on a busy machine. */
const PAGE_TIMEOUT_MS = 90_000;
const SHOW_BEFORE = 'document.querySelector("h1").textContent = "before";';

type Scene = Awaited<ReturnType<typeof setUp>>;

async function setUp(stack: AsyncDisposableStack) {
  const { mounts, path } = await installDevServers();
  // Not under .localhost, which these servers would accept anyway.
  const serverArgs = (index: number, port: number) => [
    `--url=https://knot${index}.test:${port}`,
    `--wildcard-domain=*.spaces${index}.test`,
  ];
  const { cluster, entry: api } = stack.use(await startWebCluster({ transport: "wss", serverArgs }));
  const template = { ...STARTER_TEMPLATES[0], job: glibcJob(mounts), volumes: "" };
  await startSpace(api, { name: "dev", template_id: (await api.create("/api/templates", template)).template_id });
  const browser = stack.use(await openBrowser(["--host-resolver-rules=MAP *.test 127.0.0.1", "--no-proxy-server"]));
  const { port, certificates } = cluster.servers[0].settings;
  const page = await signInAt(browser, `https://knot0.test:${port}/spaces`, ADMIN.email);
  await page.waitForURL("**/spaces");
  page.setDefaultTimeout(PAGE_TIMEOUT_MS);
  const machine = stack.use(await Workstation.create(api, certificates?.caFile));
  const run = (script: string, ...args: string[]) => shell(api, "dev", `PATH=${path}; cd /work; ${script}`, ...args);

  /** Writes a project's files, starts its server and returns the port's URL. */
  const serve = async (project: { command: string; port: number; files?: Record<string, string> }) => {
    for (const file of Object.entries(project.files ?? {})) {
      await run('mkdir -p "$(dirname $1)"; echo "$2" >$1', ...file);
    }
    await run(`setsid sh -ec "$1" </dev/null >/tmp/${project.port}.log 2>&1 &`, project.command);
    return await portUrl(api, "dev", project.port);
  };
  /** Edits a file, and waits for the open page to follow. */
  const expectLiveReload = async (file: string) => {
    await page.getByRole("heading", { name: "before" }).waitFor();
    await run(`sed -i s/before/after/ ${file}`);
    await page.getByRole("heading", { name: "after" }).waitFor();
  };
  /** Opens a page, and waits for the first message on its live reload socket. */
  const openLive = (url: string) =>
    Promise.all([
      page.waitForEvent("websocket").then((socket) => socket.waitForEvent("framereceived")),
      page.goto(url),
    ]);
  return { api, page, machine, run, serve, openLive, expectLiveReload };
}

async function django({ api, page, serve }: Scene): Promise<void> {
  const command = `django-admin startproject shop; cd shop; python manage.py migrate
    DJANGO_SUPERUSER_PASSWORD=secret python manage.py createsuperuser --noinput --username ann --email ann@example.com
    python manage.py runserver`;
  await page.goto(`${await serve({ command, port: 8000 })}admin/`);
  await page.getByLabel("Username").fill("ann");
  await page.getByLabel("Password").fill("secret");
  await page.getByRole("button", { name: "Log in" }).click();
  await page.getByRole("heading", { name: "Site administration" }).waitFor();
  await api.update("/api/spaces/dev/ports/8000", { host_header: "original" });
  assert.equal((await page.reload())?.status(), 400, "Django rejects the original host name");
}

async function jupyterLab({ page, serve }: Scene): Promise<void> {
  const url = await serve({ command: "JUPYTER_TOKEN=secret jupyter lab --allow-root", port: 8888 });
  await page.goto(`${url}lab?token=secret`);
  await page.locator('.jp-LauncherCard[data-category="Notebook"]').click();
  await page.getByText("| Idle").waitFor();
  await page.locator(".jp-Notebook .cm-content").fill("6 * 7");
  await page.keyboard.press("Shift+Enter");
  await page.locator(".jp-OutputArea-output", { hasText: "42" }).waitFor();
}

async function nextJs({ page, serve, openLive, expectLiveReload }: Scene): Promise<void> {
  const files = {
    "package.json": "{}",
    "app/layout.js": "export default ({ children }) => <html><body>{children}</body></html>;",
    "app/page.js": `import { cookies } from "next/headers";
      async function save() { "use server"; (await cookies()).set("note", "Action ran"); }
      export default async function Page() {
        return <form action={save}><h1>before</h1><p>{(await cookies()).get("note")?.value}</p><button>Save</button></form>;
      }`,
  };
  await openLive(await serve({ files, command: "NEXT_TELEMETRY_DISABLED=1 next dev", port: 3000 }));
  await expectLiveReload("app/page.js");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText("Action ran").waitFor();
}

async function vite({ serve, openLive, expectLiveReload }: Scene): Promise<void> {
  const files = {
    "vite/package.json": "{}",
    "vite/index.html": '<h1></h1><script type="module" src="/main.js"></script>',
    "vite/main.js": SHOW_BEFORE,
  };
  await openLive(await serve({ files, command: "cd vite; vite", port: 5173 }));
  await expectLiveReload("vite/main.js");
}

async function webpack({ page, machine, serve, openLive, expectLiveReload }: Scene): Promise<void> {
  const [port] = freePorts(1);
  const files = {
    "pack/public/index.html": '<h1></h1><script src="/main.js"></script>',
    "pack/src/index.js": SHOW_BEFORE,
  };
  await page.goto(await serve({ files, command: `cd pack; webpack serve --mode development --port ${port}`, port }));
  await page.getByRole("heading", { name: "before" }).waitFor();
  await page.goto("about:blank");
  await using forward = machine.start("knot forward ports dev --all");
  await forward.waitForOutput(new RegExp(`Forwarding localhost:${port}`));
  await openLive(`http://localhost:${port}/`);
  await expectLiveReload("pack/src/index.js");
}

Deno.test("development servers work unconfigured behind web ports", async (t) => {
  await using stack = new AsyncDisposableStack();
  const scene = await setUp(stack);
  const passed = [
    await t.step("Django's admin login succeeds", () => django(scene)),
    await t.step("a JupyterLab kernel runs a cell", () => jupyterLab(scene)),
    await t.step("Next.js reloads live and runs a server action", () => nextJs(scene)),
    await t.step("Vite reloads live", () => vite(scene)),
    await t.step("webpack serves its page, and reloads live with knot forward ports", () => webpack(scene)),
  ];
  if (passed.includes(false)) console.log(await scene.run("tail -n 20 /tmp/*.log"));
});
