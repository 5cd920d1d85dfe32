import {
  apiPath,
  type Control,
  type Field as DefinedField,
  fieldsFor as definedFor,
  hasHistory,
  idName,
  type Kind as Defined,
  KINDS as DEFINED,
} from "../../model/resources/mod.ts";

/** A field of record IDs or permission numbers, which users read and write as names. */
export interface Reference {
  /** The API path that lists the targets. */
  readonly path: string;
  readonly idName: string;
}

/** A field's CLI type. Neither `secret` nor `private_text` is accepted as an argument, and `secret` is never shown. */
export type Field = "text" | "number" | "yes_no" | "texts" | "objects" | "secret" | "private_text" | Reference;

/** One kind of record, as the command line manages it. */
export interface Kind extends Pick<Defined, "one" | "columns" | "nameField" | "example"> {
  /** The command, in the plural: `users`. */
  readonly command: string;
  readonly path: string;
  readonly idName: string;
  /** Fields besides the name that can be written. */
  readonly fields: Readonly<Record<string, Field>>;
  /** Secrets that `create` prompts for unless a file supplies them. */
  readonly prompted: readonly string[];
  /** A per-user kind: records are looked up through the list, and creation returns a one-time secret. */
  readonly isOwned: boolean;
  /** Servers keep the versions that edits and deletions replace. */
  readonly hasHistory: boolean;
  /** Returns the writable fields, name first. */
  fieldsFor(task: "create" | "edit"): ReadonlyMap<string, Field>;
}

const REFERENCES = {
  group: { path: `/api/${apiPath(DEFINED.groups)}`, idName: idName(DEFINED.groups) },
  role: { path: `/api/${apiPath(DEFINED.roles)}`, idName: idName(DEFINED.roles) },
  permission: { path: "/api/permissions", idName: "id" },
} as const satisfies Readonly<Record<NonNullable<DefinedField["of"]>, Reference>>;

const FORMS = {
  line: "text",
  text: "text",
  code: "text",
  choice: "text",
  number: "number",
  yes_no: "yes_no",
  words: "texts",
  zones: "texts",
  records: "texts",
  rows: "objects",
  hidden: "text",
} as const satisfies Readonly<Record<Control, Field>>;

/** Every kind of record that has commands, as it is defined for the server. */
export const KINDS: readonly Kind[] = Object.values(DEFINED).map(commandsOf);

function commandsOf(kind: Defined): Kind {
  const { one, many, columns, nameField, example, permission } = kind;
  const fieldsFor = (task: "create" | "edit") => {
    const shown = [...definedFor(kind, task)].filter(([, { control }]) => control !== "hidden");
    return new Map(shown.map(([name, field]) => [name, formOf(field)]));
  };
  const { [nameField]: _name, ...fields } = Object.fromEntries([...fieldsFor("edit"), ...fieldsFor("create")]);
  return {
    one,
    command: many,
    path: `/api/${apiPath(kind)}`,
    idName: idName(kind),
    nameField,
    columns: columns.filter((name) => !kind.unlisted?.includes(name)).map((name) =>
      name === "id" ? idName(kind) : name
    ),
    example,
    fields,
    prompted: [...definedFor(kind, "create")].filter(([, { isPrompted }]) => isPrompted).map(([name]) => name),
    hasHistory: hasHistory(kind),
    isOwned: permission === undefined,
    fieldsFor,
  };
}

function formOf({ control, of, isSecret, isPrompted }: DefinedField): Field {
  if (isSecret) return "secret";
  if (isPrompted) return "private_text";
  return of === undefined ? FORMS[control] : REFERENCES[of];
}
