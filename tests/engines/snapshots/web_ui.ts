import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { accessibilityProblems, openBrowser } from "../../support/browser/browser.ts";
import { DEADLINE_MS } from "../../support/engines/ssh_client.ts";
import { ADMIN, type ApiClient } from "../../support/mod.ts";

/** Signs in, and runs `body` on the snapshots page of the space `shop`. */
export async function onSnapshotsPage({ url }: ApiClient, body: (page: Page) => Promise<void>): Promise<void> {
  await using browser = await openBrowser();
  const page = await browser.newPage();
  page.setDefaultTimeout(DEADLINE_MS);
  await page.goto(`${url}/login?next=/spaces/shop`);
  await page.getByLabel("Email").fill(ADMIN.email);
  await page.getByLabel("Password").fill(ADMIN.password);
  await page.keyboard.press("Enter");
  await follow(page, "Show snapshots");
  await body(page);
}

/** Checks the accessibility of the current page, and then clicks one of its links or buttons. */
export async function follow(page: Page, name: string): Promise<void> {
  const control = page.getByRole("link", { name, exact: true }).or(page.getByRole("button", { name, exact: true }));
  await control.waitFor();
  await page.waitForLoadState();
  assert.deepEqual(await accessibilityProblems(page), []);
  await control.click();
}

/** Waits until the page reports the end of a restore, which must have succeeded. */
export async function untilRestored(page: Page): Promise<void> {
  assert.match(await page.getByText(/^(Restored the files|The restore failed)/).innerText(), /^Restored/);
}
