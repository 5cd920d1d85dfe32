import { ClusterSecret, OPERATOR, type Principal } from "../accounts/mod.ts";
import type { Logger } from "../../base/mod.ts";
import { type JobValues, renderJob, renderNomadJob, validateSpecification, YamlReader } from "../templates/mod.ts";
import { Collection } from "./collection.ts";
import { watchConflicts } from "./conflict_watch.ts";
import { IdempotentCreator } from "./idempotent_creator.ts";
import type { Kind } from "./definition.ts";
import { GitKeys } from "./git_keys.ts";
import { LostEdits } from "./lost_edits.ts";
import { group } from "./kinds/group.ts";
import { role } from "./kinds/role.ts";
import { type Template, template } from "./kinds/template.ts";
import { token } from "./kinds/token.ts";
import { user } from "./kinds/user.ts";
import { variable } from "./kinds/variable.ts";
import type { ResourceDeps } from "./deps.ts";
import { TemplateFiles } from "./template_files.ts";
import { variableValues } from "./variable_values.ts";
import { GitCredentials } from "./git_credentials.ts";
import { PersonalSecrets } from "./personal_secrets.ts";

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
export function createResources(
  given: Omit<ResourceDeps, "yaml" | "creations" | "lostEdits"> & { readonly log: Logger },
) {
  const creations = new IdempotentCreator({ node: given.node, secret: new ClusterSecret(given) });
  const lostEdits = new LostEdits(given.node);
  const deps: ResourceDeps = { ...given, creations, lostEdits, yaml: new YamlReader(given.clock) };
  const collections = {
    templates: Collection.of(template, deps),
    variables: Collection.of(variable, deps),
    users: Collection.of(user, deps),
    groups: Collection.of(group, deps),
    roles: Collection.of(role, deps),
    tokens: Collection.of(token, deps),
  } satisfies Readonly<Record<KindName, Collection>>;
  const variables = () => variableValues({ ...deps, sealer: deps.accounts.sealer });
  const all = Object.values<Collection>(collections);
  const stopWatching = watchConflicts({ ...given, kinds: all.map(({ kind }) => kind) });
  const { node, clock, entropy, accounts, log } = given;
  const findTemplate = (principal: Principal, name: string) => collections.templates.get(principal, name)?.id;
  const personalSecrets = new PersonalSecrets({ node, clock, entropy, accounts, log, findTemplate });
  return {
    ...collections,
    /** All collections, for generic code. */
    all,
    /** Idempotent creation for records of other modules. */
    creations,
    lostEdits,
    /** Returns this server's effective variable values by name, including protected ones. */
    variableValues: variables,
    /** Renders a template's job and volumes, or returns the errors. */
    renderJob: (template: Pick<Template, "job" | "volumes">, values: JobValues) =>
      renderJob(template, values, deps.yaml),
    /** Renders a template whose job is Nomad HCL. */
    renderNomadJob: (template: Pick<Template, "job" | "volumes">, values: JobValues) =>
      renderNomadJob(template, values, deps.yaml),
    /** Names the settings in an open template's job that rule out a restriction, or returns "" if there are none. */
    async egressConflict(templateId: string): Promise<string> {
      const template = collections.templates.get(OPERATOR, templateId);
      if (template === undefined) return "";
      const errorsWith = async (egress: string) =>
        (await validateSpecification({ ...template, egress }, { yaml: deps.yaml, userId: OPERATOR.userId })).errors
          .map(({ message }) => message);
      // Other errors may quote the job, which the space's owner is not allowed to read.
      const restricted = await errorsWith("none"), others = restricted.length > 0 ? await errorsWith("open") : [];
      return restricted.filter((message) => !others.includes(message)).join("; ");
    },
    gitKeys: new GitKeys(deps),
    gitCredentials: new GitCredentials(deps),
    personalSecrets,
    templateFiles: new TemplateFiles({
      ...collections,
      yaml: deps.yaml,
      drivers: () => deps.node.status().members.flatMap(({ metadata }) => metadata?.services?.drivers ?? []),
      variables,
    }),
    close(): void {
      stopWatching();
      lostEdits.close();
      personalSecrets.close();
      for (const collection of all) collection.close();
    },
  };
}

/** The collections and services of the resources module. */
export type Resources = ReturnType<typeof createResources>;
