/** The forms that restore, fork and recover a space. */

import type { Context } from "hono";
import type { Child } from "hono/jsx";
import { relativeTime } from "../../../../../static/relative_time.js";
import { describeForkPlacement, hostForCopy, pendingSeedOf, type Space } from "../../../../model/spaces/mod.ts";
import type { SnapshotInfo } from "../../../../runtime/snapshots/mod.ts";
import { asSentence, type FormErrors } from "../../form_errors.ts";
import { type Confirmation, confirmationPage } from "../../parts/confirmation_page.tsx";
import { SelectField, TextField } from "../../parts/fields.tsx";
import { snapshotsPath } from "../../parts/space_snapshots.tsx";
import type { SignedIn, Site } from "../../site.ts";
import { nameSnapshot, timeFormatFor } from "./times.ts";

/** What a form shows: the values from its URL or its rejected submission, and the errors. */
export interface FormState {
  readonly space: Space;
  readonly values: Readonly<Partial<Record<"snapshot_id" | "path" | "name" | "zone", string>>>;
  readonly formErrors?: FormErrors;
}

/** A page with one of the forms. */
export type FormPage = (c: Context<SignedIn>, site: Site, state: FormState) => Response | Promise<Response>;

const RECREATION = "The container is recreated, so running programs end and files outside volumes are lost.";

/** Confirms the restore of a snapshot or of one path. */
export const restorePage: FormPage = async (c, site, state) => {
  const { snapshot_id, path } = state.values;
  const { snapshots } = await site.spaces.snapshots.browser.list(c.var.principal, state.space);
  const excluded = snapshots.find((snapshot) => snapshot.snapshot_id === snapshot_id)?.excluded_paths.join(", ");
  const source = nameSnapshot(snapshot_id ?? "", snapshots, timeFormatFor(site, c.var.principal));
  const text = path === undefined && pendingSeedOf(state.space)
    ? (
      <p>
        The space has no files yet. It receives those of {source}.
      </p>
    )
    : path === undefined
    ? (
      <>
        <p>
          The space's own volumes return to{" "}
          {source}. The current ones are kept, so you can undo this. Volumes that other spaces share do not change.
        </p>
        <p>
          <strong>{RECREATION}</strong>
        </p>
        {excluded && (
          <p class="notice warn">
            {`The snapshot excludes ${excluded}. In the replaced volumes, those paths will be missing.`}
          </p>
        )}
      </>
    )
    : (
      <>
        <code class="secret">{path}</code>
        <p>This path is overwritten from {source}.</p>
        <p>Files that were added since then stay. A snapshot is taken first, so you can undo this.</p>
      </>
    );
  return await formPage(c, site, state, {
    title: `Restore ${path === undefined ? "" : "a path in "}${state.space.name}?`,
    yes: "Restore",
    text,
  });
};

/** Confirms that the last restore or undo is to be reverted. */
export const undoPage: FormPage = (c, site, state) => {
  const { undo, is_undone } = state.space.restore_state ?? {};
  const verb = is_undone ? "Redo" : "Undo", last = is_undone ? "undo" : "restore";
  const text = undo?.kind === "path"
    ? (
      <p>
        <code>{undo.path}</code> returns to its state before the last {last}. A snapshot is taken first.
      </p>
    )
    : (
      <p>
        The space returns to the volumes that it had before the last {last}, and the current ones are kept. {RECREATION}
      </p>
    );
  return formPage(c, site, state, {
    title: `${verb} the restore of ${state.space.name}?`,
    yes: `${verb} restore`,
    text,
  });
};

/** Asks for the name and zone of a fork. */
export const forkPage: FormPage = async (c, site, state) => {
  const { space, values } = state, errors = state.formErrors?.errors ?? {};
  const host = hostForCopy(site, space, undefined), usual = "kind" in host ? space : host;
  const { snapshot_id, name = `${space.name}-fork`, zone = usual.zone } = values;
  const snapshots = snapshot_id ? (await site.spaces.snapshots.browser.list(c.var.principal, space)).snapshots : [];
  const warning = describeForkPlacement(site, space, usual);
  const text = (
    <>
      <p>
        The new space gets the same owner and settings, and a copy of{" "}
        {snapshot_id
          ? nameSnapshot(snapshot_id, snapshots, timeFormatFor(site, c.var.principal))
          : "the current files"}. Shares and public ports are not copied.
      </p>
      {warning && <p class="notice warn">{asSentence(warning)}</p>}
      <TextField name="name" label="Name" value={name} errors={errors} required />
      <SelectField name="zone" label="Zone" value={zone} errors={errors} options={zoneOptions(c, site, space)} />
    </>
  );
  const up = snapshot_id ? undefined : { label: space.name, path: `/spaces/${space.space_id}` };
  return await formPage(c, site, state, { title: `Fork ${space.name}`, yes: "Fork space", text, up });
};

/** Says how old the files are, and asks for the snapshot and zone of a recovery. */
export const recoverPage: FormPage = async (c, site, state) => {
  const { space, values } = state, errors = state.formErrors?.errors ?? {};
  const { snapshot, alternatives, to, lost_name, warnings } = await site.spaces.snapshots.recoveries.plan(
    c.var.principal,
    space,
    {},
  );
  const formatTime = timeFormatFor(site, c.var.principal);
  const optionOf = ({ snapshot_id, created_at, consistency, is_complete }: SnapshotInfo) => {
    const age = relativeTime({ atMs: Date.parse(created_at), nowMs: site.clock.wallMs() });
    const notes = `${age}, ${consistency}${is_complete ? "" : ", incomplete"}`;
    return { value: snapshot_id, label: `${formatTime(created_at)} (${notes})` };
  };
  const text = (
    <>
      {snapshot === null ? <p>The space has never run, so it has no files and only gets another server.</p> : (
        <p>
          A new space takes over the name and shares. Changes made after the snapshot stay on the lost host: if it
          returns, you find them in <strong>{lost_name}</strong>.
        </p>
      )}
      {warnings.map((warning) => <p class="notice warn">{asSentence(warning)}</p>)}
      {snapshot && (
        <SelectField
          name="snapshot_id"
          label="Files"
          value={values.snapshot_id ?? snapshot.snapshot_id}
          errors={errors}
          options={[snapshot, ...alternatives].map(optionOf)}
          hint="A live snapshot was taken while the space ran, so a database in it may need repair."
        />
      )}
      <SelectField
        name="zone"
        label="Zone"
        value={values.zone ?? to.zone}
        errors={errors}
        options={zoneOptions(c, site, space)}
      />
    </>
  );
  return await formPage(c, site, state, { title: `Recover ${space.name}`, yes: "Recover space", text });
};

function zoneOptions(c: Context<SignedIn>, site: Site, { template_id }: Space): { value: string; label: string }[] {
  const zones = new Set(site.spaces.service.hostsFor(c.var.principal, template_id).map(({ zone }) => zone));
  return zones.size === 0
    ? [{ value: "", label: "Automatic" }]
    : [...zones].map((zone) => ({ value: zone, label: zone }));
}

function formPage(
  c: Context<SignedIn>,
  site: Site,
  { space, formErrors }: FormState,
  form: { title: string; yes: string; text: Child; up?: Confirmation["up"] },
): Response | Promise<Response> {
  const { up = { label: `Snapshots of ${space.name}`, path: snapshotsPath(space) } } = form;
  const links = { up, no: { label: "Cancel", path: up.path } };
  return confirmationPage(c, site, { ...form, ...links, active: "/spaces", tone: "primary" }, formErrors);
}
