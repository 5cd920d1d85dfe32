import assert from "node:assert/strict";
import { ADMIN, Cluster } from "../support/mod.ts";
import { accessibilityProblems, openBrowser, problemsAt } from "../support/browser/browser.ts";
import { recordTiming } from "../support/timings.ts";

/** Time limit for a write or a crash to appear on a page of another server. */
const SHOWN_WITHIN_MS = 60_000;

/** All pages that an administrator can open. `/users/admin/edit` addresses its user by name. */
const PATHS = [
  "/",
  "/users",
  "/users?q=nobody",
  "/users/inactive",
  "/users/create",
  "/users/admin/edit",
  "/groups",
  "/groups/create",
  "/roles",
  "/roles/create",
  "/templates",
  "/templates/create",
  "/variables",
  "/variables/create",
  "/account",
  "/search?q=a",
  "/audit-log",
  "/cluster-info",
  "/cluster-info/opinions",
  "/nowhere",
];

Deno.test("the web UI works in a real browser (2 servers)", async (test) => {
  await using cluster = await Cluster.start({ servers: 2, transport: "udp" });
  await using browser = await openBrowser();
  const [here, there] = cluster.servers;
  // On a busy machine, Chromium reports aborted view transitions as page errors.
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 }, reducedMotion: "reduce" });
  const problems: string[] = [];
  page.on(
    "console",
    (message) => /Content Security|TypeError/.test(message.text()) && problems.push(message.text()),
  );
  page.on("pageerror", (error) => problems.push(String(error)));
  page.on("request", (request) => {
    if (!request.url().startsWith(here.url)) problems.push(`asked ${request.url()}`);
  });
  try {
    await test.step("signing in redirects to the requested page", async () => {
      await page.goto(`${here.url}/users?q=adm`);
      await page.getByLabel("Email", { exact: true }).fill(ADMIN.email);
      await page.getByLabel("Password").fill("not the password");
      await page.keyboard.press("Enter");
      await page.getByRole("alert").waitFor();
      await page.getByLabel("Password").fill(ADMIN.password);
      await page.keyboard.press("Enter");
      await page.waitForURL("**/users?q=adm");
    });

    await test.step("a user created in the form is listed on both servers", async () => {
      await page.getByRole("link", { name: "New user" }).click();
      await page.getByLabel("Username", { exact: true }).fill("ann");
      await page.getByLabel("Email", { exact: true }).fill("ann@example.com");
      await page.getByLabel("Password").fill("correct horse");
      await page.getByRole("button", { name: "Create user" }).click();
      await page.getByRole("status").filter({ hasText: "Created user “ann”" }).waitFor();
      await page.goto(`${here.url}/users`);
      await page.getByLabel("Search").pressSequentially("ANN@");
      await page.getByRole("status").filter({ hasText: "1 of 2" }).waitFor();
      assert.equal(await page.getByRole("row").count(), 2, "the header row and ann");
      const elsewhere = await browser.newPage();
      await elsewhere.goto(`${there.url}/login`);
      await elsewhere.getByLabel("Email", { exact: true }).fill("ann@example.com");
      await elsewhere.getByLabel("Password").fill("correct horse");
      await elsewhere.keyboard.press("Enter");
      await elsewhere.getByRole("heading", { name: "Spaces", exact: true }).waitFor();
      assert.equal(await elsewhere.getByRole("link", { name: "Cluster Info" }).count(), 0);
      await elsewhere.close();
    });

    await test.step("deleting requires confirmation and works by keyboard", async () => {
      await page.getByRole("link", { name: "ann", exact: true }).click();
      await page.getByRole("link", { name: "Delete…" }).press("Enter");
      await page.getByRole("heading", { name: "Delete user “ann”?" }).waitFor();
      await page.getByRole("button", { name: "Delete user" }).press("Enter");
      await page.getByRole("status").filter({ hasText: "Deleted user “ann”" }).waitFor();
    });

    await test.step("Ctrl-K finds pages and records without losing form input", async () => {
      await page.goto(`${here.url}/groups/create`);
      await page.getByLabel("Name").fill("half typed");
      await page.keyboard.press("Control+k");
      const dialog = page.getByRole("dialog");
      await dialog.getByRole("link", { name: "New user" }).waitFor();
      assert.deepEqual(await accessibilityProblems(page), []);
      await page.keyboard.press("Escape");
      assert.equal(await page.getByLabel("Name").inputValue(), "half typed");
      await page.keyboard.press("Control+k");
      await page.keyboard.type("admin@example");
      await page.keyboard.press("Enter");
      await page.waitForURL("**/users/*/edit"); // Also waits for the page's scripts.
      await page.getByRole("heading", { name: "admin" }).waitFor();
      await page.keyboard.press("Control+k");
      await dialog.getByRole("link", { name: "Variables" }).waitFor();
      const choosing = { key: "ArrowDown", isComposing: true, bubbles: true }; // Navigates the candidates of a Japanese input method.
      await dialog.getByLabel("Search").dispatchEvent("keydown", choosing);
      assert.equal(await dialog.getByLabel("Search").evaluate((field) => field.matches(":focus")), true);
      for (let step = 0; step < 4; step++) await page.keyboard.press("ArrowDown");
      await page.keyboard.press("Enter");
      await page.waitForURL("**/variables");
    });

    await test.step("the palette stays open when it is reopened before its close event arrives", async () => {
      await page.keyboard.press("Control+k");
      await page.evaluate(`new Promise((resolve) => {
        const dialog = document.querySelector("dialog");
        dialog.addEventListener("close", () => resolve());
        dialog.close();
        dispatchEvent(new KeyboardEvent("keydown", { key: "k", ctrlKey: true }));
      })`);
      assert.equal(await page.locator("dialog[open] input:focus").count(), 1);
    });

    await test.step("an invalid collapsed field is revealed, and validation keeps the input", async () => {
      await page.goto(`${here.url}/templates/create`);
      await page.getByLabel("Name", { exact: true }).first().fill("web");
      await page.getByLabel("Job", { exact: true }).fill("image: web\nports: [80");
      const health = page.locator("summary").filter({ hasText: "Health check" });
      await health.click();
      await page.getByLabel("Timeout (seconds)").fill("-1");
      await health.click();
      await page.getByRole("button", { name: "Create template" }).click();
      await page.getByLabel("Timeout (seconds)").fill("5");
      await page.getByRole("button", { name: "Check" }).click();
      await page.locator("#job-error").waitFor();
      assert.equal(await page.getByLabel("Job", { exact: true }).inputValue(), "image: web\nports: [80");
      assert.deepEqual(await accessibilityProblems(page), []);
    });

    await test.step("the forms work in a browser without scripts", async () => {
      const context = await browser.newContext({ javaScriptEnabled: false });
      const plain = await context.newPage();
      await plain.goto(`${here.url}/login?next=/groups`);
      await plain.getByLabel("Email", { exact: true }).fill(ADMIN.email);
      await plain.getByLabel("Password").fill(ADMIN.password);
      await plain.getByRole("button", { name: "Sign in" }).click();
      await plain.getByRole("link", { name: "New group" }).click();
      await plain.getByLabel("Name").fill("Developers");
      await plain.getByRole("button", { name: "Create group" }).click();
      await plain.getByLabel("Search").fill("devel");
      await plain.getByRole("button", { name: "Search" }).click();
      await plain.getByRole("link", { name: "Developers" }).click();
      await plain.getByRole("link", { name: "Delete…" }).click();
      await plain.getByRole("button", { name: "Delete group" }).click();
      await plain.getByRole("heading", { name: "No groups yet" }).waitFor();
      await plain.setViewportSize({ width: 390, height: 844 });
      await plain.getByRole("button", { name: "Menu" }).click();
      await plain.getByRole("link", { name: "Cluster Info" }).click();
      await plain.getByRole("link", { name: "Reload to refresh" }).waitFor();
      await context.close();
    });

    await test.step("no page has accessibility violations or scrolls horizontally", async () => {
      for (const path of PATHS) {
        await page.goto(here.url + path);
        assert.deepEqual(await problemsAt(page, [1280, 390]), [], path);
      }
    });

    await test.step("Cluster Info shows a server's failure and recovery without a reload", async () => {
      await page.setViewportSize({ width: 1280, height: 900 });
      await page.goto(`${here.url}/cluster-info`);
      await page.evaluate("globalThis.sameDocument = true");
      const row = page.getByRole("row").filter({ hasText: there.settings.cluster!.peers[1] });
      await row.filter({ hasText: "In sync" }).waitFor({ timeout: SHOWN_WITHIN_MS });
      await there.kill();
      await row.filter({ hasText: "Dead" }).waitFor({ timeout: SHOWN_WITHIN_MS });
      await page.locator(".link.bad").waitFor({ state: "attached" });
      await there.start();
      await row.filter({ hasText: "Alive" }).filter({ hasText: "In sync" }).waitFor({ timeout: SHOWN_WITHIN_MS });
      assert.equal(await page.evaluate("globalThis.sameDocument"), true);
    });

    await test.step("open pages do not delay the server's shutdown", async () => {
      const { code, elapsedMs } = await here.stop();
      assert.equal(code, 0);
      recordTiming("graceful shutdown", elapsedMs);
    });

    await test.step("Cluster Info reconnects after a server restart", async () => {
      await page.getByText("Connection lost").waitFor();
      await here.start();
      await page.getByText("Live", { exact: true }).waitFor({ timeout: SHOWN_WITHIN_MS });
    });
    assert.deepEqual(problems, []);
  } catch (error) {
    cluster.report();
    throw error;
  }
});
