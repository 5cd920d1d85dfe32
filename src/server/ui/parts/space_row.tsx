import type { FC } from "hono/jsx";
import { lastUseOf, type OperationReport, type SpaceAction } from "../../../model/spaces/mod.ts";
import { isConnectable, type SpaceView } from "../space_view.ts";
import { Icon, type IconName } from "./icon.tsx";
import { VolumeLossNotice } from "./volume_loss_notice.tsx";
import { Moment } from "./moment.tsx";
import { OperationNotices } from "./operation_notice.tsx";
import { FullDiskNotice, SpaceNotice } from "./space_notice.tsx";
import { distanceText, ImageProgress, signalOf, SpaceState } from "./space_state.tsx";
import { LastSaved, RecoveryNotice, snapshotsPath } from "./space_snapshots.tsx";

/** One space in a list: its status, location and actions. */
export const SpaceRow: FC<
  {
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
      <Glyph name={template?.name ?? "?"} id={space.template_id} />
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
      </div>
      <SpaceButtons view={props.view} />
      <VolumeLossNotice view={props.view} nowMs={props.nowMs} />
      <OperationNotices {...props} />
      <RecoveryNotice view={props.view} />
      <SpaceNotice {...props} />
      <FullDiskNotice view={props.view} />
    </li>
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
export const SpaceButtons: FC<{ view: SpaceView; isPrimary?: boolean }> = ({ view, isPrimary = false }) => {
  const { space: { space_id: id, name }, path, status, can } = view;
  const isOn = status === "running" || status === "starting";
  const canAlter = (action: SpaceAction) => can(action) && view.space.prebuild === undefined;
  return (
    <form class="row" method="post" action={`/spaces/${id}/start`} data-act="">
      {!isPrimary && isConnectable(view) && can("terminal") && (
        <a class="button" href={`${path}/terminal`}>
          <Icon name="square-terminal" />Terminal
        </a>
      )}
      <StartOrStop view={view} isPrimary={isPrimary} />
      <details class="more" name="more">
        <summary class="button" title="More">
          <Icon name="ellipsis" />
          <span class="visually-hidden">{`More for ${name}`}</span>
        </summary>
        <div class="menu-list">
          {can("logs") ? <MenuLink path={`${path}#log`} icon="text-search" label="Log" /> : null}
          {isOn && !view.conflictWith("start")
            ? (
              <button type="submit" formaction={`/spaces/${id}/restart`}>
                <Icon name="rotate-cw" />Restart
              </button>
            )
            : null}
          {canAlter("manage") && <MenuLink path={`/spaces/${id}/edit`} icon="pencil" label="Edit" />}
          {canAlter("history") && <MenuLink path={snapshotsPath(view.space)} icon="box" label="Snapshots" />}
          {canAlter("share") && <MenuLink path={`/spaces/${id}/share`} icon="users" label="Share" />}
          {canAlter("transfer") && <MenuLink path={`/spaces/${id}/transfer`} icon="user" label="Transfer" />}
          {can("manage") && <MenuLink path={`/spaces/${id}/delete`} icon="trash-2" label="Delete" />}
        </div>
      </details>
    </form>
  );
};

const MenuLink: FC<{ path: string; icon: IconName; label: string }> = ({ path, icon, label }) => (
  <a href={path}>
    <Icon name={icon} />
    {label}
  </a>
);

const StartOrStop: FC<{ view: SpaceView; isPrimary: boolean }> = (
  { view: { space, status, conflictWith }, isPrimary },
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
      class={isPrimary && action === "start" ? "button primary" : "button"}
      formaction={`/spaces/${space.space_id}/${action}`}
    >
      <Icon name={icon} />
      {label}
    </button>
  );
};
