import { type Context, Hono } from "hono";
import type { FC } from "hono/jsx";
import { formatBytes } from "../../../base/mod.ts";
import { Permission, type Principal, type Rejection } from "../../../model/accounts/mod.ts";
import { attachmentHeaders } from "../../http/mod.ts";
import { type ServerVolumes, UNUSED_REASONS, type UnusedVolume } from "../../../runtime/volumes/mod.ts";
import { isGone } from "../../../cluster/node/mod.ts";
import { setFlash } from "../flash.ts";
import { PAGE_ROWS_MAX, pageIn } from "../listing.ts";
import { usesSpaces } from "../menu.ts";
import { Pager, Table } from "../parts/table.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import { Moment } from "../parts/moment.tsx";
import { confirmationPage } from "../parts/confirmation_page.tsx";
import { asSentence, rejectionText } from "../form_errors.ts";
import type { SignedIn, Site } from "../site.ts";
import { webAddress } from "../space_view.ts";
import { forbiddenPage } from "./forbidden.tsx";

const PATH = "/volumes";
const RESTRICTED = "A former owner's files: only an admin can download or delete them.";

/** A volume with its server, whose ID is "" for this one. */
type Located = UnusedVolume & { readonly serverId: string; readonly hostname: string };

/** Builds the pages under `/volumes`, for the volumes that no space uses. The query's `server` names another member. */
export function unusedVolumeRoutes(site: Site): Hono<SignedIn> {
  const { clusterVolumes } = site.spaces;
  const routes = new Hono<SignedIn>();
  const serverOf = (c: Context) => c.req.query("server") ?? "";
  const change = (action: "delete" | "undelete", done: (name: string) => string) => async (c: Context<SignedIn>) => {
    const name = c.req.param("name")!;
    const outcome = await clusterVolumes.change(c.var.principal, serverOf(c), { action, name });
    if (outcome.kind !== "done") return rejected(c, outcome);
    setFlash(c, done(name));
    return c.redirect(PATH, 303);
  };
  routes.use("*", async (c, next) => {
    if (!usesSpaces(c.var.principal)) return await forbiddenPage(c, site);
    await next();
  });
  routes.get("/", (c) => listPage(c, site));
  routes.get("/:name/download", async (c) => {
    const name = c.req.param("name");
    const outcome = await clusterVolumes.download(c.var.principal, serverOf(c), { name, signal: c.req.raw.signal });
    if (outcome.kind !== "download") return rejected(c, outcome);
    const isHead = c.req.method === "HEAD";
    if (isHead) await outcome.body.cancel();
    return c.newResponse(isHead ? null : outcome.body, 200, attachmentHeaders(`${name}.tar`));
  });
  routes.get("/:name/delete", async (c) => {
    const found = await clusterVolumes.listOn(c.var.principal, serverOf(c), c.req.param("name"));
    if (found.problem !== undefined) return rejected(c, { kind: "unavailable", reason: found.problem });
    const [volume] = locate(site, found);
    return volume === undefined ? rejected(c, { kind: "not_found" }) : await deletePage(c, site, volume);
  });
  routes.post("/:name/delete", change("delete", (name) => `Deleted volume “${shortName(name)}”.`));
  routes.post(
    "/spaces/:name/undelete",
    change("undelete", () => "Undeleted the space with its volumes. It is stopped."),
  );
  return routes;
}

/** Returns to the list with the reason. A volume that is not found is already gone, most likely after a double click. */
function rejected(c: Context, rejection: Rejection): Response {
  if (rejection.kind === "not_found") setFlash(c, "This unused volume no longer exists.");
  else {
    setFlash(c, "reason" in rejection ? asSentence(rejection.reason) : rejectionText(rejection, "space"), {
      problem: true,
    });
  }
  return c.redirect(PATH, 303);
}

async function listPage(c: Context<SignedIn>, site: Site): Promise<Response> {
  const { principal } = c.var, servers = await site.spaces.clusterVolumes.list(principal);
  const missing = servers.filter(({ problem }) => problem !== undefined);
  const volumes = servers.flatMap((server) => locate(site, server))
    .sort((a, b) => a.space_name.localeCompare(b.space_name) || a.name.localeCompare(b.name));
  const pages = Math.max(1, Math.ceil(volumes.length / PAGE_ROWS_MAX));
  const pageNumber = Math.min(pageIn(c.req.query("page")), pages);
  const count = servers.reduce((sum, { count }) => sum + count, 0);
  const content = (
    <>
      <PageTitle
        title="Unused volumes"
        lead="Volumes that no space mounts, on all servers. They still take disk space."
      />
      {missing.length > 0 && (
        <div class="notice warn" role="status">
          <strong>Volumes from these servers are missing:</strong>
          <ul>{missing.map((server) => <MissingServer site={site} server={server} />)}</ul>
        </div>
      )}
      {volumes.length === 0
        ? (
          <div class="card empty">
            <h2>{missing.length > 0 ? "No unused volumes on the servers that responded" : "No unused volumes"}</h2>
            <p class="quiet">
              A volume appears here when its space is deleted, moved or restored, or no longer mounts it.
            </p>
          </div>
        )
        : (
          <div class="sheet">
            <Table
              label="Unused volumes"
              rows={volumes.slice((pageNumber - 1) * PAGE_ROWS_MAX, pageNumber * PAGE_ROWS_MAX)}
              columns={columnsFor(site, principal)}
            />
          </div>
        )}
      <Pager page={pageNumber} pages={pages} addressOf={(page) => `${PATH}?page=${page}`} />
      {count > volumes.length && (
        <p class="quiet">{`Showing ${volumes.length} of ${count}. Run "knot spaces volumes" to list all.`}</p>
      )}
    </>
  );
  return await page(c, site, { title: "Unused volumes", active: PATH, scripts: ["moments.js"] }, content);
}

function locate(site: Site, server: ServerVolumes): Located[] {
  const hostname = hostnameOf(site, server);
  return server.volumes.map((volume) => ({ ...volume, serverId: server.member?.id ?? "", hostname }));
}

function hostnameOf({ node }: Site, { member }: ServerVolumes): string {
  const { metadata, id } = member ?? node.status().members.find(({ self }) => self) ?? {};
  return metadata?.hostname || id || "this server";
}

/** Names a server that contributed nothing. A live one may still list its volumes on its own page. */
const MissingServer: FC<{ site: Site; server: ServerVolumes }> = ({ site, server }) => {
  const { member, problem = "" } = server, hostname = hostnameOf(site, server);
  const origin = member && !isGone(member) ? webAddress(member.metadata?.apiEndpoint ?? "") : "";
  return <li>{origin === "" ? hostname : <a href={origin + PATH}>{hostname}</a>}{`: ${asSentence(problem)}`}</li>;
};

/** Strips the space ID that most names start with. */
function shortName(name: string): string {
  return name.replace(/^[\da-f-]{36}-/, "");
}

function columnsFor({ resources, clock }: Site, principal: Principal): Parameters<typeof Table<Located>>[0]["columns"] {
  const nowMs = clock.wallMs();
  const owner = { label: "Owner", value: ({ user_id }: Located) => resources.users.nameOf(user_id) ?? "deleted user" };
  return [
    {
      label: "Volume",
      cell: ({ name, space_name, reason, is_restricted }) => (
        <>
          <span title={name}>{shortName(name)}</span> {is_restricted && <span class="tag warn">Restricted</span>}
          <small>{`${space_name} · ${UNUSED_REASONS[reason] ?? reason}`}</small>
        </>
      ),
    },
    ...principal.can(Permission.ManageSpaces) ? [owner] : [],
    {
      label: "Server",
      cell: ({ hostname, engine }) => (
        <>
          {hostname}
          <small>{engine}</small>
        </>
      ),
    },
    {
      label: "Size",
      cell: ({ size_bytes: size }) => <span class="number">{size === undefined ? "Unknown" : formatBytes(size)}</span>,
    },
    {
      label: "Expires",
      cell: ({ seconds_left: left }) =>
        left === undefined ? "Never" : <Moment atMs={nowMs + left * 1_000} nowMs={nowMs} />,
    },
    {
      label: "Actions",
      isUntitled: true,
      breakable: true,
      cell: (volume) => <Actions volume={volume} canDownload={principal.can(Permission.CopyFiles)} />,
    },
  ];
}

const Actions: FC<{ volume: Located; canDownload: boolean }> = ({ volume, canDownload }) => {
  const { name, space_id, space_name, is_deleted, is_restricted, serverId, hostname } = volume;
  const query = serverId && `?server=${encodeURIComponent(serverId)}`;
  const link = (action: string, label: string) => (
    <a class="button" href={`${PATH}/${encodeURIComponent(name)}/${action}${query}`}>
      {label}
      <span class="visually-hidden">{` ${name} on ${hostname}`}</span>
    </a>
  );
  return (
    <div class="row">
      {is_restricted && <small>{RESTRICTED}</small>}
      {canDownload && !is_restricted && link("download", "Download")}
      {!is_restricted && link("delete", "Delete…")}
      {is_deleted && (
        <form method="post" action={`${PATH}/spaces/${encodeURIComponent(space_id)}/undelete${query}`}>
          <button class="button" type="submit">
            Undelete space<span class="visually-hidden">{` ${space_name}`}</span>
          </button>
        </form>
      )}
    </div>
  );
};

function deletePage(c: Context<SignedIn>, site: Site, volume: Located): Response | Promise<Response> {
  const { name, space_name, is_deleted, seconds_left, hostname } = volume;
  return confirmationPage(c, site, {
    title: `Delete volume “${shortName(name)}” of ${space_name}?`,
    up: { label: "Unused volumes", path: PATH },
    text: (
      <p>
        {`Its contents on ${hostname} are deleted permanently${is_deleted ? ", even if its space is undeleted" : ""}.`}
        {seconds_left === undefined && " It may hold the only copy of its files."}
      </p>
    ),
    yes: "Delete volume",
    no: { label: "Cancel", path: PATH },
  });
}
