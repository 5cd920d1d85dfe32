/** Stops or updates the spaces that were selected in the list, or that its filters match, after a confirmation. */
import type { Context } from "hono";
import type { Child } from "hono/jsx";
import type { Principal } from "../../../model/accounts/mod.ts";
import {
  type BulkResult,
  canManageFor,
  type PendingChange,
  pendingChanges,
  statusOf,
} from "../../../model/spaces/mod.ts";
import { readForm } from "../form_body.ts";
import { setFlash } from "../flash.ts";
import { formErrorsOf, rejectionText } from "../form_errors.ts";
import { confirmationPage } from "../parts/confirmation_page.tsx";
import { CheckGroup } from "../parts/fields.tsx";
import { addressOf, filterOf, selectSpaces } from "../parts/space_filters.tsx";
import type { SignedIn, Site } from "../site.ts";
import { countOf, ResultTable, showResults } from "./bulk_results.tsx";
import { Change } from "./history/parts.tsx";

/** Keeps the form within its size limit, and the list short enough to review. */
const SPACES_MAX = 500;
/** The number of spaces that are named above a diff. */
const NAMES_MAX = 8;

const ACTIONS = {
  stop: {
    verb: "Stop",
    warning: "Running processes end. On Nomad and Kubernetes, files outside volumes are lost.",
  },
  update: {
    verb: "Update",
    warning: "Installed programs and other files outside volumes are lost. Running spaces restart, and stopped ones " +
      "stay stopped. A space whose update fails keeps its container.",
  },
} as const;

type BulkAction = keyof typeof ACTIONS;

/** Renders the confirmation, which lists every space that would be affected. */
export async function bulkPage(c: Context<SignedIn>, site: Site, action: BulkAction): Promise<Response> {
  const { principal } = c.var, { service } = site.spaces, { verb, warning } = ACTIONS[action];
  const filter = filterOf(c, principal), up = { label: "Spaces", path: addressOf(filter) };
  const { matching, rejection } = selectSpaces(site, principal, filter);
  const isAffected = (space: typeof matching[number]) =>
    action === "update" ? service.isOutdated(space) : !["stopped", "stopping"].includes(statusOf(space));
  const affected = c.req.queries("space") ??
    matching.filter((space) => canManageFor(principal, space.user_id) && isAffected(space)).map(({ space_id }) =>
      space_id
    );
  const space_ids = affected.slice(0, SPACES_MAX);
  const outcome = rejection ?? await service.bulk(principal, { action, space_ids, dry_run: true });
  const results = outcome.kind === "done" ? outcome.results : [];
  const planned = results.filter(({ result }) => result === "planned");
  const others = results.filter(({ result }) => result !== "planned");
  const text = (
    <>
      {planned.length === 0 ? <p>{`None of these spaces can be ${action === "stop" ? "stopped" : "updated"}.`}</p> : (
        <>
          {action === "update" && await changesOf(site, principal, planned)}
          <p class="notice warn">{warning}</p>
          <CheckGroup
            name="space"
            label={`Spaces to ${action}`}
            choices={planned.map(choiceOf)}
            chosen={planned.map(({ space_id }) => space_id)}
            errors={{}}
          />
        </>
      )}
      {affected.length > SPACES_MAX && (
        <p>
          {`These are the first ${SPACES_MAX} of ${affected.length} spaces. Repeat this for the rest, or use the CLI.`}
        </p>
      )}
      {others.length > 0 && (
        <div>
          <h2>Left out</h2>
          <ResultTable label="Spaces that are left out" rows={others} />
        </div>
      )}
    </>
  );
  return await confirmationPage(c, site, {
    up,
    active: "/spaces",
    title: planned.length === 0 ? `No spaces to ${action}` : `${verb} ${countOf(planned.length)}?`,
    text,
    yes: planned.length === 0 ? undefined : `${verb} selected spaces`,
    no: { label: planned.length === 0 ? "Back" : "Cancel", path: up.path },
  }, outcome.kind === "done" ? undefined : formErrorsOf(outcome, "filter"));
}

/** Handles the form of {@link bulkPage}. Only the checked spaces are affected, whatever matches by now. */
export async function submitBulk(c: Context<SignedIn>, site: Site, action: BulkAction): Promise<Response> {
  const space_ids = (await readForm(c)).list("space");
  const { principal } = c.var, back = addressOf(filterOf(c, principal));
  const outcome = await site.spaces.service.bulk(principal, { action, space_ids });
  if (outcome.kind === "done") {
    return showResults(c, site, { action, rows: outcome.results, up: { label: "Spaces", path: back } });
  }
  setFlash(c, rejectionText(outcome, "request"), { problem: true });
  return c.redirect(back, 303);
}

function choiceOf({ space_id, name, username, state }: BulkResult): { value: string; label: string; hint: string } {
  return { value: space_id, label: name, hint: `${username} · ${state}` };
}

/** Shows what the update changes, once for each version of a template that the containers were created from. */
async function changesOf(site: Site, principal: Principal, planned: readonly BulkResult[]): Promise<Child> {
  const spaces = planned.flatMap(({ space_id }) => site.spaces.service.get(principal, space_id) ?? []);
  const groups = await pendingChanges(site, principal, spaces);
  if (groups === undefined) {
    return <p>Each space gets its current template. Seeing the changes requires the Manage Templates permission.</p>;
  }
  return groups.map((group) => {
    const { template, spaces, changes } = group, names = spaces.slice(0, NAMES_MAX).map(({ name }) => name).join(", ");
    return (
      <div class="stack tight">
        <div>
          <h2>{`Changes to template ${template.name}`}</h2>
          <small>{`For ${names}${spaces.length > NAMES_MAX ? ` and ${spaces.length - NAMES_MAX} more` : ""}`}</small>
        </div>
        {changes?.length ? changes.map((change) => <Change change={change} />) : <p>{explainNoDiff(group)}</p>}
      </div>
    );
  });
}

function explainNoDiff({ template, changes }: PendingChange): string {
  if (changes === undefined) {
    return "The changes are unknown: the custom fields of these spaces were edited, or no reachable server has the " +
      "version of the template that their containers were created from.";
  }
  const variables = [...new Set(`${template.job}\n${template.volumes}`.match(/(?<=\.var\.)\w+/g))].join(", ");
  return "The template is unchanged, but a value in its job has changed, such as a variable or a setting of the owner. " +
    `Values are not shown.${variables && ` The job uses these variables: ${variables}.`}`;
}
