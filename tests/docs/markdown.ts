/** Reads the repository's documentation, for tests that check or run it. */
import assert from "node:assert/strict";

export const ROOT = new URL("../../", import.meta.url);

const CODE_BLOCK = /^ *```(\w*)\n(.*?)^ *```$/gms;

/** Reads a file by its path in the repository. */
export function readText(path: string): string {
  return Deno.readTextFileSync(new URL(path, ROOT));
}

/** Lists the top-level files and those of the source directories whose paths match. */
export function listFiles(pattern: RegExp): string[] {
  const list = (directory: string): string[] =>
    [...Deno.readDirSync(new URL(directory, ROOT))].flatMap(({ name, isDirectory }) => {
      if (!isDirectory) return directory + name;
      return directory === "" ? [] : list(`${directory}${name}/`);
    });
  return ["", "bench/", "deploy/", "docs/", "src/", "static/", "tests/", "tools/"].flatMap(list)
    .filter((path) => pattern.test(path));
}

/** Returns the fenced code blocks of one language. Fails if the page has none. */
export function codeBlocks(page: string, language: string): string[] {
  const blocks = [...readText(page).matchAll(CODE_BLOCK)].filter((match) => match[1] === language);
  assert.ok(blocks.length > 0, `${page} has no ${language} block`);
  return blocks.map((match) => match[2]);
}

/** Returns the targets of inline links and images, outside code. */
export function linkTargets(markdown: string): string[] {
  const prose = markdown.replace(CODE_BLOCK, "").replace(/`[^`\n]*`/g, "");
  return [...prose.matchAll(/\]\(([^)\s]+)/g)].map((match) => match[1]);
}

/** Returns the anchors that GitHub generates for the headings. */
export function anchors(markdown: string): string[] {
  const counts = new Map<string, number>();
  return [...markdown.replace(CODE_BLOCK, "").matchAll(/^#+ (.*)$/gm)].map(([, heading]) => {
    const slug = heading.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, "").replaceAll(" ", "-");
    const count = counts.get(slug) ?? 0;
    counts.set(slug, count + 1);
    return count === 0 ? slug : `${slug}-${count}`;
  });
}
