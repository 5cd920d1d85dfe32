import { createHash } from "node:crypto";
import { stripVTControlCharacters } from "node:util";
import { z } from "zod";
import { type Logger, Mutex } from "../../../base/mod.ts";
import { DriverError } from "../driver.ts";
import { type Call, type EngineClient, ignoreStatus } from "./client.ts";
import type { Engine } from "./engine.ts";
import { packTextFiles } from "./runner/archive.ts";
import { jsonLines } from "./stream.ts";

/** A build downloads up to 250 MB. */
const BUILD_TIMEOUT_MS = 60 * 60_000;
/** The engine's error only quotes the failed command. The cause is at the end of its output. */
const OUTPUT_CHARACTERS_MAX = 300;

const INSPECTED = z.object({ Config: z.object({ Labels: z.record(z.string(), z.string()).nullish() }) });
const PROGRESS = z.object({ stream: z.string().default(""), error: z.string().optional() });

/** An image that each host builds from one of knot's own Dockerfiles. */
export interface ImageRecipe {
  readonly name: string;
  /** What messages call it, such as "egress gateway image". */
  readonly title: string;
  readonly dockerfile: string;
  /** The label with the Dockerfile's hash. The name cannot hold a version, because it may be part of job hashes. */
  readonly versionLabel: string;
  /** The sentence that ends the error of a failed build. */
  readonly remedy: string;
}

/** Builds the image of a recipe in one engine. */
export class BuiltImage {
  readonly #client: EngineClient;
  readonly #recipe: ImageRecipe;
  readonly #version: string;
  /** Spaces that start together wait for one build. */
  readonly #buildLock = new Mutex();
  readonly #log: Logger;
  /** Set after a failed build, so that not every new space waits for the same failure. */
  #acceptsEarlierImage = false;

  constructor(client: EngineClient, recipe: ImageRecipe, log: Logger) {
    this.#client = client;
    this.#recipe = recipe;
    this.#version = createHash("sha256").update(recipe.dockerfile).digest("hex");
    this.#log = log;
  }

  /** Returns an engine in which pulling this image builds it. */
  addTo<E extends Engine>(engine: E): E {
    const calls: Pick<Engine, "hasImage" | "pull"> = {
      hasImage: (name) => name === this.#recipe.name ? this.isUsable() : engine.hasImage(name),
      pull: (name, options) => name === this.#recipe.name ? this.ensure(options.signal) : engine.pull(name, options),
    };
    return { ...engine, ...calls };
  }

  /** Checks whether the engine has the image of this release's Dockerfile, or an earlier one that cannot be replaced. */
  async isUsable(): Promise<boolean> {
    const { name, title, versionLabel } = this.#recipe;
    const call = { operation: `inspect the ${title}`, path: `/images/${name}/json` };
    const image = await ignoreStatus([404], this.#client.json(INSPECTED, call));
    return image !== undefined && (this.#acceptsEarlierImage || image.Config.Labels?.[versionLabel] === this.#version);
  }

  /**
   * Builds the image unless it is usable. If the build fails, as it does in a closed network, the image of an earlier
   * release stays in use until the server restarts. knot's scripts work with every release's image.
   */
  async ensure(signal?: AbortSignal): Promise<void> {
    await this.#buildLock.run(async () => {
      if (await this.isUsable()) return;
      try {
        await this.#build(signal);
      } catch (error) {
        if (!(error instanceof DriverError) || error.kind === "unavailable" || signal?.aborted) throw error;
        this.#acceptsEarlierImage = true;
        if (!await this.isUsable()) throw error;
        this.#log.warn("Using the image of an earlier release until the next restart", {
          image: this.#recipe.name,
          error: error.message,
        });
      }
    });
  }

  async #build(signal?: AbortSignal): Promise<void> {
    const { name, title, dockerfile, versionLabel, remedy } = this.#recipe;
    const call: Call = {
      operation: `build the ${title}`,
      method: "POST",
      path: "/build",
      query: { t: name, forcerm: "true" },
      headers: { "content-type": "application/x-tar" },
      body: await packTextFiles({ Dockerfile: `${dockerfile}LABEL ${versionLabel}=${this.#version}\n` }),
      timeoutMs: BUILD_TIMEOUT_MS,
      bodyTimeoutMs: BUILD_TIMEOUT_MS,
      signal,
    };
    let output = "";
    for await (const { stream, error } of jsonLines(await this.#client.open(call), PROGRESS, this.#client, call)) {
      output = (output + stream).slice(-OUTPUT_CHARACTERS_MAX);
      if (!error) continue;
      const cause = stripVTControlCharacters(error.includes("&&") ? output : error).replace(/\s+/g, " ").trim();
      throw new DriverError("rejected", `Cannot build the ${title}: ${cause}. ${remedy}`);
    }
  }
}
