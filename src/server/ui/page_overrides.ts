import type { Context } from "hono";
import type { Child } from "hono/jsx";
import type { Principal } from "../../model/accounts/mod.ts";
import type { Dependents } from "../../model/history/mod.ts";
import type { Choice, ResourceMetadata } from "../../model/resources/mod.ts";
import type { FormBody, Input } from "./form_body.ts";
import type { Column } from "./listing.ts";
import type { Errors } from "./parts/fields.tsx";
import type { SignedIn, Site } from "./site.ts";

/** A form's values, errors and edited record. */
export interface FormView<Item> {
  readonly values: Input;
  readonly errors: Errors;
  /** Whether this is the result of validating without saving. */
  readonly checked?: boolean;
  /** Findings of the check that do not prevent saving. */
  readonly warnings?: readonly string[];
  /** Absent while creating. */
  readonly item: Item | undefined;
  readonly principal: Principal;
  /** Options for reference fields. */
  readonly choices: Readonly<Record<"role" | "group", readonly Choice[]>>;
}

/** A filter tab of a list. */
export interface ListPart<Item> {
  readonly label: string;
  readonly path: string;
  readonly where?: (item: Item) => boolean;
}

/** Optional overrides for a kind's generated pages. */
export interface PageOverrides<Item extends ResourceMetadata> {
  /** Customizes the generated columns. */
  columns?(site: Site, principal: Principal, general: ReadonlyArray<Column<Item>>): ReadonlyArray<Column<Item>>;
  /** Renders the buttons at the end of a record's row. */
  rowActions?(item: Item, principal: Principal): Child;
  /** Filter tabs. The first shows all records. */
  readonly parts?: ReadonlyArray<ListPart<Item>>;
  /** Renders extra actions for the empty state. */
  begin?(): Child;
  /** Renders extra actions below the list. */
  footer?(): Child;
  /** Empty-state text for non-managers. */
  readonly noneForVisitors?: string;
  /** Label overrides for the error summary. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Maps a validation path, such as `ports.0.port`, to a form field name. */
  fieldOf?(name: string): string;
  /** Initial values for a new record, overriding the defaults. */
  readonly suggested?: Input;
  /** Responds to a successful creation, or returns undefined for the usual redirect to the list. */
  created?(c: Context<SignedIn>, id: string, sent: Input): Promise<Response> | undefined;
  /** Converts a record to form values. */
  inputOf?(item: Item): Input;
  /** Reads fields that need custom parsing. */
  read?(form: FormBody, item: Item | undefined): Input;
  form?(view: FormView<Item>): Child;
  /** Returns hint overrides for an existing record. */
  hints?(item: Item): Readonly<Record<string, string>>;
  /** Describes the consequences of a name conflict. */
  conflict?(lost: readonly string[]): string;
  /** Above the form of a record. */
  notice?(item: Item, principal: Principal): Child;
  /** Further actions below the form. */
  extras?(item: Item, principal: Principal): Child;
  /** Returns the reason that the user cannot delete the record, if any. */
  keepReason?(item: Item, principal: Principal): string | undefined;
  /** Describes the side effects of deletion. */
  deletion?(item: Item, dependents: Dependents): string | undefined;
  /** Validates a form without saving, and enables the "Check" button. */
  check?(principal: Principal, input: Input, changed: Input): Promise<Errors>;
  /** Returns warnings about a form, shown after a check and after saving. */
  warnings?(principal: Principal, input: Input): Promise<readonly string[]>;
}
