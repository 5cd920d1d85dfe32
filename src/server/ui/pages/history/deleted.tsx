import type { Context } from "hono";
import { type DeletedRecords, RETENTION_DAYS, type UndeletePlan } from "../../../../model/history/mod.ts";
import type { Kind } from "../../../../model/resources/mod.ts";
import type { FormErrors } from "../../form_errors.ts";
import { confirmationPage } from "../../parts/confirmation_page.tsx";
import { TextField } from "../../parts/fields.tsx";
import { page, PageTitle } from "../../parts/layout.tsx";
import { MissingServers } from "../../parts/missing_servers.tsx";
import type { SignedIn, Site } from "../../site.ts";
import { capitalised } from "../../values.ts";
import { Byline, Change, DependentList, recordPath } from "./parts.tsx";

/** Renders the deleted records of a kind that can be undeleted. */
export function deletedPage(c: Context<SignedIn>, site: Site, kind: Kind, { items, missing_servers }: DeletedRecords) {
  const title = `Deleted ${kind.many}`, active = `/${kind.many}`;
  const lead = `A deleted ${kind.one} can be undeleted for up to ${RETENTION_DAYS} days.`;
  const content = (
    <>
      <PageTitle title={title} up={{ label: capitalised(kind.many), path: active }} lead={lead} />
      <MissingServers what={title} servers={missing_servers} />
      {items.length === 0
        ? (
          <div class="card empty">
            <h2>{`No deleted ${kind.many}`}</h2>
          </div>
        )
        : (
          <ul class="sheet list" aria-label={title}>
            {items.map((item) => (
              <li>
                <div class="grow">
                  {item.name}
                  <small>
                    Deleted <Byline origin={item} nowMs={site.clock.wallMs()} />
                  </small>
                </div>
                {[["history", "History"], ["undelete", "Undelete…"]].map(([action, label]) => (
                  <a class="button" href={`${recordPath(kind, item.id)}/${action}`}>
                    {label}
                    <span class="visually-hidden">{` ${item.name}`}</span>
                  </a>
                ))}
              </li>
            ))}
          </ul>
        )}
    </>
  );
  return page(c, site, { title, active, scripts: ["moments.js"] }, content);
}

/** Renders the confirmation of an undelete. Without a `plan`, `formErrors` says why the undelete is not possible. */
export function undeletePage(
  c: Context<SignedIn>,
  site: Site,
  kind: Kind,
  { plan, name = plan?.name, formErrors }: { plan?: UndeletePlan; name?: string; formErrors?: FormErrors },
) {
  const { one, many } = kind, up = { label: `Deleted ${many}`, path: `/${many}/deleted` };
  const isFinished = plan?.exists && plan.relinked.length === 0;
  const text = plan && (
    <>
      <MissingServers what="Versions" servers={plan.missing_servers} />
      {!isFinished && plan.warnings.map((warning) => (
        <div class="notice warn" role="note">
          <p>{warning}</p>
        </div>
      ))}
      {plan.exists ? <p>{`This ${one} has already been undeleted.`}</p> : (
        <>
          <p>{`The ${one} returns as it was when it was deleted, with a new ID.`}</p>
          <TextField name="name" label="Name" value={name} errors={formErrors?.errors ?? {}} required />
        </>
      )}
      {plan.access.map((change) => <Change change={change} />)}
      <DependentList title={`These get the ${one} back:`} dependents={plan.relinked} namesMax={Infinity} />
    </>
  );
  return confirmationPage(c, site, {
    title: plan ? `Undelete ${one} “${plan.name}”?` : `Cannot undelete this ${one}`,
    up,
    active: `/${many}`,
    text,
    yes: plan && !isFinished ? `Undelete ${one}` : undefined,
    no: { label: "Cancel", path: up.path },
    tone: "primary",
  }, formErrors);
}
