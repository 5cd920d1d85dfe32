import type { Random } from "../../../src/base/mod.ts";
import type { Command } from "../../../src/runtime/drivers/mod.ts";
import { CHOOSE_DIRECTORY, KILL_STEP } from "../../../src/runtime/provisioning/scripts.ts";
import { EchoShell } from "../../fakes/echo_shell.ts";
import type { VirtualClock } from "../virtual_clock.ts";

const LATENCY_MS_MAX = 500;

/**
 * Stands in for the shell when the provisioner runs a script in a simulated space.
 *
 * A setup step understands `sleep SECONDS` and `exit CODE`, so a template with `on_start_script: "sleep 600; exit 1"`
 * fails after ten minutes. The only files are clones, which all servers share: other invariants check that volumes
 * follow their space.
 */
export class SimulatedScripts {
  /** The setup steps that have begun, as `SPACE_ID STEP`. */
  readonly steps: string[] = [];
  /** The markers that the provisioner has killed processes by, as `STEP:SPACE_ID`. */
  readonly kills: string[] = [];
  readonly violations: string[] = [];
  /** The directories that hold a clone. */
  readonly #clones = new Set<string>();
  /** The IDs of the spaces whose creation script has succeeded, as their host has recorded. */
  readonly #created = new Set<string>();

  constructor(private readonly clock: VirtualClock, private readonly random: Random) {}

  /** Allows creation scripts to run again, because a server has lost its record of them. */
  forgetCreations(): void {
    this.#created.clear();
  }

  /** Starts a command, or returns undefined if it is not the provisioner's. A killed script prints nothing. */
  run({ command, environment = [] }: Command, { isKilled }: { isKilled: boolean }): EchoShell | undefined {
    // The script follows the launcher and its arguments, and precedes its own name.
    const nameIndex = command.findLastIndex((word) => word === "knot-setup" || word === "knot-helper");
    if (command[3] !== "knot" || nameIndex < 0) return undefined;
    const variables = Object.fromEntries(environment.map((entry) => entry.split(/=(.*)/s)));
    const [step, spaceId] = variables.KNOT_SETUP_STEP?.split(":") ?? [];
    if (step !== undefined) this.#begin(spaceId, step);
    const process: ScriptProcess = new ScriptProcess((input) => {
      const script = step === "create" || step === "start" ? input : "";
      const durationMs = 1_000 * Number(/sleep (\d+)/.exec(script)?.[1] ?? 0) + this.random.below(LATENCY_MS_MAX);
      this.clock.after(durationMs, async () => {
        if (isKilled || await process.exitCode() !== undefined) return process.end(137);
        if (step === undefined) return process.print(this.#probe(command[nameIndex - 1], command.slice(nameIndex + 1)));
        if (step === "clone" && !this.#clones.has(variables.KNOT_REPO_DIR)) this.#created.delete(spaceId);
        if (step === "clone") this.#clones.add(variables.KNOT_REPO_DIR);
        process.end(Number(/exit (\d+)/.exec(script)?.[1] ?? 0));
      });
    });
    return process;
  }

  #begin(spaceId: string, step: string): void {
    if (step === "create" && this.#created.has(spaceId)) {
      this.violations.push(`The creation script ran again in space ${spaceId}, which still has its files`);
    }
    // The host records the completed steps before it begins the next one.
    if (step === "start") this.#created.add(spaceId);
    this.steps.push(`${spaceId} ${step}`);
  }

  /** Returns the output of a script that inspects or prepares a space. */
  #probe(script: string, [first, ...rest]: readonly string[]): string {
    if (script === KILL_STEP) this.kills.push(first.split("=")[1]);
    if (script === CHOOSE_DIRECTORY) return rest.length > 0 ? `${rest[0]}/${first}` : "";
    if (!script.includes("echo yes")) return "";
    return script.includes('"$1/.git"') && this.#clones.has(first) ? "yes" : "no";
  }
}

/** A process that reads all of its input, and then waits to be ended. */
class ScriptProcess extends EchoShell {
  #input = "";

  constructor(private readonly onInput: (input: string) => void) {
    super(["sh", "-c", "", "knot", "wait"]);
  }

  override write(bytes: Uint8Array): Promise<void> {
    this.#input += new TextDecoder().decode(bytes);
    return Promise.resolve();
  }

  override closeInput(): Promise<void> {
    return Promise.resolve(this.onInput(this.#input));
  }

  /** Prints a text and exits with code 0. */
  print(text: string): void {
    void super.write(new TextEncoder().encode(text));
    this.end(0);
  }
}
