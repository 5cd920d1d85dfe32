import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { SESSION_COOKIE } from "../../src/server/http/mod.ts";
import { accessibilityProblems, openBrowser, problemsAt } from "../support/browser/browser.ts";
import { addSnapshots } from "../support/in_process/snapshots_fixture.ts";
import { addRestrictedSpace, type SpaceScene, spaceScene } from "../support/browser/space_scene.ts";

/** All space pages that a developer can open. */
const PATHS = [
  "/spaces",
  "/spaces?zone=gb",
  "/spaces/create",
  "/spaces/web-shop",
  "/spaces/web-shop/edit",
  "/spaces/web-shop/share",
  "/spaces/web-shop/transfer",
  "/spaces/web-shop/delete",
  "/spaces/notebook/update",
  "/spaces/legacy-shop",
  "/spaces/load-test",
  "/spaces/review",
  "/spaces/review/edit",
  "/spaces/web-shop/snapshots",
  "/spaces/web-shop/snapshots/3fa85f64?path=/home/dev/shop",
  "/spaces/web-shop/snapshots/search?path=/home/dev/.env",
  "/spaces/web-shop/restore?snapshot_id=3fa85f64&path=/home/dev/.env",
  "/templates",
  "/volumes",
];

/** Time for a live update to appear. */
const UPDATE_MS = 300;

Deno.test("the space pages work in a real browser", async (test) => {
  await using scene = await spaceScene({ wildcardDomain: ".spaces.example.com" });
  await addSnapshots(scene, scene.ids["web-shop"]);
  await using browser = await openBrowser();
  const context = await browser.newContext({ viewport: { width: 1280, height: 700 }, reducedMotion: "reduce" });
  const { sessionToken } = await scene.signIn("ana");
  await context.addCookies([{ name: SESSION_COOKIE, value: sessionToken, url: scene.url }]);
  const page = await context.newPage();
  const problems: string[] = [];
  page.on("pageerror", (error) => problems.push(String(error)));

  await test.step("a row updates in place, keeping focus, scroll position and open menus", async () => {
    await page.goto(`${scene.url}/spaces`);
    await page.evaluate("globalThis.sameDocument = true");
    const playground = rowOf(page, "playground");
    await playground.getByRole("button", { name: "Start" }).focus();
    const scrolled = await page.evaluate("scrollTo(0, 80), scrollY");
    await page.keyboard.press("Enter");
    await playground.getByRole("button", { name: "Cancel" }).waitFor();
    assert.equal(await focusIsIn(page, "playground"), true);
    assert.equal(await page.evaluate("scrollY"), scrolled);
    await rowOf(page, "notebook").getByTitle("More").click();
    // The row of api-tests, above this one, changes height when its image pull ends.
    const top = await topOf(page, "notebook");
    await finishPull(scene);
    await rowOf(page, "api-tests").getByText("Running").waitFor();
    await playground.getByText("Running").waitFor();
    await rowOf(page, "notebook").getByRole("link", { name: "Edit" }).waitFor();
    assert.equal(await topOf(page, "notebook"), top);
    await page.keyboard.press("Escape");
    assert.equal(await rowOf(page, "notebook").getByRole("link", { name: "Edit" }).count(), 0);
    assert.equal(await page.evaluate("globalThis.sameDocument"), true);
  });

  await test.step("an open menu stays in place on a page that is too short to scroll", async () => {
    await page.setViewportSize({ width: 1280, height: 2000 });
    await rowOf(page, "notebook").getByTitle("More").click();
    const top = await topOf(page, "notebook");
    for (const description of ["a description that takes several lines ".repeat(4), "nightly run"]) {
      await scene.spaces.service.update(scene.ana, scene.ids["api-tests"], { description });
      await rowOf(page, "api-tests").getByText(description).waitFor();
      assert.equal(await topOf(page, "notebook"), top);
    }
    await page.keyboard.press("Escape");
    await page.setViewportSize({ width: 1280, height: 700 });
  });

  await test.step("a selection survives live updates, and leads to its confirmation without scripts", async () => {
    await page.getByLabel("Select notebook").check();
    await scene.spaces.service.update(scene.ana, scene.ids.notebook, { description: "edited" });
    await rowOf(page, "notebook").getByText("edited").waitFor();
    assert.equal(await page.getByLabel("Select notebook").isChecked(), true);
    assert.deepEqual(await accessibilityProblems(page), []);
    await page.getByRole("button", { name: "Clear" }).click();

    const plain = await browser.newContext({ javaScriptEnabled: false, reducedMotion: "reduce" });
    await plain.addCookies(await context.cookies());
    const list = await plain.newPage(), stop = list.getByRole("button", { name: "Stop…" });
    await list.goto(`${scene.url}/spaces`);
    assert.equal(await stop.isVisible(), false);
    for (const name of ["notebook", "web-shop"]) await list.getByLabel(`Select ${name}`).press("Space");
    await stop.press("Enter");
    await list.getByRole("heading", { name: "Stop 2 spaces?" }).waitFor();
    await plain.close();
  });

  await test.step("changes by others appear immediately and are announced", async () => {
    await scene.spaces.service.act(scene.ana, scene.ids["web-shop"], "stop");
    await rowOf(page, "web-shop").getByText("Stopped").waitFor();
    await page.locator("#news").filter({ hasText: "web-shop: Stopped" }).waitFor({ state: "attached" });
  });

  await test.step("undeleting a space is confirmed even if a live update arrives first", async () => {
    await scene.spaces.service.delete(scene.ana, scene.ids.playground, { force: true });
    await page.route("**/undelete", async (route) => {
      const response = await route.fetch({ maxRedirects: 0 });
      await Promise.race([page.waitForResponse(/part=live/), page.waitForTimeout(UPDATE_MS)]);
      await route.fulfill({ response });
    });
    await page.getByRole("heading", { name: "Deleted", exact: true }).click();
    await page.getByRole("button", { name: "Undelete playground" }).click();
    await page.getByText("Undeleted the space").waitFor();
    await rowOf(page, "playground").getByText("Stopped").waitFor();
  });

  await test.step("another template shows its custom fields and keeps the input", async () => {
    await page.getByRole("link", { name: "New space" }).click();
    await page.getByLabel("Description").fill("a trial");
    await page.getByRole("radio", { name: /Node\.js/ }).check();
    await page.locator("#field_branch").fill("main");
    assert.equal(await page.getByLabel("Name").inputValue(), "node-js");
    assert.equal(await page.getByLabel("Description").inputValue(), "a trial");
    await page.getByLabel("Name").fill("mine");
    await page.getByRole("radio", { name: /gb/ }).check();
    await page.locator("#chosen-zone", { hasText: "gb" }).waitFor();
    assert.equal(await page.getByLabel("Name").inputValue(), "mine");
    await page.getByRole("button", { name: "Create and start" }).click();
    await page.getByRole("heading", { name: "mine" }).waitFor();
    await page.getByText("Created space “mine”").waitFor();
  });

  await test.step("the form selects the zone that is nearest to the browser, until the user chooses", async () => {
    await using near = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, () => new Response("OK"));
    const { members } = scene.node.status();
    const apiEndpoint = `http://127.0.0.1:${near.addr.port}`;
    scene.node.setStatus({
      members: members.map((one) =>
        one.metadata?.zone === "gb" ? { ...one, metadata: { ...one.metadata, apiEndpoint } } : one
      ),
    });
    await page.route(`${scene.url}/healthz`, (route) => route.abort());
    await page.goto(`${scene.url}/spaces/create`);
    await page.getByRole("radio", { name: /^gb nearest \d+ ms/, checked: true }).waitFor();
    await page.getByRole("radio", { name: /^us/ }).check();
    await page.locator("#chosen-zone", { hasText: "us" }).waitFor();
    await page.getByRole("radio", { name: /^gb nearest/, checked: false }).waitFor();
    await openBeforeScripts(page, `${scene.url}/spaces/create`, async () => {
      await page.getByRole("radio", { name: /^us/ }).check();
    });
    await page.getByRole("radio", { name: /^gb nearest \d+ ms/, checked: false }).waitFor();
    await page.locator("#chosen-zone", { hasText: "us" }).waitFor();
    scene.node.setStatus({ members });
  });

  await test.step("a template, search or filter chosen before the scripts have loaded takes effect", async () => {
    await openBeforeScripts(page, `${scene.url}/spaces/create`, async () => {
      await page.getByRole("radio", { name: /Node\.js/ }).check();
    });
    await page.locator("#field_branch").waitFor();
    const list = `${scene.url}/spaces`;
    await openBeforeScripts(page, list, () => page.getByPlaceholder("Search spaces").fill("notebook"));
    await page.locator("#count", { hasText: /^1 of/ }).waitFor();
    await openBeforeScripts(page, list, async () => {
      await page.getByText("Filters").click();
      await page.getByLabel("Version").selectOption("Outdated");
    });
    await page.waitForURL(/outdated=true/);
    await page.locator("#filters", { hasText: "1" }).waitFor();
    await page.getByText("Bulk actions").click();
    assert.match((await page.getByRole("link", { name: /^Update \d/ }).getAttribute("href"))!, /outdated=true/);
  });

  await test.step("menus open inside a phone's screen", async () => {
    await page.setViewportSize({ width: 390, height: 844 });
    await page.goto(`${scene.url}/spaces`);
    for (const label of ["Filters", "Bulk actions"]) {
      await page.getByText(label).click();
      const { x, width } = (await page.locator("[open] > .menu-list").boundingBox())!;
      assert.ok(x >= 0 && x + width <= 390, `The menu "${label}" starts at ${x}`);
      assert.deepEqual(await accessibilityProblems(page), [], label);
      await page.keyboard.press("Escape");
    }
    await page.goto(`${scene.url}/spaces/web-shop`);
    for (const title of ["More", "Change visibility", "Change how requests reach the application"]) {
      await page.getByTitle(title).first().click();
      const { x, width } = (await page.locator("[open] > .menu-list").boundingBox())!;
      assert.ok(x >= 0 && x + width <= 390, `The menu "${title}" starts at ${x}`);
      await page.keyboard.press("Escape");
    }
  });

  await test.step("the activity names the servers that did not respond", async () => {
    await page.getByText("Activity may be incomplete: no response from nyc1, lon2, lon3.").waitFor();
  });

  await test.step("no page has accessibility violations or scrolls horizontally", async () => {
    await addRestrictedSpace(scene);
    for (const path of PATHS) {
      await page.goto(scene.url + path);
      assert.deepEqual(await problemsAt(page, [1280, 800, 390]), [], path);
    }
  });
  assert.deepEqual(problems, []);
});

/** Opens a page and uses it while its scripts are still loading, as on a slow link. */
async function openBeforeScripts(page: Page, url: string, use: () => Promise<unknown>): Promise<void> {
  const scripts = /\/static\/\w+\.js/;
  const used = Promise.withResolvers<void>();
  await page.route(scripts, (route) => used.promise.then(() => route.continue()));
  await page.goto(url, { waitUntil: "commit" });
  await use().finally(used.resolve);
  await page.waitForLoadState();
  await page.unroute(scripts);
}

function rowOf(page: Page, name: string) {
  return page.getByRole("listitem").filter({ has: page.getByRole("heading", { name, exact: true }) });
}

/** Returns the distance of a row from the top of the window. */
async function topOf(page: Page, name: string): Promise<number> {
  return Math.round((await rowOf(page, name).boundingBox())!.y);
}

async function focusIsIn(page: Page, name: string): Promise<boolean> {
  return await rowOf(page, name).evaluate((row) => row.contains(row.ownerDocument.activeElement));
}

/** Completes the pending image pulls. */
async function finishPull({ pulls }: SpaceScene): Promise<void> {
  while (pulls.size === 0) await new Promise((resolve) => setTimeout(resolve, 10));
  for (const finish of pulls) finish();
}
