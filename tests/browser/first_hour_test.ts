import assert from "node:assert/strict";
import { openBrowser, problemsAt } from "../support/browser/browser.ts";
import { visitFirstHour } from "../support/browser/first_hour.ts";

Deno.test("the pages from a first admin's checklist to a new developer's ssh command are accessible", async () => {
  await using browser = await openBrowser();
  const page = await browser.newPage({ reducedMotion: "reduce" });
  await visitFirstHour(page, async (name) => assert.deepEqual(await problemsAt(page, [390, 1280]), [], name));
});
