import { Hono } from "hono";
import { join } from "node:path";
import { attachmentHeaders } from "../http/mod.ts";

/** The platforms of a release, by Deno's target triple. */
export const PLATFORMS: Readonly<Record<string, string>> = {
  "x86_64-unknown-linux-gnu": "Linux x86-64",
  "aarch64-unknown-linux-gnu": "Linux arm64",
  "aarch64-apple-darwin": "macOS Apple silicon",
  "x86_64-apple-darwin": "macOS Intel",
  "x86_64-pc-windows-msvc": "Windows",
};

/** Downloads need no sign-in, so this bounds the files that unauthenticated clients can hold open. */
const DOWNLOADS_MAX = 32;

/** Where this server finds executables of the CLI. */
export interface CliSources {
  /** The running executable. Absent when running from source. */
  readonly executable?: string;
  /** `server.cli_dir`, with files named as in a release: `knot-VERSION-TARGET`, and `.exe` for Windows. */
  readonly directory?: string;
}

/** An executable that can be downloaded. */
export interface CliFile {
  readonly path: string;
  readonly version: string;
  readonly bytes: number;
}

interface CliSite {
  readonly cli?: CliSources;
  readonly version: string;
}

/**
 * Finds the executable for a platform: the running one, else the directory's of the same version, else its newest.
 *
 * @throws {Error} if the directory or the file cannot be read
 */
export async function findCli({ cli = {}, version }: CliSite, target: string): Promise<CliFile | undefined> {
  const { executable, directory } = cli;
  const describe = async (path: string, version: string) => ({ path, version, bytes: (await Deno.stat(path)).size });
  if (executable !== undefined && target === Deno.build.target) return await describe(executable, version);
  if (!directory || !Object.hasOwn(PLATFORMS, target)) return undefined;
  const pattern = new RegExp(`^knot-(\\d[\\w.+-]*)-${target}(?:\\.exe)?$`);
  const matches = (await Array.fromAsync(Deno.readDir(directory)))
    .map(({ name, isDirectory }) => isDirectory ? null : pattern.exec(name)).filter((match) => match !== null)
    .sort((a, b) => b[1].localeCompare(a[1], "en", { numeric: true }));
  const match = matches.find((match) => match[1] === version) ?? matches.at(0);
  return match && await describe(join(directory, match[0]), match[1]);
}

/** Serves `/TARGET` without sign-in, so that `curl` can fetch it. The executables contain no data of the server. */
export function cliDownloadRoutes(site: CliSite): Hono {
  let running = 0;
  // The file is opened at the first read, because the body of a HEAD response is neither read nor cancelled.
  async function* chunksOf(path: string): AsyncGenerator<Uint8Array> {
    if (running >= DOWNLOADS_MAX) throw new Error("Too many downloads of the CLI are in progress");
    running++;
    try {
      yield* (await Deno.open(path)).readable;
    } finally {
      running--;
    }
  }
  return new Hono().get("/:target", async (c) => {
    const target = c.req.param("target"), file = await findCli(site, target);
    if (file === undefined) {
      return c.text("This server has no CLI for that platform. An administrator can add it to server.cli_dir.\n", 404);
    }
    if (running >= DOWNLOADS_MAX) {
      return c.text("Too many downloads are in progress. Try again in a minute.\n", 503, { "Retry-After": "60" });
    }
    const headers = attachmentHeaders(target.includes("windows") ? "knot.exe" : "knot", file.bytes);
    return c.body(ReadableStream.from(chunksOf(file.path)), 200, headers);
  });
}
