import type { Child, FC } from "hono/jsx";
import { type Column, listAddress, type Listing, type ListQuery } from "../listing.ts";

/** A column as a table shows it. {@link Column} has all of this. */
interface ShownColumn<Row> extends Pick<Column<Row>, "label" | "cell" | "numeric" | "breakable"> {
  value?(row: Row): string | number;
  /** Shows the label only to screen readers. */
  readonly isUntitled?: boolean;
}

/** A table whose rows are cards on a phone: roles keep its meaning there. The first column names its row. `heads`: in place of plain labels. */
export function Table<Row>({ label, columns, rows, heads }: {
  label: string;
  columns: ReadonlyArray<ShownColumn<Row>>;
  rows: readonly Row[];
  heads?: readonly Child[];
}): Child {
  return (
    <table role="table" aria-label={label}>
      <thead role="rowgroup">
        <tr role="row">
          {columns.map(({ label, isUntitled }, at) =>
            heads?.[at] ?? (
              <th role="columnheader" scope="col">
                {isUntitled ? <span class="visually-hidden">{label}</span> : label}
              </th>
            )
          )}
        </tr>
      </thead>
      <tbody role="rowgroup">
        {rows.map((row) => (
          <tr role="row">{columns.map((column, at) => <Cell column={column} row={row} head={at === 0} />)}</tr>
        ))}
      </tbody>
    </table>
  );
}

/** A list with search, sorting and pages: plain links and a GET form, so that it works without scripts and can be bookmarked. */
export function ListTable<Row>({ path, label, columns, listing, actions, empty }: {
  path: string;
  /** Names the table for screen readers, in the plural: "Users". */
  label: string;
  columns: ReadonlyArray<Column<Row>>;
  listing: Listing<Row>;
  /** Renders a last column, which is not sortable. */
  actions?: (row: Row) => Child;
  /** Shown instead of everything when there is nothing at all. */
  empty: Child;
}): Child {
  if (listing.total === 0) return <div class="card empty">{empty}</div>;
  const { query } = listing;
  return (
    <>
      <FilterForm path={path} label={label} columns={columns} listing={listing} />
      <div id="results" class="stack">
        {listing.rows.length === 0
          ? (
            <div class="card empty">
              <h2>No results</h2>
              <p>
                Nothing matches “{query.search}”. <a href={path}>Show all</a>
              </p>
            </div>
          )
          : (
            <div class="sheet">
              <Table
                label={label}
                columns={actions
                  ? [...columns, { label: "Actions", isUntitled: true, breakable: true, cell: actions }]
                  : columns}
                rows={listing.rows}
                heads={columns.map((column) => <SortableHead path={path} column={column} query={query} />)}
              />
            </div>
          )}
        <Pager
          page={query.page}
          pages={listing.pages}
          addressOf={(page) => listAddress(path, query, { page })}
        />
      </div>
    </>
  );
}

function countText({ matching, total, query }: Listing<unknown>): string {
  return query.search === "" ? `${total} total` : `${matching} of ${total}`;
}

function FilterForm<Row>({ path, label, columns, listing }: {
  path: string;
  label: string;
  columns: ReadonlyArray<Column<Row>>;
  listing: Listing<Row>;
}): Child {
  const { query } = listing;
  return (
    <form
      class="row"
      method="get"
      action={path}
      role="search"
      aria-label={`Filter ${label.toLowerCase()}`}
      data-filter=""
    >
      <label class="visually-hidden" for="q">Search</label>
      <input
        id="q"
        name="q"
        type="search"
        value={query.search}
        autocomplete="off"
        placeholder={`Search ${label.toLowerCase()}`}
      />
      <noscript>
        <button class="button" type="submit">Search</button>
      </noscript>
      <div class="phone">
        <label class="visually-hidden" for="sort">Sort by</label>
        <select id="sort" name="sort">
          {columns.map((column) => (
            <option value={column.key} selected={column.key === query.sort}>{column.label}</option>
          ))}
        </select>
      </div>
      <div class="phone">
        <label class="visually-hidden" for="dir">Order</label>
        <select id="dir" name="dir">
          <option value="asc" selected={!query.descending}>Ascending</option>
          <option value="desc" selected={query.descending}>Descending</option>
        </select>
      </div>
      <span class="quiet end" id="count" role="status">{countText(listing)}</span>
    </form>
  );
}

function SortableHead<Row>({ path, column, query }: { path: string; column: Column<Row>; query: ListQuery }): Child {
  const current = column.key === query.sort;
  const descending = current && !query.descending;
  const state = query.descending ? "descending" : "ascending";
  return (
    <th
      role="columnheader"
      scope="col"
      class={column.numeric ? "number" : undefined}
      aria-sort={current ? state : undefined}
    >
      <a href={listAddress(path, query, { sort: column.key, descending, page: 1 })}>
        {column.label}
        {current ? <span aria-hidden="true">{query.descending ? " ↓" : " ↑"}</span> : null}
      </a>
    </th>
  );
}

function Cell<Row>({ column, row, head }: { column: ShownColumn<Row>; row: Row; head: boolean }): Child {
  const content = column.cell?.(row) ?? column.value?.(row);
  if (head) return <th role="rowheader" scope="row">{content}</th>;
  const look = column.numeric ? "number" : column.breakable ? "breakable" : undefined;
  return <td role="cell" class={look} data-label={column.isUntitled ? undefined : column.label}>{content}</td>;
}

/** Pagination links, labeled `back` and `on`. */
export const Pager: FC<
  { page: number; pages: number; addressOf: (page: number) => string; back?: string; on?: string }
> = ({ page, pages, addressOf, back = "Previous", on = "Next" }) =>
  pages === 1 ? null : (
    <nav class="row" aria-label="Pages">
      <span class="grow quiet">{`Page ${page} of ${pages}`}</span>
      {page > 1 ? <a class="button" rel="prev" href={addressOf(page - 1)}>{back}</a> : null}
      {page < pages ? <a class="button" rel="next" href={addressOf(page + 1)}>{on}</a> : null}
    </nav>
  );

/** A row of tags, such as groups, roles or zones. Shows a dash if there are none. */
export const Tags: FC<{ words: readonly string[]; none?: string }> = ({ words, none }) =>
  words.length === 0
    ? <span class="quiet">{none ?? "–"}</span>
    : <ul class="tags">{words.map((word) => <li class="tag" title={word}>{word}</li>)}</ul>;
