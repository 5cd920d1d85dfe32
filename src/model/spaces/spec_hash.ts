import { createHash } from "node:crypto";
import type { Template } from "../resources/mod.ts";
import { detailsOf, hasNewOwner, type Space } from "./space.ts";

/** Hashes a JSON value to 16 hex digits. */
export function shortHash(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 16);
}

/** Hashes the template and custom fields of a space. Containers carry the result, so the formula must not change. */
export function specHash(
  { custom_fields }: Pick<Space, "custom_fields">,
  template: Pick<Template, "hash"> | undefined,
): string {
  return shortHash([template?.hash ?? "", custom_fields.map(({ name, value }) => [name, value])]);
}

type JobSource = Pick<Template, "hash" | "job" | "volumes" | "platform" | "custom_fields">;

/** Hashes the part of a spec that can change the rendered job. Unlike {@link specHash}, it omits access switches. */
export function sourceHash({ custom_fields }: Pick<Space, "custom_fields">, template: JobSource | undefined): string {
  const declared = template?.custom_fields.map(({ name }) => name);
  return shortHash([template?.job, template?.volumes, template?.platform, declared, custom_fields]);
}

/**
 * Checks whether an update would change a space's container. Only the host can render the job, because variables differ
 * between servers. Until the host has seen the current spec, any change to the job's source counts.
 */
export function isUpdateAvailable(space: Space, template: (JobSource & Pick<Template, "egress">) | undefined): boolean {
  if (!hasContainer(space)) return false;
  // One list replaces another under a running container, but only a new one gains or loses a network of its own.
  const details = detailsOf(space), isOpen = template?.egress === "open" && space.egress === "open";
  if (template && details && isOpen === (details.is_restricted === true)) return true;
  return hostVerdict(space, template) ?? space.state?.made_from !== specHash(space, template);
}

/** Checks whether {@link isUpdateAvailable} is an estimate that the space's host is yet to confirm. */
export function isComparisonPending(space: Space, template: JobSource | undefined): boolean {
  return hasContainer(space) && detailsOf(space) !== undefined && hostVerdict(space, template) === undefined;
}

/** The host removes the container of a former owner, and replaces a prebuild instead of updating it. */
function hasContainer(space: Space): boolean {
  return Boolean(space.state?.made_from) && !hasNewOwner(space) && !space.prebuild;
}

function hostVerdict(space: Space, template: JobSource | undefined): boolean | undefined {
  const details = detailsOf(space);
  if (details === undefined) return undefined;
  const isCurrent = details.spec_hash === specHash(space, template) ||
    details.source_hash === sourceHash(space, template);
  return isCurrent ? details.update_available : undefined;
}
