import type { Context } from "hono";
import type { FC } from "hono/jsx";
import type { SpaceView } from "../space_view.ts";

/** Refresh intervals while a space is busy, for example starting or moving, and otherwise. */
const BUSY_MS = 1_000, CALM_MS = 30_000;

/** Checks whether `live.js` is requesting only the live parts of a page. */
export function isPartWanted(c: Context): boolean {
  return c.req.query("part") === "live";
}

/** Returns the `data-live` polling interval for a part that shows these spaces. */
export function liveMs(views: readonly SpaceView[], calmMs = CALM_MS): number {
  return views.some(({ derived }) => derived.severity === "busy") ? BUSY_MS : calmMs;
}

/** The live regions in which `live.js` announces a lost connection and status changes. */
export const LiveNews: FC = () => (
  <>
    <span class="quiet" id="line" role="status"></span>
    <span class="visually-hidden" id="news" role="status"></span>
  </>
);
