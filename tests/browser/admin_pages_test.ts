import assert from "node:assert/strict";
import { adminPages } from "../support/browser/admin_scene.ts";
import { openBrowser, problemsAt } from "../support/browser/browser.ts";
import { spaceScene } from "../support/browser/space_scene.ts";
import { newSender, signInAs } from "./forms.ts";

Deno.test("the pages of servers, rollouts and unused volumes work in a real browser", async (test) => {
  await using scene = await spaceScene();
  await using browser = await openBrowser();
  const page = await (await browser.newContext({ reducedMotion: "reduce" })).newPage();
  await signInAs(page, await newSender(scene));
  const paths = await adminPages(scene);

  await test.step("no page has accessibility violations or scrolls horizontally", async () => {
    for (const [name, path] of Object.entries(paths)) {
      assert.equal((await page.goto(scene.url + path))?.status(), 200, name);
      assert.deepEqual(await problemsAt(page, [1360, 390]), [], name);
    }
  });

  await test.step("a rollout shows its diff, and then its results without a reload", async () => {
    await page.goto(scene.url + paths.rollout);
    await page.getByText("+image: python:3.13").waitFor();
    await page.getByRole("button", { name: "Update selected spaces" }).click();
    await page.getByText("2 updating").waitFor();
    assert.deepEqual(await problemsAt(page, [1280, 390]), []);
    await page.evaluate("globalThis.sameDocument = true");
    for (const finish of scene.pulls) finish();
    await page.locator("#results").getByText("2 updated").waitFor();
    assert.equal(await page.evaluate("globalThis.sameDocument"), true);
  });

  await test.step("the page of a standalone server has no accessibility violations", async () => {
    scene.node.setStatus({ clustered: false, members: scene.node.status().members.slice(0, 1) });
    await page.goto(`${scene.url}/server`);
    await page.getByText("sudo knot init").waitFor();
    assert.deepEqual(await problemsAt(page, [1280, 390]), []);
  });
});
