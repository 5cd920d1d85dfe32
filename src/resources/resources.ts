import { ClusterSecret } from "../accounts/mod.ts";
import type { Logger } from "../base/mod.ts";
import { type JobValues, renderJob, renderNomadJob, YamlReader } from "../templates/mod.ts";
import { Collection } from "./collection.ts";
import { watchConflicts } from "./conflict_watch.ts";
import { Creations } from "./creations.ts";
import type { Kind } from "./definition.ts";
import { GitKeys } from "./git_keys.ts";
import { group } from "./kinds/group.ts";
import { role } from "./kinds/role.ts";
import { type Template, template } from "./kinds/template.ts";
import { token } from "./kinds/token.ts";
import { user } from "./kinds/user.ts";
import { variable } from "./kinds/variable.ts";
import type { ResourceParts } from "./parts.ts";
import { TemplateFiles } from "./template_files.ts";
import { variableValues } from "./variable_values.ts";

/** All resource kinds, in menu order. */
export const KINDS = {
  templates: template,
  variables: variable,
  users: user,
  groups: group,
  roles: role,
  tokens: token,
} as const satisfies Readonly<Record<string, Kind>>;

/** The plural name of a resource kind. */
export type KindName = keyof typeof KINDS;

/** Creates all collections and starts watching for name conflicts. */
export function createResources(given: Omit<ResourceParts, "yaml" | "creations"> & { readonly log: Logger }) {
  const creations = new Creations({ node: given.node, secret: new ClusterSecret(given) });
  const parts: ResourceParts = { ...given, creations, yaml: new YamlReader(given.clock) };
  const collections = {
    templates: Collection.of(template, parts),
    variables: Collection.of(variable, parts),
    users: Collection.of(user, parts),
    groups: Collection.of(group, parts),
    roles: Collection.of(role, parts),
    tokens: Collection.of(token, parts),
  } satisfies Readonly<Record<KindName, Collection>>;
  const variables = () => variableValues({ ...parts, sealer: parts.accounts.sealer });
  const all = Object.values<Collection>(collections);
  const stopWatching = watchConflicts({ ...given, kinds: all.map(({ kind }) => kind) });
  return {
    ...collections,
    /** All collections, for generic code. */
    all,
    /** Idempotent creation for records of other modules. */
    creations,
    /** Returns this server's effective variable values by name, including protected ones. */
    variableValues: variables,
    /** Renders a template's job and volumes, or returns the errors. */
    renderJob: (template: Pick<Template, "job" | "volumes">, values: JobValues) =>
      renderJob(template, values, parts.yaml),
    /** Renders a template whose job is Nomad HCL. */
    renderNomadJob: (template: Pick<Template, "job" | "volumes">, values: JobValues) =>
      renderNomadJob(template, values, parts.yaml),
    gitKeys: new GitKeys(parts),
    templateFiles: new TemplateFiles({
      ...collections,
      yaml: parts.yaml,
      drivers: () => parts.node.status().members.flatMap(({ metadata }) => metadata?.services?.drivers ?? []),
      variables,
    }),
    close(): void {
      stopWatching();
      for (const collection of all) collection.close();
    },
  };
}

/** The collections and services of the resources module. */
export type Resources = ReturnType<typeof createResources>;
