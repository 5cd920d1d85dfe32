import { normalizeTimezone } from "../../../../base/mod.ts";
import { OPERATOR, type Principal } from "../../../../model/accounts/mod.ts";
import type { SnapshotInfo } from "../../../../runtime/snapshots/mod.ts";
import type { Site } from "../../site.ts";

/** Formats an RFC 3339 time, for example as "26 Dec 2026, 21:03:12 UTC". */
export type TimeFormat = (time: string) => string;

/** Returns the format for a user's time zone. It includes seconds, because snapshots can be less than a minute apart. */
export function timeFormatFor({ resources: { users } }: Site, { userId }: Principal): TimeFormat {
  const timeZone = normalizeTimezone(users.get(OPERATOR, userId)?.timezone ?? "") ?? "UTC";
  const format = new Intl.DateTimeFormat("en-GB", {
    day: "numeric",
    month: "short",
    year: "numeric",
    hour: "2-digit",
    minute: "2-digit",
    second: "2-digit",
    timeZoneName: "short",
    timeZone,
  });
  return (time) => Number.isNaN(Date.parse(time)) ? "an unknown time" : format.format(Date.parse(time));
}

/** Names a snapshot in a sentence: by its time and ID, or only by its ID if it is no longer listed. */
export function nameSnapshot(id: string, snapshots: readonly SnapshotInfo[], formatTime: TimeFormat): string {
  const time = snapshots.find(({ snapshot_id }) => snapshot_id === id)?.created_at;
  return time === undefined ? `snapshot ${id}` : `the snapshot of ${formatTime(time)} (${id})`;
}
