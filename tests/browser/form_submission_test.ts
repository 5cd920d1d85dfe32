import assert from "node:assert/strict";
import type { Browser, Page } from "playwright-core";
import { PASSWORD } from "../support/in_process/accounts_fixture.ts";
import { openBrowser } from "../support/browser/browser.ts";
import { clickAgain, CLICKS, type FieldValues, fill, press } from "../support/browser/clicks.ts";
import { type FilledForm, FORMS, newSender, type Sender, signInAs } from "./forms.ts";
import { serveUi, type UiServer } from "../support/browser/ui_server.ts";

/** Maximum submissions per form, allowing for a sign-in and for re-entering passwords. */
const SENDS_MAX = 4;

/** Response timeout. */
const RESPONSE_MS = 20_000;

/** Forms are tested concurrently, because most of the time is spent waiting. */
const CONCURRENCY = 6;

const DISK_IS_FULL = { kind: "storage_failed", reason: "no space left on device" } as const;

/** Sanitizers cannot attribute resources to concurrent steps, so only the parent test uses them. */
const CONCURRENT = { sanitizeOps: false, sanitizeResources: false, sanitizeExit: false };

Deno.test("every form can be submitted in a real browser", async (test) => {
  await using browser = await openBrowser();
  const waiting = [...FORMS];
  await Promise.all(Array.from({ length: CONCURRENCY }, async () => {
    // A separate server, because a case fills its disk and counts its records.
    await using server = await serveUi({ runsSpaces: true });
    const windows = { scripted: await openWindow(browser, true), plain: await openWindow(browser, false) };
    for (let form = waiting.shift(); form !== undefined; form = waiting.shift()) {
      await tryForm(test, server, windows, form);
    }
  }));
});

async function openWindow(browser: Browser, javaScriptEnabled: boolean): Promise<Page> {
  // Reduced motion disables view transitions, which would dominate the run time.
  const contextOptions = { viewport: { width: 1024, height: 768 }, reducedMotion: "reduce" } as const;
  const page = await browser.newPage({ ...contextOptions, javaScriptEnabled });
  page.setDefaultTimeout(RESPONSE_MS);
  return page;
}

async function tryForm(
  test: Deno.TestContext,
  server: UiServer,
  { scripted, plain }: Record<"scripted" | "plain", Page>,
  form: FilledForm,
): Promise<void> {
  const step = (what: string, page: Page, body: (sent: Sent) => Promise<void>) =>
    test.step({
      name: `${form.title}: ${what}`,
      ...CONCURRENT,
      async fn() {
        const sender = await newSender(server);
        const address = server.url + await form.open(sender);
        await signInAs(page, sender);
        await page.goto(address);
        assert.equal((await page.locator("[data-changes]").allInnerTexts()).join(""), "", "no input was entered");
        const unsafe = await page.locator("[maxlength], [type=number]").count();
        assert.equal(unsafe, 0, "browsers truncate pasted text there, and change numbers on scroll");
        const typed = form.typed?.(sender.name) ?? {};
        await fill(page, typed);
        if (form.ticked !== undefined) await page.getByLabel(form.ticked).check();
        await body({ form, sender, page, address, typed });
      },
    });
  for (const click of CLICKS) {
    const page = click.scripts ? scripted : plain;
    await step(
      `repeated clicks ${click.moment}${click.scripts ? "" : ", without scripts,"} change nothing`,
      page,
      async () => {
        const { recordKind, deletes } = form;
        const kind = recordKind ?? deletes;
        const count = () => kind === undefined ? 0 : server.node.count(kind);
        const countBefore = count();
        await clickAgain({ server, page, ...form }, click);
        assert.equal(await page.locator(".notice.bad").count(), 0, await page.locator("main").innerText());
        assert.equal(count() - countBefore, recordKind !== undefined ? 1 : deletes !== undefined ? -1 : 0);
      },
    );
  }
  await step(
    "a form keeps its input after a concurrent edit, a full disk and an expired session",
    scripted,
    async (sent) => {
      const { sender: { principal, name }, page } = sent;
      if (form.concurrentWrite !== undefined) {
        assert.equal((await form.concurrentWrite(sent.sender)).kind, "updated");
        await press(page, form.button);
        await page.getByText("another user changed the same fields").waitFor();
        await checkTyped(sent);
      }
      server.node.failures.push(...Array(20).fill(DISK_IS_FULL));
      await press(page, form.button);
      const errorMessage = page.getByText("Nothing was saved").first();
      await errorMessage.waitFor();
      const { y } = (await errorMessage.boundingBox())!;
      assert.ok(y >= 0 && y < page.viewportSize()!.height, "the error is visible");
      server.node.failures.length = 0;
      await checkTyped(sent);
      await server.accounts.sessions.delete(principal, principal.credential.id);
      await press(page, form.button);
      await page.locator("#email").fill(`${name}@example.com`);
      await page.locator("#password").fill(PASSWORD);
      await press(page, "Sign in");
      await finish(sent);
    },
  );
}

interface Sent {
  readonly form: FilledForm;
  readonly sender: Sender;
  readonly page: Page;
  readonly address: string;
  readonly typed: FieldValues;
}

/** Asserts that a form kept all its input, except passwords. */
async function checkTyped({ form, page, address, typed }: Sent): Promise<void> {
  await page.waitForLoadState(); // A long form shows its error before its button has arrived.
  if (await page.getByRole("button", { name: form.button, exact: true }).count() === 0) await page.goto(address);
  for (const [id, text] of Object.entries(typed)) {
    const field = page.locator(`#${id}`);
    if (/password/.test(id)) await field.fill(text);
    else assert.equal(await field.inputValue(), text, id);
  }
}

/** Completes the form from the current page, as a user would. */
async function finish(sent: Sent): Promise<void> {
  const { form, page } = sent;
  for (let sends = 0; sends < SENDS_MAX; sends++) {
    await page.waitForLoadState();
    if (await page.getByText(form.done).count() > 0) return;
    const again = page.getByRole("button", { name: "Resubmit" });
    if (await again.count() > 0) {
      await again.click();
      continue;
    }
    await checkTyped(sent);
    await press(page, form.button);
    if (Object.keys(sent.typed).length === 0) break;
  }
  await page.getByText(form.done).first().waitFor();
}
