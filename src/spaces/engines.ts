import { type Clock, type Logger, pause } from "../base/mod.ts";
import { type Container, DriverError, type Engine, ENGINE_TITLES, type EngineName } from "../drivers/mod.ts";

/** An engine that does not answer, or whose line broke, is asked again after this time: it may be installed or started at any moment. */
const RETRY_MS = 5_000;

/** Its address leads to Podman: that changes with the machine's packages. */
const ALIAS = "Its address leads to Podman, which is used already";
const ALIAS_RETRY_MS = 60_000;

/** So says the system of an engine that is not installed. */
const NOT_THERE = /No such file or directory/;

/** A container, and where it lies. */
export interface PlacedContainer extends Container {
  readonly engine: Engine;
}

/** What is known of them, and who hears of news. */
export interface EnginesParts {
  /** In the order in which they are preferred. */
  readonly engines: readonly Engine[];
  readonly clock: Clock;
  readonly log: Logger;
  /** Hears which ones answer, whenever that changes. */
  readonly onChange: (names: readonly EngineName[]) => void;
  /** One is heard from now on: what happened before is unknown. */
  readonly onLine: () => void;
  /** A container has started, ended or gone. */
  readonly onEvent: (labels: Readonly<Record<string, string>>) => void;
}

/** The engines of this server: which of them answer, what they have, and what happens there. */
export class Engines {
  readonly #parts: EnginesParts;
  readonly #closed = new AbortController();
  #answering: readonly Engine[] = [];

  constructor(parts: EnginesParts) {
    this.#parts = parts;
  }

  start(): void {
    for (const engine of this.#parts.engines) void this.#follow(engine);
  }

  close(): void {
    this.#closed.abort();
  }

  /** Those that answer, the preferred one first. */
  get answering(): readonly Engine[] {
    return this.#answering;
  }

  /**
   * The engine that runs a template's platform; `container` is any.
   *
   * @param known where the space's volumes are: it stays there if the platform allows it
   * @throws {DriverError} when there is none, or it does not answer
   */
  forPlatform(platform: string, known: EngineName | ""): Engine {
    const fits = (name: EngineName) => platform === "container" || platform === name;
    if (known !== "" && fits(known)) return this.#answeringOne(known);
    const fitting = this.#parts.engines.filter(({ name }) => fits(name));
    const engine = fitting.find((engine) => this.#answering.includes(engine)) ?? fitting[0];
    if (engine === undefined) {
      throw new DriverError("rejected", `This server has nothing that runs "${platform}". Choose another server`);
    }
    return this.#answeringOne(engine.name);
  }

  /**
   * Of all engines that answer. One that is ill does not hold up what others have.
   *
   * @param needed the engine without which the answer would be wrong
   * @throws {DriverError} when that one does not answer, or no other is there
   */
  async containers(labels: Readonly<Record<string, string>>, needed: EngineName | "" = ""): Promise<PlacedContainer[]> {
    if (needed !== "") this.#answeringOne(needed);
    const found = await Promise.all(this.#answering.map(async (engine) => {
      try {
        return (await engine.containers(labels)).map((container) => ({ ...container, engine }));
      } catch (error) {
        if (engine.name === needed || this.#answering.length === 1) throw error;
        return []; // What the others have goes on. The next look asks this one again.
      }
    }));
    return [...new Map(found.flat().map((container) => [container.id, container])).values()]; // See `#troubleOf`.
  }

  /** Also where the settings do not name it any more: another engine has none of its volumes. */
  #answeringOne(name: EngineName): Engine {
    const engine = this.#answering.find((engine) => engine.name === name);
    if (engine === undefined) {
      throw new DriverError("unavailable", `${ENGINE_TITLES[name]} does not answer on this server`);
    }
    return engine;
  }

  async #follow(engine: Engine): Promise<void> {
    const { onLine, onEvent, log } = this.#parts;
    const { signal } = this.#closed;
    let told = "";
    while (!signal.aborted) {
      const trouble = await this.#troubleOf(engine);
      const answers = trouble === "";
      if (!answers && trouble !== told && !NOT_THERE.test(trouble)) {
        log.warn("Cannot use a container engine. See docs/spaces.md", { engine: engine.name, reason: trouble });
      }
      told = trouble;
      this.#note(engine, answers);
      if (answers) {
        onLine();
        try {
          for await (const { labels } of engine.events({}, signal)) onEvent(labels);
        } catch {
          // The line broke: the next question tells whether the engine did, too.
        }
      }
      await pause(this.#parts.clock, trouble === ALIAS ? ALIAS_RETRY_MS : RETRY_MS, signal);
    }
  }

  /**
   * Why an engine cannot be used; else "". The package `podman-docker` lets Docker's address lead to Podman: each container would be there
   * twice, and one too many.
   */
  async #troubleOf(engine: Engine): Promise<string> {
    try {
      const { place } = await engine.info();
      const podman = engine.name === "docker" ? this.#parts.engines.find(({ name }) => name === "podman") : undefined;
      const isPodman = place !== "" && (await podman?.info().catch(() => undefined))?.place === place;
      return isPodman ? ALIAS : "";
    } catch (error) {
      return (error as Error).message;
    }
  }

  #note(engine: Engine, answers: boolean): void {
    const { engines, log, onChange } = this.#parts;
    if (this.#closed.signal.aborted || this.#answering.includes(engine) === answers) return;
    this.#answering = engines.filter((other) => other === engine ? answers : this.#answering.includes(other));
    const names = this.#answering.map(({ name }) => name);
    log.info("The container engines that answer have changed", { engines: names.join(", ") || "none" });
    onChange(names);
  }
}
