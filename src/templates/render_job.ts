import type { SpecificationIssue } from "./specification.ts";
import { renderTemplate } from "./language/render.ts";
import { Marks } from "./marks.ts";
import { Names, Text, type Value } from "./language/value.ts";
import { type Job, jobContainer } from "./job_container.ts";
import { JobFields } from "./job_fields.ts";
import { type MarkedText, readMarked } from "./marked_text.ts";
import { identityToken, type JobVolume, volumeOwner } from "./volume_identity.ts";
import type { YamlReader } from "./yaml_reader.ts";

/** More are not told at once: each is looked for in the template. */
const PROBLEMS_MAX = 20;
/** UUIDs, as records have them. */
const IDS = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/g;

type Texts<N extends string> = Readonly<Record<N, string>>;

/** What a job and volumes may use: `${{ .space.id }}`, `${{ .var.registry }}`. All of it counts as typed by strangers. */
export interface JobValues {
  readonly space: Texts<"id" | "name" | "stack" | "stack_prefix"> & { readonly first_boot: boolean };
  readonly template: Texts<"id" | "name">;
  readonly user: Texts<"id" | "username" | "email" | "timezone" | "service_password">;
  readonly server: Texts<
    | "url"
    | "agent_endpoint"
    | "wildcard_domain"
    | "zone"
    | "timezone"
    | "base_image_registry"
    | "base_image_registry_user"
    | "base_image_registry_password"
  >;
  readonly nomad: Texts<"dc" | "region">;
  /** The template variables that count on this server. */
  readonly var: Texts<string>;
  /** The space's custom fields; others are empty. */
  readonly custom: Texts<string>;
}

/** What a space is made of, or why it cannot be made. */
export type RenderedJob =
  | Job & {
    readonly kind: "ready";
    /** Names of the volumes that belong to the space, and are to be made where they are missing. */
    readonly volumes: readonly JobVolume[];
  }
  | { readonly kind: "broken"; readonly problems: readonly SpecificationIssue[] };

/**
 * Turns the job and the volumes of a template into a container. No value can change what the template says: it takes the place of its
 * placeholder after the YAML has been read and its entries have been cut.
 *
 * @example
 * const rendered = await renderJob({ job: "image: debian:13\nhostname: ${{ .space.name }}", volumes: "" }, values, yaml);
 * if (rendered.kind === "ready") await engine.create({ ...rendered.container, labels });
 */
export async function renderJob(
  specification: Texts<"job" | "volumes">,
  values: JobValues,
  yaml: YamlReader,
): Promise<RenderedJob> {
  const rendering = { values: namesOf(values), yaml, userId: values.user.id };
  const volumes = await readMarked("volumes", specification.volumes, rendering);
  const job = await readMarked("job", specification.job, rendering);
  if (!("tree" in volumes) || !("tree" in job)) {
    return { kind: "broken", problems: [job, volumes].flatMap((read) => "tree" in read ? [] : read) };
  }
  const named = volumesOf(volumes), names = new Set(named.map(({ name }) => name));
  const fields = new JobFields(job.tree, job.marks);
  const container = jobContainer(fields, {
    spaceId: values.space.id,
    name: `${values.user.username}-${values.space.name}`,
    volumes: names,
  });
  const ownIds = [values.space.id, values.user.id, values.template.id];
  const problems = [...issuesOf(job, fields.problems), ...issuesOf(volumes, foreignProblems(named, ownIds))];
  if (problems.length > 0) return { kind: "broken", problems };
  const identify = ({ name, marked }: NamedVolume) => {
    const key = volumes.marks.identity(marked);
    return { name, key, owner: volumeOwner(key) };
  };
  return { kind: "ready", ...container, volumes: named.map(identify) };
}

/** In the order of the text. What is said of a value says more than what the check says of the same place. */
function issuesOf(text: MarkedText, problems: MarkedText["problems"]): SpecificationIssue[] {
  const others = text.problems.filter(({ at }) => problems.every((problem) => problem.at !== at));
  return [...problems, ...others].sort((a, b) => a.at - b.at).slice(0, PROBLEMS_MAX).map(text.issue);
}

/** A volume that belongs to the space. */
interface NamedVolume {
  readonly name: string;
  /** The name as the template has it, with marks for values. */
  readonly marked: string;
  readonly at: number;
}

function volumesOf({ tree, marks }: MarkedText): NamedVolume[] {
  const fields = tree?.kind === "map" ? tree.entries : [];
  const [, volumes] = fields.find(([key]) => key.kind === "text" && key.text === "volumes") ?? [];
  const names = volumes?.kind === "map" ? volumes.entries.map(([name]) => name) : [];
  return names.flatMap((name) =>
    name.kind === "text" ? [{ name: marks.filled(name), marked: name.text, at: name.at }] : []
  );
}

/** Volumes of other spaces mostly have their ids in their names. Whoever typed one would read what is in there. */
function foreignProblems(volumes: readonly NamedVolume[], ownIds: readonly string[]): MarkedText["problems"] {
  const isForeign = ({ name, marked }: NamedVolume) =>
    name.match(IDS)?.some((id) => !ownIds.includes(id) && !marked.includes(id)) === true;
  return volumes.filter(isForeign).map(({ at }) => ({ at, message: "a value names the volume of another space" }));
}

function namesOf({ custom, ...groups }: JobValues): Names {
  const group = (name: string, values: Readonly<Record<string, string | boolean>>, isOpen = false) => {
    const entries = Object.entries(values).map(([key, value]): [string, Value] => [
      key,
      typeof value === "boolean" ? value : new Text([{
        text: value,
        name: `.${name}.${key}`,
        escapes: 0,
        identity: identityToken(`${name}.${key}`, groups.template.id),
      }]),
    ]);
    return new Names(new Map(entries), isOpen);
  };
  const known = Object.entries(groups).map(([name, values]): [string, Value] => [name, group(name, values)]);
  return new Names(new Map([...known, ["custom", group("custom", custom, true)]]));
}

/** A template text in which unguessable alphanumeric placeholders stand for all values, or the errors that prevent it. */
export type RenderedText =
  | {
    readonly kind: "rendered";
    readonly text: string;
    /** Replaces the placeholders in a parsed string with their values. */
    substitute(parsed: string): string;
    /** Lists the values that `substitute` inserts, with the offsets of their placeholders. */
    valuesIn(parsed: string): ReadonlyArray<{ readonly name: string; readonly text: string; readonly at: number }>;
    /** Replaces placeholders with `${{ .name }}`, for messages, which must not reveal values. */
    redact(parsed: string): string;
    /** Identifies the volume that a parsed string names. */
    volume(parsed: string): JobVolume;
  }
  | { readonly kind: "broken"; readonly problems: readonly SpecificationIssue[] };

/** Renders a text that the caller parses, such as Nomad HCL. Parse it first, then substitute, so values stay data. */
export function renderText(field: "job" | "volumes", template: string, values: JobValues): RenderedText {
  const marks = new Marks();
  const rendered = renderTemplate(template, { values: namesOf(values), typed: (value) => marks.for(value) });
  if (rendered.kind === "broken") {
    return { kind: "broken", problems: rendered.mistakes.map((error) => ({ field, ...error })) };
  }
  const substitute = (text: string) => marks.filled({ text, hadEscapes: true });
  return {
    kind: "rendered",
    text: rendered.text,
    substitute,
    valuesIn: (text) => marks.in({ text, hadEscapes: true }),
    redact: (text) => marks.shown(text),
    volume: (text) => ({ name: substitute(text), key: marks.identity(text), owner: volumeOwner(marks.identity(text)) }),
  };
}
