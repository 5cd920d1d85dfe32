import type { FC } from "hono/jsx";
import { Permission, type Principal } from "../../../model/accounts/mod.ts";
import { deletionBlocker, isLegacyOversizedText, type Template } from "../../../model/resources/mod.ts";
import { type TemplateUsage, templateUsage } from "../../../model/spaces/mod.ts";
import { issuesByField } from "../../../model/templates/mod.ts";
import type { Input } from "../form_body.ts";
import { NameCell, namesOf } from "../general_columns.tsx";
import type { Column } from "../listing.ts";
import { usesSpaces } from "../menu.ts";
import type { PageOverrides } from "../page_overrides.ts";
import { Moment } from "../parts/moment.tsx";
import { State } from "../parts/state.tsx";
import { Tags } from "../parts/table.tsx";
import { ZoneTags } from "../parts/zones.tsx";
import { asSentence } from "../form_errors.ts";
import type { Site } from "../site.ts";
import { textOf } from "../values.ts";
import { RemainingStarters, StarterTemplates } from "./starter_templates.tsx";
import { readTemplate, SUGGESTED, TemplateForm, templateInput } from "./template_form.tsx";
import { PrebuildsCard } from "./template_prebuilds.tsx";
import { cellOf, ROW_LABELS } from "./template_rows.tsx";

/** Overrides for `/templates`. */
export function templatePages(site: Site): PageOverrides<Template> {
  const { templateFiles } = site.resources;
  return {
    columns: columnsOf,
    rowActions: (template, principal) => <CreateSpaceLink template={template} principal={principal} />,
    noneForVisitors: "No templates are available to your groups in this zone.",
    labels: ROW_LABELS,
    fieldOf: cellOf,
    suggested: SUGGESTED,
    inputOf: templateInput,
    read: readTemplate,
    form: (view) => <TemplateForm view={view} />,
    notice: (template, principal) => (
      <>
        <div class="row">
          <Reach usage={templateUsage(site.node).get(template.id)} />
          <CreateSpaceLink template={template} principal={principal} />
        </div>
        <PrebuildsCard site={site} principal={principal} template={template} />
      </>
    ),
    keepReason({ id }) {
      const spaces = templateUsage(site.node).get(id)?.usage ?? 0;
      return spaces === 0 ? undefined : asSentence(deletionBlocker(spaces));
    },
    begin: () => <StarterTemplates />,
    footer: () => <RemainingStarters site={site} />,
    check: async (principal, input, changed) =>
      issuesByField((await templateFiles.validate(principal, withoutOldTexts(input, changed))).errors),
    warnings: (principal, input) => templateFiles.warnings(principal, input),
  };
}

const CreateSpaceLink: FC<{ template: Template; principal: Principal }> = ({ template, principal }) =>
  template.active && usesSpaces(principal)
    ? (
      <a
        class="button"
        href={`/spaces/create?template=${template.id}`}
        aria-label={`Create space from ${template.name}`}
      >
        Create space
      </a>
    )
    : null;

/** Excludes unchanged values that predate the size limit from validation. */
function withoutOldTexts(input: Input, changed: Input): Input {
  const isOld = (name: string) => !(name in changed) && isLegacyOversizedText(textOf(input[name]));
  return Object.fromEntries(Object.entries(input).filter(([name]) => !isOld(name)));
}

function columnsOf(site: Site, principal: Principal): Column<Template>[] {
  const groupsOf = ({ groups }: Template) => namesOf(site, "group", groups);
  const nowMs = site.clock.wallMs();
  const usage = templateUsage(site.node);
  const mayEdit = principal.can(Permission.ManageTemplates);
  return [
    {
      key: "name",
      label: "Name",
      value: (template) => template.name,
      cell: (template) => (
        <>
          <NameCell site={site} collection={site.resources.templates} item={template} principal={principal} />
          {template.description === "" ? null : <div class="small quiet">{template.description}</div>}
        </>
      ),
    },
    ...(mayEdit
      ? [{
        key: "spaces",
        label: "Spaces",
        value: ({ id }: Template) => usage.get(id)?.usage ?? 0,
        cell: ({ id }: Template) => usageText(usage.get(id)),
      }]
      : []),
    { key: "platform", label: "Platform", value: (template) => template.platform },
    {
      key: "state",
      label: "State",
      value: stateOf,
      cell: (template) => <State kind={template.active ? "good" : "off"} label={stateOf(template)} />,
    },
    {
      key: "zones",
      label: "Zones",
      value: (template) => template.zones.join(" "),
      cell: (template) => <ZoneTags zones={template.zones} />,
    },
    {
      key: "groups",
      label: "Groups",
      value: (template) => groupsOf(template).join(" "),
      cell: (template) => <Tags words={groupsOf(template)} none="all users" />,
    },
    {
      key: "updated",
      label: "Changed",
      value: (template) => template.updated_at,
      cell: (template) => <Moment atMs={Date.parse(template.updated_at)} nowMs={nowMs} />,
    },
  ];
}

function usageText({ usage, deployed }: TemplateUsage = { usage: 0, deployed: 0 }): string {
  if (usage === 0) return "none";
  return deployed === 0 ? String(usage) : usage === deployed ? `${usage} running` : `${usage}, ${deployed} running`;
}

/** Explains which spaces a template change affects, and when. */
const Reach: FC<{ usage: TemplateUsage | undefined }> = ({ usage }) =>
  usage === undefined ? null : (
    <p class="quiet grow">
      {`${usage.usage === 1 ? "One space is" : `${usage.usage} spaces are`} using this template, ${usage.deployed} ` +
        "running. "}Changes to the job, volumes or custom fields apply when a space is recreated; its owner sees “Update
      available”. A template cannot be deleted while it is in use.
    </p>
  );

function stateOf(template: Template): string {
  return template.active ? "Active" : "Inactive";
}
