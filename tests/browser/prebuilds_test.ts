import assert from "node:assert/strict";
import { OPERATOR } from "../../src/model/accounts/mod.ts";
import { openBrowser, problemsAt } from "../support/browser/browser.ts";
import { serveUi } from "../support/browser/ui_server.ts";
import { addPrebuilds } from "../support/in_process/prebuilds_fixture.ts";
import { newSender, signInAs } from "./forms.ts";

Deno.test("a template's prebuilds are accessible, and can be built and added by keyboard while their state updates", async () => {
  await using server = await serveUi();
  await using browser = await openBrowser();
  const { templateId, build } = await addPrebuilds(server), page = await browser.newPage();
  await signInAs(page, await newSender(server));
  await page.goto(`${server.url}/templates/${templateId}/edit`);
  await page.getByRole("button", { name: "Build now" }).press("Enter");
  await page.getByText("Requested new prebuilds").waitFor();
  await page.waitForLoadState();
  await page.locator("summary").filter({ hasText: "Prebuilds" }).press("Enter");
  await page.getByRole("button", { name: "Add a prebuild" }).press("Enter");
  await page.keyboard.type("https://git.example.com/acme/api.git");
  await page.getByRole("group", { name: "Prebuild 2" }).getByLabel("Builder").fill("builder");
  await build("lon1", { commit: "abcdef01" });
  await page.getByText("abcdef0").waitFor();
  assert.deepEqual(await problemsAt(page, [390, 1280]), []);
  await page.getByRole("button", { name: "Save" }).press("Enter");
  await page.getByText("Saved template").waitFor();
  assert.deepEqual(server.resources.templates.get(OPERATOR, templateId)!.prebuilds.map(({ branch }) => branch), [
    "main",
    "",
  ]);

  await page.goto(`${server.url}/templates/${templateId}/edit`);
  await page.locator("#job").fill("image: unsaved");
  await page.context().clearCookies();
  await build("lon1", { commit: "12345678" });
  await page.getByText("Updates are paused, because your session has ended").waitFor();
  assert.equal(await page.locator("#job").inputValue(), "image: unsaved");
});
