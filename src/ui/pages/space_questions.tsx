import type { Context } from "hono";
import type { Child } from "hono/jsx";
import { questionPage } from "../parts/question_page.tsx";
import { Tags } from "../parts/table.tsx";
import type { Complaint } from "../refusal.ts";
import type { SignedIn, Site } from "../site.ts";
import type { SpaceView } from "../space_view.ts";

const UP = { label: "Spaces", path: "/spaces" } as const;

/** Asks before a space is deleted, and says what stays. */
export function deleteSpacePage(
  c: Context<SignedIn>,
  site: Site,
  view: SpaceView,
  complaint?: Complaint,
): Response | Promise<Response> {
  return questionPage(c, site, {
    up: UP,
    title: `Delete space “${view.space.name}”?`,
    text: (
      <>
        <p>It is stopped, and its container goes at once, with all that is outside of its volumes.</p>
        <Volumes
          site={site}
          view={view}
          stay={`stay on ${serverOf(view)} for a week. Until then the space can be brought back there`}
        />
      </>
    ),
    yes: "Delete space",
    no: { label: "Keep it", path: view.path },
  }, complaint);
}

/** Asks before a container is made anew, and says what is lost with the old one. */
export function renewSpacePage(
  c: Context<SignedIn>,
  site: Site,
  view: SpaceView,
  complaint?: Complaint,
): Response | Promise<Response> {
  return questionPage(c, site, {
    up: UP,
    title: `Restart “${view.space.name}” to update it?`,
    text: (
      <>
        <p>
          It gets a new container, made from its template as it is now. All that is outside of its volumes is lost:
          programs that you installed, and files in other folders. What runs in it ends. If the new container cannot be
          made or does not stay up, the space goes on with the old one.
        </p>
        <Volumes site={site} view={view} stay="stay as they are" />
      </>
    ),
    yes: "Restart to update",
    no: { label: "Not now", path: view.path },
    tone: "primary",
  }, complaint);
}

function serverOf({ server }: SpaceView): string {
  return server.isHere ? "this server" : server.name;
}

/** Their names are known on the space's own server only. */
function Volumes({ site, view, stay }: { site: Site; view: SpaceView; stay: string }): Child {
  const { space_id: id } = view.space;
  const kept = site.spaces.ledger.get(id);
  return (
    <>
      <p>{`Its volumes ${stay}.`}</p>
      {kept === undefined ? null : <Tags words={Object.keys(kept.volumes).map((name) => name.replace(`${id}-`, ""))} />}
    </>
  );
}
