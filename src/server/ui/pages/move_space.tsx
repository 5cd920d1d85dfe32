import type { Context } from "hono";
import type { FC } from "hono/jsx";
import { NOT_PRESERVED } from "../../../runtime/moves/mod.ts";
import type { MoveInventory } from "../../../runtime/volumes/mod.ts";
import { type Host, isInProgress, isOngoing, moveStatusOf, type Space } from "../../../model/spaces/mod.ts";
import { readForm } from "../form_body.ts";
import { type Errors, ErrorSummary, SelectField } from "../parts/fields.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import { isPartWanted, LiveNews } from "../parts/live.tsx";
import { OperationNotice } from "../parts/operation_notice.tsx";
import { type FormErrors, formErrorsOf } from "../form_errors.ts";
import type { SignedIn, Site } from "../site.ts";
import type { SpaceView } from "../space_view.ts";
import { notFoundPage } from "./not_found.tsx";

const ACTIVE_REFRESH_MS = 1_000;
const IDLE_REFRESH_MS = 60_000;

/** Returns the path of a space's move form. */
export function movePath({ space_id }: Space): string {
  return `/spaces/${space_id}/move`;
}

/** Renders the form that requests a move. */
export function movePage(c: Context<SignedIn>, site: Site, { space }: SpaceView): Promise<Response> {
  return formPage(c, site, space);
}

/** Requests the move, and redirects to its status. */
export async function requestMove(c: Context<SignedIn>, site: Site, view: SpaceView): Promise<Response> {
  const selected = (await readForm(c)).line("node_id");
  const space = site.spaces.service.get(c.var.principal, view.space.space_id);
  if (!space) return await notFoundPage(c, site);
  const outcome = await site.spaces.moves.request(c.var.principal, space, { node_id: selected });
  if (outcome.kind === "requested") return c.redirect(`${movePath(space)}/status`, 303);
  return await formPage(c, site, space, { selected, formErrors: formErrorsOf(outcome, "space") });
}

async function formPage(
  c: Context<SignedIn>,
  site: Site,
  space: Space,
  { selected = "", formErrors }: { selected?: string; formErrors?: FormErrors } = {},
): Promise<Response> {
  if (isInProgress(moveStatusOf(space))) return c.redirect(`${movePath(space)}/status`, 303);
  const targets = site.spaces.moves.targets(space);
  const errors = formErrors?.errors ?? {};
  const title = `Move ${space.name}`;
  const warning = site.spaces.moves.verificationWarning([space, ...targets].map(({ node_id }) => node_id));
  const content = (
    <>
      <PageTitle title={title} up={{ label: space.name, path: `/spaces/${space.space_id}` }} />
      <ErrorSummary message={formErrors?.message} errors={errors} labels={{ node_id: "Target server" }} />
      {targets.length === 0
        ? (
          <div class="card empty">
            <h2>No other server can run this space</h2>
            <p>A target must be online, be in one of the template's zones, and have a driver for its platform.</p>
          </div>
        )
        : (
          <MoveForm
            {...{ space, targets, selected, errors, warning }}
            volumes={await site.spaces.moves.inventory(space)}
          />
        )}
    </>
  );
  return await page(c, site, { title, active: "/spaces", status: formErrors?.status }, content);
}

const MoveForm: FC<
  { space: Space; targets: readonly Host[]; selected: string; errors: Errors; warning: string; volumes?: MoveInventory }
> = (
  { space, targets, selected, errors, warning, volumes },
) => (
  <form method="post" class="card">
    <SelectField
      name="node_id"
      label="Target server"
      value={selected}
      errors={errors}
      options={targets.map(({ node_id, zone, hostname }) => ({ value: node_id, label: `${zone}, on ${hostname}` }))}
      hint={`The space is now in zone ${space.zone}.`}
    />
    <div>
      <h2>Will move</h2>
      <ul>
        {volumes?.moving.map(({ name, directory }) => (
          <li>
            <code>{directory ?? name}</code>
          </li>
        )) ?? <li>The space's own volumes. Its host cannot list them now.</li>}
        {volumes?.moving.length === 0 ? <li>No files, because the space has no volumes of its own.</li> : null}
      </ul>
    </div>
    <div>
      <h2>Will not move</h2>
      <ul>
        <li>
          Files outside volumes, such as installed packages. <strong>They are lost.</strong>
        </li>
        <li>Directories mounted from the host.</li>
        {volumes?.staying.map(({ name, directory }) => (
          <li>
            <code>{directory ?? name}</code>, a volume that is shared or unused.
          </li>
        )) ?? <li>Volumes that other spaces can use.</li>}
      </ul>
    </div>
    <div>
      <h2>Can be dropped</h2>
      <p>Volumes are copied with tar, which can drop:</p>
      <ul>{NOT_PRESERVED.map((item) => <li>{item}</li>)}</ul>
    </div>
    {warning && <p class="notice warn">{warning}</p>}
    <p>
      The space is stopped while its volumes are copied. If the move fails, the space stays where it is. Otherwise the
      source keeps its copy until the target has used the files for 7 days.
    </p>
    <div class="row">
      <button class="button primary" type="submit">Move space</button>
      <a class="button" href={`/spaces/${space.space_id}`}>Cancel</a>
    </div>
  </form>
);

/** Renders the live status of the latest move. */
export async function moveStatusPage(c: Context<SignedIn>, site: Site, view: SpaceView): Promise<Response> {
  const { space } = view, move = (await site.spaces.operations.report(space)).find(({ kind }) => kind === "move");
  if (!move) return c.redirect(movePath(space), 303);
  const status = (
    <div id="move" class="stack tight" data-live={isOngoing(move) ? ACTIVE_REFRESH_MS : IDLE_REFRESH_MS}>
      <OperationNotice view={view} operation={move} />
      {isOngoing(move) && <p class="quiet">The move continues if you leave this page.</p>}
      <div class="row">
        <a class="button" href={`/spaces/${space.space_id}`}>Back to the space</a>
        {view.can("manage") && move.phase === "failed" && <a class="button" href={movePath(space)}>Try again</a>}
      </div>
    </div>
  );
  if (isPartWanted(c)) return await c.html(status);
  const title = `Move ${space.name}`;
  const content = (
    <>
      <PageTitle title={title} up={{ label: space.name, path: `/spaces/${space.space_id}` }} />
      {status}
      <LiveNews />
    </>
  );
  return await page(c, site, { title, active: "/spaces", scripts: ["live.js"] }, content);
}
