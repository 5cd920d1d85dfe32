import type { FC } from "hono/jsx";
import {
  CONTAINER_TOO_OPEN,
  describeVolumeLoss,
  hasNewTemplate,
  isProblem,
  mayHaveFiles,
  pendingSeedOf,
  volumeLossOf,
} from "../../../model/spaces/mod.ts";
import { asSentence } from "../form_errors.ts";
import type { SpaceView } from "../space_view.ts";
import { Cause } from "./cause.tsx";
import { lengthText, toneOf } from "./space_state.tsx";

/** A space's most important problem or pending change, with its remedy. `isBrief` shortens a long cause. */
export const SpaceNotice: FC<{ view: SpaceView; editsTemplates: boolean; nowMs: number; isBrief?: boolean }> = (
  { view, editsTemplates, nowMs, isBrief },
) => {
  const { space, status, derived, server, template } = view;
  const edit = `/spaces/${space.space_id}/edit`;
  if (space.in_conflict) {
    return (
      <p class="notice warn">
        <strong>Another space of the same owner has this name.</strong> Both were named during a network partition.{" "}
        <a href={`${edit}#name`}>Rename this space</a>
      </p>
    );
  }
  if (server.reach === "gone" && space.node_id !== "" && !mayHaveFiles(space)) {
    return (
      <p class="notice">
        The space's server is not in the cluster. The space has never run, so starting or stopping it selects another
        server.
      </p>
    );
  }
  if (server.reach === "gone") {
    return (
      <p class="notice warn">
        <strong>The space's server is not in the cluster.</strong>{" "}
        Its volumes stay on that machine, which takes the space back when it joins.{" "}
        <a href={`${edit}#selected_node_id`}>Choose another server</a> to continue without them.{" "}
        <RecoveryLink view={view} />
      </p>
    );
  }
  if (status === "waiting") {
    return (
      <p class="notice warn">
        <strong>
          {server.lastContactMs === undefined
            ? `${server.name} is unreachable.`
            : `${server.name} has been unreachable for ${lengthText(nowMs - server.lastContactMs)}.`}
        </strong>{" "}
        {`The space ${space.wanted.run ? "starts" : "stops"} automatically when ${server.name} is back.`}{" "}
        <RecoveryLink view={view} />
      </p>
    );
  }
  if (server.reach === "lost" && view.snapshots.recovery_notice === "") {
    return (
      <p class="notice warn">
        <strong>{`The space's server, ${server.name}, is unreachable.`}</strong> <RecoveryLink view={view} />
      </p>
    );
  }
  // Operations, lost volumes and a full disk have notices of their own.
  if (derived.severity === "busy" && !["starting", "stopping", "updating"].includes(derived.code)) return null;
  if (status === "stopped" && pendingSeedOf(space)) {
    return <p class="notice bad">The space has no files yet. Restore one of its snapshots, or delete it.</p>;
  }
  const loss = volumeLossOf(space);
  const reason = [server.warning, loss && describeVolumeLoss(loss)].includes(derived.reason) ? "" : derived.reason;
  if (status === "failed") {
    return (
      <div class="notice bad">
        <Cause message={reason || "the space could not be started"} isBrief={isBrief}>
          {editsTemplates && template !== undefined
            ? (
              <>
                Check <a href={`/templates/${template.id}/edit`}>its template</a>, then start it again.
              </>
            )
            : (
              <>
                Start it again, change its settings under <a href={edit}>Edit</a>, or contact the template's maintainer.
              </>
            )}
        </Cause>
      </div>
    );
  }
  if (reason === "" && hasNewTemplate(space)) {
    return (
      <p class="notice">
        {`The next start recreates the container from “${template?.name ?? "a deleted template"}”. `}
        Files outside volumes are lost.
      </p>
    );
  }
  if (reason === "" && status === "stopped" && view.isUpdateRequired && view.isOutdated) {
    return <p class="notice">The space requires an update before the next start, also before a scheduled one.</p>;
  }
  return reason === "" ? null : (
    <div
      class={isProblem(derived) ? `notice ${toneOf(derived)}` : space.state?.update_failed ? "notice warn" : "notice"}
    >
      <Cause message={reason} isBrief={isBrief}>
        {derived.code === "offline" && "knot reconnects it automatically."}
        {reason === CONTAINER_TOO_OPEN && view.can("manage") && (
          <a href={`/spaces/${space.space_id}/update`}>
            Update…
          </a>
        )}
        {/^(setup|rebuild)_/.test(derived.code) && <a href={`${view.path}#setup`}>Show the setup</a>}
      </Cause>
    </div>
  );
};

const RecoveryLink: FC<{ view: SpaceView }> = ({ view: { space, snapshots, can } }) =>
  snapshots.last_snapshot_at === null || snapshots.recovery_notice !== "" || !can("manage")
    ? null
    : <a href={`/spaces/${space.space_id}/recover`}>Recover it from its last snapshot</a>;

/** A warning that the disk of a space's host is full, if it is. */
export const FullDiskNotice: FC<{ view: SpaceView }> = ({ view: { server } }) =>
  server.warning === "" ? null : <p class="notice warn">{server.warning}</p>;

/** A warning that a user exceeds a quota, if there is one. */
export const QuotaWarning: FC<{ warning: string | undefined }> = ({ warning }) =>
  warning === undefined ? null : <p class="notice warn">{asSentence(warning)}</p>;
