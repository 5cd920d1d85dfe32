import type { Context } from "hono";
import type { FC } from "hono/jsx";
import { OPERATOR, type Principal } from "../../../model/accounts/mod.ts";
import { repositoryName, type Template } from "../../../model/resources/mod.ts";
import { placementAdvice, probeOrigins, type ZoneChoice, zoneChoices } from "../../../model/spaces/mod.ts";
import { setFlash } from "../flash.ts";
import { type FormBody, readForm } from "../form_body.ts";
import { EgressFields, readEgress } from "../parts/egress_fields.tsx";
import { CheckField, type Errors, ErrorSummary, labelOf, RequestKey, TextField } from "../parts/fields.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import { notFoundPage } from "./not_found.tsx";
import { LiveNews } from "../parts/live.tsx";
import { RepositoryFields } from "../parts/space_setup.tsx";
import { Glyph } from "../parts/space_row.tsx";
import { distanceText } from "../parts/space_state.tsx";
import { type FormErrors, formErrorsOf, rejectionText } from "../form_errors.ts";
import { allowConnections } from "../security_headers.ts";
import type { SignedIn, Site } from "../site.ts";
import { spaceViewer } from "../space_view.ts";
import { declaresDevContainer } from "../../../model/templates/mod.ts";

const TRUST_LABEL = "I trust this repository";

/** Names of the fields in the summary of errors. */
export const SPACE_LABELS: Readonly<Record<string, string>> = {
  name: "Name",
  description: "Description",
  template_id: "Template",
  repo: "Repository",
  branch: "Branch",
  trusted: TRUST_LABEL,
  zone: "Zone",
  selected_node_id: "Server",
  user_id: "Your account",
  custom_fields: "Custom fields",
  egress: "Outbound access",
};

/** The template was deleted or deactivated while the form was open. */
const TEMPLATE_GONE: FormErrors = {
  status: 409,
  errors: { template_id: "is no longer available: choose another one" },
};

/** A link can fill in any repository, and a dev container runs its code without a further step. */
const UNTRUSTED: FormErrors = { status: 422, errors: { trusted: "must be checked to run its code" } };

/** The form's current values. */
interface Draft {
  readonly name: string;
  /** The suggested name, which follows the template until the user edits it. */
  readonly suggested: string;
  readonly description: string;
  readonly repo: string;
  readonly branch: string;
  readonly isTrusted?: boolean;
  readonly skipsPrebuild?: boolean;
  readonly egress?: string | string[];
  readonly templateId: string;
  readonly zone: string;
  /** Custom field values by name, including those of previously selected templates. */
  readonly fieldValues: Readonly<Record<string, string>>;
}

/** Renders `/spaces/create`. Query parameters pre-fill the form. */
export async function newSpacePage(c: Context<SignedIn>, site: Site): Promise<Response> {
  const query = c.req.query(),
    { template: requested, name = "", description = "", zone = "", repo = "", branch = "" } = query;
  const template = (await usableTemplates(site, c.var.principal))
    .find(({ id, name }) => id === requested || name.toLowerCase() === requested?.toLowerCase());
  const fieldValues = Object.fromEntries(
    Object.entries(query).filter(([key]) => key.startsWith("field_")).map((
      [key, value],
    ) => [key.slice("field_".length), value]),
  );
  const draft = { name, suggested: "", description, templateId: template?.id ?? "", zone, repo, branch, fieldValues };
  const unavailable = {
    status: 200,
    errors: {},
    message: "The link's template is not available to you. Choose another one.",
  } as const;
  return await formPage(c, site, draft, requested && template === undefined ? unavailable : undefined);
}

/** Creates and starts the space, or renders the form again with a newly selected template's fields. */
export async function createSpace(c: Context<SignedIn>, site: Site): Promise<Response> {
  const { service } = site.spaces;
  const form = await readForm(c);
  const { principal } = c.var;
  const template = (await usableTemplates(site, principal)).find(({ id }) => id === form.line("template_id"));
  const draft = draftOf(form, template);
  const hasUnseenFields = form.line("asked_for") !== draft.templateId && (template?.custom_fields ?? []).length > 0;
  if (form.text("intent") === "choose" || hasUnseenFields) return await formPage(c, site, draft);
  if (template === undefined) return await formPage(c, site, draft, TEMPLATE_GONE);
  if (draft.repo !== "" && runsRepositoryCode(site, template) && !draft.isTrusted) {
    return await formPage(c, site, draft, UNTRUSTED);
  }
  const input = {
    name: draft.name,
    description: draft.description,
    repo: draft.repo,
    branch: draft.branch,
    no_prebuild: draft.skipsPrebuild,
    egress: draft.egress,
    template_id: draft.templateId,
    zone: draft.zone === "" ? undefined : draft.zone,
    custom_fields: declaredFields(template, draft.fieldValues),
  };
  const outcome = await service.create(principal, input, { key: form.text("request") });
  if (outcome.kind !== "created") return await formPage(c, site, draft, formErrorsOf(outcome, "space"));
  const started = await service.act(principal, outcome.id, "start");
  const space = service.get(principal, outcome.id);
  // After a double click, the first request has started it.
  if (started.kind === "updated" || started.kind === "wrong_state") setFlash(c, `Created space “${draft.name}”.`);
  else {
    setFlash(c, `Created space “${draft.name}”, but could not start it. ${rejectionText(started, "space")}`, {
      problem: true,
    });
  }
  return c.redirect(space === undefined ? "/spaces" : spaceViewer(site, principal)(space).path, 303);
}

/** Reads the job as the operator, because it is hidden from users who cannot manage templates. */
function runsRepositoryCode({ resources }: Site, { id }: Template): boolean {
  return declaresDevContainer(resources.templates.get(OPERATOR, id)?.job ?? "");
}

/** Reads the list as the operator, because it is hidden from users who cannot manage templates. */
function hasPrebuilds({ resources }: Site, { id }: Template): boolean {
  return (resources.templates.get(OPERATOR, id)?.prebuilds.length ?? 0) > 0;
}

function draftOf(form: FormBody, template: Template | undefined): Draft {
  return {
    name: form.line("name"),
    suggested: form.line("suggested"),
    description: form.line("description"),
    templateId: template?.id ?? "",
    repo: form.line("repo"),
    branch: form.line("branch"),
    isTrusted: form.flag("trusted"),
    skipsPrebuild: form.flag("no_prebuild"),
    egress: readEgress(form),
    zone: form.line("zone"),
    fieldValues: fieldValuesIn(form),
  };
}

/** Reads a form's custom field values by name. */
export function fieldValuesIn(form: FormBody): Record<string, string> {
  return form.textsBehind("field_");
}

/** Returns the values of the custom fields that a template declares. */
export function declaredFields(template: Template | undefined, fieldValues: Readonly<Record<string, string>>) {
  return (template?.custom_fields ?? []).map(({ name }) => ({ name, value: fieldValues[name] ?? "" }));
}

/** Lists the templates that a user can create spaces from. */
export async function usableTemplates(site: Site, principal: Principal): Promise<Template[]> {
  return (await site.resources.templates.list(principal)).filter(({ active }) => active);
}

async function formPage(c: Context<SignedIn>, site: Site, draft: Draft, formErrors?: FormErrors): Promise<Response> {
  const { principal } = c.var;
  const templates = await usableTemplates(site, principal);
  const template = templates.find(({ id }) => id === draft.templateId) ?? templates[0];
  if (template === undefined) {
    if (c.req.method === "POST") return await notFoundPage(c, site, "No template is available to you.");
    return c.redirect("/spaces", 303); // That page explains why there is no template.
  }
  const errors = formErrors?.errors ?? {};
  const zones = zoneChoices(site, site.spaces.service.hostsFor(principal, template.id));
  const zone = (zones.find(({ zone }) => zone === draft.zone) ?? zones.find(({ isDefault }) => isDefault))?.zone;
  // Choosing another template updates the form in place, so the policy covers every server's zone.
  allowConnections(c, [...probeOrigins(site).values()].map((origin) => `${origin}/healthz`));
  const suggested = suggestedName(
    draft.repo === "" ? template.name : repositoryName(draft.repo),
    site.spaces.service.list(principal, principal.userId),
  );
  const name = draft.name === draft.suggested ? suggested : draft.name;
  const content = (
    <>
      <PageTitle title="New space" up={{ label: "Spaces", path: "/spaces" }}>
        <LiveNews />
      </PageTitle>
      <ErrorSummary message={formErrors?.message} errors={errors} labels={SPACE_LABELS} />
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
              label="Description"
              value={draft.description}
              errors={errors}
            />
          </div>
          <RepositoryFields repo={draft.repo} branch={draft.branch} errors={errors} />
          {hasPrebuilds(site, template) && (
            <CheckField
              name="no_prebuild"
              label="Do not use a prebuild"
              checked={draft.skipsPrebuild ?? false}
              errors={errors}
              hint="Runs the whole setup, which is slower. Choose it for a branch that is older than the prebuilt data."
            />
          )}
          {runsRepositoryCode(site, template) && (
            <CheckField
              name="trusted"
              label={TRUST_LABEL}
              checked={draft.isTrusted ?? false}
              errors={errors}
              hint="The space runs code from the repository, which can read your Git key and Git credentials."
            />
          )}
          <Zones
            advice={placementAdvice(site.node, template)}
            zones={zones}
            selected={zone}
            isChosen={zone === draft.zone}
          />
          <CustomFields template={template} fieldValues={draft.fieldValues} errors={errors} />
          <EgressFields value={draft.egress} template={template.egress} errors={errors} />
        </div>
        <Summary site={site} principal={principal} template={template} zone={zone} />
      </form>
    </>
  );
  return await page(
    c,
    site,
    { title: "New space", active: "/spaces", status: formErrors?.status, scripts: ["live.js", "nearest_zone.js"] },
    content,
  );
}

/** Derives an unused name from the template's: "node-js", then "node-js-2". */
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
          Show this template's fields
        </button>
      </noscript>
    )}
  </fieldset>
);

/** The zone selector. It shows latencies from this server until `nearest_zone.js` has measured the user's own. */
const Zones: FC<{ advice: string; zones: readonly ZoneChoice[]; selected: string | undefined; isChosen: boolean }> = (
  { advice, zones, selected, isChosen },
) => {
  if (zones.length === 0) {
    return (
      <p class="notice warn">
        <strong>No server can run this template now.</strong> {advice}
      </p>
    );
  }
  if (zones.length === 1) return null;
  return (
    <fieldset id="zone" data-zone-chosen={isChosen ? "" : undefined}>
      <legend>Zone</legend>
      <div class="picks">
        {zones.map(({ zone, url, roundTripMs, isDefault }) => (
          <label class="pick" id={`zone-${encodeURIComponent(zone)}`}>
            <input
              type="radio"
              name="zone"
              value={zone}
              checked={zone === selected}
              data-url={url}
              data-ms={roundTripMs}
              data-default={isDefault ? "" : undefined}
            />
            <span class="grow">
              <strong>{zone}</strong>{" "}
              <span data-nearest="" hidden={!isDefault}>
                <span class="tag own">nearest</span>
              </span>
            </span>
            <span class="quiet number" data-latency="">{distanceText({ roundTripMs })}</span>
          </label>
        ))}
      </div>
    </fieldset>
  );
};

/** The inputs for a template's custom fields. */
export const CustomFields: FC<
  { template: Template | undefined; fieldValues: Readonly<Record<string, string>>; errors: Errors }
> = ({ template, fieldValues, errors }) => {
  const declared = template?.custom_fields ?? [];
  const others = Object.entries(fieldValues).filter(([name]) => !declared.some((field) => field.name === name));
  return (
    <>
      {declared.length === 0 ? null : (
        <fieldset id="custom_fields">
          <legend>{`For ${template?.name}`}</legend>
          <div class="fields">
            {declared.map(({ name, description }) => (
              <TextField
                name={`field_${name}`}
                label={labelOf(name)}
                value={fieldValues[name] ?? ""}
                hint={description === "" ? undefined : description}
                autocomplete="off"
                errors={errors}
              />
            ))}
          </div>
        </fieldset>
      )}
      {/* Kept in case the user switches back to the previous template. */}
      {others.map(([name, value]) => <input type="hidden" name={`field_${name}`} value={value} />)}
    </>
  );
};

const Summary: FC<{ site: Site; principal: Principal; template: Template; zone: string | undefined }> = (
  { site, principal, template, zone },
) => {
  const { limits, used } = site.spaces.service.quotaOf(principal.userId);
  return (
    <aside class="card sticky" aria-label="Summary">
      {/* Without scripts, another choice may have been made since. */}
      <dl class="facts scripted">
        <dt>Template</dt>
        <dd>{template.name}</dd>
        {zone !== undefined && <dt>Zone</dt>}
        {zone !== undefined && <dd id="chosen-zone">{zone}</dd>}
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
