/**
 * Renders and validates templates. `language/` implements Go's text/template, and `job/` parses the rendered YAML into
 * a container spec. Validation and start share both, so they cannot disagree.
 */
export type {
  ContainerDefinition,
  ContainerOptions,
  HealthCheck,
  Job,
  JobContainer,
  JobService,
  Mount,
  PodOverlay,
  PublishedPort,
  RegistryLogin,
} from "./container_spec.ts";
export {
  effectiveEgress,
  egressCovers,
  egressEntries,
  type EgressEntry,
  type EgressPolicy,
  parseEgressEntry,
  PRIVATE_RANGES,
} from "./egress.ts";
export { egressBypasses, whyUnenforceable } from "./egress_support.ts";
export { healthTarget } from "./health_target.ts";
export type { NomadVolume } from "./job/nomad_volumes.ts";
export { isServicePath, jobMounts, servicePath } from "./job/services.ts";
export { layoutDifference } from "./job_layout.ts";
export type { JobValues } from "./job_values.ts";
export {
  type HclValue,
  type NomadJob,
  type RenderedJob,
  type RenderedNomadJob,
  renderJob,
  renderNomadJob,
} from "./render_job.ts";
export { PODMAN_UNSUPPORTED_KEYS, type SchedulerName, SCHEDULERS, unsupportedKeys } from "./scheduler_support.ts";
export {
  describeIssue,
  isContainerJob,
  issuesByField,
  JOB_BYTES_MAX,
  jobText,
  PLATFORMS,
  shareJobFormat,
  type Specification,
  type SpecificationIssue,
  validateSpecification,
  validateSpecificationInput,
  type Validation,
} from "./specification.ts";
export { STARTER_TEMPLATES } from "./starters.ts";
export { cacheVolume, isCacheVolume, type JobVolume, type VolumeOwner } from "./volume_identity.ts";
export { YamlReader } from "./yaml_reader.ts";
export { coerceToModel } from "./yaml_text.ts";
export { claimedZones, zoneAllowed } from "./zones.ts";
export { declaresDevContainer, RUNNER_HOME, RUNNER_IMAGE, withoutRunnerHome } from "./job/devcontainer.ts";
export type { RunnerSettings } from "./container_spec.ts";
