import { createHash } from "node:crypto";
import { stripVTControlCharacters } from "node:util";
import { z } from "zod";
import dockerfile from "../../../../../deploy/runner/Dockerfile" with { type: "text" };
import { type Logger, Mutex } from "../../../../base/mod.ts";
import { RUNNER_IMAGE } from "../../../../model/templates/mod.ts";
import { type Call, type EngineClient, ignoreStatus } from "../client.ts";
import { jsonLines } from "../stream.ts";
import { packTextFiles } from "./archive.ts";
import { DriverError } from "../../driver.ts";

/** The build downloads about 250 MB. */
const BUILD_TIMEOUT_MS = 60 * 60_000;
/** The engine's error only quotes the failed command. The cause is at the end of its output. */
const OUTPUT_CHARACTERS_MAX = 300;
/** The image's name is part of job hashes, so its version is a label. */
const VERSION_LABEL = "knot.runner-version";

const INSPECTED = z.object({ Config: z.object({ Labels: z.record(z.string(), z.string()).nullish() }) });
const PROGRESS = z.object({ stream: z.string().default(""), error: z.string().optional() });

/** The runner image that a host builds from knot's own Dockerfile. */
export class RunnerImage {
  readonly #client: EngineClient;
  readonly #version = createHash("sha256").update(dockerfile).digest("hex");
  /** Spaces that start together wait for one build. */
  readonly #buildLock = new Mutex();
  readonly #log: Logger;
  /** Set after a failed build, so that not every new space waits for the same failure. */
  #acceptsEarlierImage = false;

  constructor(client: EngineClient, log: Logger) {
    this.#client = client;
    this.#log = log;
  }

  /** Checks whether the engine has the image of this release's Dockerfile, or an earlier one that cannot be replaced. */
  async isUsable(): Promise<boolean> {
    const call = { operation: "inspect the runner image", path: `/images/${RUNNER_IMAGE}/json` };
    const image = await ignoreStatus([404], this.#client.json(INSPECTED, call));
    return image !== undefined && (this.#acceptsEarlierImage || image.Config.Labels?.[VERSION_LABEL] === this.#version);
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
        this.#log.warn("Using the runner image of an earlier release until the next restart", { error: error.message });
      }
    });
  }

  async #build(signal?: AbortSignal): Promise<void> {
    const call: Call = {
      operation: "build the runner image",
      method: "POST",
      path: "/build",
      query: { t: RUNNER_IMAGE, forcerm: "true" },
      headers: { "content-type": "application/x-tar" },
      body: await packTextFiles({ Dockerfile: `${dockerfile}LABEL ${VERSION_LABEL}=${this.#version}\n` }),
      timeoutMs: BUILD_TIMEOUT_MS,
      bodyTimeoutMs: BUILD_TIMEOUT_MS,
      signal,
    };
    let output = "";
    for await (const { stream, error } of jsonLines(await this.#client.open(call), PROGRESS, this.#client, call)) {
      output = (output + stream).slice(-OUTPUT_CHARACTERS_MAX);
      if (!error) continue;
      const cause = stripVTControlCharacters(error.includes("&&") ? output : error).replace(/\s+/g, " ").trim();
      throw new DriverError(
        "rejected",
        `Cannot build the dev container runner image: ${cause}. Without internet access, name a prebuilt image in the template`,
      );
    }
  }
}
