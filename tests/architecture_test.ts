import assert from "node:assert/strict";
import { allowedImports, LAYERS, MODULES, PURE_MODULES } from "./architecture/modules.ts";
import {
  importCycles,
  importedModules,
  importProblems,
  inlineShellScripts,
  mainProblems,
  moduleProblems,
  purityProblems,
  type Sources,
  testImports,
} from "./architecture/rules.ts";
import { withoutComments } from "./architecture/source_text.ts";

const ROOT = new URL("../", import.meta.url);

async function readSources(): Promise<Sources> {
  const sources = new Map<string, string>();
  const walk = async (directory: string) => {
    for await (const entry of Deno.readDir(new URL(directory, ROOT))) {
      const path = `${directory}${entry.name}`;
      if (entry.isDirectory) await walk(`${path}/`);
      else if (/\.tsx?$/.test(path)) sources.set(path, await Deno.readTextFile(new URL(path, ROOT)));
    }
  };
  await walk("src/");
  await walk("tools/");
  for await (const entry of Deno.readDir(ROOT)) {
    if (entry.name === "main.ts") sources.set("main.ts", await Deno.readTextFile(new URL("main.ts", ROOT)));
  }
  return sources;
}

const source = (path: string, text: string): Sources => new Map([[path, text]]);

Deno.test("src contains exactly the listed modules, each with a documented mod.ts", async () => {
  assert.deepEqual(moduleProblems(await readSources()), []);
});

Deno.test("imports between modules go one way, through mod.ts", async () => {
  assert.deepEqual(importProblems(await readSources()), []);
});

Deno.test("src has no import cycles", async () => {
  assert.deepEqual(importCycles(await readSources()), []);
});

Deno.test("importCycles() accepts a shared dependency and reports a type-only cycle", () => {
  const sources = new Map([
    ["src/a.ts", 'import "./b.ts"; import "./c.ts";'],
    ["src/b.ts", 'export * from "./c.ts";'],
  ]);
  assert.deepEqual(importCycles(sources), []);
  sources.set("src/c.ts", 'import type { B } from "./b.ts";');
  assert.deepEqual(importCycles(sources), ["src/b.ts → src/c.ts → src/b.ts"]);
});

Deno.test("pure modules use no clock, randomness, I/O or async code", async () => {
  assert.deepEqual(purityProblems(await readSources()), []);
});

Deno.test("main.ts runs the command line and does nothing else", async () => {
  assert.deepEqual(mainProblems(await readSources()), []);
});

Deno.test("src and tools import nothing from tests", async () => {
  assert.deepEqual(testImports(await readSources()), []);
  assert.equal(testImports(source("tools/demo/main.ts", 'import "../../tests/support/mod.ts";')).length, 1);
});

Deno.test("shell code of more than three lines is in .sh files, where ShellCheck sees it", async () => {
  assert.deepEqual(inlineShellScripts(await readSources()), []);
  const script = ["for file; do", '  rm "$file" 2>/dev/null', "done"];
  const count = (code: string) => inlineShellScripts(source("src/a.ts", code)).length;
  assert.equal(count(`const A = \`${script.join("\n")}\`;`), 0);
  assert.equal(count(`const A = \`set -e\n${script.join("\n")}\`;`), 1);
  assert.equal(count(`run(${JSON.stringify(["set -e", ...script], null, 2)}.join("\\n"));`), 1);
  assert.equal(count("const HELP = `Examples:\n  knot a\n  knot b\n  knot c`;"), 0);
});

Deno.test("ARCHITECTURE.md lists the enforced layers and their modules in order", async () => {
  const page = await Deno.readTextFile(new URL("ARCHITECTURE.md", ROOT));
  const map = page.split("## Code map")[1].split("```")[1];
  const shown = [...map.matchAll(/^ *(\w+)\/ /gm)].map(([, name]) => name);
  assert.deepEqual(shown, LAYERS.flatMap(({ directory, modules }) => directory ? [directory, ...modules] : modules));
});

Deno.test("the documents name files that exist", async () => {
  const names = [...Deno.readDirSync(new URL("docs/", ROOT))].map(({ name }) => `docs/${name}`);
  for (
    const page of [
      "ARCHITECTURE.md",
      "CONTRIBUTING.md",
      "README.md",
      ...names.filter((name) => name.endsWith(".md")),
    ]
  ) {
    const text = await Deno.readTextFile(new URL(page, ROOT));
    for (const [path] of text.matchAll(/\b(?:src|tests|static)\/[\w/]+\.\w+/g)) {
      assert.ok(Deno.statSync(new URL(path, ROOT)).isFile, path);
    }
  }
});

Deno.test("no module may import one that follows it", () => {
  for (const [index, module] of MODULES.entries()) {
    assert.deepEqual(allowedImports(module).filter((other) => !MODULES.slice(0, index).includes(other)), [], module);
  }
});

Deno.test("moduleProblems() names an unknown module, a module without mod.ts and a mod.ts without a docstring", () => {
  assert.deepEqual(moduleProblems(source("src/utils/mod.ts", "/** x */")), ["src/utils is not on the list of modules"]);
  assert.deepEqual(moduleProblems(source("src/helpers.ts", "")), ["src/helpers is not on the list of modules"]);
  assert.deepEqual(moduleProblems(source("src/cluster/wire/codec.ts", "")), ["src/cluster/wire has no mod.ts"]);
  assert.equal(moduleProblems(source("src/cluster/wire/mod.ts", "export {};")).length, 1);
  assert.deepEqual(moduleProblems(source("src/app/mod.ts", "/** x */")), []);
});

Deno.test("importProblems() reports forbidden imports and those that bypass mod.ts, in any syntax", () => {
  const bad = (path: string, text: string) => assert.equal(importProblems(source(path, text)).length, 1, text);
  bad("src/base/log.ts", 'import { codec } from "../cluster/wire/mod.ts";');
  bad("src/cluster/transport/udp.ts", 'export * from "../core/mod.ts";');
  bad("src/cluster/core/step.ts", 'const node = import("../node/mod.ts");');
  bad("src/cluster/core/step.ts", 'import "../storage/mod.ts";');
  bad("src/server/api/users.ts", 'import {\n  type Users,\n} from "../../model/accounts/users.ts";');
  bad("src/server/api/users.ts", 'import type { App } from "../../app/mod.ts";');
  bad("src/model/accounts/users.ts", 'import { Users } from "../../server/api/mod.ts";');
  bad("main.ts", 'import { startServer } from "./src/app/mod.ts";');
});

Deno.test("importProblems() ignores allowed imports, tests and mere mentions", () => {
  const good = (path: string, text: string) => assert.deepEqual(importProblems(source(path, text)), []);
  good("src/server/api/users.ts", 'import { Users } from "../../model/accounts/mod.ts";');
  good("src/app/mod.ts", 'import { Users } from "../model/accounts/mod.ts";');
  good("src/cli/server.ts", 'import { startServer } from "../app/mod.ts";');
  good("src/cluster/wire/codec_test.ts", 'import { Node } from "../node/node.ts";');
  good("src/base/log.ts", '// import { codec } from "../cluster/wire/mod.ts";');
  good("main.ts", 'import { run } from "./src/cli/mod.ts";');
});

Deno.test("purityProblems() reports impure code only in pure modules", () => {
  const impure = [
    "const t = Date.now();",
    "const t = new Date();",
    "const t = performance.now();",
    "const r = Math.random();",
    "const r = crypto.getRandomValues(new Uint8Array(8));",
    "setTimeout(go, 5);",
    "for await (const x of y) go(x);",
    'const text = Deno.readTextFileSync("x");',
    "const id = `${Date.now()}`;",
    'import { readFileSync } from "node:fs";',
  ];
  for (const module of PURE_MODULES) {
    for (const text of impure) {
      assert.equal(purityProblems(source(`src/${module}/step.ts`, text)).length, 1, text);
      assert.deepEqual(purityProblems(source("src/cluster/node/run.ts", text)), []);
    }
  }
  assert.deepEqual(
    purityProblems(source("src/cluster/core/step.ts", '/** No Date.now here. */ const s = "await";')),
    [],
  );
});

Deno.test("mainProblems() allows one statement besides imports", () => {
  const one = 'import { run } from "./src/cli/mod.ts";\n\n// Why.\nDeno.exitCode = await run(Deno.args);\n';
  assert.deepEqual(mainProblems(source("main.ts", one)), []);
  assert.equal(mainProblems(source("main.ts", one + 'console.log("done");\n')).length, 1);
});

Deno.test("withoutComments() handles strings, URLs and regular expressions", () => {
  const text = (code: string) => withoutComments(code, { keepStrings: true }).trimEnd();
  assert.equal(text('const url = "https://knot"; // a comment'), 'const url = "https://knot";');
  assert.equal(text(`const quote = /["'/]/; // a comment`), `const quote = /["'/]/;`);
  assert.equal(text("const half = a / 2; /* a\ncomment */"), "const half = a / 2;");
  assert.deepEqual(importedModules('const a = /"/;\nimport { b } from "b";\nconst c = import("c");'), ["b", "c"]);
});
