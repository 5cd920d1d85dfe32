/** What a template is written in: the check of jobs and volumes, line by line; what they make; and where something applies by its zones. */
export { healthTarget } from "./health_target.ts";
export { type JobValues, type RenderedJob, renderJob } from "./render_job.ts";
export {
  issuesByField,
  JOB_BYTES_MAX,
  jobText,
  PLATFORMS,
  readAlike,
  type SpecificationIssue,
  specificationIssues,
  specificationRefusal,
} from "./specification.ts";
export { STARTER_TEMPLATES } from "./starters.ts";
export { YamlReader } from "./yaml_reader.ts";
export { fitted } from "./yaml_text.ts";
export { claimedZones, zoneAllowed } from "./zones.ts";
export type { ContainerOptions, JobContainer, Mount, PublishedPort, RegistryLogin } from "./container_spec.ts";
export type { JobVolume, VolumeOwner } from "./volume_identity.ts";
export { type RenderedText, renderText } from "./render_job.ts";
