/** Runs the short scripts that inspect or prepare a space. */
import { type DevContainer, DevContainerRegister } from "../../model/spaces/mod.ts";
import { feedInput, launch, type LocalSpace } from "../connect/mod.ts";
import { collectStdout, DEVCONTAINER_SCRIPT } from "../drivers/mod.ts";
import { FIND_GIT_INSTALLER } from "./git_scripts.ts";

/** A space controls the output of its scripts, so only a plausible path is accepted. */
const PATH = /^\/\P{C}{1,1024}$/u;
/** The first command in a runner waits for its engine. */
const HELPER_TIMEOUT_MS = 5 * 60_000;

/** Starts a process in a space. */
export type Shell = LocalSpace["exec"];

/**
 * Returns a shell in the container of a space, which is the runner if it has a dev container. Unlike `LocalSpace.exec`,
 * it does not wait for the environment to be prepared.
 */
export function outerShell({ driver, instance }: LocalSpace, environment: readonly string[] = []): Shell {
  return (request) =>
    launch((command) => driver.exec(instance, { ...command, inRunner: true }), request, {
      spaceId: instance.spaceId,
      shell: "sh",
      environment,
    });
}

/** Runs a script with its arguments, and returns its stdout. */
export async function runForOutput(shell: Shell, [script, ...args]: readonly string[], input = ""): Promise<string> {
  const process = await shell({ command: ["sh", "-c", script, "knot-setup", ...args] });
  void feedInput(process, input === "" ? [] : [new TextEncoder().encode(input)]);
  return (await collectStdout(process, HELPER_TIMEOUT_MS)).trim();
}

/** Runs a script that prints a path. */
export async function runForPath(...args: Parameters<typeof runForOutput>): Promise<string | undefined> {
  return PATH.exec(await runForOutput(...args))?.[0];
}

/** Checks whether a directory holds a Git repository. */
export async function hasClone(shell: Shell, directory: string): Promise<boolean> {
  return await runForPath(shell, ['[ -e "$1/.git" ] && printf %s "$1"', directory]) !== undefined;
}

/** Checks whether a container lacks Git and is able to install it. */
export async function shouldInstallGit(shell: Shell): Promise<boolean> {
  return await runForPath(shell, [FIND_GIT_INSTALLER]) !== undefined;
}

/** Queries a runner for its dev container. Returns null if none is running. */
export async function inspectDevContainer(runner: Shell): Promise<DevContainer | null> {
  const summary = await runForOutput(runner, [`${DEVCONTAINER_SCRIPT} summary`]);
  try {
    return DevContainerRegister.parse(JSON.parse(summary));
  } catch {
    return null;
  }
}
