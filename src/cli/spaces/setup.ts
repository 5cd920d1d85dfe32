import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { type Remote, remoteOf } from "../client/remote.ts";
import { jsonLines, safeForTerminal } from "./output.ts";
import { addressOf, confirmForSpace, printSpaceResult } from "./space.ts";
import { continuesNote, follow, noteOnInterrupt } from "./progress.ts";
import { type JsonOption, jsonOption, printResult } from "../io/print_json.ts";
import { confirmOnTerminal, type YesOption, yesOption } from "../io/confirm.ts";

/** `knot spaces setup`. */
export function setupCommand(io: Io): Command {
  return new Command("setup")
    .description("print the output of a space's clone, build, dotfiles and setup scripts, and wait for them")
    .argument("<NAME>", "name or ID")
    .option("--retry", "run the steps that have not completed again")
    .option("--json", "print the space as JSON, and the output on standard error")
    .action(async (name: string, { retry, json }: JsonOption & { retry?: true }) => {
      const remote = remoteOf(io);
      const after = retry && await lastOutputTime(remote, name);
      if (retry) {
        await remote.call({
          method: "POST",
          path: `${addressOf(name)}/setup`,
          errorPrefix: `Cannot retry the setup of space "${name}"`,
        });
      }
      const status = await followSetup(remote, io, { name, after, print: json ? io.stderr : io.stdout });
      if (json) return await printSpaceResult(io, { json }, { name, text: "" });
      if (status === "none") io.stdout(`Space "${name}" has no repository, dotfiles or setup scripts\n`);
      if (status === "pending") io.stdout(`Setup runs when space "${name}" starts\n`);
    });
}

/** `knot spaces rebuild`. */
export function rebuildCommand(io: Io): Command {
  return new Command("rebuild")
    .description("rebuild a space's dev container; keeps only the repository and Docker volumes")
    .argument("<NAME>", "name or ID")
    .option("--no-cache", "build without Docker's cache")
    .option("--no-wait", "return without waiting for completion")
    .addHelpText("after", "\nIf the build fails, the current container keeps running.")
    .addOption(yesOption()).addOption(jsonOption())
    .action(
      async (name: string, { cache, wait, ...options }: JsonOption & YesOption & { cache: boolean; wait: boolean }) => {
        const errorPrefix = `Cannot rebuild space "${name}"`;
        const question = `Files outside the repository and Docker volumes are discarded. Rebuild space "${name}"?`;
        await confirmForSpace(io, options, { name, errorPrefix, question });
        const remote = remoteOf(io), after = await lastOutputTime(remote, name);
        await remote.call({
          method: "POST",
          path: `${addressOf(name)}/rebuild`,
          json: { no_cache: !cache },
          errorPrefix,
        });
        const space = await remote.request("GET /api/spaces/:id", { id: name, errorPrefix });
        if (space.update_available) {
          io.stderr(`knot: warning: changes to the space's fields or template need knot spaces update ${name} first\n`);
        }
        if (!wait) return printResult(io, options, { text: "", json: space });
        const status = await followSetup(remote, io, { name, after, print: io.stderr });
        if (status !== "succeeded") throw new CommandFailure(`Space "${name}" stopped before its rebuild finished`);
        await printSpaceResult(io, options, { name, text: `Rebuilt the dev container of space "${name}"` });
      },
    );
}

/** `knot spaces git-key`. */
export function gitKeyCommand(io: Io): Command {
  return new Command("git-key")
    .description("print the public SSH key with which your spaces reach private repositories")
    .option("--rotate", "replace the key with a new one first")
    .addOption(yesOption()).addOption(jsonOption())
    .action(async ({ rotate, ...options }: JsonOption & YesOption & { rotate?: true }) => {
      if (rotate) {
        await confirmOnTerminal(
          io,
          options,
          "Your spaces lose access to repositories until you add the new key there. Replace the key?",
        );
      }
      const { public_key } = await remoteOf(io).request(`${rotate ? "POST" : "GET"} /api/users/whoami/git-key`, {
        errorPrefix: "Cannot get your Git key",
      });
      printResult(io, options, { text: printable(public_key), json: { public_key } });
    });
}

/**
 * Prints the setup output of a space until the setup ends, and returns its status.
 *
 * @param options `after` omits the lines up to this timestamp of the host
 * @throws {CommandFailure} if the setup failed
 */
export async function followSetup(
  remote: Remote,
  io: Io,
  { name, after = "", print }: { name: string; after?: string; print: (text: string) => void },
): Promise<string> {
  const path = addressOf(name), errorPrefix = `Cannot read the setup of space "${name}"`;
  using _note = noteOnInterrupt(io, continuesNote("setup", name));
  const waitWhile = async (status: string) => {
    const { state, setup, is_prebuild, status: overall, effective_egress = "open" } = await follow(io, {
      read: () => remote.request("GET /api/spaces/:id", { id: name, errorPrefix }),
      isEnded: ({ state, setup }) => setup?.status !== status || !["starting", "running"].includes(state),
    });
    // Servers that run 0.2 report no setup, and those before 0.5 no overall status.
    return { state, is_prebuild, effective_egress, code: overall?.code, ...setup ?? { status: "none" } };
  };
  const { status: first } = await waitWhile("pending");
  if (first === "none" || first === "pending") return first;
  try {
    const response = await remote.call({
      path: `${path}/logs?source=setup&follow=true&tail=all`,
      errorPrefix,
      isStream: true,
    });
    for await (const { time, text } of jsonLines(response, errorPrefix)) {
      if (String(time) > after) print(`${safeForTerminal(String(text))}\n`);
    }
  } catch (error) {
    // The result is still available without the permission to view logs.
    if (!(error instanceof CommandFailure)) throw error;
    io.stderr(`knot: warning: ${error.message}\n`);
  }
  const { state, is_prebuild, effective_egress, code, status, error, first_error, step, devcontainer_step } =
    await waitWhile("running");
  if (status !== "failed") return status;
  // A space stays healthy after a failed run only if that was a rebuild which a user cancelled in time.
  if (code === "running") {
    throw new CommandFailure(`The rebuild of space "${name}" was cancelled. Its dev container is unchanged`);
  }
  throw new CommandFailure([
    printable(`Setup of space "${name}" failed: ${error}`),
    ...first_error ? [printable(`The first attempt: ${first_error}`)] : [],
    ...is_prebuild
      ? ["Its host retries in a new space. To build now, run knot templates prebuild TEMPLATE"]
      : state === "running"
      ? [...egressHints(name, effective_egress), ...remediesFor(name, devcontainer_step ?? step)]
      : [`The space is ${state}. The steps that have not completed run at its next start`],
  ]);
}

/** Tools report a denied name as one that does not exist, so their errors do not point to the restriction. */
function egressHints(name: string, policy: string | readonly string[]): string[] {
  if (policy === "open") return [];
  return [`The space's outbound access is restricted. Check it with knot spaces egress ${name}`];
}

function remediesFor(name: string, step: string | undefined): string[] {
  const retry = `knot spaces setup ${name} --retry`;
  switch (step) {
    case "clone":
      return [`The space is usable. Retry with ${retry}`, `Change the URL with knot spaces edit ${name} --repo URL`];
    case "devcontainer":
    case "rebuild":
      return [`Fix the cause in knot spaces shell ${name}, then run knot spaces rebuild ${name}`];
    default:
      return [`The space is usable. Retry with ${retry}`];
  }
}

/** Returns the timestamp of the last line of setup output, if there is one that the user can read. */
async function lastOutputTime(remote: Remote, name: string): Promise<string | undefined> {
  const errorPrefix = `Cannot read the setup of space "${name}"`;
  try {
    const response = await remote.call({
      path: `${addressOf(name)}/logs?source=setup&tail=1`,
      errorPrefix,
      isStream: true,
    });
    return (await Array.fromAsync(jsonLines(response, errorPrefix), ({ time }) => String(time))).at(-1);
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
  }
}
