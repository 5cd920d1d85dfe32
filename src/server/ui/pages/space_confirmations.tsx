import type { Context } from "hono";
import type { Child } from "hono/jsx";
import { confirmationPage } from "../parts/confirmation_page.tsx";
import { CheckField } from "../parts/fields.tsx";
import { Tags } from "../parts/table.tsx";
import type { FormErrors } from "../form_errors.ts";
import type { SignedIn, Site } from "../site.ts";
import type { SpaceView } from "../space_view.ts";

const UP = { label: "Spaces", path: "/spaces" } as const;

/** Renders the confirmation for deleting a space. */
export function deleteSpacePage(
  c: Context<SignedIn>,
  site: Site,
  view: SpaceView,
  formErrors?: FormErrors,
): Response | Promise<Response> {
  const fate = view.space.prebuild
    ? "are deleted too, because a prebuild cannot be undeleted. Spaces created from it keep their files, and its " +
      "server builds it again as long as the template asks for it"
    : `stay on ${serverOf(view)} for a week. Until then the space can be undeleted there`;
  return confirmationPage(c, site, {
    up: UP,
    title: `Delete space “${view.space.name}”?`,
    text: (
      <>
        <p>The space is stopped and its container is removed immediately. Files outside volumes are lost.</p>
        <Volumes site={site} view={view} fate={fate} />
      </>
    ),
    yes: "Delete space",
    no: { label: "Cancel", path: view.path },
  }, formErrors);
}

/** Renders the confirmation for recreating a space's container. */
export function updateSpacePage(
  c: Context<SignedIn>,
  site: Site,
  view: SpaceView,
  formErrors?: FormErrors,
): Response | Promise<Response> {
  const isStopped = view.status === "stopped" || view.status === "failed";
  return confirmationPage(c, site, {
    up: UP,
    title: isStopped ? `Update “${view.space.name}”?` : `Restart “${view.space.name}” to update it?`,
    text: (
      <>
        {view.isUpdateRequired && <p class="notice">The space requires this update before the next start.</p>}
        <p>
          {isStopped
            ? "The space starts in a new container from the current template. "
            : "The container is recreated from the current template, which ends its processes. "}
          Installed programs and other files outside volumes are lost. If the new container fails to start, the space
          keeps the old one.
        </p>
        <Volumes site={site} view={view} fate="are kept" />
        {isStopped && view.isOutdated && (
          <CheckField
            name="keep_stopped"
            label="Keep the space stopped"
            hint="The old container is then removed immediately, so the next start cannot fall back to it."
            checked={false}
            errors={{}}
          />
        )}
      </>
    ),
    yes: isStopped ? "Update" : "Restart to update",
    no: { label: "Not now", path: view.path },
    tone: "primary",
  }, formErrors);
}

function serverOf({ server }: SpaceView): string {
  return server.isHere ? "this server" : server.name;
}

/** Only the space's host knows the names of its volumes. */
function Volumes({ site, view, fate }: { site: Site; view: SpaceView; fate: string }): Child {
  const { space_id: id } = view.space;
  const kept = site.spaces.ledger.get(id);
  return (
    <>
      <p>{`Its volumes ${fate}.`}</p>
      {kept === undefined ? null : <Tags words={Object.keys(kept.volumes).map((name) => name.replace(`${id}-`, ""))} />}
    </>
  );
}
