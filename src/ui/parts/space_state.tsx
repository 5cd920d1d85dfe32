import type { Child, FC } from "hono/jsx";
import type { SpaceStatus } from "../../spaces/mod.ts";
import type { ServerView, SpaceView } from "../space_view.ts";
import type { IconName } from "./icon.tsx";
import { Moment } from "./moment.tsx";
import { State } from "./state.tsx";

/** How each standing looks, and its word. */
export const STANDINGS = {
  running: { kind: "good", label: "Running" },
  starting: { kind: "busy", label: "Starting" },
  stopping: { kind: "busy", label: "Stopping" },
  stopped: { kind: "off", label: "Stopped" },
  failed: { kind: "bad", label: "Failed" },
  waiting: { kind: "warn", label: "Waiting" },
} as const satisfies Record<SpaceStatus, object>;

/** How the state of a space looks, and its word. */
export function lookOf({ standing, space, server }: SpaceView) {
  if (standing === "running" && server.reach !== "reached") return { kind: "warn", label: "Not reached" } as const;
  if (standing === "running" && space.state?.health === "unhealthy") {
    return { kind: "warn", label: "Not well" } as const;
  }
  return STANDINGS[standing];
}

/** Round trips up to these, in ms, have three bars and two. */
const NEAR_MS = 50, FAR_MS = 150;

/** The state of a space, and since when, or what to do about it. */
export const SpaceState: FC<{ view: SpaceView; nowMs: number }> = ({ view, nowMs }) => {
  const { kind, label } = lookOf(view);
  return (
    <>
      <State kind={kind} label={label} /> {view.isOutdated
        ? (
          <div>
            <a class="tag own" href={`/spaces/${view.space.space_id}/update`}>Restart to update</a>
          </div>
        )
        : <small>{sinceText(view, nowMs)}</small>}
    </>
  );
};

function sinceText({ space: { state }, standing, server, progress }: SpaceView, nowMs: number): Child {
  if (standing === "waiting") return `for ${server.name}`;
  if (progress !== undefined) return "fetches the image";
  if (state === undefined) return standing === "stopped" ? "never started" : "";
  if (standing === "running" && server.reach !== "reached") {
    return (
      <>
        ran <Moment atMs={server.lastContactMs} nowMs={nowMs} never="once" isPast />
      </>
    );
  }
  if (standing === "running") return `for ${lengthText(nowMs - state.since_ms)}`;
  return standing === "starting" || standing === "stopping"
    ? ""
    : <Moment atMs={state.since_ms} nowMs={nowMs} isPast />;
}

/** A span of time in its two greatest units: "3 h 12 min". */
export function lengthText(ms: number): string {
  const seconds = Math.max(1, Math.floor(ms / 1_000));
  const [minutes, hours, days] = [60, 3_600, 86_400].map((length) => Math.floor(seconds / length));
  if (days > 0) return `${days} d ${hours % 24} h`;
  if (hours > 0) return `${hours} h ${minutes % 60} min`;
  return minutes > 0 ? `${minutes} min` : `${seconds} s`;
}

/** The drawing of a distance. */
export function signalOf({ reach = "reached", roundTripMs = 0 }: Partial<ServerView>): IconName {
  if (reach !== "reached") return "wifi-off";
  return roundTripMs <= NEAR_MS ? "signal-3" : roundTripMs <= FAR_MS ? "signal-2" : "signal-1";
}

/** How far it is: "3 ms". */
export function distanceText({ isHere = false, reach = "reached", roundTripMs }: Partial<ServerView>): string {
  if (isHere) return "here";
  if (reach !== "reached") return "not reached";
  return roundTripMs === undefined ? "reached" : `${roundTripMs < 1 ? "<1" : Math.round(roundTripMs)} ms`;
}

/** How much of its image is there. */
export const ImageProgress: FC<{ view: SpaceView }> = ({ view: { progress } }) => {
  if (progress === undefined || progress.totalBytes === 0) return null;
  const percent = Math.floor(100 * progress.doneBytes / progress.totalBytes);
  const megabytes = (bytes: number) => Math.round(bytes / 1_000_000);
  return (
    <div class="grow">
      <svg class="bar busy" role="img" aria-label={`${percent} % of the image`}>
        <rect width={`${percent}%`} />
      </svg>
      <small>{`${percent} % · ${megabytes(progress.doneBytes)} of ${megabytes(progress.totalBytes)} MB`}</small>
    </div>
  );
};
