/** Keeps the reference tables of the documentation in step with the code. */
import assert from "node:assert/strict";
import { PERMISSIONS } from "../../src/model/accounts/access/permission.ts";
import { SCOPES } from "../../src/model/accounts/access/scopes.ts";
import { listFiles, readText } from "./markdown.ts";
import { ERROR_CODES } from "../../src/base/mod.ts";

function matches(text: string, pattern: RegExp): string[] {
  return [...new Set(text.match(pattern))].sort();
}

Deno.test("the monitoring page lists exactly the exported metrics and the shipped alerts", () => {
  const page = readText("docs/monitoring.md");
  const source = listFiles(/^src\/.*metrics\.ts$/).map(readText).join("\n");
  assert.deepEqual(matches(page, /(?<=`)knot_\w+/g), matches(source, /(?<=")knot_\w+/g));
  assert.deepEqual(
    matches(page, /(?<=`)Knot\w+/g),
    matches(readText("deploy/prometheus-alerts.yml"), /(?<=alert: )\w+/g),
  );
});

Deno.test("the authentication page lists every permission and token scope", () => {
  const page = readText("docs/authentication.md").replace(/ +/g, " ");
  const expected = [
    ...PERMISSIONS.map(({ id, name }) => `| ${name} | ${id} |`),
    ...SCOPES.map((name) => `\`${name}\``),
  ];
  assert.deepEqual(expected.filter((text) => !page.includes(text)), []);
});

Deno.test("the API page lists every error code with its meaning", () => {
  const page = readText("docs/api.md").replace(/ +/g, " ");
  const rows = Object.entries(ERROR_CODES).map(([code, meaning]) => `| \`${code}\` | ${meaning} |`);
  assert.deepEqual(rows.filter((row) => !page.includes(row)), []);
});
