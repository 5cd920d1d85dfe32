import type { FC } from "hono/jsx";
import { lastUseOf, type OperationReport, type SpaceAction } from "../../../model/spaces/mod.ts";
import { listPorts } from "../../proxy/mod.ts";
import type { Site } from "../site.ts";
import { isConnectable, isForkable, type SpaceView } from "../space_view.ts";
import { Icon, type IconName } from "./icon.tsx";
import { VolumeLossNotice } from "./volume_loss_notice.tsx";
import { Moment } from "./moment.tsx";
import { MenuLink, MoreMenu } from "./more_menu.tsx";
import { OperationNotices } from "./operation_notice.tsx";
import { vsCodeLink } from "./space_connect.tsx";
import { FullDiskNotice, SpaceNotice } from "./space_notice.tsx";
import { distanceText, ImageProgress, signalOf, SpaceState } from "./space_state.tsx";
import { LastSaved, RecoveryNotice, snapshotsPath } from "./space_snapshots.tsx";

/** The number of port links that fit into a row. */
const ROW_PORTS_MAX = 2;

/** One space in a list: its status, location and actions. Its checkbox belongs to the form with the ID `selection`. */
export const SpaceRow: FC<
  {
    site: Site;
    view: SpaceView;
    operations: readonly OperationReport[];
    editsTemplates: boolean;
    showsLastUse?: boolean;
    nowMs: number;
  }
> = (
  props,
) => {
  const { space, path, template, owner, server } = props.view;
  const about = [owner, template?.name ?? "deleted template", space.description].filter((text) => text !== "");
  return (
    <li class="space" id={`space-${space.space_id}`} data-said={`${space.name}: ${props.view.derived.label}`}>
      <label class="select">
        <input
          type="checkbox"
          form="selection"
          name="space"
          value={space.space_id}
          aria-label={`Select ${props.view.handle}`}
        />
        <Glyph name={template?.name ?? "?"} id={space.template_id} />
      </label>
      <div>
        <h2>
          <a href={path}>{space.name}</a>
          {space.prebuild && (
            <>
              {" "}
              <span class="tag">Prebuild</span>
            </>
          )}
        </h2>
        <small>
          {about.join(" · ")}
          {!space.prebuild && (
            <>
              {" · "}
              <LastSaved {...props} />
            </>
          )}
        </small>
        {props.showsLastUse && (
          <small>
            Last use: <Moment atMs={lastUseOf(space)} nowMs={props.nowMs} never="never" isPast />
          </small>
        )}
      </div>
      <div>
        <SpaceState view={props.view} nowMs={props.nowMs} />
      </div>
      <div>
        <Icon name={signalOf(server)} /> {server.zone}
        <small>{`${server.name} · ${distanceText(server)}`}</small>
      </div>
      <div class="row">
        <ImageProgress view={props.view} />
        {isConnectable(props.view) && <PortLinks {...props} />}
      </div>
      <SpaceButtons site={props.site} view={props.view} />
      <VolumeLossNotice view={props.view} nowMs={props.nowMs} />
      <OperationNotices {...props} isBrief />
      <RecoveryNotice view={props.view} />
      <SpaceNotice {...props} isBrief />
      <FullDiskNotice view={props.view} />
    </li>
  );
};

/** Links to the web ports in a space's record and template. Detecting the others would cost a request to every host. */
const PortLinks: FC<{ site: Site; view: SpaceView }> = ({ site, view: { space, path, can } }) => {
  const ports = listPorts(site, space, []).filter(({ port, url }) => url !== undefined && can({ webPort: port }));
  const hidden = ports.length - ROW_PORTS_MAX;
  return (
    <>
      {ports.slice(0, ROW_PORTS_MAX).map(({ port, name, url }) => (
        <a class="button soft" href={url} target="_blank" rel="noopener" title={`Open port ${port}`}>
          <span>{name || port}</span>
          <Icon name="arrow-up-right" />
        </a>
      ))}
      {hidden > 0 && <a href={`${path}#ports`}>{`${hidden} more`}</a>}
    </>
  );
};

/** Tints that do not suggest a warning or an error. */
const TINTS = ["own", "busy", "good", ""];

/** A template's initials, on a tint derived from its ID. */
export const Glyph: FC<{ name: string; id: string }> = ({ name, id }) => (
  <span class={`glyph ${TINTS[(parseInt(id.slice(-1), 16) || 0) % TINTS.length]}`} aria-hidden="true">
    {(name.match(/[\p{L}\p{N}]+/gu) ?? []).slice(0, 2).map((word) =>
      [...word][0].toUpperCase()
    ).join("")}
  </span>
);

/** A space's main actions as buttons, and the others in a menu. `isPrimary` is for its own page, which links the terminal elsewhere. */
export const SpaceButtons: FC<{ site: Site; view: SpaceView; isPrimary?: boolean }> = (
  { site, view, isPrimary = false },
) => {
  const { space: { space_id: id, name }, path, status, can } = view;
  const isOn = status === "running" || status === "starting", connects = !isPrimary && isConnectable(view);
  const canAlter = (action: SpaceAction) => can(action) && view.space.prebuild === undefined;
  const fork = isForkable(view) && `/spaces/${id}/fork`;
  return (
    <form class="row" method="post" action={`/spaces/${id}/start`} data-act="">
      {connects && can("terminal") && (
        <a class="button" href={`${path}/terminal`}>
          <Icon name="square-terminal" />Terminal
        </a>
      )}
      {connects && can("editor") && site.webProxy && (
        <a class="button" href={site.webProxy.urlOf(view.space, "editor")} target="_blank" rel="noopener">
          <Icon name="braces" />Editor
        </a>
      )}
      <StartOrStop view={view} isPrimary={isPrimary} isIcon={connects && can("terminal")} />
      {isPrimary && fork && (
        <a class="button" href={fork}>
          <Icon name="git-fork" />Fork
        </a>
      )}
      <MoreMenu subject={name}>
        {connects && can("ssh") && <MenuLink path={vsCodeLink(view)} icon="braces" label="Open in VS Code" />}
        {connects && can("forward") && <MenuLink path={`${path}#ports`} icon="arrow-up-right" label="Ports" />}
        {can("logs") && <MenuLink path={`${path}#log`} icon="text-search" label="Log" />}
        {isOn && !view.conflictWith("start") && (
          <button type="submit" formaction={`/spaces/${id}/restart`}>
            <Icon name="rotate-cw" />Restart
          </button>
        )}
        {canAlter("manage") && <MenuLink path={`/spaces/${id}/edit`} icon="pencil" label="Edit" />}
        {!isPrimary && fork && <MenuLink path={fork} icon="git-fork" label="Fork" />}
        {canAlter("history") && <MenuLink path={snapshotsPath(view.space)} icon="rotate-ccw" label="Snapshots" />}
        {canAlter("share") && <MenuLink path={`/spaces/${id}/share`} icon="users" label="Share" />}
        {canAlter("transfer") && <MenuLink path={`/spaces/${id}/transfer`} icon="user" label="Transfer" />}
        {can("manage") && <MenuLink path={`/spaces/${id}/delete`} icon="trash-2" label="Delete" />}
      </MoreMenu>
    </form>
  );
};

const StartOrStop: FC<{ view: SpaceView; isPrimary: boolean; isIcon: boolean }> = (
  { view: { space, status, conflictWith }, isPrimary, isIcon },
) => {
  const isStarting = space.wanted.run && (status === "starting" || status === "waiting");
  const [action, icon, label]: [string, IconName, string] = isStarting
    ? ["stop", "x", "Cancel"]
    : status === "running"
    ? ["stop", "stop", "Stop"]
    : ["start", "play", status === "failed" ? "Start again" : "Start"];
  if (action === "start" && conflictWith("start")) return null;
  return (
    <button
      type="submit"
      class={isPrimary && action === "start" ? "button primary" : isIcon ? "button square" : "button"}
      title={isIcon ? label : undefined}
      formaction={`/spaces/${space.space_id}/${action}`}
    >
      <Icon name={icon} />
      <span class={isIcon ? "visually-hidden" : undefined}>{label}</span>
    </button>
  );
};
