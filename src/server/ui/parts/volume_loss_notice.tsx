import type { FC } from "hono/jsx";
import { describeVolumeLoss, volumeLossOf } from "../../../model/spaces/mod.ts";
import { setFlash } from "../flash.ts";
import { readForm } from "../form_body.ts";
import { rejectionText } from "../form_errors.ts";
import { pageBefore } from "../page_before.ts";
import type { SpaceHandler, SpaceView } from "../space_view.ts";
import { Moment } from "./moment.tsx";
import { snapshotsPath } from "./space_snapshots.tsx";

/** The report of volumes that were removed outside knot, with the way to their snapshots. */
export const VolumeLossNotice: FC<{ view: SpaceView; nowMs: number }> = (
  { view: { space, snapshots, can }, nowMs },
) => {
  const loss = volumeLossOf(space);
  if (loss === undefined) return null;
  return (
    <form method="post" action={`/spaces/${space.space_id}/dismiss-loss`} class="notice bad row">
      <span class="grow">
        <strong>Files were lost.</strong> {describeVolumeLoss(loss)} This was noticed{" "}
        <Moment atMs={loss.detected_at_ms} nowMs={nowMs} isPast />.{" "}
        {snapshots.last_snapshot_at === null ? "The space has no snapshots." : (
          <>
            {can("history")
              ? <a href={snapshotsPath(space)}>Restore an earlier snapshot</a>
              : "The owner can restore an earlier snapshot"}. None is pruned until this notice is dismissed.
          </>
        )}
      </span>
      <input type="hidden" name="loss_id" value={loss.id} />
      {can("manage") && (
        <button class="button" type="submit">
          Dismiss<span class="visually-hidden">{` the lost volumes of ${space.name}`}</span>
        </button>
      )}
    </form>
  );
};

/** Handles the form of {@link VolumeLossNotice}. */
export const dismissVolumeLoss: SpaceHandler = async (c, site, { space }) => {
  const outcome = await site.spaces.volumeLosses.dismiss(c.var.principal, space, (await readForm(c)).line("loss_id"));
  if (outcome.kind === "updated") setFlash(c, `Dismissed the lost volumes of “${space.name}”.`);
  else setFlash(c, rejectionText(outcome, "space"), { problem: true });
  return c.redirect(pageBefore(c), 303);
};
