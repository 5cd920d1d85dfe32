/**
 * Takes screenshots of each page, light and dark, wide and on a phone, for visual review: `deno task screenshots [word…]`. The words
 * filter pages by name.
 */
import type { Browser, BrowserContextOptions, Page } from "playwright-core";
import { SESSION_COOKIE } from "../../src/server/http/mod.ts";
import { ADMIN, type ApiClient, Cluster, until } from "../support/mod.ts";
import { adminPages } from "../support/browser/admin_scene.ts";
import { openBrowser } from "../support/browser/browser.ts";
import { newSender, signInAs } from "./forms.ts";
import { visitSignedOutPages } from "../support/browser/signed_out_pages.ts";
import { visitFirstHour } from "../support/browser/first_hour.ts";
import { loseEdit } from "../support/in_process/concurrent_edit.ts";
import { addPrebuilds } from "../support/in_process/prebuilds_fixture.ts";
import { addSnapshots } from "../support/in_process/snapshots_fixture.ts";
import { addOperations, addRestrictedSpace, spaceScene } from "../support/browser/space_scene.ts";
import { readmeScene } from "../support/browser/readme_scene.ts";
import { serveUi } from "../support/browser/ui_server.ts";

const OUTPUT_DIRECTORY = new URL("../../screenshots/", import.meta.url).pathname;

const WIDE = { viewport: { width: 1440, height: 900 }, reducedMotion: "reduce" } as const;
const PHONE = { ...WIDE, viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true } as const;
const VARIANTS: Readonly<Record<string, BrowserContextOptions>> = {
  "light": { ...WIDE, colorScheme: "light" },
  "dark": { ...WIDE, colorScheme: "dark" },
  "phone": { ...PHONE, colorScheme: "light" },
  "phone-dark": { ...PHONE, colorScheme: "dark" },
};

/** Time limit for a stopped server to be declared dead. */
const DEAD_WITHIN_MS = 30_000;
const STOPPED_WITHIN_MS = 30_000;

const JOB = `image: registry.example.com/dev/node:22
command: ["sleep", "infinity"]

memory: 4G
cpus: 2

environment:
  - TZ=\${{ .user.timezone }}
`;

/** Creates sample records and returns their detail pages. */
async function fill(api: ApiClient): Promise<Record<string, string>> {
  const group = async (name: string) => (await api.create("/api/groups", { name })).group_id;
  const [developers, designers] = [await group("developers"), await group("designers")];
  const names = ["ana", "ben", "chloe", "dario", "emre", "farah", "goran", "hana", "ivo"];
  let user = "";
  for (const [at, username] of names.entries()) {
    const created = await api.create("/api/users", {
      username,
      email: `${username}@example.com`,
      password: "correct horse",
      groups: at % 3 === 0 ? [designers] : at % 3 === 1 ? [developers, designers] : [],
      active: username !== "goran",
    });
    user = created.user_id;
  }
  const day = { enabled: true, from: "8:00am", to: "7:00pm" };
  const off = { enabled: false, from: "", to: "" };
  const { template_id } = await api.create("/api/templates", {
    name: "Node.js",
    description: "For the web shop",
    platform: "docker",
    job: JOB,
    groups: [developers],
    with_terminal: true,
    with_ssh: true,
    schedule_enabled: true,
    schedule: [off, day, day, day, day, { ...day, to: "5:00pm" }, off],
    ports: [{ name: "Web", port: 5173, protocol: "http" }, { name: "Debugger", port: 9229, protocol: "tcp" }],
    custom_fields: [{ name: "branch", description: "What to check out" }],
  });
  await api.create("/api/templates", { name: "Python", platform: "manual", active: false });
  await api.create("/api/templatevars", { name: "registry", value: "registry.example.com" });
  return {
    "template": `/templates/${template_id}/edit`,
    "delete": `/templates/${template_id}/delete`,
    "user": `/users/${user}/edit`,
  };
}

async function signIn(page: Page, url: string): Promise<void> {
  await page.goto(`${url}/login`);
  await page.getByLabel("Email").fill(ADMIN.email);
  await page.getByLabel("Password").fill(ADMIN.password);
  await page.keyboard.press("Enter");
  await page.waitForURL(`${url}/`);
}

const isSelected = (name: string) => Deno.args.length === 0 || Deno.args.some((word) => name.includes(word));

/** A window with one viewport and color scheme. */
interface VariantPage {
  readonly variant: string;
  readonly page: Page;
}

export async function openCameras(browser: Browser): Promise<VariantPage[]> {
  return await Promise.all(
    Object.entries(VARIANTS).map(async ([variant, options]) => {
      const page = await (await browser.newContext(options)).newPage();
      return { variant, page };
    }),
  );
}

/** Takes a screenshot at the content's full height, so that sticky elements appear at its end. */
async function take({ variant, page }: VariantPage, name: string): Promise<void> {
  const { width } = VARIANTS[variant].viewport!;
  await page.setViewportSize({ width, height: await page.evaluate<number>("document.documentElement.scrollHeight") });
  await page.screenshot({ path: `${OUTPUT_DIRECTORY}${name}-${variant}.png` });
  await page.setViewportSize(VARIANTS[variant].viewport!);
}

/** Captures the selected pages of `shown`, which maps names to paths. `prepare` uses each page first. */
async function capture(
  variantPages: readonly VariantPage[],
  url: string,
  shown: Record<string, string>,
  prepare?: (page: Page) => Promise<void>,
): Promise<void> {
  for (const variantPage of variantPages) {
    for (const [name, path] of Object.entries(shown).filter(([name]) => isSelected(name))) {
      await variantPage.page.goto(url + path, { waitUntil: "load" });
      await prepare?.(variantPage.page);
      await take(variantPage, name);
    }
  }
}

/** The pages of spaces need no real servers. */
export async function captureSpaces(variantPages: readonly VariantPage[]): Promise<void> {
  const pages = {
    "spaces": "/spaces",
    "space": "/spaces/web-shop",
    "space-failed": "/spaces/legacy-shop",
    "new-space": "/spaces/create",
    "edit-space": "/spaces/web-shop/edit",
    "share-space": "/spaces/web-shop/share",
    "transfer-space": "/spaces/web-shop/transfer",
    "move-space": "/spaces/web-shop/move",
    "terminal": "/spaces/web-shop/terminal",
    "update-space": "/spaces/notebook/update",
    "delete-space": "/spaces/web-shop/delete",
    "snapshots": "/spaces/web-shop/snapshots",
    "snapshot-files": "/spaces/web-shop/snapshots/3fa85f64?path=/home/dev/shop",
    "snapshot-restore": "/spaces/web-shop/restore?snapshot_id=3fa85f64&path=/home/dev/.env",
    "developer-templates": "/templates",
    "snapshot-search": "/spaces/web-shop/snapshots/search?path=/home/dev/.env",
    "snapshot-purge": "/spaces/web-shop/snapshots/delete?containing=/home/dev/.env",
    "snapshot-exclusions": "/spaces/web-shop/snapshots/exclusions",
    "volumes": "/volumes",
  };
  const administered = {
    "all-spaces": "/spaces?who=everybody",
    "bulk-update": "/spaces/-/update?who=everybody",
    "users-with-spaces": "/users",
    "cluster-with-spaces": "/cluster-info",
    "busy-dashboard": "/",
  };
  const stopped = { "update-stopped-space": "/spaces/ana--notebook/update" };
  const busy = {
    "operations-list": "/spaces?who=everybody",
    "operations-setup": "/spaces/ana--web-shop",
    "operations-failed": "/spaces/ana--notebook",
    "operations-move": "/spaces/ana--playground/move/status",
    "operations-dashboard": "/",
  };
  const restricted = { "egress-space": "/spaces/review", "egress-edit": "/spaces/review/edit" };
  const all = {
    ...restricted,
    ...busy,
    "spaces-selection": "/spaces",
    "spaces-filters": "/spaces",
    "spaces-empty": "/spaces",
    "templates-empty": "/templates",
    ...pages,
    ...administered,
    ...stopped,
  };
  if (!Object.keys(all).some(isSelected)) return;
  await using scene = await spaceScene({ wildcardDomain: ".spaces.example.com" });
  await addSnapshots(scene, scene.ids["web-shop"]);
  await using bare = await serveUi({ runsSpaces: true });
  for (const { page } of variantPages) await signInAs(page, await newSender(bare));
  await capture(variantPages, bare.url, { "spaces-empty": "/spaces", "templates-empty": "/templates" });
  const { sessionToken } = await scene.signIn("ana");
  for (const { page } of variantPages) {
    await page.context().clearCookies();
    await page.context().addCookies([{ name: SESSION_COOKIE, value: sessionToken, url: scene.url }]);
  }
  await capture(variantPages, scene.url, pages);
  await capture(variantPages, scene.url, { "spaces-selection": "/spaces" }, async (page) => {
    for (const name of ["notebook", "web-shop"]) await page.getByLabel(`Select ${name}`).check();
  });
  const filtered = { "spaces-filters": "/spaces?outdated=true" };
  await capture(variantPages, scene.url, filtered, (page) => page.getByText("Filters").click());
  await addRestrictedSpace(scene);
  await capture(variantPages, scene.url, restricted);
  for (const { page } of variantPages) await signInAs(page, await newSender(scene));
  await capture(variantPages, scene.url, administered);
  await addOperations(scene);
  await capture(variantPages, scene.url, busy);
  await scene.spaces.service.act(scene.ana, scene.ids.notebook, "stop");
  await until("the space has stopped", STOPPED_WITHIN_MS, () => {
    scene.clock.advance(500);
    return scene.spaces.service.get(scene.ana, scene.ids.notebook)?.state?.phase === "stopped";
  });
  await capture(variantPages, scene.url, stopped);
}

/** Captures an administrator's pages, such as those of servers and rollouts. */
export async function captureAdministration(variantPages: readonly VariantPage[]): Promise<void> {
  await using scene = await spaceScene();
  const paths = await adminPages(scene), sender = await newSender(scene);
  for (const { page } of variantPages) await signInAs(page, sender);
  await capture(variantPages, scene.url, paths);
  if (isSelected("rollout-results")) {
    const [{ page }] = variantPages;
    await page.goto(scene.url + paths.rollout);
    await page.getByRole("button", { name: "Update selected spaces" }).click();
    await page.getByText("2 updating").waitFor();
    await capture(variantPages, "", { "rollout-results": page.url() });
  }
  scene.node.setStatus({ clustered: false, members: scene.node.status().members.slice(0, 1) });
  await capture(variantPages, scene.url, { "server-standalone": "/server" });
}

/** Captures the pages of a template that lost an edit, and of a deleted group. */
export async function captureHistory(variantPages: readonly VariantPage[]): Promise<void> {
  const names = ["", "-list", "-edit", "-version", "-delete", "-deleted", "-undelete"].map((name) => `history${name}`);
  if (!names.some(isSelected)) return;
  await using server = await serveUi();
  const { templates, groups } = server.resources, sender = await newSender(server), { principal } = sender;
  const [developers, designers] = [await server.group("developers"), await server.group("designers")];
  for (const name of ["ana", "ben"]) await server.user(name, { groups: [developers, designers] });
  await templates.create(principal, { name: "node", platform: "docker", job: JOB, groups: [designers] });
  const id = templates.idOf("node")!;
  await loseEdit(
    server,
    { kind: "template", id, fields: { job: JOB.replace("4G", "8G"), with_ssh: true } },
    () => templates.update(principal, id, { job: JOB.replace("node:22", "node:24") }),
  );
  await groups.delete(principal, designers);
  const lost = (await server.node.history.entries()).find(({ lost }) => lost)!.version;
  const paths = [
    `/templates/${id}/history`,
    "/templates",
    `/templates/${id}/edit`,
    `/templates/${id}/history/${lost}`,
    `/groups/${developers}/delete`,
    "/groups/deleted",
    `/groups/${designers}/undelete`,
  ];
  for (const { page } of variantPages) await signInAs(page, sender);
  await capture(variantPages, server.url, Object.fromEntries(names.map((name, at) => [name, paths[at]])));
}

/** Captures the pages of a template with a prebuild in every state. */
export async function capturePrebuilds(variantPages: readonly VariantPage[]): Promise<void> {
  if (!["prebuilds", "prebuilds-list", "prebuilds-new-space"].some(isSelected)) return;
  await using server = await serveUi();
  const { templateId } = await addPrebuilds(server), sender = await newSender(server);
  for (const variantPage of variantPages) {
    const { page } = variantPage;
    await signInAs(page, sender);
    await page.goto(`${server.url}/templates/${templateId}/edit`);
    await page.locator("summary").filter({ hasText: "Prebuilds" }).click();
    await take(variantPage, "prebuilds");
  }
  const pages = { "prebuilds-list": "/spaces?who=everybody", "prebuilds-new-space": "/spaces/create" };
  await capture(variantPages, server.url, pages);
}

/** Takes `readme.png`, which is meant to be copied to `static/readme/space.png`. */
export async function captureReadme(browser: Browser): Promise<void> {
  if (!isSelected("readme")) return;
  await using scene = await readmeScene();
  await using page = await browser.newPage({ ...VARIANTS.light, viewport: { width: 1360, height: 1040 } });
  const { sessionToken } = await scene.signIn("ana");
  await page.context().addCookies([{ name: SESSION_COOKIE, value: sessionToken, url: scene.url }]);
  await page.goto(`${scene.url}/spaces/web-shop`);
  await page.getByText("of one core").waitFor();
  await page.screenshot({ path: `${OUTPUT_DIRECTORY}readme.png` });
}

if (import.meta.main) {
  await using cluster = await Cluster.start({ servers: 3, transport: "udp" });
  await using browser = await openBrowser();
  const [{ url }, , third] = cluster.servers;
  const [api] = await cluster.signIn();
  await cluster.allAlive([api]);
  const pages: Record<string, string> = {
    "dashboard": "/",
    "users": "/users",
    "users-none": "/users?q=nobody",
    "new-user": "/users/create",
    "groups": "/groups",
    "variables": "/variables",
    "roles": "/roles",
    "new-role": "/roles/create",
    "templates": "/templates",
    "new-template": "/templates/create",
    "account": "/account",
    "service-password": "/account/service-password",
    "git-credentials": "/account/git-credentials",
    "audit-log": "/audit-log",
    "cluster": "/cluster-info",
    "connectivity": "/cluster-info/opinions",
    "server": "/cluster-info/servers/knot2",
    "drain-server": "/cluster-info/servers/knot2/drain",
    "search": "/search?q=des",
    "not-found": "/nowhere",
  };
  await Deno.mkdir(OUTPUT_DIRECTORY, { recursive: true });
  const variantPages = await openCameras(browser);
  await captureSpaces(variantPages);
  await captureAdministration(variantPages);
  await captureReadme(browser);
  await captureHistory(variantPages);
  await capturePrebuilds(variantPages);
  for (const variantPage of variantPages) {
    await visitSignedOutPages(
      variantPage.page,
      async (name) => void (isSelected(name) && await take(variantPage, name)),
    );
  }
  for (const variantPage of variantPages) {
    await visitFirstHour(variantPage.page, async (name) => void (isSelected(name) && await take(variantPage, name)));
  }
  await capture(variantPages, url, { "sign-in": "/login" });
  for (const { page } of variantPages) await signIn(page, url);
  await capture(variantPages, url, { "groups-empty": "/groups" });
  Object.assign(pages, await fill(api));
  await capture(variantPages, url, pages);
  for (const variantPage of variantPages) {
    const { page } = variantPage;
    if (isSelected("template-checked")) {
      await page.goto(url + pages.template);
      await page.getByLabel("Job", { exact: true }).fill(`${JOB}\nports: [80\n`);
      await page.getByRole("button", { name: "Check" }).click();
      await page.getByRole("alert").waitFor();
      await take(variantPage, "template-checked");
    }
    if (isSelected("palette")) {
      await page.goto(`${url}/users`);
      await page.keyboard.press("Control+k");
      await page.keyboard.type("des");
      await page.getByRole("dialog").getByText("designers").waitFor();
      await take(variantPage, "palette");
    }
  }
  if (["cluster-dead", "dashboard-dead"].some(isSelected)) {
    await third.kill();
    await variantPages[0].page.goto(`${url}/cluster-info`);
    await variantPages[0].page.getByText("Dead", { exact: true }).first().waitFor({ timeout: DEAD_WITHIN_MS });
    await capture(variantPages, url, { "cluster-dead": "/cluster-info", "dashboard-dead": "/" });
  }
  console.log(`Pictures are in ${OUTPUT_DIRECTORY}`);
}
