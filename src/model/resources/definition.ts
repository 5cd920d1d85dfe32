import type { z } from "zod";
import type { PermissionNumber, Principal, Rejection } from "../accounts/mod.ts";
import {
  kindDefinition,
  type RecordKind,
  type RecordView,
  type Value,
  type WithheldGrant,
} from "../../cluster/records/mod.ts";
import type { Change, Stored, Values } from "./change.ts";
import type { ResourceDeps } from "./deps.ts";

/** Default size limit for request bodies and forms. */
export const BODY_BYTES_MAX = 64 * 1024;

/** Size limit for templates and variables: 1 MiB of text at up to six JSON bytes per character (`\u00e9`). */
export const LONG_BODY_BYTES_MAX = 6.25 * 1024 * 1024;

/** A field's type, which determines its form control, table cell and CLI parsing. */
export type Control =
  | "line"
  | "text"
  | "code"
  | "number"
  | "yes_no"
  | "choice"
  | "words"
  | "zones"
  | "records"
  | "rows"
  /** Omitted from generated forms and the CLI. */
  | "hidden";

/** A titled form section that groups fields. */
export interface FormSection {
  readonly title: string;
  readonly about: string;
}

/** The definition of a resource field. */
export interface Field<T = Value> {
  readonly control: Control;
  /** Display name. */
  readonly label: string;
  readonly hint?: string;
  /** Validation schema. Its messages follow the label. */
  readonly rule: z.ZodType<T>;
  readonly default: T;
  /** Required on creation. */
  readonly isRequired?: true;
  /** `null` or "" leaves the value unchanged. */
  readonly ignoresEmpty?: true;
  /** Restricts the field to creation or to updates. */
  readonly only?: "create" | "edit";
  /** Visible only to users who manage the kind. */
  readonly isPrivate?: true;
  /** Write-only, and never accepted as a command-line argument. */
  readonly isSecret?: true;
  /** The CLI prompts for the value, because arguments are visible to other users. */
  readonly isPrompted?: true;
  /** Re-authenticates the caller and is not stored. */
  readonly isProof?: true;
  /** Stored for upstream clients but has no effect. The web UI neither shows nor changes it. */
  readonly isCompatibilityOnly?: true;
  /** The options of a `choice` field. */
  readonly choices?: readonly string[];
  /** The kind that a `records` field references. */
  readonly of?: "group" | "role" | "permission";
  /** The keys of each of the `rows`. */
  readonly cells?: readonly string[];
  readonly part?: FormSection;
  /** Parses the stored value, whose shape may differ between versions. */
  read?(stored: Value | undefined): T;
  /** Response schema, if `control` does not imply it. */
  readonly shown?: z.ZodType;
}

/** Metadata common to all resources. */
export interface ResourceMetadata {
  readonly id: string;
  /** RFC 3339. */
  readonly created_at: string;
  readonly updated_at: string;
  /** Another record won this name after a partition. Resolved by renaming or deleting. */
  readonly in_conflict: boolean;
  /** Set when concurrent edits removed all of its groups or zones. */
  readonly applies_to_nobody?: true;
  /** Set while an edit that lost a merge has not been reviewed. The edit is kept in the record's history. */
  readonly has_lost_edits?: true;
  /** Revoked grants that an edit through an older server contained, until a user saves the record. */
  readonly withheld_grants?: WithheldGrant[];
  /** For `ETag`. */
  readonly version: string;
}

/** The static definition of a resource kind, shared by the API, web UI and CLI. */
export interface Kind {
  /** Underlying record kinds. The first is the default; the others are not replicated. */
  readonly records: readonly [RecordKind, ...RecordKind[]];
  /** Singular and plural display names, such as "group" and "groups". */
  readonly one: string;
  readonly many: string;
  /** API naming override: `templatevar` gives `/api/templatevars` and `templatevar_id`. `one` is used in errors. */
  readonly api?: { readonly name: string; readonly one: string };
  /** Description for the empty state. */
  readonly about?: string;
  readonly icon: "user" | "users" | "shield" | "layout-template" | "braces" | "scroll-text";
  /** Navigation section. Defaults to the first. */
  readonly menu?: string;
  /** Permission required for writes. Undefined for per-user resources. */
  readonly permission: PermissionNumber | undefined;
  /** Who may list records, in addition to managers. */
  readonly listedFor?: "everybody" | readonly PermissionNumber[];
  /** Who may read a record, in addition to managers. */
  readonly readFor?: "everybody" | "self";
  /** Stored fields, both readable and writable. */
  readonly fields: Readonly<Record<string, Field>>;
  /** Write-only inputs, transformed or discarded before storage. */
  readonly inputs: Readonly<Record<string, Field>>;
  /** Read-only computed fields. */
  readonly computed: Readonly<Record<string, z.ZodType>>;
  /** The field that holds the record's name. Defaults to `name`. */
  readonly nameField: string;
  /** Fields that are searched besides the name. */
  readonly searched?: readonly string[];
  /** Names are unique regardless of case. */
  readonly hasCaseInsensitiveName?: true;
  /** List columns after the name. Include `id` for the CLI if names are ambiguous. */
  readonly columns: readonly string[];
  /** Shows a count on the dashboard. */
  readonly hasTile?: true;
  /** Heading of the user count column, such as "Members". */
  readonly members?: string;
  /** Fields omitted from all responses. `unlisted` fields are omitted from lists only. */
  readonly omitted?: readonly string[];
  readonly unlisted?: readonly string[];
  /** Size limit for request bodies and forms. */
  readonly bodyBytesMax: number;
  /** Examples for CLI help. */
  readonly example: { readonly name: string; readonly create: string; readonly edit: string };
}

/** Optional hooks that customize a resource kind. */
export interface Rules<
  Fields extends object = Values,
  Inputs extends object = Values,
  Computed extends object = Values,
> {
  /** Finds a record by ID or name. */
  find?(idOrName: string): RecordView | undefined;
  computed?(record: RecordView, fields: Fields): Computed;
  /** Checks whether the record is visible to a non-manager. */
  isFor?(principal: Principal, item: Fields & Computed & ResourceMetadata, record: RecordView): boolean;
  /** Immutable built-in items, listed first. */
  readonly builtIn?: ReadonlyArray<Fields & Computed & ResourceMetadata>;
  /** Lists the records of `owner`, for per-user resources. */
  ownedBy?(principal: Principal, owner: string): RecordView[];
  /** Authorizes an operation. By default, the kind's permission is required. */
  access?(principal: Principal, task: Change["task"], record: RecordView | undefined): Rejection | undefined;
  /** Validates a change beyond its field schemas. */
  validate?(change: Change<Fields & Inputs>): Rejection | undefined;
  /** Transforms the input into stored values. Defaults to identity. */
  store?(change: Change<Fields & Inputs>): Stored | Rejection | Promise<Stored | Rejection>;
  /** Wraps the write, for example to hold a lock. */
  commit?<T>(change: Change<Fields & Inputs>, write: () => Promise<T>): Promise<T | Rejection>;
  /** Runs after a successful write. */
  committed?(change: Change<Fields & Inputs>): Promise<void>;
  /** Checks that a retried create request has the same secrets as the record. */
  matchesRequest?(record: RecordView, input: unknown): boolean | Promise<boolean>;
  /** Issues a new secret for a retried request, because the first cannot be recovered. */
  renewed?(): Stored;
}

/** A kind with its rules. */
export interface KindOf<Fields extends object, Inputs extends object, Computed extends object> extends Kind {
  rules?(deps: ResourceDeps): Rules<Fields, Inputs, Computed>;
}

/** The item type that readers of a kind receive. */
export type ItemOf<K> = K extends KindOf<infer Fields, infer _Inputs, infer Computed>
  ? Readonly<Fields> & Readonly<Computed> & ResourceMetadata
  : never;

type FieldsOf<T extends object> = { readonly [Name in keyof T]: Field<T[Name]> };

/** The argument of {@link defineKind}. */
type Definition<Fields extends object, Inputs extends object, Computed extends object> =
  & Omit<Kind, "fields" | "inputs" | "computed" | "nameField" | "bodyBytesMax">
  & Partial<Pick<Kind, "nameField" | "bodyBytesMax">>
  & {
    readonly fields: FieldsOf<Fields>;
    readonly inputs?: FieldsOf<Inputs>;
    readonly computed?: { readonly [Name in keyof Computed]: z.ZodType<Computed[Name]> };
    rules?(deps: ResourceDeps): Rules<NoInfer<Fields>, NoInfer<Inputs>, NoInfer<Computed>>;
  };

/**
 * Defines a resource kind. Its types, validation, routes, pages, commands, audit entries, events and search are derived
 * from the definition.
 *
 * @example
 * defineKind({
 *   records: ["note"],
 *   one: "note",
 *   many: "notes",
 *   icon: "scroll-text",
 *   permission: Permission.ManageNotes,
 *   fields: { name: nameField, text: textField("Text", { control: "text" }) },
 *   columns: ["text"],
 *   example: { name: "todo", create: "--set text=milk", edit: "--set text=bread" },
 * });
 */
export function defineKind<
  Fields extends { [name: string]: Value },
  Inputs extends { [name: string]: Value } = Record<never, never>,
  Computed extends { [name: string]: Value } = Record<never, never>,
>(definition: Definition<Fields, Inputs, Computed>): KindOf<Fields, Inputs, Computed> {
  return { inputs: {}, computed: {}, nameField: "name", bodyBytesMax: BODY_BYTES_MAX, ...definition };
}

/** Checks whether servers keep the past versions of a kind's records. */
export function hasHistory({ records }: Pick<Kind, "records">): boolean {
  return kindDefinition(records[0])?.hasHistory === true;
}

/** Returns the path below `/api/`, which is also the event name prefix. */
export function apiPath({ many, api }: Kind): string {
  return api === undefined ? many : `${api.name}s`;
}

/** Returns the ID's field name in responses, such as `group_id`. */
export function idName({ one, api }: Kind): string {
  return `${api?.name ?? one}_id`;
}

/** Returns the total length of `code` fields. They may predate the current limits, and an update may resend them. */
export function longTextLength({ fields }: Kind, item: object): number {
  const texts = Object.entries(item).filter(([name, value]) =>
    fields[name]?.control === "code" && typeof value === "string"
  );
  return texts.reduce((sum, [, text]) => sum + String(text).length, 0);
}

/** Reads a field by a name that is only known at runtime. */
export function valueOf(item: object, name: string): unknown {
  return Reflect.get(item, name);
}
