import assert from "node:assert/strict";
import { SESSION_COOKIE } from "../../src/server/http/mod.ts";
import { openBrowser, problemsAt } from "../support/browser/browser.ts";
import { addOperations, spaceScene } from "../support/browser/space_scene.ts";

Deno.test("operations are accessible, and can be cancelled by keyboard with and without scripts", async () => {
  await using scene = await spaceScene();
  await using browser = await openBrowser();
  await addOperations(scene);
  const { sessionToken } = await scene.signIn("ana");
  const open = async (path: string, javaScriptEnabled: boolean) => {
    const context = await browser.newContext({ javaScriptEnabled, reducedMotion: "reduce" });
    await context.addCookies([{ name: SESSION_COOKIE, value: sessionToken, url: scene.url }]);
    const page = await context.newPage();
    await page.goto(scene.url + path);
    return page;
  };

  const list = await open("/spaces", true);
  await list.getByRole("img", { name: "60 % done" }).waitFor();
  assert.deepEqual(await problemsAt(list, [360, 1280]), []);
  await list.getByRole("button", { name: "Cancel setup" }).press("Enter");
  await list.getByRole("listitem").getByText("Setup cancelled", { exact: true }).waitFor();

  const space = await open("/spaces/notebook", true), firstCard = space.locator("#cards > :first-child");
  assert.equal(await firstCard.getAttribute("id"), "setup");
  await space.getByRole("button", { name: "Stop" }).press("Enter");
  await firstCard.getByRole("heading", { name: "Connect" }).waitFor();

  const move = await open("/spaces/playground", false);
  await move.getByRole("button", { name: "Cancel move" }).press("Enter");
  await move.getByText("Cancelling the move").waitFor();
});
