import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { anchors, linkTargets, listFiles, readText, ROOT } from "./markdown.ts";

/** Checks a link to a file or heading of the repository. External links are not followed. */
function isBroken(target: string, page = ""): boolean {
  const url = new URL(target, new URL(page, ROOT));
  if (url.protocol !== "file:") return false;
  if (!existsSync(url)) return true;
  return url.hash !== "" && !anchors(Deno.readTextFileSync(url)).includes(decodeURIComponent(url.hash.slice(1)));
}

Deno.test("every Markdown link leads to an existing file and heading", () => {
  const broken = listFiles(/\.md$/).flatMap((page) =>
    linkTargets(readText(page)).filter((target) => isBroken(target, page)).map((target) => `${page}: ${target}`)
  );
  assert.deepEqual(broken, []);
});

Deno.test("every documentation page named in source and deployment files exists", () => {
  const broken = listFiles(/\.(tsx?|js|sh|example)$|^deploy\//).flatMap((file) =>
    (readText(file).match(/(?<![\w/])docs\/[\w-]+\.md(#[\w-]+)?/g) ?? [])
      .filter((target) => isBroken(target)).map((target) => `${file}: ${target}`)
  );
  assert.deepEqual(broken, []);
});

Deno.test("the README links to every documentation page", () => {
  const targets = linkTargets(readText("README.md"));
  assert.deepEqual(listFiles(/^docs\/.*\.md$/).filter((page) => !targets.includes(page)), []);
});

Deno.test("the link checker reports missing files and headings, and ignores code", () => {
  const markdown = "[a](#knot) [b](#missing) ![c](missing.png) `[d](code)`\n```sh\n[e](code)\n```\n";
  assert.deepEqual(linkTargets(markdown).filter((link) => isBroken(link, "README.md")), ["#missing", "missing.png"]);
  assert.deepEqual(anchors("# 0.2 to `0.3`\n```sh\n# comment\n```\n## API\n## API"), ["02-to-03", "api", "api-1"]);
});
