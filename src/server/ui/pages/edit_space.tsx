import type { Context } from "hono";
import type { FC } from "hono/jsx";
import { OPERATOR } from "../../../model/accounts/mod.ts";
import { conflictingFields, KINDS, type Template } from "../../../model/resources/mod.ts";
import { effectivePolicyOf, type Space } from "../../../model/spaces/mod.ts";
import { contested } from "../contested.ts";
import { setFlash } from "../flash.ts";
import { applyBase, encodeBase, type Input, readForm } from "../form_body.ts";
import { EgressFields, readEgress } from "../parts/egress_fields.tsx";
import { type Errors, ErrorSummary, SelectField, TextArea, TextField } from "../parts/fields.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import { RepositoryFields } from "../parts/space_setup.tsx";
import { distanceText } from "../parts/space_state.tsx";
import { type FormErrors, formErrorsOf } from "../form_errors.ts";
import type { SignedIn, Site } from "../site.ts";
import { spaceViewer } from "../space_view.ts";
import { itemsOf, textOf } from "../values.ts";
import { CustomFields, declaredFields, fieldValuesIn, SPACE_LABELS, usableTemplates } from "./new_space.tsx";

/** Renders the form that edits a space. Custom field changes apply when its container is next recreated. */
export function editSpacePage(c: Context<SignedIn>, site: Site, space: Space): Promise<Response> {
  const values = inputOf(site, space);
  return formPage(c, site, space, { values, base: encodeBase(values) });
}

/** Saves the changed fields, unless another user has changed the same fields. */
export async function saveSpace(c: Context<SignedIn>, site: Site, found: Space): Promise<Response> {
  const { service } = site.spaces;
  const form = await readForm(c);
  const { principal } = c.var;
  const space = service.get(principal, found.space_id) ?? found;
  const template_id = form.line("template_id");
  const template = templateOf(site, template_id);
  const fieldValues = fieldValuesIn(form);
  const values = {
    name: form.line("name"),
    description: form.line("description"),
    repo: form.line("repo"),
    branch: form.line("branch"),
    note: form.text("note"),
    shell: form.line("shell"),
    selected_node_id: form.line("selected_node_id"),
    template_id,
    ...form.has("egress_mode") && { egress: readEgress(form) },
    custom_fields: declaredFields(template, fieldValues),
  };
  const base = form.text("base");
  if (form.line("asked_for") !== template_id && (template?.custom_fields ?? []).length > 0) {
    const stored = service.customFieldsOf({ ...space, template_id }).map(({ name, value }) => [name, value]);
    const custom_fields = Object.entries({ ...Object.fromEntries(stored), ...fieldValues })
      .map(([name, value]) => ({ name, value }));
    const message = `Nothing is saved yet: “${template?.name}” has custom fields to fill in.`;
    const formErrors = { status: 200, errors: {}, message } as const;
    return await formPage(c, site, space, { values: { ...values, custom_fields }, base, formErrors });
  }
  const { changes, read } = applyBase(values, base);
  const now = inputOf(site, space);
  const names = conflictingFields({ changes, read, now, sets: new Set() });
  if (names.length > 0) return await formPage(c, site, space, contested({ names, sent: values, encoded: base, now }));
  const outcome = await service.update(principal, space.space_id, changes, { version: space.version });
  if (outcome.kind === "changed") return await saveSpace(c, site, space); // Retry after a concurrent write.
  if (outcome.kind !== "updated") {
    return await formPage(c, site, space, { values, base, formErrors: formErrorsOf(outcome, "space") });
  }
  setFlash(c, `Saved space “${values.name}”.`);
  return c.redirect(spaceViewer(site, principal)(service.get(principal, space.space_id) ?? space).path, 303);
}

function templateOf(site: Site, id: string): Template | undefined {
  return site.resources.templates.get(OPERATOR, id);
}

function inputOf(site: Site, space: Space): Input {
  const { name, description, repo, branch, note, shell, template_id, node_id: selected_node_id } = space;
  const custom_fields = site.spaces.service.customFieldsOf(space);
  return {
    name,
    description,
    repo,
    branch,
    note,
    shell,
    selected_node_id,
    template_id,
    custom_fields,
    egress: space.egress,
  };
}

async function formPage(
  c: Context<SignedIn>,
  site: Site,
  space: Space,
  { values, base, formErrors }: { values: Input; base: string; formErrors?: FormErrors },
): Promise<Response> {
  const { principal } = c.var;
  const { path } = spaceViewer(site, principal)(space);
  const template_id = textOf(values.template_id);
  const templates = await usableTemplates(site, principal);
  const errors = formErrors?.errors ?? {};
  const fieldValues = itemsOf(values.custom_fields).map(({ name, value }) => [textOf(name), textOf(value)]);
  const content = (
    <>
      <PageTitle title={`Edit ${space.name}`} up={{ label: space.name, path }} />
      <ErrorSummary message={formErrors?.message} errors={errors} labels={SPACE_LABELS} />
      <form method="post" class="card" action={`/spaces/${space.space_id}/edit`}>
        <input type="hidden" name="base" value={base} />
        <TextField name="name" label="Name" value={textOf(values.name)} required errors={errors} />
        <TextField
          name="description"
          label="Description"
          value={textOf(values.description)}
          errors={errors}
        />
        <SelectField
          name="shell"
          label="Shell"
          value={textOf(values.shell)}
          options={[
            { value: "", label: "Account default" },
            ...(KINDS.users.fields.preferred_shell.choices ?? []).map((name) => ({ value: name, label: name })),
          ]}
          errors={errors}
        />
        <Servers
          site={site}
          space={space}
          templateId={template_id}
          value={textOf(values.selected_node_id)}
          errors={errors}
        />
        <RepositoryFields repo={textOf(values.repo)} branch={textOf(values.branch)} errors={errors} />
        <TextArea name="note" label="Note" value={textOf(values.note)} errors={errors} />
        <input type="hidden" name="asked_for" value={template_id} />
        <Templates site={site} space={space} templates={templates} value={template_id} errors={errors} />
        <CustomFields
          template={templateOf(site, template_id)}
          fieldValues={Object.fromEntries(fieldValues)}
          errors={errors}
        />
        <EgressFields
          value={values.egress ?? space.egress}
          template={templateOf(site, template_id)?.egress}
          open={effectivePolicyOf(site.node, space) !== "open"}
          errors={errors}
        />
        <div class="row">
          <button class="button primary" type="submit">Save</button>
          <a class="button" href={path}>Cancel</a>
          <a class="button bad end" href={`/spaces/${space.space_id}/delete`}>Delete…</a>
        </div>
      </form>
    </>
  );
  return await page(c, site, { title: `Edit ${space.name}`, active: "/spaces", status: formErrors?.status }, content);
}

/** The template selector. */
const Templates: FC<
  { site: Site; space: Space; templates: readonly Template[]; value: string; errors: Errors }
> = ({ site, space, templates, value, errors }) => {
  const others = templates.filter(({ id }) => id !== space.template_id);
  if (others.length === 0) return <input type="hidden" name="template_id" value={space.template_id} />;
  const present = templateOf(site, space.template_id)?.name ?? "deleted template";
  return (
    <SelectField
      name="template_id"
      label="Template"
      value={value}
      options={[
        { value: space.template_id, label: `${present} (current)` },
        ...others.map(({ id, name }) => ({ value: id, label: name })),
      ]}
      hint="A new template recreates the container at the next start. Files outside volumes are lost."
      errors={errors}
    />
  );
};

/** The server selector. */
const Servers: FC<{ site: Site; space: Space; templateId: string; value: string; errors: Errors }> = (
  { site, space, templateId, value, errors },
) => {
  const hosts = site.spaces.service.hostsFor(OPERATOR, templateId);
  const others = hosts.filter(({ node_id }) => node_id !== space.node_id);
  const { server } = spaceViewer(site, OPERATOR)(space);
  if (others.length === 0) return <input type="hidden" name="selected_node_id" value={space.node_id} />;
  return (
    <SelectField
      name="selected_node_id"
      label="Server"
      value={value}
      options={[
        { value: space.node_id, label: `${server.zone}, on ${server.name} (current)` },
        ...others.map((host) => ({
          value: host.node_id,
          label: `${host.zone}, on ${host.hostname} (${distanceText(host)})`,
        })),
      ]}
      hint="The space starts with empty volumes on another server. To keep its files, use Move instead."
      errors={errors}
    />
  );
};
