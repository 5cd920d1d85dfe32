import { z } from "zod";
import { rowsOf } from "../client/remote.ts";
import { CommandFailure } from "../failure.ts";
import { checkEgressSupport, readEgress } from "../spaces/egress.ts";
import { hasLostHost } from "../spaces/host_state.ts";
import { describeActivity, isIdle, KINDS } from "../spaces/operations.ts";
import { OperationsClient, type SpaceActivity } from "../spaces/operations_client.ts";
import { hasEnded, poll } from "../spaces/progress.ts";
import { addressOf } from "../spaces/space.ts";
import { chooseZone } from "../spaces/zones.ts";
import { defineTool, pick, space, type Tool, type ToolContext } from "./tool.ts";

/** Less than the 60 s after which MCP clients give up by default. */
const MAX_WAIT_MS = 45_000;

const TEMPLATE_FIELDS = ["name", "description", "custom_fields", "ports", "egress"];
const LISTED_FIELDS = [
  "space_id",
  "name",
  "username",
  "status",
  "state",
  "host_state",
  "template_name",
  "zone",
  "repo",
];
const DETAIL_FIELDS = [...LISTED_FIELDS, "description", "branch", "reason", "setup", "services"];

const DENIALS_MAX = 20;

const OPERATION_FIELDS = ["kind", "phase", "message", "progress", "can_cancel"];

const name = z.string().min(1).describe("Name of the new space: letters, digits and hyphens");

/** The tools that list, create, start, stop and delete spaces. */
export const LIFECYCLE_TOOLS: readonly Tool[] = [
  defineTool({
    name: "list_templates",
    description: "List the templates from which spaces can be created.",
    effect: "read",
    reach: "account",
    input: {},
    async run(_input, { remote, output }) {
      const templates = rowsOf(await remote.read({ path: "/api/templates", errorPrefix: "Cannot list templates" }));
      output.append(JSON.stringify(templates.filter(({ active }) => active).map((one) => pick(one, TEMPLATE_FIELDS))));
    },
  }),
  defineTool({
    name: "list_spaces",
    description: "List the user's own and shared spaces.",
    effect: "read",
    reach: "account",
    input: { search: z.string().default("").describe("Text in the name, description or repository") },
    async run({ search }, { remote, output }) {
      const errorPrefix = "Cannot list spaces";
      const { user_id } = await remote.request("GET /api/users/whoami", { errorPrefix });
      const query = { all_zones: "true", user_id, q: search };
      const { spaces } = await remote.request("GET /api/spaces", { query, errorPrefix });
      output.append(JSON.stringify(spaces.map((one) => pick(one, LISTED_FIELDS))));
    },
  }),
  defineTool({
    name: "get_space",
    description:
      "Show a space's status, services, operations and denied network destinations. Only the status running means that nothing is wrong. " +
      "Waits up to 45 s for a start, stop, setup, rebuild, move, snapshot, restore or fork in progress.",
    effect: "read",
    reach: "space",
    input: { space, wait: z.boolean().default(true).describe("false returns the current progress immediately") },
    run: async ({ space, wait }, context) => void await reportState(space, context, wait ? MAX_WAIT_MS : 0),
  }),
  defineTool({
    name: "cancel_operation",
    description: "Cancel one of the operations that get_space shows in progress, and wait for its end.",
    effect: "destructive",
    reach: "space",
    input: { space, kind: z.enum(KINDS) },
    async run({ space, kind }, context) {
      const errorPrefix = `Cannot cancel the ${kind} of space "${space}"`;
      const client = await OperationsClient.open(context.io, space, errorPrefix);
      const operation = (await client.read()).operations.find((one) => one.kind === kind && !hasEnded(one));
      if (operation === undefined) throw new CommandFailure(`${errorPrefix}: none is in progress`);
      await client.cancel(operation);
      await reportState(space, context);
    },
  }),
  defineTool({
    name: "create_space",
    description: "Create a space from a template and start it, optionally with a clone of a Git repository.",
    effect: "additive",
    reach: "account",
    input: {
      name,
      template: z.string().min(1).describe("A name from list_templates"),
      repo: z.string().optional().describe("Git URL. The template may run the repository's code"),
      branch: z.string().optional(),
      no_prebuild: z.boolean().optional().describe("Run the whole setup instead of starting from a prebuild"),
      zone: z.string().optional(),
      egress: z.union([z.string(), z.array(z.string())]).optional().describe(
        'Narrows the template\'s outbound access: "none", or a list such as ["internet"] or ["pypi.org", "github.com:22"]',
      ),
      custom_fields: z.record(z.string(), z.string()).default({}).describe("Values of the template's custom fields"),
    },
    async run({ template, custom_fields, ...fields }, context) {
      const { io, remote } = context, errorPrefix = `Cannot create space "${fields.name}"`;
      const found = await remote.read({
        path: `/api/templates/${encodeURIComponent(template)}`,
        errorPrefix,
      });
      if (fields.egress !== undefined) checkEgressSupport(found, errorPrefix);
      const json = {
        ...fields,
        template_id: found.template_id,
        zone: await chooseZone(io, template, fields.zone),
        custom_fields: Object.entries(custom_fields).map(([name, value]) => ({ name, value })),
      };
      await remote.call({ method: "POST", path: "/api/spaces", json, errorPrefix });
      await act(fields.name, "start", context).catch((error: Error) => {
        throw new CommandFailure([error.message, "The space was created. Retry with start_space"]);
      });
    },
  }),
  defineTool({
    name: "fork_space",
    description: "Start a new space with a copy of a space's volumes, to try changes without affecting the original.",
    effect: "additive",
    reach: "account",
    input: { space, name },
    async run({ space, name }, context) {
      const errorPrefix = `Cannot fork space "${space}"`;
      await context.remote.call({
        method: "POST",
        path: `${addressOf(space)}/fork`,
        json: { name, start: true },
        errorPrefix,
      });
      if (await reportState(name, context) === "failed") throw new CommandFailure(errorPrefix);
    },
  }),
  defineTool({
    name: "start_space",
    description: "Start a space. If its template requires an update first, ask the user: an update discards files.",
    effect: "additive",
    reach: "space",
    input: { space },
    run: ({ space }, context) => act(space, "start", context),
  }),
  defineTool({
    name: "stop_space",
    description: "Stop a space and all of its processes. Files outside its volumes may be lost.",
    effect: "destructive",
    reach: "space",
    input: { space },
    run: ({ space }, context) => act(space, "stop", context),
  }),
  defineTool({
    name: "delete_space",
    description: "Delete a stopped space. The user can undelete it with its volumes for 7 days.",
    effect: "destructive",
    reach: "account",
    input: { space },
    async run({ space }, { remote, output }) {
      await remote.call({ method: "DELETE", path: addressOf(space), errorPrefix: `Cannot delete space "${space}"` });
      output.append(`Deleted space "${space}"`);
    },
  }),
];

async function act(space: string, action: "start" | "stop", context: ToolContext): Promise<void> {
  const errorPrefix = `Cannot ${action} space "${space}"`;
  await context.remote.call({ method: "POST", path: `${addressOf(space)}/${action}`, errorPrefix });
  if (await reportState(space, context) === "failed") throw new CommandFailure(errorPrefix);
}

/** Waits a limited time for the work on a space to end, then outputs its details. Returns `failed` if it cannot run. */
async function reportState(name: string, context: ToolContext, timeoutMs = MAX_WAIT_MS): Promise<string> {
  const { io, output, signal, reportProgress } = context;
  const client = await OperationsClient.open(io, name, `Cannot show space "${name}"`), followed = new Set<string>();
  let activity!: SpaceActivity, reported = "";
  for await (activity of poll(io, () => client.read(), { timeoutMs })) {
    if (isIdle(activity) || hasLostHost(activity.space) || signal.aborted) break;
    for (const operation of activity.operations) if (!hasEnded(operation)) followed.add(operation.id);
    const { message } = describeActivity(activity);
    if (message !== reported) reportProgress(reported = message);
  }
  const { space } = activity;
  const operations = activity.operations.filter((one) => !hasEnded(one) || one.is_latest || followed.has(one.id))
    .map((one) => pick(one, OPERATION_FIELDS));
  const hint = isIdle(activity) || hasLostHost(space) ? undefined : "Still in progress. Call get_space to keep waiting";
  const egress = await describeEgress(context, space);
  output.append(JSON.stringify({ ...pick(space, DETAIL_FIELDS), egress, operations, hint }));
  return space.status?.code === "failed" ? "failed" : space.state;
}

/** Describes a restricted space's outbound access. No tool widens it, because the agent is what it confines. */
async function describeEgress({ remote }: ToolContext, space: SpaceActivity["space"]): Promise<object | undefined> {
  if ((space.effective_egress ?? "open") === "open") return undefined;
  const { effective, denials, denials_error } = await readEgress(remote, space.space_id);
  return {
    allowed: effective,
    denied: denials.slice(0, DENIALS_MAX).map(({ host, protocol, port, count }) => ({ host, protocol, port, count })),
    error: denials_error || undefined,
    hint: denials.length > 0
      ? "Only the user can allow more, on the space's page. Ask if you need one of these"
      : undefined,
  };
}
