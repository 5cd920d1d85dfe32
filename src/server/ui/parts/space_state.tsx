import type { Child, FC } from "hono/jsx";
import { formatBytes } from "../../../base/mod.ts";
import type { DerivedStatus } from "../../../model/spaces/mod.ts";
import type { ServerView, SpaceView } from "../space_view.ts";
import type { IconName } from "./icon.tsx";
import { Moment } from "./moment.tsx";
import { State } from "./state.tsx";

const TONES = { ok: "good", busy: "busy", off: "off", warning: "warn", error: "bad" } as const;

/** Returns the CSS class for the severity of a status. */
export function toneOf({ severity }: Pick<DerivedStatus, "severity">): (typeof TONES)[keyof typeof TONES] {
  return TONES[severity];
}

/** Round trips up to these, in ms, have three bars and two. */
const NEAR_MS = 50, FAR_MS = 150;

/** A space's status, with its duration or a link to an available update. */
export const SpaceState: FC<{ view: SpaceView; nowMs: number }> = ({ view, nowMs }) => {
  return (
    <>
      <State kind={toneOf(view.derived)} label={view.derived.label} /> {view.isOutdated && view.can("manage")
        ? (
          <div>
            <a class="tag own" href={`/spaces/${view.space.space_id}/update`}>
              {view.isUpdateRequired ? "Update required" : "Update available"}
            </a>
          </div>
        )
        : <small>{sinceText(view, nowMs)}</small>}
    </>
  );
};

function sinceText({ space, derived: { code, severity }, server, progress }: SpaceView, nowMs: number): Child {
  const { state } = space;
  if (code === "waiting") return `for ${server.name}`;
  if (progress !== undefined) return "pulling the image";
  if (severity === "busy") return "";
  if (state === undefined) return code === "stopped" ? "never started" : "";
  if (code === "unreachable") {
    return server.reach !== "reached" && (
      <>
        last seen <Moment atMs={server.lastContactMs} nowMs={nowMs} never="earlier" isPast />
      </>
    );
  }
  if (state.phase === "running") {
    return `${code === "running" ? "for" : "up for"} ${lengthText(nowMs - state.since_ms)}`;
  }
  return <Moment atMs={state.since_ms} nowMs={nowMs} isPast />;
}

/** Formats a duration in its two largest units: "3 h 12 min". */
export function lengthText(ms: number): string {
  const seconds = Math.max(1, Math.floor(ms / 1_000));
  const [minutes, hours, days] = [60, 3_600, 86_400].map((length) => Math.floor(seconds / length));
  if (days > 0) return `${days} d ${hours % 24} h`;
  if (hours > 0) return `${hours} h ${minutes % 60} min`;
  return minutes > 0 ? `${minutes} min` : `${seconds} s`;
}

/** Returns the icon for a round-trip time. */
export function signalOf({ reach = "reached", roundTripMs = 0 }: Partial<ServerView>): IconName {
  if (reach !== "reached") return "wifi-off";
  return roundTripMs <= NEAR_MS ? "signal-3" : roundTripMs <= FAR_MS ? "signal-2" : "signal-1";
}

/** Formats the round-trip time to a server: "3 ms". */
export function distanceText({ isHere = false, reach = "reached", roundTripMs }: Partial<ServerView>): string {
  if (isHere) return "here";
  if (reach !== "reached") return "unreachable";
  return roundTripMs === undefined ? "reachable" : `${roundTripMs < 1 ? "<1" : Math.round(roundTripMs)} ms`;
}

/** The progress bar of an image pull. */
export const ImageProgress: FC<{ view: SpaceView }> = ({ view: { progress } }) => {
  if (progress === undefined || progress.totalBytes === 0) return null;
  const percent = Math.floor(100 * progress.doneBytes / progress.totalBytes);
  return (
    <div class="grow">
      <svg class="bar busy" role="img" aria-label={`${percent} % of the image`}>
        <rect width={`${percent}%`} />
      </svg>
      <small>{`${percent} % · ${formatBytes(progress.doneBytes)} of ${formatBytes(progress.totalBytes)}`}</small>
    </div>
  );
};
