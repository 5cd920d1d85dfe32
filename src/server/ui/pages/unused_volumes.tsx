import { type Context, Hono } from "hono";
import type { FC } from "hono/jsx";
import { formatBytes } from "../../../base/mod.ts";
import { Permission } from "../../../model/accounts/mod.ts";
import { attachmentHeaders } from "../../http/mod.ts";
import { UNUSED_REASONS, type UnusedVolume } from "../../../runtime/volumes/mod.ts";
import { type OtherServer, otherServers } from "../../../model/spaces/mod.ts";
import { setFlash } from "../flash.ts";
import { PAGE_ROWS_MAX } from "../listing.ts";
import { usesSpaces } from "../menu.ts";
import { ErrorSummary } from "../parts/fields.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import { Moment } from "../parts/moment.tsx";
import { confirmationPage } from "../parts/confirmation_page.tsx";
import { asSentence, type FormErrors, formErrorsOf, rejectionText } from "../form_errors.ts";
import type { SignedIn, Site } from "../site.ts";
import { webAddress } from "../space_view.ts";
import { forbiddenPage } from "./forbidden.tsx";

const PATH = "/volumes";
/** How long the page waits for volume sizes. */
const SIZES_MS_MAX = 2_000;
const RESTRICTED = "has a former owner's files, so only an administrator can download or delete it";

/** Builds the pages under `/volumes`, which list the volumes that no space on this server uses. */
export function unusedVolumeRoutes(site: Site): Hono<SignedIn> {
  const { unusedVolumes } = site.spaces;
  const routes = new Hono<SignedIn>();
  routes.use("*", async (c, next) => {
    if (!usesSpaces(c.var.principal)) return await forbiddenPage(c, site);
    await next();
  });
  routes.get("/", (c) => listPage(c, site));
  routes.get("/:name/download", async (c) => {
    const name = c.req.param("name");
    const outcome = await unusedVolumes.download(c.var.principal, name, c.req.raw.signal);
    if (outcome.kind === "not_found") return gone(c);
    if (outcome.kind !== "download") {
      setFlash(c, "reason" in outcome ? asSentence(outcome.reason) : rejectionText(outcome, "volume"), {
        problem: true,
      });
      return c.redirect(PATH, 303);
    }
    const isHead = c.req.method === "HEAD";
    if (isHead) await outcome.body.cancel();
    return c.newResponse(isHead ? null : outcome.body, 200, attachmentHeaders(`${name}.tar`));
  });
  routes.get("/:name/delete", async (c) => {
    const volume = await unusedVolumes.find(c.var.principal, c.req.param("name"));
    return volume === undefined ? gone(c) : await deletePage(c, site, volume);
  });
  routes.post("/:name/delete", async (c) => {
    const name = c.req.param("name");
    const outcome = await unusedVolumes.remove(c.var.principal, name);
    if (outcome.kind === "not_found") return gone(c);
    if (outcome.kind !== "removed") return await listPage(c, site, formErrorsOf(outcome, "volume"));
    setFlash(c, `Deleted volume “${shortName(name)}”.`);
    return c.redirect(PATH, 303);
  });
  return routes;
}

/** Responds for a volume that is already gone, most likely after a double click. */
function gone(c: Context): Response {
  setFlash(c, "This unused volume no longer exists.");
  return c.redirect(PATH, 303);
}

async function listPage(c: Context<SignedIn>, site: Site, formErrors?: FormErrors): Promise<Response> {
  const { principal } = c.var;
  const { unusedVolumes, drivers } = site.spaces;
  const volumes = await unusedVolumes.list(principal, { sizesMsMax: SIZES_MS_MAX });
  const shown = volumes.slice(0, PAGE_ROWS_MAX);
  const content = (
    <>
      <PageTitle
        title="Unused volumes"
        up={{ label: "Spaces", path: "/spaces" }}
        lead="Volumes on this server that no space mounts."
      />
      <ErrorSummary message={formErrors?.message} errors={{}} />
      {shown.length === 0
        ? (
          <div class="card empty">
            <h2>
              {drivers.available.length === 0
                ? "No container engine is available on this server"
                : "No unused volumes on this server"}
            </h2>
          </div>
        )
        : (
          <ul class="sheet list" aria-label="Unused volumes">
            {shown.map((volume) => (
              <Row
                volume={volume}
                owner={ownerOf(site, volume, principal.userId)}
                nowMs={site.clock.wallMs()}
                canDownload={principal.can(Permission.CopyFiles)}
              />
            ))}
          </ul>
        )}
      {volumes.length > shown.length
        ? <p class="quiet">{`Showing ${shown.length} of ${volumes.length}. Run "knot spaces volumes" to list all.`}</p>
        : null}
      <Elsewhere servers={otherServers(site.node)} />
    </>
  );
  return await page(c, site, {
    title: "Unused volumes",
    active: "/spaces",
    status: formErrors?.status,
    scripts: ["moments.js"],
  }, content);
}

/** Strips the space ID that most names start with. */
function shortName(name: string): string {
  return name.replace(/^[\da-f-]{36}-/, "");
}

/** Returns the owner's username, or "" for the viewer's own volume. */
function ownerOf({ resources }: Site, { user_id }: UnusedVolume, ownId: string): string {
  return user_id === ownId ? "" : resources.users.nameOf(user_id) ?? "deleted user";
}

const Row: FC<{ volume: UnusedVolume; owner: string; nowMs: number; canDownload: boolean }> = (
  { volume, owner, nowMs, canDownload },
) => {
  const { name, space_id, space_name, is_deleted, size_bytes, seconds_left, engine, reason, is_restricted } = volume;
  const size = size_bytes === undefined ? "size unknown" : formatBytes(size_bytes);
  const from = is_deleted ? `of deleted space ${space_name}` : `no longer used by ${space_name}`;
  const why = ["space_deleted", "not_mounted"].includes(reason) ? "" : UNUSED_REASONS[reason];
  return (
    <li id={`volume-${name}`}>
      <div class="grow">
        {shortName(name)}
        <small>
          {[from, why, is_restricted ? RESTRICTED : "", owner, engine, size].filter((text) => text !== "").join(" · ")}
          {" "}
          · {seconds_left === undefined ? "kept until deleted" : (
            <>
              expires <Moment atMs={nowMs + seconds_left * 1_000} nowMs={nowMs} />
            </>
          )}
        </small>
      </div>
      {is_deleted
        ? (
          <form method="post" action={`/spaces/${space_id}/undelete`}>
            <button class="button" type="submit">
              Restore<span class="visually-hidden">{` ${space_name}`}</span>
            </button>
          </form>
        )
        : null}
      {canDownload && !is_restricted && (
        <a class="button" href={`${PATH}/${encodeURIComponent(name)}/download`}>
          Download<span class="visually-hidden">{` ${name}`}</span>
        </a>
      )}
      {!is_restricted && (
        <a class="button" href={`${PATH}/${encodeURIComponent(name)}/delete`}>
          Delete…<span class="visually-hidden">{` ${name}`}</span>
        </a>
      )}
    </li>
  );
};

/** Links to the other servers, each of which lists only its own volumes. */
const Elsewhere: FC<{ servers: readonly OtherServer[] }> = ({ servers }) =>
  servers.length === 0 ? null : (
    <p class="quiet">
      On other servers: {servers.map(({ hostname, url }, at) => (
        <>
          {at === 0 ? "" : ", "}
          {webAddress(url) === "" ? hostname : <a href={webAddress(url) + PATH}>{hostname}</a>}
        </>
      ))}
    </p>
  );

function deletePage(c: Context<SignedIn>, site: Site, volume: UnusedVolume): Response | Promise<Response> {
  const { name, space_name, is_deleted, seconds_left } = volume;
  return confirmationPage(c, site, {
    title: `Delete volume “${shortName(name)}” of ${space_name}?`,
    up: { label: "Unused volumes", path: PATH },
    active: "/spaces",
    text: (
      <p>
        {`Its contents are deleted permanently${is_deleted ? ", even if its space is restored" : ""}.`}
        {seconds_left === undefined && " It may hold the only copy of its files."}
      </p>
    ),
    yes: "Delete volume",
    no: { label: "Cancel", path: PATH },
  });
}
