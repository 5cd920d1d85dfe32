import { type Browser, chromium, type Page } from "playwright-core";
import { CHROMIUM } from "./chromium.ts";

const ARGUMENTS = [
  "--headless",
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

/** The automated checks of WCAG 2.2 A and AA, plus axe's best practices for landmarks and headings. */
const AXE_TAGS = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"];

/** Launches Chromium, which is closed on disposal. */
export async function openBrowser(flags: readonly string[] = []): Promise<Browser & AsyncDisposable> {
  return await chromium.launch({ executablePath: CHROMIUM, args: [...ARGUMENTS, ...flags] }) as
    & Browser
    & AsyncDisposable;
}

/** The only axe rules whose results depend on the color scheme. */
const COLOUR_RULES = ["color-contrast", "link-in-text-block"];

/** Lists the page's axe violations, one per line. */
export async function accessibilityProblems(page: Page, runOnly: readonly string[] = AXE_TAGS): Promise<string[]> {
  if (await page.evaluate("globalThis.axe === undefined")) await page.evaluate(await axeSource());
  return await page.evaluate(async (runOnly) => {
    // deno-lint-ignore no-explicit-any -- the injected script defines it
    const { violations } = await (globalThis as any).axe.run({ runOnly });
    return violations.map((violation: { id: string; nodes: Array<{ html: string; failureSummary: string }> }) =>
      `${violation.id}: ${violation.nodes.map((node) => `${node.html} ${node.failureSummary}`).join("; ")}`
    );
  }, [...runOnly]);
}

/** Lists accessibility and layout problems at each width, in light and dark mode. */
export async function problemsAt(page: Page, widths: readonly number[]): Promise<string[]> {
  const problems: string[] = [];
  for (const width of widths) {
    await page.setViewportSize({ width, height: 844 });
    if (await overflowsHorizontally(page)) problems.push(`${width}: too wide`);
    for (const colorScheme of ["light", "dark"] as const) {
      await page.emulateMedia({ colorScheme });
      const found = await accessibilityProblems(page, colorScheme === "dark" ? COLOUR_RULES : undefined);
      problems.push(...found.map((problem) => `${width}, ${colorScheme}: ${problem}`));
    }
  }
  return problems;
}

/** Checks whether the page scrolls horizontally or a list cell overlaps its neighbor. */
async function overflowsHorizontally(page: Page): Promise<boolean> {
  return await page.evaluate(`document.documentElement.scrollWidth > window.innerWidth ||
    [...document.querySelectorAll(".space > *, td, th")].some((place) => place.scrollWidth > place.clientWidth + 1)`);
}

let source: string | undefined;

async function axeSource(): Promise<string> {
  return source ??= await Deno.readTextFile(new URL(import.meta.resolve("axe-core")));
}
