import { z } from "zod";
import { formatRfc3339 } from "../../../base/mod.ts";
import { Permission } from "../../../model/accounts/mod.ts";
import { describeVolumeLoss, type Space, volumeLossOf } from "../../../model/spaces/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { respondUpdated } from "../response/respond.ts";
import { route } from "../route.ts";

/** The `volume_loss` field of a space. */
export const VolumeLossBody = z.object({
  loss_id: z.string(),
  volumes: z.array(z.string()),
  /** Snapshots from before this time have the lost files. */
  detected_at: z.string(),
  message: z.string(),
}).nullable();

/** Serializes a space's report of lost volumes. Null if there is none, or it was dismissed. */
export function volumeLossBody(space: Space): z.output<typeof VolumeLossBody> {
  const loss = volumeLossOf(space);
  if (loss === undefined) return null;
  const { id: loss_id, volumes, detected_at_ms } = loss;
  return { loss_id, volumes, detected_at: formatRfc3339(detected_at_ms), message: describeVolumeLoss(loss) };
}

/** Creates the route that dismisses a loss, under `/api/spaces`. */
export function volumeLossRoutes({ spaces }: ApiDeps, auth: AuthMiddleware) {
  return [route("DELETE /api/spaces/:id/volume-loss", {
    access: auth.permit(Permission.UseSpaces, { or: [Permission.ManageSpaces] }),
    summary: "Dismiss the report of volumes that were removed outside knot, which lets snapshots be pruned again",
    query: ["loss_id"],
  }, async (c) => {
    const { principal } = c.var, space = spaces.service.get(principal, c.req.param("id"));
    const outcome = space && await spaces.volumeLosses.dismiss(principal, space, c.req.query("loss_id"));
    return respondUpdated(c, outcome ?? { kind: "not_found" }, "space");
  })];
}
