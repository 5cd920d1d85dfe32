/**
 * Validates a template text by rendering and parsing it exactly as a start does, with sample values. Several passes
 * with different samples cover the template's branches.
 */
import { createHash } from "node:crypto";
import type { Job } from "./container_spec.ts";
import { egressBypasses, egressRisks } from "./egress_support.ts";
import { documentRoot } from "./job/document.ts";
import { type Field, FINDINGS_MAX, type ParseContext } from "./job/field.ts";
import { parseNomadVolumes } from "./job/nomad_volumes.ts";
import { parseJob } from "./job/parse_job.ts";
import { VolumeSet } from "./job/volumes.ts";
import { sampleRootValue } from "./job_values.ts";
import { literalsIn } from "./language/literals.ts";
import type { LineMessage } from "./language/render.ts";
import { locate, locateYamlError, type Rendering, renderWithPlaceholders } from "./rendering.ts";
import { PODMAN_UNSUPPORTED_KEYS, SCHEDULERS, unsupportedKeys } from "./scheduler_support.ts";
import { readYamlTree } from "./yaml_text.ts";

const PASSES_MAX = 48;
/** No further pass starts after this much rendering work, about 10 ms. */
const WORK_MAX = 200_000;
/** Parsing a character costs about as much as this many units of rendering work. */
const PARSE_WORK = 8;
const SAMPLE_ID = "01900000-0000-7000-8000-000000000000";
/** Values whose shape is the same for all spaces, so that their use can be checked in advance. */
const KNOWN_VALUES: Readonly<Record<string, string>> = {
  ".space.id": SAMPLE_ID,
  ".user.id": SAMPLE_ID,
  ".template.id": SAMPLE_ID,
  ".user.email": "developer@example.com",
  ".server.url": "https://knot.example.com",
};
/** Matches a line whose own text depends on conditions. */
const INLINE_CONDITION = /\$\{\{-?\s*(?:if|else|with|range|template|\$\w)/;

/** Options for validating a template source. */
export interface ValidationOptions {
  /** `text` checks only the template itself. */
  readonly format: "job" | "volumes" | "nomad_volumes" | "text";
  /** For a job: the `paths` that validating the volume definition found. */
  readonly paths?: readonly string[];
  /** Actual values to use instead of samples, by name, such as `.var.registry`. */
  readonly values?: Readonly<Record<string, string>>;
  /** For a job: its platform. Keys that this scheduler cannot honor are errors. */
  readonly platform?: string;
  /** For a `container` job: the schedulers that may run it. Keys that one cannot honor are warnings. */
  readonly schedulers?: readonly string[];
  /** For a job: its outbound access is restricted, so settings that would bypass that are errors. */
  readonly isRestricted?: boolean;
}

/** The result of validating a template source. */
export interface TextValidation {
  readonly errors: readonly LineMessage[];
  readonly warnings: readonly LineMessage[];
  /** The `paths` entries of a volume definition, as written. */
  readonly paths: readonly string[];
  /** The variables and custom fields that the text reads, such as `.var.registry`. */
  readonly references: readonly string[];
}

interface Pass extends Omit<TextValidation, "references"> {
  /** Errors that other values may avoid. */
  readonly conditional: readonly LineMessage[];
}

const PASSED: Pass = { errors: [], warnings: [], conditional: [], paths: [] };

/** Validates a job or volume definition in bounded time. */
export function validateText(template: string, options: ValidationOptions): TextValidation {
  const candidates = [...new Set(["1", "", ...literalsIn(template)])];
  const passes = new Map<string, Pass>(), references = new Set<string>();
  for (let round = 0, work = 0; round < PASSES_MAX && work < WORK_MAX; round++) {
    const sample = (name: string) => {
      if (/^\.(?:var|custom)\.\w+$/.test(name)) references.add(name);
      return KNOWN_VALUES[name] ?? options.values?.[name] ?? pickSample(candidates, { name, round });
    };
    const rendering = renderWithPlaceholders(template, sampleRootValue({ sample, firstBoot: round % 2 === 0 }));
    if (rendering.kind === "broken") return { errors: rendering.errors, warnings: [], paths: [], references: [] };
    work += rendering.work + template.length;
    const key = rendering.placeholders.redact(rendering.text);
    if (passes.has(key)) continue;
    passes.set(key, runPass(rendering, options));
    work += rendering.text.length * PARSE_WORK;
    if (!template.includes("${{")) break;
  }
  return { ...combine([...passes.values()], template.split("\n")), references: [...references] };
}

/** The first rounds give all values the same candidate. Later rounds mix them, to reach nested branches. */
function pickSample(candidates: readonly string[], { name, round }: { name: string; round: number }): string {
  if (round < candidates.length) return candidates[round];
  return candidates[createHash("sha1").update(`${round}${name}`).digest().readUInt16BE() % candidates.length];
}

function runPass(rendering: Rendering, options: ValidationOptions): Pass {
  const { format, paths = [], values = {} } = options;
  if (format === "text") return PASSED;
  const read = readYamlTree(rendering.text);
  if (read.kind === "broken") {
    const errors = [locateYamlError(rendering, read)];
    return read.reason.startsWith("duplicated") ? { ...PASSED, conditional: errors } : { ...PASSED, errors };
  }
  const { placeholders } = rendering;
  const context: ParseContext = {
    placeholders,
    isKnown: (name) => name in KNOWN_VALUES || name in values,
    errors: [],
    warnings: [],
  };
  const root = documentRoot(read.tree, context), volumes = new VolumeSet([SAMPLE_ID]);
  for (const path of paths) volumes.paths.set(path, path);
  if (format === "job") checkDriverSupport(root, parseJob(root, { spaceId: SAMPLE_ID, name: "", volumes }), options);
  else if (format === "nomad_volumes") parseNomadVolumes(root, volumes);
  else volumes.parseDefinition(root);
  return {
    errors: locate(rendering, context.errors.filter(({ isConditional }) => !isConditional)),
    conditional: locate(rendering, context.errors.filter(({ isConditional }) => isConditional)),
    warnings: locate(rendering, context.warnings),
    paths: [...volumes.paths.keys()],
  };
}

function checkDriverSupport(root: Field, job: Job, options: ValidationOptions): void {
  const { platform, schedulers = [], isRestricted, paths = [] } = options;
  const keys = root.kind === "map" ? root.entries().map(([key]) => key) : [];
  const keyOf = (name: string) => keys.find(({ raw }) => raw === name) ?? root;
  if (isRestricted) {
    const keyFor = (setting: string) => keyOf(setting.includes(" in service ") ? "services" : setting.split(/[: ]/)[0]);
    for (const setting of egressBypasses(job)) keyFor(setting).error(`${setting} would bypass the egress restriction`);
    for (const setting of egressRisks(job, paths)) {
      keyFor(setting).warn(
        `${setting} may bypass the egress restriction, as a socket or network device of the host does`,
      );
    }
  }
  if (platform === "podman") {
    for (const name of PODMAN_UNSUPPORTED_KEYS) {
      if ([job, ...job.services ?? []].some(({ container }) => name in container)) {
        keyOf(name).error(`the podman driver does not support ${name}`);
      }
    }
    if (job.container.domainName) keyOf("domainname").warn("domainname is ignored by Podman");
  }
  if (job.podOverlay && platform !== undefined && !["kubernetes", "container"].includes(platform)) {
    keyOf("pod_overlay").warn("pod_overlay is ignored: it applies only to Kubernetes");
  }
  for (const scheduler of SCHEDULERS) {
    for (const unsupported of unsupportedKeys(scheduler, job)) {
      const key = keyOf(unsupported.split(" ")[0]);
      const message = `the ${scheduler} driver does not support ${unsupported}`;
      if (platform === scheduler) key.error(message);
      else if (platform === "container" && schedulers.includes(scheduler)) {
        key.warn(`${message}, so spaces cannot start there`);
      }
    }
  }
}

/** An error that depends on the branches taken is only a warning, unless no pass avoids it. */
function combine(passes: readonly Pass[], lines: readonly string[]): Omit<TextValidation, "references"> {
  const isUnavoidable = ({ line, message }: LineMessage) =>
    passes.every(({ errors, conditional }) =>
      [...errors, ...conditional].some((other) => other.line === line || other.message === message)
    );
  const isInline = ({ line }: LineMessage) => INLINE_CONDITION.test(lines[line - 1] ?? "");
  const errors = distinct(passes.flatMap((pass) => pass.errors));
  const conditional = distinct([...errors.filter(isInline), ...passes.flatMap((pass) => pass.conditional)]);
  const avoidable = conditional.filter((error) => !isUnavoidable(error))
    .map(({ line, message }) => ({ message: `with some values, the start fails: ${message}`, line }));
  return {
    errors: distinct([...errors.filter((error) => !isInline(error)), ...conditional.filter(isUnavoidable)]),
    warnings: distinct([...passes.flatMap((pass) => pass.warnings), ...avoidable]),
    paths: passes.flatMap((pass) => pass.paths),
  };
}

function distinct(messages: readonly LineMessage[]): LineMessage[] {
  const unique = new Map(messages.map((entry) => [`${entry.line} ${entry.message}`, entry]));
  return [...unique.values()].sort((a, b) => a.line - b.line).slice(0, FINDINGS_MAX);
}
