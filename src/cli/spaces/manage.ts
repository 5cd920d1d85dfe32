/** The commands that create, edit and delete spaces. */
import { Command } from "commander";
import { collect } from "../collect.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { type JsonOption, jsonOption, printJson, printResult } from "../io/print_json.ts";
import { Names } from "../records/names.ts";
import { type Remote, remoteOf } from "../client/remote.ts";
import { checkEgressSupport, egressOption } from "./egress.ts";
import { followSetup } from "./setup.ts";
import { addressOf, printSpaceResult, startHint } from "./space.ts";
import { chooseZone } from "./zones.ts";
import { act } from "./lifecycle.ts";
import { confirmOnTerminal, type YesOption, yesOption } from "../io/confirm.ts";

interface CreateOptions {
  readonly json?: true;
  readonly template: string;
  readonly description?: string;
  readonly zone?: string;
  readonly repo?: string;
  readonly branch?: string;
  readonly set?: readonly string[];
  readonly egress?: string;
  readonly prebuild: boolean;
  readonly start?: true;
  readonly wait: boolean;
}

interface EditOptions extends JsonOption, YesOption {
  readonly name?: string;
  readonly description?: string;
  readonly template?: string;
  readonly repo?: string;
  readonly branch?: string;
  readonly set?: readonly string[];
  readonly egress?: string;
}

/** Creates `knot spaces create`. */
export function createCommand(io: Io): Command {
  return new Command("create")
    .description("create a space from a template")
    .argument("<NAME>", "letters, digits and hyphens")
    .requiredOption("--template <NAME>", "template name or ID (see knot templates list)")
    .option("--description <TEXT>", "description of the space")
    .option("--zone <ZONE>", `zone to run in, or "nearest" (default: the connected server's)`)
    .option("--set <FIELD=VALUE>", "set a custom field (repeatable)", collect)
    .option("--repo <URL>", "Git repository to clone; for private ones, see git-key and git-credentials")
    .option("--branch <NAME>", "branch or tag to check out")
    .addOption(egressOption())
    .option("--no-prebuild", "run the whole setup, even if the template has a prebuild of the repository")
    .option("--start", "start the space and wait until it is running")
    .option("--no-wait", "with --start, return without waiting for the start and the setup")
    .option("--json", "print the ID as JSON")
    .addHelpText("after", "\nExample:\n  knot spaces create web-shop --template Node.js --set size=large --start")
    .action(async (name: string, { template, set = [], prebuild, start, wait, json, ...given }: CreateOptions) => {
      const remote = remoteOf(io);
      const errorPrefix = `Cannot create space "${name}"`;
      const fields = {
        name,
        template_id: await templateIdOf(remote, { name: template, errorPrefix }),
        ...given,
        ...!prebuild && { no_prebuild: true },
        zone: await chooseZone(io, template, given.zone),
        custom_fields: set.map((text) => parseCustomField(text)),
      };
      if (given.egress !== undefined) {
        checkEgressSupport(
          await remote.read({ path: `/api/templates/${fields.template_id}`, errorPrefix }),
          errorPrefix,
        );
      }
      const { space_id } = await remote.request("POST /api/spaces", { json: fields, errorPrefix });
      if (start) await startNewSpace(remote, io, { id: space_id, name, wait });
      if (json) printJson(io, { space_id });
      if (start && wait) await followSetup(remote, io, { name, print: io.stderr });
      if (json) return;
      const hint = start ? `Follow its start with knot spaces wait ${name}` : startHint(name);
      io.stdout(start && wait ? `Space "${name}" is running\n` : `Created space "${name}". ${hint}\n`);
    });
}

async function startNewSpace(
  remote: Remote,
  io: Io,
  { id, name, wait }: { id: string; name: string; wait: boolean },
): Promise<void> {
  try {
    await act(remote, io, { name: id, shown: name, action: "start", wait });
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    throw new CommandFailure([error.message, `The space was created. Retry with knot spaces start ${name}`]);
  }
}

/** Creates `knot spaces edit`. */
export function editCommand(io: Io): Command {
  return new Command("edit")
    .description("edit a space; custom field changes apply at the next knot spaces update")
    .argument("<NAME>", "name or ID")
    .option("--repo <URL>", "Git repository to clone at the next start or setup retry")
    .option("--branch <NAME>", "branch or tag to check out if the repository is not cloned yet")
    .option("--name <NAME>", "rename the space")
    .option("--template <NAME>", "switch templates at the next start; only volumes are kept")
    .option("--description <TEXT>", "description of the space")
    .option("--set <FIELD=VALUE>", "set a custom field (repeatable)", collect)
    .addOption(egressOption())
    .addOption(yesOption()).addOption(jsonOption())
    .action(
      async (name: string, { set = [], template, yes, json, ...given }: EditOptions) => {
        const remote = remoteOf(io);
        const errorPrefix = `Cannot edit space "${name}"`;
        const space = await remote.request("GET /api/spaces/:id", { id: name, errorPrefix });
        const before = new Map(space.custom_fields.map((field) => [field.name, field]));
        for (const field of set.map((text) => parseCustomField(text))) before.set(field.name, field);
        const changes = {
          ...given,
          ...(template !== undefined && { template_id: await templateIdOf(remote, { name: template, errorPrefix }) }),
          ...(set.length > 0 && { custom_fields: [...before.values()] }),
        };
        if (Object.keys(changes).length === 0) {
          throw new CommandFailure(
            `${errorPrefix}: specify --name, --description, --template, --repo, --branch, --egress or --set`,
            "usage",
          );
        }
        if (changes.template_id !== undefined && changes.template_id !== space.template_id) {
          await confirmOnTerminal(
            io,
            { yes },
            "The next start discards the files outside volumes. Switch the template?",
          );
        }
        if (given.egress !== undefined) checkEgressSupport(space, errorPrefix);
        const needsUpdate = given.egress !== undefined && given.egress !== "open" &&
          space.effective_egress === "open" && space.has_ever_started;
        if (needsUpdate) {
          const question =
            "A restricted space needs an update, which discards files outside volumes. It stops until then. Restrict it?";
          await confirmOnTerminal(io, { yes }, question);
        }
        await remote.call({ method: "PUT", path: addressOf(space.space_id), json: changes, errorPrefix });
        const shown = given.name ?? name,
          hint = needsUpdate
            ? `. It stays stopped until knot spaces update ${shown}, which discards files outside volumes`
            : "";
        await printSpaceResult(io, { json }, { name: space.space_id, text: `Updated space "${shown}"${hint}` });
      },
    );
}

async function templateIdOf(
  remote: Remote,
  { name, errorPrefix }: { name: string; errorPrefix: string },
): Promise<unknown> {
  const templates = { path: "/api/templates", idName: "template_id" };
  return (await new Names(remote).idsOf(templates, name, { errorPrefix, present: [] }))[0];
}

/** Creates `knot spaces delete`. */
export function deleteCommand(io: Io): Command {
  return new Command("delete")
    .description("delete a stopped space; its volumes are kept for 7 days")
    .argument("<NAME>", "name or ID")
    .addOption(yesOption()).addOption(jsonOption())
    .action(async (name: string, options: JsonOption & YesOption) => {
      const errorPrefix = `Cannot delete space "${name}"`;
      const remote = remoteOf(io);
      const { space_id, has_ever_started, host_state, is_prebuild } = await remote.request("GET /api/spaces/:id", {
        id: name,
        errorPrefix,
      });
      // Only its host can undelete a space, and it keeps no volumes of a prebuild.
      const canUndelete = has_ever_started && host_state !== "removed" && !is_prebuild;
      const effect = canUndelete
        ? "Its volumes are kept for 7 days, and its other files are lost"
        : "It cannot be undeleted";
      await confirmOnTerminal(io, options, `${effect}. Delete space "${name}"?`);
      await remote.call({ method: "DELETE", path: addressOf(name), errorPrefix });
      const hint = canUndelete ? `. Bring it back within 7 days with knot spaces undelete ${name}` : "";
      printResult(io, options, {
        text: `Deleted space "${name}"${hint}`,
        json: { space_id, can_undelete: canUndelete },
      });
    });
}

function parseCustomField(text: string): { readonly name: string; readonly value: string } {
  const at = text.indexOf("=");
  if (at < 1) throw new CommandFailure(`Invalid --set "${text}": expected FIELD=VALUE`, "usage");
  return { name: text.slice(0, at), value: text.slice(at + 1) };
}
