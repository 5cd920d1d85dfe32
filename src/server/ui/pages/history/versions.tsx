import type { Context } from "hono";
import type { FC } from "hono/jsx";
import {
  type HistoryEvent,
  type RecordHistory,
  RETENTION_DAYS,
  type RevertPlan,
  type VersionContents,
} from "../../../../model/history/mod.ts";
import type { Kind } from "../../../../model/resources/mod.ts";
import type { FormErrors } from "../../form_errors.ts";
import { escapedText } from "../../parts/escaped_text.ts";
import { ErrorSummary } from "../../parts/fields.tsx";
import { Icon } from "../../parts/icon.tsx";
import { page, PageTitle } from "../../parts/layout.tsx";
import { MissingServers } from "../../parts/missing_servers.tsx";
import type { SignedIn, Site } from "../../site.ts";
import { Byline, Change, fieldLabels, recordPath } from "./parts.tsx";

const EVENT_LABELS: Readonly<Record<HistoryEvent["event"], string>> = {
  created: "Created",
  edited: "Edited",
  merged: "Merged with an edit",
  deleted: "Deleted",
  undeleted: "Undeleted",
};

/** Renders a record's versions, below the edits that lost a merge and await review. */
export function historyPage(c: Context<SignedIn>, site: Site, kind: Kind, history: RecordHistory) {
  const { id, name, is_deleted, count, events, lost_edits, missing_servers } = history;
  const path = recordPath(kind, id), nowMs = site.clock.wallMs(), title = `History of ${name}`;
  const up = is_deleted
    ? { label: `Deleted ${kind.many}`, path: `/${kind.many}/deleted` }
    : { label: name, path: `${path}/edit` };
  const content = (
    <>
      <PageTitle title={title} up={up} lead={`Earlier versions are kept for up to ${RETENTION_DAYS} days.`}>
        {is_deleted && <a class="button primary" href={`${path}/undelete`}>Undelete…</a>}
      </PageTitle>
      <MissingServers what="Versions" servers={missing_servers} />
      {lost_edits.map((lost) => (
        <form method="post" action={`${path}/review`} class="notice warn row">
          <input type="hidden" name="lost_edit_id" value={lost.lost_edit_id} />
          <p class="grow">
            {`An edit of ${fieldLabels(kind, lost.fields)} `}
            <Byline origin={lost} nowMs={nowMs} />
            {", lost a merge with a concurrent edit."}
            {lost.version === null && " No server that responded has its contents."}
          </p>
          <div class="row">
            {lost.version !== null && (
              <a class="button" href={`${path}/history/${lost.version}`}>
                Compare and restore
              </a>
            )}
            <button class="button" type="submit">Keep the current version</button>
          </div>
        </form>
      ))}
      <ul class="stack" aria-label="Versions">
        {events.map((event) => <Event kind={kind} history={history} event={event} nowMs={nowMs} />)}
      </ul>
      {events.filter(({ version }) => version !== null).length < count && (
        <p>
          <a href="?all">{`Show all ${count} versions`}</a>
        </p>
      )}
    </>
  );
  return page(c, site, { title, active: `/${kind.many}`, scripts: ["moments.js"] }, content);
}

const Event: FC<{ kind: Kind; history: RecordHistory; event: HistoryEvent; nowMs: number }> = (
  { kind, history: { id, is_deleted }, event, nowMs },
) => {
  const { version, previous_version, changes, lost_fields } = event;
  const isEdit = event.event === "edited" || event.event === "merged";
  return (
    <li class="sheet">
      <div class="card-head">
        <h2>{EVENT_LABELS[event.event]}</h2>
        <span class="quiet">
          <Byline origin={event} nowMs={nowMs} />
        </span>
        {event.is_current && <span class="tag own">Current</span>}
        {lost_fields.length > 0 && <span class="state warn">Lost a merge</span>}
        {version !== null && (
          <div class="row end">
            <code class="quiet">{version}</code>
            {!event.is_current && (
              <a class="button" href={`${recordPath(kind, id)}/history/${version}`}>
                {is_deleted ? "View" : "Restore…"}
                <span class="visually-hidden">{` version ${version}`}</span>
              </a>
            )}
          </div>
        )}
      </div>
      {(isEdit || changes.length > 0) && (
        <div class="body stack tight">
          {changes.map((change) => <Change change={change} />)}
          {changes.length === 0 && (
            <p class="quiet">{previous_version === null ? "Earlier versions are not kept." : "No field changed."}</p>
          )}
        </div>
      )}
    </li>
  );
};

/** The contents of a version's page. */
export interface VersionView {
  /** The ID or name in the page's address. */
  readonly id: string;
  readonly contents: VersionContents;
  /** What restoring the version would change. Undefined if the record is deleted. */
  readonly plan: RevertPlan | undefined;
  /** The fields that a rejected form had selected. */
  readonly chosen?: readonly string[];
  readonly formErrors?: FormErrors;
}

/** Renders one version: the form that restores it field by field, and its long texts in full. */
export function versionPage(c: Context<SignedIn>, site: Site, kind: Kind, view: VersionView) {
  const { id, contents, plan, formErrors } = view;
  const up = { label: `History of ${plan?.name ?? contents.fields.name}`, path: `${recordPath(kind, id)}/history` };
  const title = `Version ${contents.version}`;
  const texts = Object.entries(kind.fields).filter(([name, { control }]) =>
    control === "code" && contents.fields[name]
  );
  const lead = (
    <>
      {`${EVENT_LABELS[contents.event]} `}
      <Byline origin={contents} nowMs={site.clock.wallMs()} />
    </>
  );
  const content = (
    <>
      <PageTitle title={title} up={up} lead={lead} />
      <MissingServers what="Versions" servers={contents.missing_servers} />
      <ErrorSummary message={formErrors?.message} errors={{}} />
      {plan === undefined
        ? <p class="notice">{`This ${kind.one} is deleted. Undelete it before you restore a version.`}</p>
        : <RestoreForm kind={kind} plan={plan} chosen={view.chosen} cancelPath={up.path} />}
      {texts.map(([name, { label }]) => (
        <details class="sheet" open={plan === undefined}>
          <summary class="card-head">
            <Icon name="chevron-right" />
            <strong>{`${label} in this version`}</strong>
          </summary>
          <pre class="body diff">{escapedText(`\n${contents.fields[name]}`)}</pre>
        </details>
      ))}
    </>
  );
  return page(
    c,
    site,
    { title, active: `/${kind.many}`, status: formErrors?.status, scripts: ["moments.js"] },
    content,
  );
}

const RestoreForm: FC<{ kind: Kind; plan: RevertPlan; chosen?: readonly string[]; cancelPath: string }> = (
  { kind, plan: { changes, notes, target: { lost_fields }, current_version }, chosen, cancelPath },
) => {
  // Restoring only the lost fields keeps the other changes of the edit that won.
  const isChosen = (field: string) => (chosen ?? (lost_fields.length > 0 ? lost_fields : [field])).includes(field);
  return (
    <form method="post" class="card versions">
      <input type="hidden" name="current_version" value={current_version} />
      <h2>
        {changes.length === 0 ? "There is nothing to restore" : `Changes to the current ${kind.one}`}
      </h2>
      {lost_fields.length > 0 && <p>{`The edit of ${fieldLabels(kind, lost_fields)} in this version lost a merge.`}</p>}
      {notes.map((note) => <p class="notice">{note}</p>)}
      {changes.map((change) => (
        <Change
          change={change}
          label={
            <label class="check">
              <input type="checkbox" name="field" value={change.field} checked={isChosen(change.field)} />
              <strong>{change.label}</strong>
            </label>
          }
        />
      ))}
      <div class="row">
        {changes.length > 0 && <button class="button primary" type="submit">Restore selected fields</button>}
        <a class="button" href={cancelPath}>Cancel</a>
      </div>
    </form>
  );
};
