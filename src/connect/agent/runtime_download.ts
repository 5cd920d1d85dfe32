/** Downloads Deno's official Linux build, which its maintainers publish to the npm registry. */
import { createHash } from "node:crypto";
import { createTarDecoder } from "modern-tar";

const DOWNLOAD_TIMEOUT_MS = 15 * 60_000;
/** Several times the size of a release, so that a broken mirror cannot fill the disk. */
const MAX_ARCHIVE_BYTES = 256 * 1024 * 1024;

/** The Deno version of {@link RUNTIME_RELEASES}. */
export const RUNTIME_VERSION = "2.9.6";

/** A package in the `@deno` scope, and the base64 SHA-512 of its archive (`npm view PACKAGE dist.integrity`). */
export interface RuntimeRelease {
  readonly name: string;
  readonly sha512: string;
}

/** The pinned releases, by CPU architecture. */
export const RUNTIME_RELEASES: ReadonlyMap<string, RuntimeRelease> = new Map([
  ["x86_64", {
    name: "linux-x64-glibc",
    sha512: "3md4TKLCuzsLDmfOoC5KN7NAZaxSVkMgm64vg6foD00JBADCpYS2/5QqXfzgnP5ZQz3iLP9vBQJtEgc116OAoQ==",
  }],
  ["aarch64", {
    name: "linux-arm64-glibc",
    sha512: "poqhoH9B3nYloigEMPT5t8HY+wBeiuea1An5Q7fqgJzP0SYmWsoS/oUnWO/pEiA4ofzIBy1Elt/in58xKtxEoQ==",
  }],
]);

/** Downloads a release, verifies it, and only then extracts its executable to `target`. */
export async function downloadRuntime(
  { name, sha512 }: RuntimeRelease,
  { mirror, target }: { mirror: string; target: string },
): Promise<void> {
  const url = `${mirror.replace(/\/+$/, "")}/@deno/${name}/-/${name}-${RUNTIME_VERSION}.tgz`;
  const staging = `${target}.partial`;
  await Deno.mkdir(staging, { recursive: true });
  try {
    const digest = await saveDownload(url, `${staging}/archive`);
    if (digest !== sha512) throw new Error(`its SHA-512 is ${digest}, expected ${sha512}`);
    const tar = (await Deno.open(`${staging}/archive`)).readable.pipeThrough(new DecompressionStream("gzip"));
    for await (const { header, body } of tar.pipeThrough(createTarDecoder())) {
      if (header.name === "package/deno") await Deno.writeFile(`${staging}/deno`, body);
      else await body.cancel();
    }
    await Deno.rename(`${staging}/deno`, target);
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new Error(`downloading Deno (${name}) from ${new URL(url).host} failed: ${reason}`, { cause });
  } finally {
    await Deno.remove(staging, { recursive: true });
  }
}

/** Saves a response body and returns its SHA-512. */
async function saveDownload(url: string, path: string): Promise<string> {
  const signal = AbortSignal.timeout(DOWNLOAD_TIMEOUT_MS);
  const { ok, status, body } = await fetch(url, { signal });
  if (!ok || !body) {
    await body?.cancel();
    throw new Error(`HTTP status ${status}`);
  }
  const hash = createHash("sha512");
  let size = 0;
  const hashing = new TransformStream<Uint8Array, Uint8Array>({
    transform(chunk, controller) {
      size += chunk.length;
      if (size > MAX_ARCHIVE_BYTES) throw new Error(`the archive exceeds ${MAX_ARCHIVE_BYTES} bytes`);
      hash.update(chunk);
      controller.enqueue(chunk);
    },
  });
  await Deno.writeFile(path, body.pipeThrough(hashing, { signal }));
  return hash.digest("base64");
}
