import assert from "node:assert/strict";
import { TOTP } from "otpauth";
import type { Browser, Locator, Page } from "playwright-core";
import { OPERATOR } from "../../src/model/accounts/mod.ts";
import { ADMIN_ROLE_ID } from "../../src/cluster/records/mod.ts";
import { PASSWORD } from "../support/in_process/accounts_fixture.ts";
import { accessibilityProblems, openBrowser, problemsAt } from "../support/browser/browser.ts";
import { clickAgain, CLICKS, fill, press } from "../support/browser/clicks.ts";
import { KINDS } from "./forms.ts";
import { visitSignedOutPages } from "../support/browser/signed_out_pages.ts";
import { serveUi, type UiServer } from "../support/browser/ui_server.ts";

/** Upper bound of Tab presses between two controls. */
const TABS_MAX = 200;

const NEW_PASSWORD = "battery staple";

/** An input method, such as the keyboard. */
interface InputMethod {
  open(link: string | RegExp): Promise<void>;
  type(id: string, text: string): Promise<void>;
  press(button: string): Promise<void>;
}

Deno.test("user journeys in a real browser", async (test) => {
  await using server = await serveUi();
  await using browser = await openBrowser();
  await test.step("all journeys work by keyboard, without axe violations", async () => {
    const page = await newPage(browser, server, "kay", { javaScriptEnabled: true });
    await travel(page, "kay", keyboard(page), async () => assert.deepEqual(await accessibilityProblems(page), []));
  });
  await test.step("the pages before sign-in have no axe violations", async () => {
    const page = await browser.newPage({ reducedMotion: "reduce" });
    await visitSignedOutPages(page, async (name) => assert.deepEqual(await problemsAt(page, [390]), [], name));
  });
  await test.step("all journeys work without scripts", async () => {
    const page = await newPage(browser, server, "noa", { javaScriptEnabled: false });
    await travel(page, "noa", mouse(page));
  });
  await test.step("template rows can be added, removed and copied in place", async () => {
    const page = await newPage(browser, server, "tom", { javaScriptEnabled: true });
    await fill(page, { email: "tom@example.com", password: PASSWORD });
    await press(page, "Sign in");
    await page.getByText("Hello tom").waitFor();
    await fillRows(page, server);
  });
  await test.step("a double click on Sign in works with and without TOTP", async () => {
    await using server = await serveUi({ config: { totp: { enabled: true, window: 1, issuer: "Knot" } } });
    const page = await browser.newPage({ reducedMotion: "reduce" });
    for (const click of CLICKS) {
      const name = `codes${CLICKS.indexOf(click)}`;
      await server.user(name);
      const signIn = async (totp_code: string, done: RegExp) => {
        await page.context().clearCookies();
        await page.goto(`${server.url}/login`);
        await fill(page, { email: `${name}@example.com`, password: PASSWORD, totp_code });
        await clickAgain({ server, page, button: "Sign in", done }, click);
      };
      await signIn("", /Set up two-factor authentication/);
      const secret = await page.locator(".secret").first().innerText();
      await signIn(new TOTP({ secret }).generate({ timestamp: server.clock.wallMs() }), new RegExp(`Hello ${name}`));
    }
  });
});

async function fillRows(page: Page, server: UiServer): Promise<void> {
  await page.goto(`${server.url}/templates/create`);
  await fill(page, { name: "rows" });
  await page.locator("summary").filter({ hasText: "Ports" }).click();
  await press(page, "Web 8080");
  await press(page, "Add a port");
  await page.keyboard.type("API");
  await page.keyboard.press("Tab");
  await page.keyboard.type("9000");
  await press(page, "Vite 5173");
  await press(page, "Remove port 1");
  await page.locator("summary").filter({ hasText: "Schedule" }).click();
  await fill(page, { schedule_1_from: "08:00", schedule_1_to: "17:30" });
  await page.getByLabel("Monday", { exact: true }).last().check();
  await press(page, "Copy Monday to all days");
  await page.getByText("3 changes", { exact: true }).waitFor();

  const requests: string[] = [];
  page.once("dialog", async (dialog) => {
    requests.push(dialog.type());
    await dialog.dismiss();
  });
  await page.getByRole("link", { name: "Cancel" }).click();
  assert.deepEqual(requests, ["beforeunload"], "leaving requires confirmation");
  await press(page, "Create template");
  await page.getByText("Created template “rows”").waitFor();
  const { ports, schedule } = server.resources.templates.get(OPERATOR, "rows")!;
  assert.deepEqual(ports.map(({ name, port }) => `${name} ${port}`), ["API 9000", "Vite 5173"]);
  assert.deepEqual(schedule, Array(7).fill({ enabled: true, from: "8:00am", to: "5:30pm" }));
}

async function newPage(browser: Browser, server: UiServer, name: string, options: { javaScriptEnabled: boolean }) {
  await server.user(name, { roles: [ADMIN_ROLE_ID] });
  const page = await browser.newPage({ ...options, reducedMotion: "reduce" });
  page.setDefaultTimeout(60_000);
  await page.goto(`${server.url}/login`);
  return page;
}

/**
 * Signs in, creates, edits and deletes a record of each kind, changes the password, and signs out. Calls `arrived` on
 * each page.
 */
async function travel(page: Page, name: string, input: InputMethod, arrived = async () => {}): Promise<void> {
  const follow = async (step: Promise<void>, text: string) => {
    await Promise.all([page.waitForEvent("load"), step]);
    await page.getByText(text).first().waitFor();
    await arrived();
  };
  await input.type("email", `${name}@example.com`);
  await input.type("password", PASSWORD);
  await follow(input.press("Sign in"), `Hello ${name}`);
  for (const { path, singular, typed, edited } of KINDS) {
    const created = `new${name}`;
    const plural = `${path.charAt(1).toUpperCase()}${path.slice(2)}`;
    await follow(input.open(plural), plural);
    await follow(input.open(`New ${singular}`), `New ${singular}`);
    for (const [id, text] of Object.entries(typed(created))) await input.type(id, text);
    await follow(input.press(`Create ${singular}`), `Created ${singular} “${created}”`);
    await follow(input.open(created), created);
    const [field, text] = edited(name);
    await input.type(field, text);
    await follow(input.press("Save"), `Saved ${singular} “`);
    await follow(input.open(field === "name" ? text : created), "Delete…");
    await follow(input.open("Delete…"), `Delete ${singular} “`);
    await follow(input.press(`Delete ${singular}`), `Deleted ${singular} “`);
  }
  await follow(input.open(/my account/), "My account");
  await follow(input.open(/Password and sign-in/), "Changing your password");
  await input.type("current_password", PASSWORD);
  await input.type("password", NEW_PASSWORD);
  await input.type("password_again", NEW_PASSWORD);
  await follow(input.press("Change password"), "Changed your password");
  await follow(input.press("Sign out"), "Sign in");
}

function link(page: Page, name: string | RegExp): Locator {
  return page.getByRole("link", { name, exact: true }).first();
}

function button(page: Page, name: string): Locator {
  return page.getByRole("button", { name, exact: true }).first();
}

function mouse(page: Page): InputMethod {
  return {
    open: (name) => link(page, name).click(),
    type: (id, text) => page.locator(`#${id}`).fill(text),
    press: (name) => button(page, name).click(),
  };
}

/** Navigates between controls with Tab. */
function keyboard(page: Page): InputMethod {
  const reach = async (target: Locator) => {
    await target.waitFor();
    for (let tabs = 0; tabs < TABS_MAX; tabs++) {
      if (await target.evaluate((element) => element === element.ownerDocument.activeElement)) return;
      await page.keyboard.press("Tab");
    }
    throw new Error(`${target} cannot be reached by Tab`);
  };
  const enter = async (target: Locator) => {
    await reach(target);
    await page.keyboard.press("Enter");
  };
  return {
    open: (name) => enter(link(page, name)),
    press: (name) => enter(button(page, name)),
    async type(id, text) {
      await reach(page.locator(`#${id}`));
      await page.keyboard.press("Control+a");
      await page.keyboard.insertText(text);
    },
  };
}
