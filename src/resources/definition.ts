import type { z } from "zod";
import type { PermissionNumber, Principal, Refusal } from "../accounts/mod.ts";
import type { RecordKind, RecordView, Value } from "../records/mod.ts";
import type { ResourceParts } from "./parts.ts";

/** Bodies and forms of records whose kind does not say otherwise. */
export const BODY_BYTES_MAX = 64 * 1024;

/**
 * The same for a template with job and volumes of 256 KiB, or a variable of 1 MiB, each of whose characters may take six bytes of JSON:
 * `\u00e9`.
 */
export const LONG_BODY_BYTES_MAX = 6.25 * 1024 * 1024;

/** Values by the names of their fields. */
export type Values = Readonly<Record<string, Value>>;

/** What a field holds: decides its control in forms, its cell in lists, and how the command line reads it. */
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
  /** Neither in general forms nor on the command line. */
  | "hidden";

/** A titled part of a form. Fields that follow each other and have the same one stand in it together. */
export interface FormPart {
  readonly title: string;
  readonly about: string;
}

/** One field of a kind. */
export interface Field<T = Value> {
  readonly control: Control;
  /** As people call it. */
  readonly label: string;
  readonly hint?: string;
  /** What may be written. Messages complete the label. */
  readonly rule: z.ZodType<T>;
  /** What a record holds where nobody said otherwise. */
  readonly default: T;
  /** Has to be given when a record is made. */
  readonly isRequired?: true;
  /** Given as nothing (`null` or ""), it stays as it is. */
  readonly emptyStays?: true;
  /** Given only when a record is made, or only later. */
  readonly only?: "create" | "edit";
  /** May hold what is secret: shown only to those who manage the kind. */
  readonly isPrivate?: true;
  /** Never shown, and never an argument of a command. */
  readonly isSecret?: true;
  /** The command line asks for it, and takes it by no argument: others may read those. */
  readonly isAsked?: true;
  /** Proves who asks, and is no part of the record. */
  readonly isProof?: true;
  /** What a `choice` is among. */
  readonly choices?: readonly string[];
  /** What `records` are the ids of. */
  readonly of?: "group" | "role" | "permission";
  /** The keys of each of the `rows`. */
  readonly cells?: readonly string[];
  readonly part?: FormPart;
  /** Reads what is stored, where other versions may have stored another shape. */
  read?(stored: Value | undefined): T;
  /** The type in answers, where `control` does not say it. */
  readonly shown?: z.ZodType;
}

/** What every record has besides its fields. */
export interface Common {
  readonly id: string;
  /** RFC 3339. */
  readonly created_at: string;
  readonly updated_at: string;
  /** Another record owns this one's name, since a partition: mended by renaming or deleting. */
  readonly in_conflict: boolean;
  /** Set when concurrent edits removed all of its groups or zones. */
  readonly applies_to_nobody?: true;
  /** For `ETag`. */
  readonly version: string;
}

/** What is known of a kind without a server: by programs, pages and the command line alike. */
export interface Kind {
  /** Kinds of the records, that of new ones first. Those of the others never leave their server. */
  readonly records: readonly [RecordKind, ...RecordKind[]];
  /** In words: "group" and "groups". Pages, commands, audit entries and search go by them. */
  readonly one: string;
  readonly many: string;
  /** In the API where it is another one: `templatevar` has the path `/api/templatevars` and the id `templatevar_id`. `one`: in errors. */
  readonly api?: { readonly name: string; readonly one: string };
  /** What they are for, for those who have none yet. */
  readonly about?: string;
  readonly icon: "user" | "users" | "shield" | "layout-template" | "braces" | "scroll-text";
  /** The part of the menu that it stands in; the first where absent. */
  readonly menu?: string;
  /** Needed to change them. Undefined where everybody has their own. */
  readonly permission: PermissionNumber | undefined;
  /** Who lists them besides. */
  readonly listedFor?: "everybody" | readonly PermissionNumber[];
  /** Who reads one besides: everybody those that are listed to them, or users themselves. */
  readonly readFor?: "everybody" | "self";
  /** Stored, shown and given. */
  readonly fields: Readonly<Record<string, Field>>;
  /** Given, and stored in another form, or not at all. */
  readonly inputs: Readonly<Record<string, Field>>;
  /** Shown, and never given. */
  readonly computed: Readonly<Record<string, z.ZodType>>;
  /** The field that people call a record by; `name` unless given. */
  readonly nameField: string;
  /** Fields that are searched besides the name. */
  readonly searched?: readonly string[];
  /** No two names differ in capital letters alone. */
  readonly isNameOnceInAnyCase?: true;
  /** Fields in lists after the name. `id`: for the command line, where the name is not enough to tell them apart. */
  readonly columns: readonly string[];
  /** The dashboard counts them. */
  readonly hasTile?: true;
  /** Who belongs to them, where users do: "Members". Lists count them. */
  readonly members?: string;
  /** What answers leave out, and what their lists leave out besides. */
  readonly untold?: readonly string[];
  readonly unlisted?: readonly string[];
  /** Longest body or form that a legal record needs. */
  readonly bodyBytesMax: number;
  /** For the command line's help. */
  readonly example: { readonly name: string; readonly create: string; readonly edit: string };
}

/** A change that somebody asks for. */
export interface Change<Given extends object = Values> {
  readonly task: "create" | "update" | "delete";
  readonly principal: Principal;
  readonly id: string;
  /** Undefined for a new one. */
  readonly record: RecordView | undefined;
  /** What is given and legal, and differs from what its author had read. */
  readonly given: Partial<Given>;
  /** Names of all fields that an update sent, including unchanged ones. */
  readonly sent?: readonly string[];
  /** The sets as the author had read them. */
  readonly sets: Readonly<Record<string, readonly string[]>>;
}

/** What is written for a change: the record's fields, its sets among them. */
export interface Stored {
  readonly values: Readonly<Record<string, Value | undefined>>;
  /** Of a new record; the first of its kind's unless given. */
  readonly recordKind?: RecordKind;
  /** Told to the author alone, and this once. */
  readonly secret?: string;
}

/** What a kind does in its own way. All of it is optional, and plain functions. */
export interface Rules<
  Fields extends object = Values,
  Inputs extends object = Values,
  Computed extends object = Values,
> {
  /** By id, or by whatever names it. */
  find?(idOrName: string): RecordView | undefined;
  computed?(record: RecordView, fields: Fields): Computed;
  /** Whether somebody sees it who does not manage the kind. */
  isFor?(principal: Principal, item: Fields & Computed & Common, record: RecordView): boolean;
  /** No records: listed first, and changed by nobody. */
  readonly builtIn?: ReadonlyArray<Fields & Computed & Common>;
  /** Where everybody has their own: those of `owner`. */
  ownedBy?(principal: Principal, owner: string): RecordView[];
  /** Why somebody may not do this at all; those who manage the kind may unless given. */
  access?(principal: Principal, task: Change["task"], record: RecordView | undefined): Refusal | undefined;
  /** Why this very change is refused. */
  refuse?(change: Change<Fields & Inputs>): Refusal | undefined;
  /** What is stored for what was given; the same unless given. */
  store?(change: Change<Fields & Inputs>): Stored | Refusal | Promise<Stored | Refusal>;
  /** Runs a write that must not meet others. */
  commit?<T>(change: Change<Fields & Inputs>, write: () => Promise<T>): Promise<T | Refusal>;
  /** What follows from a change that was made. */
  committed?(change: Change<Fields & Inputs>): Promise<void>;
  /** Whether a record holds the secrets of a request to make it, which came again. */
  isMadeOf?(record: RecordView, input: unknown): boolean | Promise<boolean>;
  /** Another secret, for a request that comes again: nobody can tell the first one any more. */
  renewed?(): Stored;
}

/** A kind with its rules. */
export interface KindOf<Fields extends object, Inputs extends object, Computed extends object> extends Kind {
  rules?(parts: ResourceParts): Rules<Fields, Inputs, Computed>;
}

/** A record as it is shown. */
export type ItemOf<K> = K extends KindOf<infer Fields, infer _Inputs, infer Computed>
  ? Readonly<Fields> & Readonly<Computed> & Common
  : never;

type FieldsOf<T extends object> = { readonly [Name in keyof T]: Field<T[Name]> };

/** A {@link KindOf} as it is written down. */
type Definition<Fields extends object, Inputs extends object, Computed extends object> =
  & Omit<Kind, "fields" | "inputs" | "computed" | "nameField" | "bodyBytesMax">
  & Partial<Pick<Kind, "nameField" | "bodyBytesMax">>
  & {
    readonly fields: FieldsOf<Fields>;
    readonly inputs?: FieldsOf<Inputs>;
    readonly computed?: { readonly [Name in keyof Computed]: z.ZodType<Computed[Name]> };
    rules?(parts: ResourceParts): Rules<NoInfer<Fields>, NoInfer<Inputs>, NoInfer<Computed>>;
  };

/**
 * Defines a kind of record. Its types, checks, routes, pages, commands, audit entries, events and search follow from it.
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

/** The path below `/api/`, which also begins the names of events. */
export function apiPath({ many, api }: Kind): string {
  return api === undefined ? many : `${api.name}s`;
}

/** The name of the id in answers: `group_id`. */
export function idName({ one, api }: Kind): string {
  return `${api?.name ?? one}_id`;
}

/** Characters of a record's long texts: those may be older than today's limits, and an edit may send them back. */
export function longTextLength({ fields }: Kind, item: object): number {
  const texts = Object.entries(item).filter(([name, value]) =>
    fields[name]?.control === "code" && typeof value === "string"
  );
  return texts.reduce((sum, [, text]) => sum + String(text).length, 0);
}

/** The value of a field whose name is known by the definition alone. */
export function valueOf(item: object, name: string): unknown {
  return Reflect.get(item, name);
}
