import { z } from "zod";
import type { RegistryLogin } from "../container_spec.ts";
import { type Call, type EngineClient, ignoreStatus } from "./client.ts";
import type { Engine } from "./engine.ts";
import { LayerProgress } from "./layer_progress.ts";
import { jsonLines } from "./stream.ts";

/** 10 GB take about an hour at 20 Mbit/s. */
const PULL_MS_MAX = 2 * 60 * 60 * 1000;
/** The engine only responds once it has found the image in the registry. */
const PULL_RESPONSE_MS_MAX = 5 * 60 * 1000;

const WORDS = z.array(z.string()).nullish();
const INSPECTED = z.object({
  Id: z.string().optional(),
  Config: z.object({ Entrypoint: WORDS, Cmd: WORDS, Volumes: z.record(z.string(), z.unknown()).nullish() }).nullish(),
});
const PROGRESS = z.object({
  id: z.string().optional(),
  status: z.string().optional(),
  progressDetail: z.object({ current: z.number().optional(), total: z.number().optional() }).nullish(),
  /** Deprecated since API 1.48 in favor of `errorDetail`. */
  error: z.string().optional(),
  errorDetail: z.object({ message: z.string().optional() }).nullish(),
});

/** Implements the engine's image endpoints. */
export function imageCalls(client: EngineClient): Pick<Engine, "image" | "hasImage" | "pull"> {
  return {
    async image(name) {
      const path = imagePath(await localName(client, name) ?? name);
      const { Id, Config } = await client.json(INSPECTED, { operation: `inspect image "${name}"`, path });
      return {
        id: Id,
        entrypoint: Config?.Entrypoint ?? [],
        command: Config?.Cmd ?? [],
        volumes: Object.keys(Config?.Volumes ?? {}),
      };
    },

    async hasImage(image) {
      return await localName(client, image) !== undefined;
    },

    async pull(image, { login, onProgress, signal }) {
      const call: Call = {
        operation: `pull image "${image}"`,
        method: "POST",
        path: "/images/create",
        query: reference(image),
        headers: login === undefined ? {} : { "x-registry-auth": registryAuth(login) },
        timeoutMs: PULL_RESPONSE_MS_MAX,
        bodyTimeoutMs: PULL_MS_MAX,
        signal,
      };
      const layers = new LayerProgress();
      for await (const line of jsonLines(await client.open(call), PROGRESS, client, call)) {
        // Errors arrive inside the 200 response.
        const error = line.error || line.errorDetail?.message;
        if (error) throw client.streamError(call, error);
        if (layers.add(line)) onProgress?.(layers.sum());
      }
    },
  };
}

/**
 * Returns the name under which the engine stores an image, if it has it. Podman prefixes local builds with
 * `localhost/`, but its API resolves short names against docker.io only.
 */
export async function localName(client: EngineClient, image: string): Promise<string | undefined> {
  const hasRegistry = /^(localhost|[^/]*[.:][^/]*)\//.test(image);
  const names = client.name === "podman" && !hasRegistry ? [image, `localhost/${image}`] : [image];
  for (const name of names) {
    const path = imagePath(name);
    const found = client.done({ operation: `find image "${image}"`, path }).then(() => true);
    if (await ignoreStatus([404], found)) return name;
  }
}

function imagePath(name: string): string {
  return `/images/${name.split("/").map(encodeURIComponent).join("/")}/json`;
}

/** Splits an image reference. Without a tag Docker would pull all tags; a digest takes the tag's place. */
function reference(image: string): { fromImage: string; tag: string } {
  const [named, digest] = image.split("@");
  const colon = named.lastIndexOf(":");
  const hasTag = colon > named.lastIndexOf("/"); // Otherwise the colon precedes the registry's port.
  const tag = digest ?? (hasTag ? named.slice(colon + 1) : "latest");
  return { fromImage: hasTag ? named.slice(0, colon) : named, tag };
}

/** Encodes credentials as padded base64url. Without padding, Docker ignores the header and pulls anonymously. */
function registryAuth({ username, password }: RegistryLogin): string {
  const bytes = new TextEncoder().encode(JSON.stringify({ username, password }));
  return btoa(String.fromCharCode(...bytes)).replaceAll("+", "-").replaceAll("/", "_");
}
