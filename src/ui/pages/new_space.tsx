import type { Context } from "hono";
import type { FC } from "hono/jsx";
import type { Principal } from "../../accounts/mod.ts";
import type { Template } from "../../resources/mod.ts";
import { type Host, placementAdvice } from "../../spaces/mod.ts";
import { setFlash } from "../flash.ts";
import { type FormBody, readForm } from "../form_body.ts";
import { type Errors, ErrorSummary, labelOf, RequestKey, TextField } from "../parts/fields.tsx";
import { Icon } from "../parts/icon.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import { notFoundPage } from "./not_found.tsx";
import { LiveNews } from "../parts/live.tsx";
import { Glyph } from "../parts/space_row.tsx";
import { distanceText, signalOf } from "../parts/space_state.tsx";
import { type Complaint, complaintOf, complaintText } from "../refusal.ts";
import type { SignedIn, Site } from "../site.ts";
import { spaceViewer } from "../space_view.ts";

/** Names of the fields in the summary of errors. */
export const SPACE_LABELS: Readonly<Record<string, string>> = {
  name: "Name",
  description: "What it is for",
  template_id: "Template",
  zone: "Zone",
  selected_node_id: "Server",
  user_id: "Your account",
  custom_fields: "What the template asks for",
};

/** It was deleted or made inactive while somebody filled in the form. */
const TEMPLATE_GONE: Complaint = {
  status: 409,
  errors: { template_id: "is not offered any more: choose another one" },
};

/** What somebody has filled in so far. */
interface Wish {
  readonly name: string;
  /** The name that the page suggested: it follows the template for as long as nobody changes it. */
  readonly suggested: string;
  readonly description: string;
  readonly templateId: string;
  readonly zone: string;
  /** What templates ask for, by name: also what another one asked before this was chosen. */
  readonly answers: Readonly<Record<string, string>>;
}

/** The page `/spaces/create`. `?template=` chooses one. */
export async function newSpacePage(c: Context<SignedIn>, site: Site): Promise<Response> {
  const templateId = c.req.query("template") ?? "";
  return await formPage(c, site, { name: "", suggested: "", description: "", templateId, zone: "", answers: {} });
}

/** Makes the space and starts it, or shows what the form asks for after another template was chosen. */
export async function createSpace(c: Context<SignedIn>, site: Site): Promise<Response> {
  const { service } = site.spaces;
  const form = await readForm(c);
  const { principal } = c.var;
  const template = (await usableTemplates(site, principal)).find(({ id }) => id === form.line("template_id"));
  const wish = wishOf(form, template);
  const asksMore = form.line("asked_for") !== wish.templateId && (template?.custom_fields ?? []).length > 0;
  if (form.text("intent") === "choose" || asksMore) return await formPage(c, site, wish);
  if (template === undefined) return await formPage(c, site, wish, TEMPLATE_GONE);
  const input = {
    name: wish.name,
    description: wish.description,
    template_id: wish.templateId,
    zone: wish.zone === "" ? undefined : wish.zone,
    custom_fields: answersTo(template, wish.answers),
  };
  const outcome = await service.create(principal, input, { key: form.text("request") });
  if (outcome.kind !== "created") return await formPage(c, site, wish, complaintOf(outcome, "space"));
  const started = await service.act(principal, outcome.id, "start");
  const space = service.get(principal, outcome.id);
  // Two clicks: the first one has started it.
  if (started.kind === "updated" || started.kind === "wrong_state") setFlash(c, `Created space “${wish.name}”.`);
  else {
    setFlash(c, `Created space “${wish.name}”, and did not start it. ${complaintText(started, "space")}`, {
      problem: true,
    });
  }
  return c.redirect(space === undefined ? "/spaces" : spaceViewer(site, principal)(space).path, 303);
}

function wishOf(form: FormBody, template: Template | undefined): Wish {
  return {
    name: form.line("name"),
    suggested: form.line("suggested"),
    description: form.line("description"),
    templateId: template?.id ?? "",
    zone: form.line("zone"),
    answers: answersIn(form),
  };
}

/** What was answered to templates' questions, by their names. */
export function answersIn(form: FormBody): Record<string, string> {
  return form.textsBehind("field_");
}

/** Those of the answers that a template asks for. */
export function answersTo(template: Template | undefined, answers: Readonly<Record<string, string>>) {
  return (template?.custom_fields ?? []).map(({ name }) => ({ name, value: answers[name] ?? "" }));
}

/** Of which somebody can make a space. */
export async function usableTemplates(site: Site, principal: Principal): Promise<Template[]> {
  return (await site.resources.templates.list(principal)).filter(({ active }) => active);
}

async function formPage(c: Context<SignedIn>, site: Site, wish: Wish, complaint?: Complaint): Promise<Response> {
  const { principal } = c.var;
  const templates = await usableTemplates(site, principal);
  const template = templates.find(({ id }) => id === wish.templateId) ?? templates[0];
  if (template === undefined) {
    if (c.req.method === "POST") return await notFoundPage(c, site, "There is no template for you any more.");
    return c.redirect("/spaces", 303); // Which says why there is nothing to make one of.
  }
  const errors = complaint?.errors ?? {};
  const hosts = site.spaces.service.hostsFor(principal, template.id);
  const host = hosts.find(({ zone }) => zone === wish.zone) ?? hosts.find(({ zone }) => zone === site.zone) ?? hosts[0];
  const suggested = suggestedName(template.name, site.spaces.service.list(principal, principal.userId));
  const name = wish.name === wish.suggested ? suggested : wish.name;
  const content = (
    <>
      <PageTitle title="New space" up={{ label: "Spaces", path: "/spaces" }}>
        <LiveNews />
      </PageTitle>
      <ErrorSummary message={complaint?.message} errors={errors} labels={SPACE_LABELS} />
      <form method="post" action="/spaces/create" class="split" data-choose="">
        <RequestKey />
        <input type="hidden" name="suggested" value={suggested} />
        <input type="hidden" name="asked_for" value={template.id} />
        <div class="stack">
          <Templates templates={templates} chosen={template} />
          <div class="fields">
            <TextField
              name="name"
              label="Name"
              value={name}
              required
              autocomplete="off"
              errors={errors}
              hint="Letters, digits and hyphens."
            />
            <TextField
              name="description"
              label="What it is for"
              value={wish.description}
              errors={errors}
            />
          </div>
          <Zones template={template} hosts={hosts} chosen={host} hereId={site.node.status().nodeId} />
          <Questions template={template} answers={wish.answers} errors={errors} />
        </div>
        <Summary site={site} principal={principal} template={template} host={host} />
      </form>
    </>
  );
  return await page(
    c,
    site,
    { title: "New space", active: "/spaces", status: complaint?.status, scripts: ["live.js"] },
    content,
  );
}

/** A name that is free, from that of the template: "node-js", then "node-js-2". */
export function suggestedName(template: string, spaces: ReadonlyArray<{ readonly name: string }>): string {
  const words = template.toLowerCase().replace(/[^a-z\d]+/g, "-").replace(/^[^a-z]+|-+$/g, "").slice(0, 32);
  const begin = words.length < 2 ? "space" : words.replace(/-+$/, "");
  const taken = new Set(spaces.map(({ name }) => name.toLowerCase()));
  let name = begin;
  for (let count = 2; taken.has(name); count++) name = `${begin}-${count}`;
  return name;
}

const Templates: FC<{ templates: readonly Template[]; chosen: Template }> = ({ templates, chosen }) => (
  <fieldset id="template_id">
    <legend>Template</legend>
    <div class="picks">
      {templates.map(({ id, name, description }) => (
        <label class="pick">
          <Glyph name={name} id={id} />
          <span class="grow">
            <strong>{name}</strong>
            <small>{description}</small>
          </span>
          <input type="radio" name="template_id" value={id} checked={id === chosen.id} />
        </label>
      ))}
    </div>
    {templates.length === 1 ? null : (
      <noscript>
        <button class="button" type="submit" name="intent" value="choose" formnovalidate>
          Show what this template asks for
        </button>
      </noscript>
    )}
  </fieldset>
);

const Zones: FC<{ template: Template; hosts: readonly Host[]; chosen: Host | undefined; hereId: string }> = (
  { template, hosts, chosen, hereId },
) => {
  const zones = [...Map.groupBy(hosts, ({ zone }) => zone).values()].map(([first]) => first);
  if (chosen === undefined) {
    return (
      <p class="notice warn">
        <strong>No server can run this template now.</strong> {placementAdvice(template)}
      </p>
    );
  }
  if (zones.length === 1) return null;
  return (
    <fieldset id="zone">
      <legend>Zone</legend>
      <div class="picks">
        {zones.map((host, at) => (
          <label class="pick">
            <input type="radio" name="zone" value={host.zone} checked={host.zone === chosen.zone} />
            <span class="grow">
              <strong>{host.zone}</strong> {at === 0 ? <span class="tag own">nearest</span> : null}
            </span>
            <span class="quiet number">
              <Icon name={signalOf(host)} /> {distanceText({ ...host, isHere: host.node_id === hereId })}
            </span>
          </label>
        ))}
      </div>
    </fieldset>
  );
};

/** What a template asks of those who make a space of it. */
export const Questions: FC<
  { template: Template | undefined; answers: Readonly<Record<string, string>>; errors: Errors }
> = ({ template, answers, errors }) => {
  const asked = template?.custom_fields ?? [];
  const others = Object.entries(answers).filter(([name]) => !asked.some((field) => field.name === name));
  return (
    <>
      {asked.length === 0 ? null : (
        <fieldset id="custom_fields">
          <legend>{`For ${template?.name}`}</legend>
          <div class="fields">
            {asked.map(({ name, description }) => (
              <TextField
                name={`field_${name}`}
                label={labelOf(name)}
                value={answers[name] ?? ""}
                hint={description === "" ? undefined : description}
                autocomplete="off"
                errors={errors}
              />
            ))}
          </div>
        </fieldset>
      )}
      {/* Who chose this template by mistake finds them again. */}
      {others.map(([name, value]) => <input type="hidden" name={`field_${name}`} value={value} />)}
    </>
  );
};

const Summary: FC<{ site: Site; principal: Principal; template: Template; host: Host | undefined }> = (
  { site, principal, template, host },
) => {
  const { limits, used } = site.spaces.service.quotaOf(principal.userId);
  const isHere = host?.node_id === site.node.status().nodeId;
  return (
    <aside class="card sticky" aria-label="What you get">
      {/* Without scripts, another choice may have been made since. */}
      <dl class="facts scripted">
        <dt>Template</dt>
        <dd>{template.name}</dd>
        {host === undefined ? null : (
          <>
            <dt>Runs in</dt>
            <dd>{`${host.zone}, on ${host.hostname}`}</dd>
            {isHere ? null : (
              <>
                <dt>Round trip</dt>
                <dd>{distanceText(host)}</dd>
              </>
            )}
          </>
        )}
      </dl>
      {limits.max_spaces === 0 ? null : (
        <div>
          <svg class="bar" aria-hidden="true">
            <rect width={`${Math.min(100, 100 * (used.spaces + 1) / limits.max_spaces)}%`} />
          </svg>
          <small>{`${used.spaces} of ${limits.max_spaces} spaces in use`}</small>
        </div>
      )}
      <button class="button primary" type="submit">Create and start</button>
    </aside>
  );
};
