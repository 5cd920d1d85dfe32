import { type Context, Hono } from "hono";
import type { Rejection, Replicated } from "../../model/accounts/mod.ts";
import { lineKey, yieldToEventLoop } from "../../base/mod.ts";
import {
  BODY_BYTES_MAX,
  type Collection,
  hasHistory,
  longTextLength,
  type ResourceMetadata,
} from "../../model/resources/mod.ts";
import { contested } from "./contested.ts";
import { setFlash } from "./flash.ts";
import { applyBase, encodeBase, type FormBody, type Input, readForm } from "./form_body.ts";
import { FormTooLargeError } from "./form_bytes.ts";
import { blankOf, inputOf, readInput } from "./general_form.tsx";
import { listPage } from "./list_page.tsx";
import type { PageOverrides } from "./page_overrides.ts";
import { historyRoutes } from "./pages/history/routes.ts";
import { notFoundPage } from "./pages/not_found.tsx";
import { createPage, deletePage, editPage, type FormState } from "./parts/record_pages.tsx";
import { type FormErrors, formErrorsOf, isGone } from "./form_errors.ts";
import type { SignedIn, Site } from "./site.ts";
import { textOf, wordsOf } from "./values.ts";
import { permit } from "./auth_middleware.ts";

/** Waits briefly for replication, so that the page can report the number of copies. */
const SHOWN_COPIES = { copies: "all", waitMs: 300 } as const;

/** Estimated form bytes per character of stored text. */
const ENCODED_BYTES = 2;

/** Slightly above the 1 MiB variable limit, so that a value just over it is redisplayed with an error. */
const TEXT_CHARACTERS_MAX = 1.25 * 1024 * 1024;

/** The pages of one kind: list, create, edit, delete. Every write ends in a redirect, or in the form with what is wrong. */
export function recordPages<Item extends ResourceMetadata>(
  site: Site,
  collection: Collection<Item>,
  own: PageOverrides<Item> = {},
): Hono<SignedIn> {
  const { kind } = collection;
  const { one, bodyBytesMax, permission = 0 } = kind;
  const path = `/${kind.many}`;
  const pages = { site, collection, own };
  const routes = new Hono<SignedIn>();

  const given = (item: Item): Input => own.inputOf?.(item) ?? inputOf(kind, item);
  const read = (form: FormBody, item: Item | undefined): Input => {
    const general = readInput(kind, form, item === undefined ? "create" : "edit");
    const sent = Object.entries({ ...general, ...own.read?.(form, item) });
    return Object.fromEntries(sent.filter(([, value]) => value !== undefined));
  };
  const find = (c: Context<SignedIn>): Item | undefined => {
    const id = c.req.param("id") ?? "";
    return collection.isBuiltIn(id) ? undefined : collection.get(c.var.principal, id);
  };
  const gone = (c: Context<SignedIn>) => notFoundPage(c, site, `This ${one} does not exist. It may have been deleted.`);
  const isDeleted = (c: Context<SignedIn>) =>
    kind.records.some((record) => site.node.isKnown(record, c.req.param("id") ?? ""));
  const isCheck = (form: FormBody) => own.check !== undefined && form.text("intent") === "check";
  /** Maps a rejection to the form's field names. */
  const formErrorsFor = (rejection: Rejection): FormErrors => {
    const formErrors = formErrorsOf(rejection, one);
    const errors = Object.entries(formErrors.errors)
      .map(([name, why]) => [own.fieldOf?.(name) ?? name.split(".")[0], why]);
    return { ...formErrors, errors: Object.fromEntries(errors) };
  };
  const checked = async (c: Context<SignedIn>, sent: Input, changes: Input): Promise<FormErrors> => {
    const errors = await own.check?.(c.var.principal, sent, changes) ?? {};
    const message = Object.keys(errors).length === 0 ? undefined : "Your changes are not saved yet. Please check:";
    return { status: 200, errors, message, checked: true, warnings: await own.warnings?.(c.var.principal, sent) };
  };

  const remarks = async (c: Context<SignedIn>, written: Replicated, sent: Input) => {
    const [warning, ...more] = await own.warnings?.(c.var.principal, sent) ?? [];
    return [
      copiesText(written),
      emptyZoneText(site, wordsOf(sent.zones)),
      warning && `Warning: ${warning}.`,
      more.length > 0 && `“Check” on the edit page lists ${more.length} more.`,
    ].filter(Boolean).join(" ");
  };

  if (kind.readFor === "everybody") routes.get("/", (c) => listPage(c, site, collection, own));
  routes.use("*", permit(site, permission));
  for (const part of own.parts ?? [{ path }]) {
    routes.get(part.path.slice(path.length) || "/", (c) => listPage(c, site, collection, own));
  }
  if (hasHistory(kind)) routes.route("/", historyRoutes(site, collection));
  routes.get("/create", (c) => createPage(c, pages, { values: { ...blankOf(kind), ...own.suggested } }));
  routes.post("/create", async (c) => {
    const form = await readForm(c, { bytesMax: bodyBytesMax });
    const sent = read(form, undefined);
    refuseLongTexts(sent, TEXT_CHARACTERS_MAX);
    if (isCheck(form)) return createPage(c, pages, { values: sent, formErrors: await checked(c, sent, sent) });
    const options = { key: form.text("request"), write: SHOWN_COPIES };
    const outcome = await collection.create(c.var.principal, sent, options);
    if (outcome.kind !== "created") return createPage(c, pages, { values: sent, formErrors: formErrorsFor(outcome) });
    const response = own.created?.(c, outcome.id, sent);
    if (response !== undefined) return await response;
    setFlash(c, `Created ${one} “${collection.nameOf(outcome.id) ?? ""}”.`, {
      detail: await remarks(c, outcome, sent),
    });
    return c.redirect(path, 303);
  });

  routes.get("/:id/edit", async (c) => {
    const item = find(c);
    if (item === undefined) return gone(c);
    if (longTextLength(kind, item) > BODY_BYTES_MAX) await yieldToEventLoop(); // Its page is long, too.
    const values = given(item);
    const errors = await own.check?.(c.var.principal, values, {}) ?? {};
    const formErrors = Object.keys(errors).length === 0 ? undefined : storedBefore(one, errors);
    return editPage(c, pages, item, { values, base: encodeBase(values), formErrors });
  });
  routes.post("/:id/edit", async (c) => {
    const item = find(c);
    if (item === undefined) {
      if (!isDeleted(c)) return gone(c);
      const sent = read(await readForm(c, { bytesMax: bodyBytesMax }), undefined);
      return createPage(c, pages, { values: { ...blankOf(kind), ...sent }, formErrors: deletedMeanwhile(one) });
    }
    const stored = longTextLength(kind, item);
    const form = await readForm(c, { bytesMax: Math.max(bodyBytesMax, BODY_BYTES_MAX + ENCODED_BYTES * stored) });
    const sent = read(form, item);
    refuseLongTexts(sent, TEXT_CHARACTERS_MAX + stored);
    const encoded = form.text("base");
    const { changes, read: seen } = applyBase(sent, encoded);
    const again = (state: Partial<FormState>) => editPage(c, pages, item, { values: sent, base: encoded, ...state });
    if (isCheck(form)) return again({ formErrors: await checked(c, sent, changes) });
    const outcome = await collection.update(c.var.principal, item.id, changes, { read: seen, write: SHOWN_COPIES });
    if (outcome.kind === "contested") {
      return again(contested({ names: outcome.names, sent, encoded, now: given(find(c) ?? item) }));
    }
    if (outcome.kind !== "updated") {
      return again({ values: { ...given(item), ...sent }, formErrors: formErrorsFor(outcome) });
    }
    setFlash(c, `Saved ${one} “${collection.nameOf(item.id) ?? ""}”.`, { detail: await remarks(c, outcome, sent) });
    return c.redirect(path, 303);
  });

  routes.get("/:id/delete", (c) => {
    const item = find(c);
    return item === undefined ? gone(c) : deletePage(c, pages, item);
  });
  routes.post("/:id/delete", async (c) => {
    const item = find(c);
    if (item === undefined && !isDeleted(c)) return gone(c);
    const name = collection.nameOf(item?.id ?? "");
    const outcome = await collection.delete(c.var.principal, item?.id ?? "", { write: SHOWN_COPIES });
    if (!isGone(outcome)) return deletePage(c, pages, item!, formErrorsOf(outcome, one));
    if (outcome.kind === "deleted") setFlash(c, `Deleted ${one} “${name}”.`, { detail: copiesText(outcome) });
    else setFlash(c, `This ${one} has been deleted.`); // Probably a duplicate submission.
    return c.redirect(path, 303);
  });
  return routes;
}

/** Describes replication progress. Empty for a single server. */
function copiesText({ copies, members }: Replicated): string {
  if (members <= 1) return "";
  if (copies >= members) return `Replicated to all ${members} servers.`;
  return `Replicated to ${copies} of ${members} servers; the rest will sync when they are reachable.`;
}

/** Warns about a zone without servers, which is usually a typo. */
function emptyZoneText(site: Site, zones: readonly string[]): string {
  const known = [site.zone, ...site.node.status().members.map(({ metadata }) => metadata?.zone ?? "")].map(lineKey);
  const empty = zones.map((zone) => zone.replace("!", "")).find((zone) => !known.includes(lineKey(zone)));
  return empty === undefined ? "" : `Zone “${empty}” currently has no servers.`;
}

/**
 * Rejects input that would be too large to redisplay.
 *
 * @throws {FormTooLargeError} if its strings exceed `charactersMax` in total
 */
function refuseLongTexts(input: Input, charactersMax: number): void {
  const characters = Object.values(input).reduce<number>((sum, value) => sum + textOf(value).length, 0);
  if (characters > charactersMax) {
    throw new FormTooLargeError(`The form has more than ${charactersMax} characters`);
  }
}

/** Builds the notice for stored values that predate the validation rules. */
function storedBefore(one: string, errors: FormErrors["errors"]): FormErrors {
  const message = `This ${one} fails current validation. You can keep the invalid values and still edit other fields.`;
  return { status: 200, errors, message };
}

function deletedMeanwhile(one: string): FormErrors {
  const message = `Nothing was saved: this ${one} was deleted while you were editing. You can recreate it.`;
  return { status: 409, errors: {}, message };
}
