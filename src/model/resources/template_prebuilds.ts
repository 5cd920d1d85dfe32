/** The `prebuilds` field of a template, and its validation. */
import { z } from "zod";
import { isActive, Permission, type Rejection } from "../accounts/mod.ts";
import { line, list } from "../../base/mod.ts";
import { mixedVersionError } from "../../cluster/node/mod.ts";
import { readFields, type RecordView } from "../../cluster/records/mod.ts";
import { type JobValues, layoutDifference, renderJob } from "../templates/mod.ts";
import type { Change } from "./change.ts";
import type { Field } from "./definition.ts";
import type { ResourceDeps } from "./deps.ts";
import { zonesField } from "./fields.ts";
import { repositoryUrl, splitRepositoryUrl } from "./repository.ts";
import { variableValues } from "./variable_values.ts";

/** Every host keeps a stopped space for each entry. */
const ENTRIES_MAX = 50;
const INTERVAL_HOURS_MAX = 24 * 365;
const PLATFORMS = ["container", "docker", "podman"];

/** Stands for `.user.service_password` in a prebuild's job, because a script may write that value to a file. */
export const PREBUILD_PASSWORD = "knot-prebuild";

const StoredEntry = z.object({
  repo: z.string(),
  /** "" for the repository's default branch. */
  branch: z.string(),
  /** The builder, as the admin named it: the account that owns the prebuilds, and whose Git credentials clone. */
  user: z.string(),
  /** The ID that `user` had when it was saved, so that a new account with that name does not become the builder. */
  user_id: z.string(),
  /** 0 builds only after a change or a request. */
  interval_hours: z.number(),
  custom_fields: z.array(z.object({ name: z.string(), value: z.string() })),
  zones: z.array(z.string()),
});

/**
 * A repository that the hosts of a template set up in advance. New spaces with the same URL and custom fields start
 * from a copy of the result, whatever their branch.
 *
 * @example
 * { repo: "https://git.example.com/acme/shop.git", branch: "main", user: "builder", interval_hours: 24 }
 */
export type PrebuildEntry = z.output<typeof StoredEntry>;

const EntryInput = z.strictObject({
  repo: repositoryUrl.min(1).refine(
    (text) => splitRepositoryUrl(text).url === text,
    "must not contain a token or username: store it as a Git credential of the builder",
  ),
  branch: line.max(255).default(""),
  user: line.min(1).max(320),
  user_id: z.string().max(64).default("").describe("Ignored: the server derives it from user"),
  interval_hours: z.int().min(0).max(INTERVAL_HOURS_MAX).default(24),
  custom_fields: list(z.object({ name: line.min(1).max(64), value: z.string().max(4_096) }), 100).default([]),
  zones: zonesField.rule.default([]),
});

/** The definition of the field. It is private, because users may not know of every repository. */
export const prebuildsField: Field<PrebuildEntry[]> = {
  control: "rows",
  label: "Prebuilds",
  rule: list(EntryInput, ENTRIES_MAX).refine(
    (entries) => new Set(entries.map(prebuildTarget)).size === entries.length,
    "must not repeat a repository with the same custom fields: one prebuild serves all branches",
  ),
  default: [],
  read: readEntries,
  shown: z.array(StoredEntry),
  isPrivate: true,
};

/** Identifies what an entry and a space must have in common. An empty custom field equals an omitted one. */
export function prebuildTarget({ repo, custom_fields }: Pick<PrebuildEntry, "repo" | "custom_fields">): string {
  const values = custom_fields.filter(({ value }) => value !== "").map(({ name, value }) => [name, value]);
  return JSON.stringify([repo, values.sort()]);
}

/**
 * Checks whether a space's record is that of a prebuild. A server before 0.5 can transfer or move one, which makes it an
 * ordinary space, so the register counts only while it names the space's owner and host.
 */
export function isPrebuildRecord({ fields }: Pick<RecordView, "fields">): boolean {
  const { user_id, node_id } = Object(fields.prebuild ?? {});
  return user_id !== undefined && user_id === fields.user_id && node_id === fields.node_id;
}

type TemplateChange = Change<{
  prebuilds: PrebuildEntry[];
  platform: string;
  job: string;
  volumes: string;
  custom_fields: Array<{ name: string }>;
}>;

/** Validates a template's prebuilds against the rest of it, and returns the value to store if the change has one. */
export async function checkPrebuilds(
  deps: ResourceDeps,
  change: TemplateChange,
): Promise<{ readonly prebuilds?: PrebuildEntry[] } | Rejection> {
  const { record = { fields: {} as RecordView["fields"] }, given, principal } = change;
  const saved = readEntries(record.fields.prebuilds), entries = given.prebuilds ?? saved;
  const isAffected = ["prebuilds", "platform", "job", "volumes", "custom_fields"].some((name) => name in given);
  if (!isAffected || entries.length === 0) return {};
  const unsupported = saved.length === 0 && mixedVersionError(deps.node.status(), "prebuilds", "Adding a prebuild");
  if (unsupported) return { kind: "wrong_state", code: "upgrade_required", reason: unsupported };
  const defaults = { platform: "", job: "", volumes: "", custom_fields: [] as Array<{ name: string }> };
  const template = { ...readFields(record, defaults), ...given };
  if (!PLATFORMS.includes(template.platform)) {
    return invalid(`need Docker or Podman: spaces on the platform "${template.platform}" always run the whole setup`);
  }
  const prebuilds: PrebuildEntry[] = [];
  for (const entry of entries) {
    const unknown = entry.custom_fields.find(({ name }) => !template.custom_fields.some((own) => own.name === name));
    if (unknown) return invalid(`set the custom field "${unknown.name}", which the template does not declare`);
    const difference = await differenceBetweenUsers(deps, template, entry);
    if (difference !== undefined) {
      return invalid(
        `cannot be shared, because the job's ${difference} would differ between spaces. Use a fixed value there`,
      );
    }
    if (given.prebuilds === undefined) continue;
    const user_id = builderOf(deps, entry, saved);
    if (user_id === undefined) return invalid(`name the builder "${entry.user}", who is not an active user`);
    // The build uses the builder's Git credentials and quota, as a space created for that user would.
    const isNew = !saved.some((old) => old.user_id === user_id && old.repo === entry.repo);
    if (isNew && user_id !== principal.userId && !principal.can(Permission.ManageSpaces)) {
      return { kind: "forbidden", reason: "Naming another user as the builder requires the Manage Spaces permission" };
    }
    prebuilds.push({ ...entry, user_id });
  }
  return given.prebuilds === undefined ? {} : { prebuilds };
}

function readEntries(stored: unknown): PrebuildEntry[] {
  return Array.isArray(stored) ? stored.flatMap((entry) => StoredEntry.safeParse(entry).data ?? []) : [];
}

/** Returns the ID of an entry's builder. A name that was saved before keeps its account, even after a rename. */
function builderOf({ node }: ResourceDeps, entry: PrebuildEntry, saved: readonly PrebuildEntry[]): string | undefined {
  const known = saved.find(({ user, user_id }) => user === entry.user && node.get("user", user_id));
  if (known !== undefined) return known.user_id;
  const user = node.get("user", entry.user) ?? node.findByName("user", "username", entry.user);
  return user && isActive(user) ? user.id : undefined;
}

/** Renders the job for two sample users. A job that fails to render here is left to its own validation and the build. */
async function differenceBetweenUsers(
  deps: ResourceDeps,
  template: { job: string; volumes: string; custom_fields: ReadonlyArray<{ name: string }> },
  entry: PrebuildEntry,
): Promise<string | undefined> {
  const variables = variableValues({ ...deps, sealer: deps.accounts.sealer });
  const custom = Object.fromEntries([
    ...template.custom_fields.map(({ name }) => [name, ""]),
    ...entry.custom_fields.map(({ name, value }) => [name, value]),
  ]);
  const render = (digit: number, name: string, timezone: string) => {
    const id = `01900000-0000-7000-8000-00000000000${digit}`;
    const values: JobValues = {
      space: { id, name, stack: "", stack_prefix: "", first_boot: true },
      template: { id: "01900000-0000-7000-8000-000000000000", name: "template" },
      user: { id, username: name, email: `${name}@example.com`, timezone, service_password: name },
      server: { ...SAMPLE_SERVER, zone: deps.zone, timezone: deps.timezone },
      nomad: { dc: "", region: "" },
      var: variables,
      custom,
    };
    return renderJob(template, values, deps.yaml);
  };
  const one = await render(1, "ann", "Europe/London"), other = await render(2, "ben", "Australia/Perth");
  return one.kind === "ready" && other.kind === "ready" ? layoutDifference(one, other) : undefined;
}

const SAMPLE_SERVER = {
  url: "https://knot.example.com",
  agent_endpoint: "",
  wildcard_domain: ".knot.example.com",
  base_image_registry: "registry.example.com",
  base_image_registry_user: "sample",
  base_image_registry_password: "sample",
};

function invalid(reason: string): Rejection {
  return { kind: "invalid", fields: { prebuilds: reason } };
}
