import { z } from "zod";
import { check, type FieldErrors, textOfBytes } from "../../base/mod.ts";
import type { ValidationOptions } from "./validate_text.ts";
import type { YamlReader } from "./yaml_reader.ts";

/** Where a template's spaces run. */
export const PLATFORMS = ["manual", "docker", "podman", "nomad", "apple", "container", "kubernetes"] as const;

/** Limit of a job and of a volume definition: far above real ones, and still fast to parse. Upstream allows 10 MiB. */
export const JOB_BYTES_MAX = 256 * 1024;
/** Schema of a string of at most {@link JOB_BYTES_MAX}. */
export const jobText = textOfBytes(JOB_BYTES_MAX, "256 KiB");

/** An error or warning about a field of a template. */
export interface SpecificationIssue {
  readonly field: string;
  readonly message: string;
  /** Starts at 1. 0 if the issue concerns no particular line. */
  readonly line: number;
}

/** The fields of a template that define its workload. A newer release may have stored an unknown platform. */
export interface Specification {
  readonly platform: string;
  readonly job: string;
  readonly volumes: string;
  /** The template's policy, which may not have been validated yet. Anything but "open" is a restriction. */
  readonly egress?: unknown;
}

/** The result of validating a {@link Specification}. */
export interface Validation {
  readonly errors: readonly SpecificationIssue[];
  /** Ignored keys and likely mistakes, which do not prevent saving. */
  readonly warnings: readonly SpecificationIssue[];
  /** The variables and custom fields that are read, such as `.var.registry`. */
  readonly references: ReadonlyArray<{ readonly field: string; readonly name: string }>;
  /** Why validation could not run. The caller may retry. */
  readonly unavailable?: string;
}

/** The parser, and the user whose share of it is used. */
interface ValidationDeps extends Pick<ValidationOptions, "values"> {
  readonly yaml: YamlReader;
  readonly userId: string;
  /** The schedulers that the cluster's servers use. */
  readonly schedulers?: readonly string[];
}

const Input = z.object({
  platform: z.enum(PLATFORMS),
  job: jobText.default(""),
  volumes: jobText.default(""),
  egress: z.unknown().optional(),
});
const CONTAINER_PLATFORMS: readonly string[] = ["docker", "podman", "apple", "container", "kubernetes"];

/** Checks whether a job is container YAML, as opposed to Nomad HCL. */
export function isContainerJob(job: string): boolean {
  return !/^[ \t]*job[ \t]+["\w$]/m.test(job) && /(?:^|[\s{},])"?(?:image|devcontainer)"?:/.test(job);
}

/** Checks whether two platforms accept the same jobs and volume definitions. */
export function shareJobFormat(one: string, other: string): boolean {
  return one === other ||
    [one, other].every((platform) => platform !== "kubernetes" && CONTAINER_PLATFORMS.includes(platform));
}

/** Validates an unchecked request body that holds a {@link Specification}. */
export async function validateSpecificationInput(input: unknown, deps: ValidationDeps): Promise<Validation> {
  const checked = check(Input, input);
  if (checked.ok) return await validateSpecification(checked.value, deps);
  const errors = Object.entries(checked.fields).map(([field, message]) => ({ field, message, line: 0 }));
  return { errors, warnings: [], references: [] };
}

/** Validates a job and its volume definition. An empty job is accepted, so that a draft can be saved. */
export async function validateSpecification(
  specification: Specification,
  { yaml, userId, values, schedulers }: ValidationDeps,
): Promise<Validation> {
  const errors: SpecificationIssue[] = [], warnings: SpecificationIssue[] = [];
  const references: Array<Validation["references"][number]> = [];
  const isRestricted = String(specification.egress ?? "open") !== "open";
  let paths: readonly string[] = [];
  for (const field of ["volumes", "job"] as const) {
    const format = formatOf(specification, field);
    if (format === undefined || specification[field].trim() === "") continue;
    const read = await yaml.read(userId, specification[field], {
      validate: { format, values, paths, platform: specification.platform, schedulers, isRestricted },
    });
    if (read.kind === "busy") {
      errors.push({ field, message: `was not validated: ${read.reason}. Try again shortly`, line: 0 });
      return { errors, warnings, references, unavailable: read.reason };
    }
    if (read.kind === "broken") errors.unshift({ field, message: `invalid YAML: ${read.reason}`, line: read.line });
    if (read.validation === undefined) continue;
    errors.unshift(...read.validation.errors.map((error) => ({ field, ...error })));
    warnings.unshift(...read.validation.warnings.map((warning) => ({ field, ...warning })));
    references.unshift(...read.validation.references.map((name) => ({ field, name })));
    paths = read.validation.paths;
  }
  return { errors, warnings, references };
}

function formatOf({ platform, job }: Specification, field: "job" | "volumes"): ValidationOptions["format"] | undefined {
  if (CONTAINER_PLATFORMS.includes(platform)) return field;
  if (platform !== "nomad") return undefined;
  if (isContainerJob(job)) return field;
  return field === "job" ? "text" : "nomad_volumes";
}

/** Joins the issues of each field into one message. */
export function issuesByField(issues: readonly SpecificationIssue[]): FieldErrors {
  const byField: Record<string, string> = {};
  for (const { field, message, line } of issues) {
    const text = line > 0 ? `line ${line}: ${message}` : message;
    byField[field] = byField[field] === undefined ? text : `${byField[field]}; ${text}`;
  }
  return byField;
}

/** Formats an issue as one line: `job, line 3: …` or `max_uptime is ignored: …`. */
export function describeIssue({ field, message, line }: SpecificationIssue): string {
  if (line > 0) return `${field}, line ${line}: ${message}`;
  return message.startsWith("is ") ? `${field} ${message}` : `${field}: ${message}`;
}
