import type { Child } from "hono/jsx";
import { permissionName, type Principal } from "../../model/accounts/mod.ts";
import { NOBODY } from "../../cluster/records/mod.ts";
import { type Collection, type Field, type ResourceMetadata, valueOf } from "../../model/resources/mod.ts";
import { lostNames } from "./conflicts.ts";
import type { Column } from "./listing.ts";
import { ConflictMark } from "./parts/conflict.tsx";
import { Moment } from "./parts/moment.tsx";
import { Tags } from "./parts/table.tsx";
import { ZoneTags } from "./parts/zones.tsx";
import type { Site } from "./site.ts";
import { textOf, wordsOf } from "./values.ts";

/** Derives a kind's table columns from its definition. */
export function generalColumns<Item extends ResourceMetadata>(
  site: Site,
  collection: Collection<Item>,
  principal: Principal,
): Column<Item>[] {
  const { kind } = collection;
  const { members } = site.accounts;
  const fields = kind.columns.filter((name) => !kind.fields[name]?.isCompatibilityOnly)
    .flatMap((name) => columnOf<Item>(site, name, kind.fields[name]) ?? []);
  return [
    {
      key: "name",
      label: kind.fields[kind.nameField].label,
      value: ({ id }) => collection.nameOf(id) ?? "",
      cell: (item) => <NameCell site={site} collection={collection} item={item} principal={principal} />,
    },
    ...(kind.members === undefined
      ? []
      : [{ key: "members", label: kind.members, numeric: true, value: ({ id }: Item) => members.countOf(id) }]),
    ...fields,
  ];
}

/** A record's name, with edit and conflict links for managers. */
export function NameCell<Item extends ResourceMetadata>(
  { site, collection, item, principal }: {
    site: Site;
    collection: Collection<Item>;
    item: Item;
    principal: Principal;
  },
): Child {
  const { kind } = collection;
  const name = collection.nameOf(item.id);
  const path = `/${kind.many}/${item.id}/edit`;
  const mayEdit = !collection.isBuiltIn(item.id) && principal.can(kind.permission ?? 0);
  const [lost] = lostNames(site, kind, item);
  return (
    <>
      {mayEdit ? <a href={path}>{name}</a> : name}
      {item.applies_to_nobody && (
        <div class="small">
          <span class="state warn">Applies to nobody</span>
        </div>
      )}
      {item.has_lost_edits && mayEdit && (
        <div class="small">
          <a class="state warn" href={`/${kind.many}/${item.id}/history`}>Review a lost edit</a>
        </div>
      )}
      <ConflictMark inConflict={item.in_conflict} renamePath={mayEdit && lost ? `${path}#${lost}` : undefined} />
    </>
  );
}

function columnOf<Item extends ResourceMetadata>(
  site: Site,
  key: string,
  field: Field | undefined,
): Column<Item> | undefined {
  if (key === "updated_at") {
    const cell = ({ updated_at }: Item) => <Moment atMs={Date.parse(updated_at)} nowMs={site.clock.wallMs()} />;
    return { key, label: "Changed", value: ({ updated_at }) => updated_at, cell };
  }
  if (field === undefined) return undefined;
  const { label, control, of } = field;
  switch (control) {
    case "number": {
      const value = (item: Item) => Number(valueOf(item, key));
      return {
        key,
        label,
        numeric: true,
        value,
        cell: (item) => value(item) === 0 ? "–" : value(item).toLocaleString("en"),
      };
    }
    case "yes_no":
      return { key, label, value: (item) => valueOf(item, key) === true ? "yes" : "no" };
    case "zones": {
      const zones = (item: Item) => wordsOf(valueOf(item, key));
      return { key, label, value: (item) => zones(item).join(" "), cell: (item) => <ZoneTags zones={zones(item)} /> };
    }
    case "records":
    case "words": {
      const names = (item: Item) => namesOf(site, of, valueOf(item, key));
      return { key, label, value: (item) => names(item).join(" "), cell: (item) => <Tags words={names(item)} /> };
    }
    default:
      return { key, label, value: (item) => textOf(valueOf(item, key)) };
  }
}

/** Resolves referenced IDs to names. */
export function namesOf({ resources }: Site, of: Field["of"], ids: unknown): string[] {
  if (of === "permission") return Array.isArray(ids) ? ids.map((number) => permissionName(Number(number))) : [];
  if (of === undefined) return wordsOf(ids);
  const { [`${of}s` as const]: collection } = resources;
  return wordsOf(ids).map((id) => id === NOBODY ? id : collection.nameOf(id) ?? `deleted ${of}`);
}
