import type { Job } from "./container_spec.ts";
import { documentRoot } from "./job/document.ts";
import type { Field, ParseContext } from "./job/field.ts";
import { type NomadVolume, parseNomadVolumes } from "./job/nomad_volumes.ts";
import { parseJob } from "./job/parse_job.ts";
import { VolumeSet } from "./job/volumes.ts";
import { type JobValues, rootValue } from "./job_values.ts";
import type { LineMessage } from "./language/render.ts";
import type { PlacedValue } from "./placeholders.ts";
import { locate, locateYamlError, renderWithPlaceholders } from "./rendering.ts";
import type { SpecificationIssue } from "./specification.ts";
import type { JobVolume } from "./volume_identity.ts";
import type { YamlReader } from "./yaml_reader.ts";

/** The errors that prevent rendering. */
interface RenderFailure {
  readonly kind: "broken";
  readonly problems: readonly SpecificationIssue[];
}

/** Everything needed to create a space's container, or the errors that prevent it. */
export type RenderedJob =
  | Job & {
    readonly kind: "ready";
    /** The named volumes, to be created if missing. */
    readonly volumes: readonly JobVolume[];
    /** Host directories to create if missing, possibly relative or starting with `~`. Absent if there are none. */
    readonly paths?: readonly string[];
  }
  | RenderFailure;

/**
 * Renders a template's job and volume definition for one space. Values are substituted after parsing, so they cannot
 * change the structure of the job.
 *
 * @example
 * const job = await renderJob({ job: "image: debian:13\nhostname: ${{ .space.name }}", volumes: "" }, values, yaml);
 * if (job.kind === "ready") await engine.create({ ...job.container, labels });
 */
export async function renderJob(
  template: Readonly<Record<"job" | "volumes", string>>,
  values: JobValues,
  yaml: YamlReader,
): Promise<RenderedJob> {
  const { space, user } = values;
  const volumes = new VolumeSet([space.id, user.id, values.template.id]);
  const target = { spaceId: space.id, name: `${user.username}-${space.name}`, volumes };
  const definition = await parseDocument(template.volumes, { values, yaml }, (root) => volumes.parseDefinition(root));
  if (definition.errors.length > 0) return broken("volumes", definition.errors);
  const { errors, result: job } = await parseDocument(template.job, { values, yaml }, (root) => parseJob(root, target));
  if (job === undefined || errors.length > 0) return broken("job", errors);
  const paths = [...volumes.paths.values()];
  return { kind: "ready", ...job, volumes: volumes.volumes, ...(paths.length > 0 && { paths }) };
}

async function parseDocument<T>(
  template: string,
  { values, yaml }: { values: JobValues; yaml: YamlReader },
  parse: (root: Field) => T,
): Promise<{ errors: readonly LineMessage[]; result?: T }> {
  const rendering = renderWithPlaceholders(template, rootValue(values));
  if (rendering.kind === "broken") return rendering;
  const read = await yaml.read(values.user.id, rendering.text, { wantsTree: true });
  if (read.kind === "busy") {
    return { errors: [{ message: `was not parsed: ${read.reason}. Try again shortly`, line: 0 }] };
  }
  if (read.kind === "broken") return { errors: [locateYamlError(rendering, read)] };
  const context: ParseContext = { placeholders: rendering.placeholders, isKnown: () => true, errors: [], warnings: [] };
  const result = parse(documentRoot(read.tree, context));
  return { result, errors: locate(rendering, context.errors) };
}

function broken(field: string, errors: readonly LineMessage[]): RenderFailure {
  return { kind: "broken", problems: errors.map((error) => ({ field, ...error })) };
}

/** A template value in an HCL job. */
export type HclValue = Pick<PlacedValue, "name" | "text">;

/** A Nomad job in HCL. Its values are kept apart from its text, because only Nomad can parse it. */
export interface NomadJob {
  readonly kind: "nomad";
  readonly hcl: ReadonlyArray<string | HclValue>;
  readonly volumes: readonly NomadVolume[];
}

/** The counterpart of {@link RenderedJob} for HCL. */
export type RenderedNomadJob =
  | {
    readonly kind: "ready";
    readonly nomad: NomadJob;
    readonly volumes: readonly JobVolume[];
    readonly paths?: readonly string[];
  }
  | RenderFailure;

/** Renders an HCL job and its list of host and CSI volumes for one space. */
export async function renderNomadJob(
  template: Readonly<Record<"job" | "volumes", string>>,
  values: JobValues,
  yaml: YamlReader,
): Promise<RenderedNomadJob> {
  const set = new VolumeSet([values.space.id, values.user.id, values.template.id]);
  const { errors, result: volumes } = await parseDocument(
    template.volumes,
    { values, yaml },
    (root) => parseNomadVolumes(root, set),
  );
  if (volumes === undefined || errors.length > 0) return broken("volumes", errors);
  const rendering = renderWithPlaceholders(template.job, rootValue(values));
  if (rendering.kind === "broken") return broken("job", rendering.errors);
  const hcl: Array<string | HclValue> = [];
  let end = 0;
  for (
    const { name, text, at, length } of rendering.placeholders.valuesIn({ text: rendering.text, hadEscapes: true })
  ) {
    hcl.push(rendering.text.slice(end, at), { name, text });
    end = at + length;
  }
  hcl.push(rendering.text.slice(end));
  return {
    kind: "ready",
    nomad: { kind: "nomad", hcl, volumes },
    volumes: set.volumes,
    paths: [...set.paths.values()],
  };
}
