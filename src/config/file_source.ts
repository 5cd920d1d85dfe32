import { join, resolve } from "node:path";
import { parse, TomlError } from "smol-toml";
import { type FileOwnership, permissionWarnings, type ReadFile } from "./file_ownership.ts";
import { FileWalk } from "./file_walk.ts";
import type { SourceResult } from "./raw_value.ts";
import { definitionOf } from "./keys.ts";
import { tomlLines } from "./toml_lines.ts";
import { lookalikeHint } from "../base/mod.ts";

/** Inputs to the configuration file search. */
export interface FileLookup {
  /** The path from `--config` or `KNOT_CONFIG`, which disables the search. */
  readonly named: string | undefined;
  readonly cwd: string;
  /** The home directory, if any. */
  readonly home: string | undefined;
  readonly readFile: ReadFile;
}

/** The result of reading the configuration file. A missing file is an error only if it was requested. */
export type FileResult = SourceResult & {
  /** The file's display path, if one was found. */
  readonly file?: string;
  /** The file could not be parsed, so missing keys should not be reported. */
  readonly unreadable: boolean;
};

/** A larger file is almost certainly not a configuration file. */
const FILE_LENGTH_MAX = 1024 * 1024;

/** The configuration file of the system service. */
export const SYSTEM_FILE = "/etc/knot/knot.toml";

/** Returns the default configuration paths in search order. */
export function lookupPaths({ cwd, home }: Pick<FileLookup, "cwd" | "home">): string[] {
  const directories = home ? [cwd, home, join(home, ".config", "knot")] : [cwd];
  return [...directories.map((directory) => join(directory, "knot.toml")), SYSTEM_FILE];
}

/** Finds, reads and parses the configuration file. */
export function readConfigFile(lookup: FileLookup): FileResult {
  const { named, cwd, readFile } = lookup;
  if (named !== undefined) {
    const content = attempt(readFile, resolve(cwd, named));
    if (content.kind === "missing") return failed(named, `Cannot read config "${named}": no such file`);
    return takenIn(named, content);
  }
  for (const path of lookupPaths(lookup)) {
    const file = path === join(cwd, "knot.toml") ? "knot.toml" : path;
    const content = attempt(readFile, path, (found) => rejectForeignOwner(found, file));
    // After "sudo -u knot", the working directory is often inaccessible. Skip it.
    const isPassedOver = content.kind === "unreadable" && content.isHidden && path !== SYSTEM_FILE;
    if (content.kind !== "missing" && !isPassedOver) return takenIn(file, content);
  }
  return { given: [], problems: [], warnings: [], unreadable: false };
}

/** Rejects another user's file. One planted in a shared directory could redirect passwords to another server. */
function rejectForeignOwner({ uid, isOurs }: FileOwnership, file: string): void {
  if (isOurs) return;
  throw new Error(`it is owned by another user (uid ${uid}). To use it anyway, pass --config "${file}"`);
}

type Content =
  | { readonly kind: "read"; readonly text: string; readonly ownership: FileOwnership | undefined }
  | { readonly kind: "missing" }
  /** `isHidden`: the directory is inaccessible, so the file may not exist. */
  | { readonly kind: "unreadable"; readonly reason: string; readonly isHidden: boolean };

function attempt(readFile: ReadFile, path: string, check: (file: FileOwnership) => void = () => {}): Content {
  let ownership: FileOwnership | undefined;
  try {
    const text = readFile(path, (file) => {
      check(file);
      ownership = file;
    });
    return { kind: "read", text, ownership };
  } catch (error) {
    const code = error instanceof Error && "code" in error ? error.code : undefined;
    const missing = error instanceof Deno.errors.NotFound || code === "ENOENT" || code === "ENOTDIR";
    if (missing) return { kind: "missing" };
    const isDenied = error instanceof Deno.errors.PermissionDenied;
    const reason = reasonOf(error) + (isDenied ? ": run the command as a user with read access" : "");
    return { kind: "unreadable", reason, isHidden: isDenied && error.message.includes(": lstat ") };
  }
}

/** Returns an error's first line without the path that Deno appends, because the message already names the file. */
export function reasonOf(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  return message.split("\n")[0].replace(/: (open|readfile|l?stat) '.*'$/, "");
}

function takenIn(file: string, content: Exclude<Content, { kind: "missing" }>): FileResult {
  if (content.kind === "unreadable") return failed(file, `Cannot read config "${file}": ${content.reason}`);
  const text = content.text.replace(/^\uFEFF/, "");
  if (text.length > FILE_LENGTH_MAX) {
    return failed(file, `Cannot read config "${file}": larger than ${FILE_LENGTH_MAX} bytes`);
  }
  try {
    const walk = new FileWalk(file, tomlLines(text));
    walk.table("", parse(text));
    const isSecret = walk.given.some(({ key, value }) => definitionOf(key).secret && value !== "");
    const warnings = [...permissionWarnings(content.ownership, { path: file, isSecret }), ...walk.warnings];
    return { file, given: walk.given, problems: walk.problems, warnings, unreadable: false };
  } catch (error) {
    const location = error instanceof TomlError ? `${file}:${error.line}:${error.column}` : file;
    const hint = error instanceof TomlError ? lookalikeHint(text, error.line) : "";
    return failed(file, `${location}: ${syntaxReason(error)}${hint}`);
  }
}

function failed(file: string, problem: string): FileResult {
  return { file, given: [], problems: [problem], warnings: [], unreadable: true };
}

/** Extracts the reason from a parser error, without the quoted lines, which may contain a key. */
function syntaxReason(error: unknown): string {
  const reason = reasonOf(error).replace(/^Invalid TOML document: /, "");
  const hint = reason === "invalid value" ? " (strings must be quoted)" : "";
  return `not valid TOML: ${reason}${hint}`;
}
