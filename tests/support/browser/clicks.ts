import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import type { UiServer } from "./ui_server.ts";

/** Input values by field ID. */
export type FieldValues = Readonly<Record<string, string>>;

/** Further clicks on a button. */
export interface Click {
  /** Delays after the first click. */
  readonly afterMs: readonly number[];
  /** The state of the first request at that time. */
  readonly moment: "while the first is processed" | "before the first response" | "after the response";
  readonly scripts: boolean;
}

/** Repeated clicks either reach a slow server, or hit the page that follows a fast response. */
export const CLICKS: readonly Click[] = [
  { afterMs: [0, 200, 1_000], moment: "while the first is processed", scripts: false },
  { afterMs: [0, 200, 1_000], moment: "before the first response", scripts: true },
  { afterMs: [200, 1_000], moment: "after the response", scripts: true },
];

/** The browser's double-click interval. */
const DOUBLE_CLICK_MS = 500;

export async function fill(page: Page, typed: FieldValues): Promise<void> {
  for (const [id, text] of Object.entries(typed)) await page.locator(`#${id}`).fill(text);
}

export async function press(page: Page, name: string): Promise<void> {
  await page.getByRole("button", { name, exact: true }).first().click();
}

/** Clicks a button repeatedly, as users do on a slow connection or out of habit. */
export async function clickAgain(
  { server, page, button: name, done }: { server: UiServer; page: Page; button: string; done: RegExp },
  { afterMs, moment }: Click,
): Promise<void> {
  const button = page.getByRole("button", { name, exact: true }).first();
  await button.scrollIntoViewIfNeeded();
  const { x, y } = (await button.boundingBox())!; // The driver's own click would wait for the navigation.
  const isQuick = moment === "after the response";
  const [arrived, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let count = 0;
  server.onForm = async (respond) => {
    count++;
    arrived.resolve();
    if (moment === "while the first is processed") await released.promise;
    const ready = await respond();
    await released.promise;
    return ready;
  };
  if (isQuick) released.resolve();
  const startedMs = performance.now();
  await page.mouse.click(x + 5, y + 5);
  if (isQuick) await page.getByText(done).first().waitFor();
  for (const ms of afterMs) {
    if (ms > 0) await arrived.promise;
    await pause(Math.max(0, startedMs + ms - performance.now()));
    const clickCount = ms < DOUBLE_CLICK_MS ? 2 : 1; // As the browser counts.
    await page.mouse.down({ clickCount });
    await page.mouse.up({ clickCount });
    if (!isQuick || clickCount === 1) continue;
    await pause(SUBMIT_DELAY_MS);
    assert.equal(count, 1, "a double click hit the element that replaced the button");
  }
  if (!isQuick) {
    await pause(SUBMIT_DELAY_MS);
    released.resolve();
    await page.getByText(done).first().waitFor();
  }
  server.onForm = undefined;
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** Time for a submitted form to reach the server. */
const SUBMIT_DELAY_MS = 200;
