import type { Context } from "hono";
import { type Collection, hasHistory, type ResourceMetadata } from "../../model/resources/mod.ts";
import { generalColumns } from "./general_columns.tsx";
import { listing, listQuery } from "./listing.ts";
import type { PageOverrides } from "./page_overrides.ts";
import { Icon } from "./parts/icon.tsx";
import { page, PageTitle } from "./parts/layout.tsx";
import { ListTable } from "./parts/table.tsx";
import type { SignedIn, Site } from "./site.ts";
import { capitalised } from "./values.ts";

/** The list of one kind of record. */
export async function listPage<Item extends ResourceMetadata>(
  c: Context<SignedIn>,
  site: Site,
  collection: Collection<Item>,
  own: PageOverrides<Item>,
): Promise<Response> {
  const { principal } = c.var;
  const { kind } = collection;
  const { one, about } = kind;
  const path = `/${kind.many}`;
  const title = capitalised(kind.many);
  const mayEdit = principal.can(kind.permission ?? 0);
  const general = generalColumns(site, collection, principal);
  const columns = own.columns?.(site, principal, general) ?? general;
  const parts = own.parts ?? [];
  const part = parts.find((one) => one.path === c.req.path) ?? { path, where: undefined };
  const shown = await listing(collection, principal, columns, listQuery(new URL(c.req.url), columns), part.where);
  const create = (
    <a class="button primary" href={`${path}/create`}>
      <Icon name="plus" />
      {`New ${one}`}
    </a>
  );
  const hint = mayEdit ? about : own.noneForVisitors;
  const content = (
    <>
      <PageTitle title={title}>
        {mayEdit && hasHistory(kind) && <a class="button" href={`${path}/deleted`}>{`Deleted ${kind.many}`}</a>}
        {mayEdit ? create : null}
      </PageTitle>
      {parts.length === 0 ? null : (
        <nav class="row" aria-label={`${title} by state`}>
          {parts.map((one) => (
            <a class="button plain" href={one.path} aria-current={one.path === part.path ? "page" : undefined}>
              {one.label}
            </a>
          ))}
        </nav>
      )}
      <ListTable<Item>
        path={part.path}
        label={title}
        columns={columns}
        listing={shown}
        actions={own.rowActions && ((item) => own.rowActions!(item, principal))}
        empty={part.where !== undefined ? <h2>None</h2> : (
          <>
            <h2>{`No ${kind.many} yet`}</h2>
            {hint === undefined ? null : <p>{hint}</p>}
            {mayEdit ? own.begin?.() : null}
          </>
        )}
      />
      {mayEdit ? own.footer?.() : null}
    </>
  );
  return await page(c, site, { title, active: path, scripts: ["filter.js", "moments.js"] }, content);
}
