import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { ADMIN, withServer } from "../support/mod.ts";
import { accessibilityProblems, openBrowser } from "../support/browser/browser.ts";
import { fill } from "../support/browser/clicks.ts";

Deno.test("form input in a real browser is applied once and never lost", async (test) => {
  await withServer(async (server) => {
    await using browser = await openBrowser();
    const page = await (await browser.newContext({ reducedMotion: "reduce" })).newPage();
    const signIn = async (email = ADMIN.email) => {
      await page.getByLabel("Email", { exact: true }).fill(email);
      await page.getByLabel("Password").fill(ADMIN.password);
      await page.getByRole("button", { name: "Sign in" }).click();
    };
    await page.goto(`${server.url}/login`);
    await signIn();
    await page.getByRole("heading", { name: "Dashboard" }).waitFor();

    await test.step("resubmitting a form over a slow connection creates one user and reports success", async () => {
      await page.goto(`${server.url}/users/create`);
      await fill(page, { username: "ann", email: "ann@müller-straße.example", password: "correct horse" });
      assert.ok(await sendTwice(page) >= 2);
      await page.getByRole("status").filter({ hasText: "Created user “ann”" }).waitFor();
      assert.equal(await page.getByRole("link", { name: "ann", exact: true }).count(), 1);
    });

    await test.step("an address can be entered in its displayed form and saved", async () => {
      await page.getByRole("link", { name: "ann", exact: true }).click();
      assert.equal(await page.getByLabel("Email", { exact: true }).inputValue(), "ann@müller-straße.example");
      await page.getByLabel("Spaces").fill("3");
      await page.getByRole("button", { name: "Save" }).click();
      await page.getByRole("status").filter({ hasText: "Saved user “ann”" }).waitFor();
    });

    await test.step("template input survives session expiry", async () => {
      // Few, long lines, because Chromium lays out the page again for each line that the driver inserts.
      const job = `image: "go"\n${`# ${"text ".repeat(42)}end\n`.repeat(30)}`;
      await page.goto(`${server.url}/templates/create`);
      await page.getByLabel("Name", { exact: true }).first().fill("Go");
      await page.getByLabel("Job").fill(job);
      const elsewhere = await page.context().newPage();
      await elsewhere.goto(server.url);
      await elsewhere.getByRole("button", { name: "Sign out" }).first().click();
      await elsewhere.getByRole("heading", { name: "Sign in" }).waitFor();
      await page.getByRole("button", { name: "Create template" }).click();
      await page.getByText("your input has been preserved").waitFor();
      assert.deepEqual(await accessibilityProblems(page), []);
      await signIn();
      await page.getByRole("heading", { name: "Your unsaved input" }).waitFor();
      assert.deepEqual(await accessibilityProblems(page), []);
      await page.getByRole("button", { name: "Resubmit" }).click();
      await page.getByRole("status").filter({ hasText: "Created template “Go”" }).waitFor();
      await page.getByRole("link", { name: "Go", exact: true }).click();
      assert.equal(await page.getByLabel("Job").inputValue(), job);
    });

    await test.step("an oversized form keeps its input after Back", async () => {
      await page.goto(`${server.url}/variables/create`);
      await page.getByLabel("Name", { exact: true }).first().fill("long");
      await page.evaluate('document.querySelector("#value").value = `${"a long text ".repeat(100)}\\n`.repeat(1_100)');
      await page.getByRole("button", { name: "Create variable" }).click();
      await page.getByRole("heading", { name: "Form too large" }).waitFor();
      await page.goBack();
      await page.waitForFunction('document.querySelector("#value")?.value.length === 1_321_100');
      assert.equal(await page.getByLabel("Name", { exact: true }).first().inputValue(), "long");
    });
  });
});

/** Simulated request latency. */
const LATENCY_MS = 700;

/** Submits twice without waiting for a response, and returns the number of requests. */
async function sendTwice(page: Page): Promise<number> {
  let sentCount = 0;
  const count = () => void sentCount++;
  const line = await page.context().newCDPSession(page);
  const setLatency = (latency: number) =>
    line.send("Network.emulateNetworkConditions", {
      offline: false,
      latency,
      downloadThroughput: -1,
      uploadThroughput: -1,
    });
  await line.send("Network.enable");
  await setLatency(LATENCY_MS);
  page.on("request", count);
  const button = page.getByRole("button", { name: "Create user" });
  await button.scrollIntoViewIfNeeded();
  const { x, y } = (await button.boundingBox())!; // The driver's own click would wait for the navigation.
  await page.mouse.click(x + 5, y + 5);
  await new Promise((resolve) => setTimeout(resolve, 200));
  await page.mouse.click(x + 5, y + 5);
  await new Promise((resolve) => setTimeout(resolve, 100));
  page.off("request", count);
  await setLatency(0);
  return sentCount;
}
