import type { Child } from "hono/jsx";
import type { Principal } from "../accounts/mod.ts";
import type { Choice, Common } from "../resources/mod.ts";
import type { FormBody, Input } from "./form_body.ts";
import type { Column } from "./listing.ts";
import type { Errors } from "./parts/fields.tsx";
import type { Site } from "./site.ts";

/** What a form shows: values as they are given, what is wrong with them, and the record that is edited. */
export interface FormView<Item> {
  readonly values: Input;
  readonly errors: Errors;
  /** The visitor asked for a check alone, and this is what it found. */
  readonly checked?: boolean;
  /** Findings of the check that do not prevent saving. */
  readonly warnings?: readonly string[];
  /** Absent while creating. */
  readonly item: Item | undefined;
  readonly principal: Principal;
  /** What can be chosen of other kinds. */
  readonly choices: Readonly<Record<"role" | "group", readonly Choice[]>>;
}

/** A part of a list. */
export interface ListPart<Item> {
  readonly label: string;
  readonly path: string;
  readonly where?: (item: Item) => boolean;
}

/** What the pages of a kind do in their own way. All of it is optional: the rest follows from the kind's definition. */
export interface OwnPages<Item extends Common> {
  /** The columns of the list. `general`: those that follow from the definition. */
  columns?(site: Site, principal: Principal, general: ReadonlyArray<Column<Item>>): ReadonlyArray<Column<Item>>;
  /** Parts of the list, each with an address of its own; the whole list is the first. */
  readonly parts?: ReadonlyArray<ListPart<Item>>;
  /** Ways to the first records, in a list that is still empty. */
  begin?(): Child;
  /** Said where somebody who does not manage the kind sees none. */
  readonly noneForVisitors?: string;
  /** Better words for the fields, in the summary of errors. */
  readonly labels?: Readonly<Record<string, string>>;
  /** The form's name for what a check calls by its path (`ports.0.port`). */
  fieldOf?(name: string): string;
  /** What a new record's form suggests besides the defaults. */
  readonly suggested?: Input;
  /** A record as its form gives it back. */
  inputOf?(item: Item): Input;
  /** Fields of a sent form that the general one reads in another way. */
  read?(form: FormBody, item: Item | undefined): Input;
  form?(view: FormView<Item>): Child;
  /** Hints in place of the usual ones, for a record that is edited. */
  hints?(item: Item): Readonly<Record<string, string>>;
  /** What the loss of these names in a partition means besides. */
  conflict?(lost: readonly string[]): string;
  /** Above the form of a record. */
  notice?(item: Item): Child;
  /** Further actions below the form. */
  extras?(item: Item, principal: Principal): Child;
  /** Why the record cannot be deleted by this visitor at all; undefined where it can. */
  keepReason?(item: Item, principal: Principal): string | undefined;
  /** What else happens when the record is deleted. */
  deletion?(item: Item): string | undefined;
  /** Looks at a form before it is saved; "Check" is offered then. `changed` has what differs from the record. */
  check?(principal: Principal, input: Input, changed: Input): Promise<Errors>;
  /** Returns warnings about a form, shown after a check and after saving. */
  warnings?(principal: Principal, input: Input): Promise<readonly string[]>;
}
