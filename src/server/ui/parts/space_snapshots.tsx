import type { FC } from "hono/jsx";
import type { Space } from "../../../model/spaces/mod.ts";
import { asSentence } from "../form_errors.ts";
import type { SpaceProps, SpaceView } from "../space_view.ts";
import { Card } from "./card.tsx";
import { Moment } from "./moment.tsx";

/** Returns the path of a space's list of snapshots. */
export function snapshotsPath({ space_id }: Pick<Space, "space_id">): string {
  return `/spaces/${space_id}/snapshots`;
}

/** When a space was last saved, or that it has no snapshot. */
export const LastSaved: FC<{ view: SpaceView; nowMs: number }> = ({ view: { snapshots }, nowMs }) =>
  snapshots.last_snapshot_at === null ? <span>No snapshot</span> : (
    <span>
      Saved <Moment atMs={Date.parse(snapshots.last_snapshot_at)} nowMs={nowMs} isPast />
    </span>
  );

/** When a space was last saved, with a link to its snapshots. */
export const SnapshotsCard: FC<SpaceProps> = ({ site, view }) => (
  <Card
    id="snapshots"
    title="Snapshots"
    live
    more={view.can("history") ? <a href={snapshotsPath(view.space)}>Show snapshots</a> : undefined}
  >
    <div class="body">
      <p>
        <LastSaved view={view} nowMs={site.clock.wallMs()} />
      </p>
      {view.snapshots.snapshot_warning && <p class="quiet">{asSentence(view.snapshots.snapshot_warning)}</p>}
    </div>
  </Card>
);

/** A notice about a space that a recovery has replaced. */
export const RecoveryNotice: FC<{ view: SpaceView }> = ({ view: { space, snapshots, can } }) =>
  snapshots.recovery_notice === "" ? null : (
    <p class="notice warn">
      {asSentence(snapshots.recovery_notice)} {can("history") && <a href={snapshotsPath(space)}>Open its snapshots</a>}
    </p>
  );
