/** Shows any kind of operation in the same way: what it is doing, its progress, and a button that cancels it. */
import type { Child, FC } from "hono/jsx";
import {
  actionToCancel,
  isOngoing,
  type OperationReport,
  pendingSeedOf,
  recordedOperations,
  type Space,
} from "../../../model/spaces/mod.ts";
import { setFlash } from "../flash.ts";
import { rejectionText } from "../form_errors.ts";
import { pageBefore } from "../page_before.ts";
import type { Site } from "../site.ts";
import type { SpaceHandler, SpaceView } from "../space_view.ts";
import { Cause } from "./cause.tsx";

/** For each kind: what is going on, the page with the details, and the action that this page needs. */
const KINDS = {
  move: { title: "This space is being moved.", page: "/move/status", action: "view" },
  snapshot: { title: "A snapshot is being saved.", page: "/snapshots", action: "history" },
  restore: { title: "This space is being restored.", page: "/snapshots", action: "history" },
  fork: { title: "This fork is receiving its files.", page: "/snapshots", action: "history" },
  recovery: { title: "This space is being recovered.", page: "/snapshots", action: "history" },
  setup: { title: "This space is being set up.", page: "#setup", action: "view" },
  rebuild: { title: "The dev container is being rebuilt.", page: "#setup", action: "view" },
} as const;

/**
 * Reports the operations that a space's row and header show: those in progress, a failed one until the user requests
 * something else, and a fork or recovery that left the space without files. A failed setup is part of the status instead.
 */
export async function notableOperations(site: Site, space: Space): Promise<OperationReport[]> {
  const isNotable = ({ kind, phase }: Pick<OperationReport, "kind" | "phase">, isLatest: boolean) =>
    isOngoing({ phase }) || (pendingSeedOf(space) !== undefined && (kind === "fork" || kind === "recovery")) ||
    (phase === "failed" && isLatest && kind !== "setup" && kind !== "rebuild");
  // A report may ask the host, which most spaces in a list do not need.
  if (!recordedOperations(site.node, space).some((operation) => isNotable(operation, true))) return [];
  return (await site.spaces.operations.report(space)).filter((report) => isNotable(report, report.is_latest));
}

/** The notices for {@link notableOperations}, each with a link to its details. */
export const OperationNotices: FC<{ view: SpaceView; operations: readonly OperationReport[]; isBrief?: boolean }> = (
  { view, operations, isBrief },
) => (
  <>
    {operations.map((operation) => {
      const { page, action } = KINDS[operation.kind];
      const path = `${page.startsWith("#") ? view.path : `/spaces/${view.space.space_id}`}${page}`;
      return (
        <OperationNotice view={view} operation={operation} isBrief={isBrief}>
          {view.can(action) && <a href={path}>{isOngoing(operation) ? "Show progress" : "Show details"}</a>}
        </OperationNotice>
      );
    })}
  </>
);

/** One operation. The children follow its message. */
export const OperationNotice: FC<{ view: SpaceView; operation: OperationReport; isBrief?: boolean; children?: Child }> =
  (
    { view: { space, can }, operation, isBrief, children },
  ) => {
    const { id, kind, phase, message, progress, can_cancel } = operation;
    const tone = { pending: "busy", running: "busy", done: "good", failed: "bad", cancelled: "warn" }[phase];
    const percent = progress?.total_bytes &&
      Math.min(100, Math.floor(100 * progress.done_bytes / progress.total_bytes));
    return (
      <div class={`notice stack tight ${tone}`} data-said={`The ${kind} of ${space.name}: ${phase}`}>
        <form
          class="row"
          method="post"
          action={`/spaces/${space.space_id}/operations/${encodeURIComponent(id)}/cancel`}
          data-act=""
        >
          <div class="grow">
            {isOngoing(operation) && <strong>{`${KINDS[kind].title} `}</strong>}
            <Cause message={message} isBrief={isBrief}>{children}</Cause>
          </div>
          {can_cancel && can(actionToCancel(kind)) && <button class="button" type="submit">{`Cancel ${kind}`}</button>}
        </form>
        {progress?.total_bytes
          ? (
            <svg class="bar busy" role="img" aria-label={`${percent} % done`}>
              <rect width={`${percent}%`} />
            </svg>
          )
          : null}
      </div>
    );
  };

/** Cancels the operation in the path, or else the space's move, and returns to the page with the button. */
export const cancelOperation: SpaceHandler = async (c, site, { space }) => {
  const id = c.req.param("operation") ?? space.move?.id ?? "";
  const outcome = await site.spaces.operations.cancel(c.var.principal, space, id);
  if (outcome.kind === "not_found") setFlash(c, "That operation has already ended.", { problem: true });
  else if (outcome.kind !== "updated") setFlash(c, rejectionText(outcome, "space"), { problem: true });
  return c.redirect(pageBefore(c), 303);
};
