/** Runs the short scripts that inspect or prepare a space. */
import { type DevContainer, DevContainerRegister, type Space } from "../../model/spaces/mod.ts";
import { launch, type LocalSpace } from "../connect/mod.ts";
import {
  describeExit,
  devContainerScript,
  runScript,
  type ScriptOptions,
  scriptOutput,
  scriptTest,
} from "../drivers/mod.ts";
import type { GitFiles } from "./git_files.ts";
import { CHOOSE_DIRECTORY, INSTALL_GIT_FILES, REMOVE_FORMER_OWNERS } from "./scripts.ts";

/** A space controls the output of its scripts, so only a plausible path is accepted. */
const PATH = /^\/\P{C}{1,1024}$/u;
/** The first command in a runner waits for its engine. */
export const HELPER_TIMEOUT_MS = 5 * 60_000;
/** Fits 100 lines of 4,096 characters. */
const BACKGROUND_BYTES_MAX = 2 * 1024 * 1024;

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

/** The limits of a probe, which the caller can cancel. */
type ProbeOptions = Pick<ScriptOptions, "signal">;

/**
 * Installs a space's Git configuration and secrets. Returns their directory, or the error if they could not be written,
 * for example on a full disk. Returns neither if the space has no writable place for them.
 */
export async function installGitFiles(
  shell: Shell,
  spaceId: string,
  { identity, secrets }: GitFiles,
): Promise<{ directory?: string; error?: string }> {
  const operation = "install the Git configuration";
  const { exitCode, stdout, stderr } = await runScript(shell, INSTALL_GIT_FILES, {
    operation,
    args: [spaceId, identity],
    input: [new TextEncoder().encode(secrets)],
    timeoutMs: HELPER_TIMEOUT_MS,
  });
  if (exitCode !== 0) return { error: `Cannot ${operation}: ${stderr || `the script ${describeExit(exitCode)}`}` };
  return { directory: PATH.exec(stdout.toString().trim())?.[0] };
}

/** Creates the directory for a repository on one of the mount points, and returns it unless none is writable. */
export async function chooseDirectory(
  shell: Shell,
  name: string,
  mountPoints: readonly string[],
): Promise<string | undefined> {
  const output = await scriptOutput(shell, CHOOSE_DIRECTORY, {
    operation: "choose the repository's directory",
    args: [name, ...mountPoints],
    timeoutMs: HELPER_TIMEOUT_MS,
  });
  return PATH.exec(output)?.[0];
}

/** Checks whether a directory holds a Git repository. */
export function hasClone(shell: Shell, directory: string, options?: ProbeOptions): Promise<boolean> {
  const operation = "check for the repository's clone";
  return scriptTest(shell, '[ -e "$1/.git" ]', {
    ...options,
    operation,
    args: [directory],
    timeoutMs: HELPER_TIMEOUT_MS,
  });
}

/** Checks whether a container lacks Git, or the Git LFS that its clone has used, and is able to install it. */
export function shouldInstallGit(shell: Shell, options: ProbeOptions): Promise<boolean> {
  const isMissing = '! command -v git || { [ -d "$KNOT_REPO_DIR/.git/lfs" ] && ! command -v git-lfs; }';
  const condition =
    `{ { ${isMissing}; } && [ "$(id -u)" = 0 ] && { command -v apt-get || command -v apk; }; } >/dev/null`;
  return scriptTest(shell, condition, { ...options, operation: "check for Git", timeoutMs: HELPER_TIMEOUT_MS });
}

/** Runs a short command of `devcontainer.sh` in a runner, and returns its output. */
export function manageDevContainer(runner: Shell, command: "summary" | "exists" | "discard"): Promise<string> {
  return scriptOutput(runner, 'exec bash -ec "$1"', {
    operation: `${command === "discard" ? "remove" : "inspect"} the dev container`,
    args: [devContainerScript(command)],
    timeoutMs: HELPER_TIMEOUT_MS,
  });
}

/** Queries a runner for its dev container. Returns null if none is running. */
export async function inspectDevContainer(runner: Shell): Promise<DevContainer | null> {
  return DevContainerRegister.parse(JSON.parse(await manageDevContainer(runner, "summary")));
}

/** Returns the last lines that a dev container's start commands have written since its setup left them running. */
export async function readBackgroundOutput(
  runner: Shell,
  limits: Pick<ScriptOptions, "signal" | "timeoutMs">,
): Promise<{ time: string; text: string }[]> {
  const output = await scriptOutput(runner, 'exec bash -ec "$1"', {
    operation: "read the output of the start commands",
    args: [devContainerScript("background_output")],
    stdoutBytesMax: BACKGROUND_BYTES_MAX,
    ...limits,
  });
  return [...output.matchAll(/^([\d-]{10}T[\d:]{8}Z) ?(.*)/gm)].map(([, time, text]) => ({ time, text }));
}

/**
 * Removes what setup wrote to the volumes of a transferred space for its former owners. Idempotent. A file that cannot
 * be removed is no error, because the new owner needs a shell to remove it.
 */
export async function removeFormerOwners(
  shell: Shell,
  { former_owners, setup }: Pick<Space, "former_owners" | "setup">,
): Promise<void> {
  const origins = former_owners.flatMap(({ user_id, dotfiles_repo }) => [user_id, dotfiles_repo]).filter(Boolean);
  if (origins.length === 0) return;
  await runScript(shell, REMOVE_FORMER_OWNERS, {
    operation: "remove the former owner's files",
    args: [setup.directory, ...origins],
    timeoutMs: HELPER_TIMEOUT_MS,
  });
}
