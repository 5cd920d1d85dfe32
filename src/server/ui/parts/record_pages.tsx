import type { Context } from "hono";
import type { Child } from "hono/jsx";
import { dependentsOf, RETENTION_DAYS } from "../../../model/history/mod.ts";
import {
  type Collection,
  hasHistory,
  LONG_BODY_BYTES_MAX,
  type ResourceMetadata,
} from "../../../model/resources/mod.ts";
import { lostNames, winnerPath } from "../conflicts.ts";
import { applyBase, encodeBase, type Input } from "../form_body.ts";
import { blankOf, GeneralForm, labelsOf } from "../general_form.tsx";
import type { FormView, PageOverrides } from "../page_overrides.ts";
import { DependentList } from "../pages/history/parts.tsx";
import type { FormErrors } from "../form_errors.ts";
import type { SignedIn, Site } from "../site.ts";
import { capitalised } from "../values.ts";
import { ErrorSummary, RequestKey } from "./fields.tsx";
import { page, PageTitle } from "./layout.tsx";
import { confirmationPage } from "./confirmation_page.tsx";
import { WithheldNotice } from "./withheld_grants.tsx";

/** Dependencies of a kind's pages. */
export interface Pages<Item extends ResourceMetadata> {
  readonly site: Site;
  readonly collection: Collection<Item>;
  readonly own: PageOverrides<Item>;
}

/** A form's values and the errors from its last submission. */
export interface FormState {
  readonly values: Input;
  readonly formErrors?: FormErrors;
  /** The encoded merge base of an edit. */
  readonly base?: string;
}

/** The form of a new record. */
export async function createPage<Item extends ResourceMetadata>(
  c: Context<SignedIn>,
  pages: Pages<Item>,
  state: FormState,
): Promise<Response> {
  const { site, collection: { kind } } = pages;
  const { formErrors } = state;
  const path = `/${kind.many}`;
  const title = `New ${kind.one}`;
  const form = await formOf(c, pages, undefined, state);
  const content = (
    <>
      <PageTitle title={title} up={{ label: capitalised(kind.many), path }} />
      <Summary pages={pages} formErrors={formErrors} />
      <form method="post" action={`${path}/create`} class="card" enctype={enctypeOf(pages)}>
        <RequestKey />
        {form}
        <div class="row">
          <button class="button primary" type="submit">{`Create ${kind.one}`}</button>
          <CheckButton pages={pages} />
          <a class="button" href={path}>Cancel</a>
          <Changes values={state.values} base={encodeBase({ ...blankOf(kind), ...pages.own.suggested })} />
        </div>
      </form>
    </>
  );
  return await page(c, site, { title, active: path, status: formErrors?.status, scripts: ["form.js"] }, content);
}

/** The form of an existing record. */
export async function editPage<Item extends ResourceMetadata>(
  c: Context<SignedIn>,
  pages: Pages<Item>,
  item: Item,
  state: FormState,
): Promise<Response> {
  const { site, collection, own } = pages;
  const { kind } = collection;
  const { principal } = c.var;
  const { formErrors } = state;
  const name = collection.nameOf(item.id) ?? "";
  const path = `/${kind.many}`;
  const address = `${path}/${encodeURIComponent(item.id)}`;
  const form = await formOf(c, pages, item, state);
  const content = (
    <>
      <PageTitle title={name} up={{ label: capitalised(kind.many), path }}>
        {hasHistory(kind) && <a class="button" href={`${address}/history`}>History</a>}
      </PageTitle>
      {item.has_lost_edits && (
        <div class="notice warn" role="note">
          <p>
            {`This ${kind.one} was edited on two servers at once, and one edit lost the merge. `}
            <a href={`${address}/history`}>Review the lost edit</a>
          </p>
        </div>
      )}
      {item.in_conflict ? <Conflict pages={pages} item={item} /> : null}
      {item.applies_to_nobody && (
        <div class="notice warn" role="note">
          <p>
            This {kind.one}{" "}
            applies to nobody, because edits on different servers removed all of its groups or zones. Choose new ones,
            or remove “(nobody)” to lift the restriction.
          </p>
        </div>
      )}
      <WithheldNotice grants={item.withheld_grants} />
      {own.notice?.(item, principal) ?? null}
      <Summary pages={pages} formErrors={formErrors} />
      <div class="stack with-aside">
        <form method="post" class="card" action={`${address}/edit`} enctype={enctypeOf(pages)}>
          <input type="hidden" name="base" value={state.base} />
          {form}
          <div class="row">
            <button class="button primary" type="submit">Save</button>
            <CheckButton pages={pages} />
            <a class="button" href={path}>Cancel</a>
            <Changes values={state.values} base={state.base ?? ""} />
            {own.keepReason?.(item, principal) === undefined
              ? <a class="button bad end" href={`${address}/delete`}>Delete…</a>
              : null}
          </div>
        </form>
        {own.extras?.(item, principal) ?? null}
      </div>
    </>
  );
  return await page(
    c,
    site,
    { title: `Edit ${name}`, active: path, status: formErrors?.status, scripts: ["form.js"] },
    content,
  );
}

/** Renders the confirmation for deleting a record. */
export function deletePage<Item extends ResourceMetadata>(
  c: Context<SignedIn>,
  { site, collection, own }: Pages<Item>,
  item: Item,
  formErrors?: FormErrors,
): Response | Promise<Response> {
  const { one, many } = collection.kind;
  const path = `/${many}`;
  const keepReason = own.keepReason?.(item, c.var.principal);
  const record = hasHistory(collection.kind) ? collection.record(item.id) : undefined;
  const dependents = record ? dependentsOf(site, c.var.principal, record) : [];
  const deletion = keepReason === undefined ? own.deletion?.(item, dependents) : undefined;
  const consequence = record === undefined
    ? "It will be permanently deleted from all servers. This cannot be undone."
    : `It will be deleted from all servers. You can undelete it for up to ${RETENTION_DAYS} days.`;
  return confirmationPage(c, site, {
    title: `Delete ${one} “${collection.nameOf(item.id)}”?`,
    up: { label: capitalised(many), path },
    text: (
      <>
        <DependentList title={`This ${one} is used by`} dependents={dependents} />
        <p>{keepReason ?? consequence}</p>
        {deletion && <p>{deletion}</p>}
      </>
    ),
    yes: keepReason === undefined ? `Delete ${one}` : undefined,
    no: { label: "Cancel", path },
  }, formErrors);
}

async function formOf<Item extends ResourceMetadata>(
  c: Context<SignedIn>,
  { site: { resources: { roles, groups } }, collection: { kind }, own }: Pages<Item>,
  item: Item | undefined,
  { values, formErrors }: FormState,
): Promise<Child> {
  const offered = new Set(Object.values(kind.fields).map(({ of }) => of));
  const view: FormView<Item> = {
    values,
    errors: formErrors?.errors ?? {},
    checked: formErrors?.checked,
    warnings: formErrors?.warnings,
    item,
    principal: c.var.principal,
    choices: {
      role: offered.has("role") ? await roles.choices() : [],
      group: offered.has("group") ? await groups.choices() : [],
    },
  };
  return own.form?.(view) ?? <GeneralForm kind={kind} view={view} hints={item && own.hints?.(item)} />;
}

function Summary<Item extends ResourceMetadata>(
  { pages, formErrors }: { pages: Pages<Item>; formErrors?: FormErrors },
) {
  const labels = { ...labelsOf(pages.collection.kind), ...pages.own.labels };
  return <ErrorSummary message={formErrors?.message} errors={formErrors?.errors ?? {}} labels={labels} />;
}

/** Above the form of a record that lost a name in a partition. */
function Conflict<Item extends ResourceMetadata>({ pages: { site, collection: { kind }, own }, item }: {
  pages: Pages<Item>;
  item: Item;
}) {
  const lost = lostNames(site, kind, item);
  if (lost.length === 0) return null;
  const winner = winnerPath(site, kind, item, lost[0]);
  const other = `another ${kind.one}`;
  const more = own.conflict?.(lost) ?? "";
  return (
    <div class="notice warn" role="note">
      <p>
        {`During a network partition, this ${kind.one} and `}
        {winner === undefined ? other : <a href={winner}>{other}</a>}
        {` were given the same ${lost.join(" and the same ")}. The older record keeps it. ${more} `}
        {`Change this record's ${lost.join(" and ")}, or delete it.`}
      </p>
    </div>
  );
}

function CheckButton<Item extends ResourceMetadata>({ pages: { own } }: { pages: Pages<Item> }) {
  if (own.check === undefined) return null;
  return <button class="button" type="submit" name="intent" value="check">Check</button>;
}

/** The unsaved changes counter, which `static/form.js` updates. */
function Changes({ values, base }: { values: Input; base: string }) {
  const { changes } = applyBase(values, base);
  return <span class="quiet" role="status" data-changes={Object.keys(changes).join(" ")}></span>;
}

/** Uses multipart encoding for kinds with long values, to avoid percent-encoding overhead. */
function enctypeOf<Item extends ResourceMetadata>(
  { collection: { kind } }: Pages<Item>,
): "multipart/form-data" | undefined {
  return kind.bodyBytesMax === LONG_BODY_BYTES_MAX ? "multipart/form-data" : undefined;
}
