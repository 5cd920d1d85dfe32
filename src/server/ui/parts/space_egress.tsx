import type { Child, FC } from "hono/jsx";
import { allowEgress, type Denial, effectivePolicyOf, explainDenial, hasGateway } from "../../../model/spaces/mod.ts";
import { setFlash } from "../flash.ts";
import { readForm } from "../form_body.ts";
import { asSentence, rejectionText } from "../form_errors.ts";
import type { SpaceHandler, SpaceProps } from "../space_view.ts";
import { Card } from "./card.tsx";
import { Table } from "./table.tsx";

/** How long a page waits for the host before it shows the last reading. */
const DENIALS_WAIT_MS = 500;
const DENIALS_SHOWN_MAX = 20;

/** Renders what a restricted space may reach and what it was denied. An open space has no such card. */
export async function egressCard({ site, principal, view }: SpaceProps): Promise<Child> {
  const { space, handle } = view, policy = effectivePolicyOf(site.node, space);
  if (policy === "open") return <section id="egress" data-live="" hidden></section>;
  const isLive = hasGateway(site.node, space);
  const { value, error } = isLive ? await site.probes.denials.fresh(principal, space, DENIALS_WAIT_MS) : {};
  const denials = (value ?? []).map((denial) => explainDenial(site, principal, space, denial))
    .filter(({ entry, denied_by }) => entry === "" || denied_by !== ""); // The others have just been allowed.
  const more = view.can("manage") ? <a href={`/spaces/${space.space_id}/edit#egress_mode`}>Change</a> : undefined;
  const state = error
    ? `The denials cannot be read. ${asSentence(error)}`
    : value === undefined
    ? (isLive ? "Reading the denials…" : "Denied destinations appear here while the space runs.")
    : denials.length === 0 && "Nothing has been denied since the space started or its list changed.";
  return (
    <Card id="egress" title="Outbound access" more={more} live>
      <div class="body stack tight">
        <p>
          {policy === "none" ? "This space has no network access." : `Only to ${policy.map(describeEntry).join(", ")}.`}
        </p>
        {policy !== "none" && state && <p class="quiet">{state}</p>}
      </div>
      {denials.length > 0 && Table({
        label: "Denied destinations",
        rows: denials.slice(0, DENIALS_SHOWN_MAX),
        columns: [
          { label: "Denied", breakable: true, cell: ({ host }) => <code>{host}</code> },
          { label: "Port", cell: ({ port, protocol }) => port === null ? "Lookup" : `${port}/${protocol}` },
          { label: "Attempts", numeric: true, cell: ({ count }) => count },
          { label: "Action", isUntitled: true, cell: (denial) => <Allow spaceId={space.space_id} denial={denial} /> },
        ],
      })}
      {denials.length > DENIALS_SHOWN_MAX && (
        <p class="body quiet">
          <code>{`knot spaces egress ${handle}`}</code> lists the older ones too.
        </p>
      )}
    </Card>
  );
}

function describeEntry(entry: string): string {
  return entry === "internet" ? "the public internet" : entry;
}

const Allow: FC<{ spaceId: string; denial: Denial }> = ({ spaceId, denial: { entry, denied_by, can_allow } }) => {
  const isTemplate = denied_by === "template";
  if (!can_allow) {
    return <span class="quiet">{entry && (isTemplate ? "Ask a template manager" : "Ask the owner")}</span>;
  }
  // The ID keeps a live update from giving a focused button the entry of another row.
  return (
    <form method="post" action={`/spaces/${spaceId}/egress/allow`} id={`allow-${entry}`}>
      {isTemplate && <input type="hidden" name="template" value="true" />}
      <button class="button" type="submit" name="entry" value={entry}>
        <span>
          Allow<span class="visually-hidden">{` ${entry}`}</span>
          {isTemplate && " in the template"}
        </span>
      </button>
    </form>
  );
};

/** Handles the Allow buttons of {@link egressCard}. */
export const submitAllow: SpaceHandler = async (c, site, { space, path }) => {
  const form = await readForm(c), input = { entries: form.line("entry"), template: form.flag("template") };
  const outcome = await allowEgress(site, c.var.principal, { space, input });
  if (outcome.kind !== "updated") setFlash(c, rejectionText(outcome, "space"), { problem: true });
  else setFlash(c, `Allowed ${input.entries}${input.template ? " for the template's spaces" : ""}.`);
  return c.redirect(path, 303);
};
