import { allowedImports, LAYERS, MODULES, PURE_MODULES } from "./modules.ts";
import { withoutComments } from "./source_text.ts";

/** Source files by path from the repository's root, with `/` between directories. */
export type Sources = ReadonlyMap<string, string>;

/** Matches static imports, re-exports and dynamic imports, and captures the specifier. */
const IMPORT = /(?:\b(?:import|export)\b[^;"'`]*?\bfrom\s*|\bimport\s*\(?\s*)["'`]([^"'`]+)["'`]/g;

/** Identifiers that pure modules must not use: clocks, randomness, async code and I/O. */
const IMPURE: ReadonlyArray<readonly [name: string, pattern: RegExp]> = [
  ["Date.now", /\bDate\s*\.\s*now\b/],
  ["new Date()", /\bnew\s+Date\s*\(\s*\)/],
  ["performance", /\bperformance\s*\./],
  ["Math.random", /\bMath\s*\.\s*random\b/],
  ["crypto", /\b(?:globalThis\s*\.\s*)?crypto\s*\./],
  ["timers", /\b(?:setTimeout|setInterval|setImmediate|queueMicrotask)\b/],
  ["await", /\bawait\b/],
  ["async", /\basync\b/],
  ["Promise", /\bnew\s+Promise\b|\bPromise\s*\./],
  ["Deno", /\bDeno\s*[.[]/],
  ["fetch", /\bfetch\s*\(/],
  ["console", /\bconsole\s*\./],
];

/** Node modules that access files, clocks or sockets. Hashing is pure. */
const PURE_NODE_MODULES: readonly string[] = ["node:buffer", "node:crypto"];

/** Returns a file's module, such as `cluster/wire` or `base`, or undefined outside `src/`. */
export function moduleOf(path: string): string | undefined {
  const [top, ...rest] = path.replace(/\.tsx?$/, "").split("/");
  if (top !== "src") return undefined;
  return rest.slice(0, LAYERS.some(({ directory }) => directory === rest[0]) ? 2 : 1).join("/");
}

/** Reports unlisted modules, and modules without a documented `mod.ts`. */
export function moduleProblems(sources: Sources): string[] {
  const modules = new Set([...sources.keys()].map(moduleOf).filter((module) => module !== undefined));
  return [...modules].flatMap((module) => {
    if (!MODULES.includes(module)) return [`src/${module} is not on the list of modules`];
    const entry = sources.get(`src/${module}/mod.ts`);
    if (entry === undefined) return [`src/${module} has no mod.ts`];
    return entry.startsWith("/**") ? [] : [`src/${module}/mod.ts does not start with a docstring`];
  });
}

/** Reports imports that violate the layers or bypass a `mod.ts`. Tests are exempt. */
export function importProblems(sources: Sources): string[] {
  return shipped(sources).flatMap(([path, source]) =>
    localImports(path, source).flatMap((target) => {
      const from = moduleOf(path);
      const to = moduleOf(target);
      if (from === to || to === undefined) return [];
      if (from === undefined) {
        return path === "main.ts" && to === "cli" ? [] : [`${path} imports ${target}`];
      }
      if (target !== `src/${to}/mod.ts`) {
        return [`${path} imports ${target}: other modules import src/${to}/mod.ts only`];
      }
      if (allowedImports(from).includes(to)) return [];
      return [`${path} imports ${target}: ${from} may import ${allowedImports(from).join(", ") || "no module"}`];
    })
  );
}

/** Lists the imports from `tests/` in shipped code and in tools. */
export function testImports(sources: Sources): string[] {
  return [...sources].filter(([path]) => !UNSHIPPED.test(path) || path.startsWith("tools/")).flatMap(([path, source]) =>
    localImports(path, source).filter((target) => target.startsWith("tests/")).map((target) =>
      `${path} imports ${target}`
    )
  );
}

/** Lists the import cycles between source files, including type-only and dynamic imports. */
export function importCycles(sources: Sources): string[] {
  const imports = new Map(shipped(sources).map(([path, source]) => [path, new Set(localImports(path, source))]));
  const visited = new Set<string>();
  const visit = (path: string, ancestors: readonly string[]): string[] => {
    if (ancestors.includes(path)) return [[...ancestors.slice(ancestors.indexOf(path)), path].join(" → ")];
    if (visited.has(path)) return [];
    visited.add(path);
    return [...imports.get(path) ?? []].flatMap((target) => visit(target, [...ancestors, path]));
  };
  return [...imports.keys()].flatMap((path) => visit(path, []));
}

/** Reports each use of clocks, randomness, I/O or async code in a pure module. */
export function purityProblems(sources: Sources): string[] {
  return shipped(sources).filter(([path]) => PURE_MODULES.includes(moduleOf(path) ?? "")).flatMap(([path, source]) => {
    const code = withoutComments(source, { keepStrings: false });
    const named = IMPURE.filter(([, pattern]) => pattern.test(code)).map(([name]) => `${path} uses ${name}`);
    const modules = importedModules(source)
      .filter((module) => module.startsWith("node:") && !PURE_NODE_MODULES.includes(module))
      .map((module) => `${path} imports ${module}`);
    return [...named, ...modules];
  });
}

/** Reports any statement of `main.ts` beyond its imports and one call. */
export function mainProblems(sources: Sources): string[] {
  const code = withoutComments(sources.get("main.ts") ?? "", { keepStrings: true });
  const statements = code.split("\n").map((line) => line.trim())
    .filter((line) => line !== "" && !line.startsWith("import ") && !line.startsWith("#!"));
  return statements.slice(1).map((line) => `main.ts does more than run the command line: ${line}`);
}

/** Lists the import specifiers in `source`, as written. */
export function importedModules(source: string): string[] {
  return [...withoutComments(source, { keepStrings: true }).matchAll(IMPORT)].map((match) => match[1]);
}

/** Tests, and their fakes and fixtures, are not shipped. */
const UNSHIPPED = /(?:_test|_fixture|\/fake_\w+)\.tsx?$/;

function shipped(sources: Sources): Array<[string, string]> {
  return [...sources].filter(([path]) => (path.startsWith("src/") || path === "main.ts") && !UNSHIPPED.test(path));
}

/** Lists the imported files of this repository, relative to its root. Style sheets and text files are excluded. */
function localImports(path: string, source: string): string[] {
  return importedModules(source)
    .filter((module) => module.startsWith(".") && /\.tsx?$/.test(module))
    .map((module) => new URL(module, `file:///${path}`).pathname.slice(1));
}

/** Syntax that occurs in shell code, but not in prose, YAML or CSS. */
const SHELL_SYNTAX = /; (then|do)\b|(^|; )\s*(fi|done|esac)\b|\/dev\/null|[|&]{2} exit\b|"\$[@\d]"|\bset -e|>&\d/m;
const INLINE_SHELL_LINES_MAX = 3;

/** Finds long shell scripts in template literals, and in arrays of strings that are joined into lines. */
export function inlineShellScripts(sources: Sources): string[] {
  const literals = /(?<=(?:[=(,:?]|return|\.raw)\s*)`(?:[^`\\]|\\.)*`|\[\n(?: *["'`][^\n]*\n)+ *\](?=\.join\()/gs;
  return [...sources].filter(([path]) => !/_test\.tsx?$/.test(path)).flatMap(([path, text]) =>
    [...withoutComments(text, { keepStrings: true }).matchAll(literals)].map(([literal]) => literal)
      .filter((literal) => literal.split("\n").length > INLINE_SHELL_LINES_MAX && SHELL_SYNTAX.test(literal))
      .map((literal) => `${path} has a long shell script; move it to a .sh file: ${literal.slice(0, 60)}`)
  );
}
