/** The job key `devcontainer`, which turns a space's container into the runner of a dev container. */
import { posix } from "node:path";
import type { JobContainer, RunnerSettings } from "../container_spec.ts";
import { cacheVolume, type JobVolume } from "../volume_identity.ts";
import type { Field, Mapping } from "./field.ts";
import { ANY_VALUE, BOOLEAN, matching, STRING } from "./formats.ts";
import type { VolumeSet } from "./volumes.ts";

/** The image of a runner whose job names none. Hosts build it instead of pulling it. */
export const RUNNER_IMAGE = "localhost/knot-runner:latest";

const DEFAULT_IMAGE = "mcr.microsoft.com/devcontainers/base:debian";
/** What `${localEnv:HOME}` means in a devcontainer.json. */
export const RUNNER_HOME = "/home/dev";
const HOME_SUFFIX = "knot-runner-home";
/** The nested engine first gives its own containers 10 s. */
const STOP_GRACE_PERIOD_MS = 30_000;

const MIRROR = matching(/^https?:\/\/\S+$/, "a URL such as https://mirror.example.com", ANY_VALUE);
const CERTIFICATES = matching(/-----BEGIN CERTIFICATE-----/, "certificates in PEM format", ANY_VALUE);

/** Keys that would give the runner access to the host, or keep it from starting. */
const CONFLICTING_KEYS =
  "privileged user group_add cap_add cap_drop pid ipc cgroup userns_mode read_only command entrypoint working_dir"
    .split(" ");

/** Estimates from a job's unrendered text whether its spaces run a dev container. */
export function declaresDevContainer(job: string): boolean {
  return /^(?:[^#\n]*[\s{,])?["']?devcontainer["']?:(?![ \t]*false\b)\s/m.test(job);
}

/** Parses `devcontainer`, which is a boolean or a mapping. Returns undefined for an ordinary job. */
export function parseRunner(job: Mapping): RunnerSettings | undefined {
  const field = job.get("devcontainer");
  if (field.kind !== "map" && !field.optional(BOOLEAN)) return undefined;
  job.reject(
    Object.fromEntries(CONFLICTING_KEYS.map((key) => [key, 'with "devcontainer", set it in devcontainer.json'])),
  );
  return (field.kind === "map" ? field : field.part()).mapping((settings) => ({
    config: settings.get("config").optional(STRING),
    defaultImage: settings.get("default_image").optional(STRING) ?? DEFAULT_IMAGE,
    registryMirror: settings.get("registry_mirror").optional(MIRROR),
    caCertificates: settings.get("ca_certificates").optional(CERTIFICATES),
    registries: parseRegistries(settings.get("registries")),
  }));
}

/** Makes a container a runner, and adds those of the runner's volumes that the job does not mount itself. */
export function withRunner(
  container: JobContainer,
  runner: RunnerSettings,
  { spaceId, volumes }: { readonly spaceId: string; readonly volumes: VolumeSet },
): JobContainer {
  const own = (suffix: string): JobVolume => ({
    name: `${spaceId}-${suffix}`,
    key: `{space.id}-${suffix}`,
    owner: "space",
  });
  const required = {
    "/workspaces": own("knot-workspaces"),
    "/var/lib/engine-volumes": own("knot-docker-volumes"),
    "/var/lib/engine": cacheVolume(spaceId),
    ...!hasOwnHome(container) && { [RUNNER_HOME]: own(HOME_SUFFIX) },
  };
  const mounts = [...container.mounts];
  for (const [target, volume] of Object.entries(required)) {
    if (mounts.some((mount) => posix.resolve("/", mount.target) === target)) continue;
    volumes.add(volume);
    mounts.push({ source: volume.name, target, modes: [] });
  }
  return { stopGracePeriodMs: STOP_GRACE_PERIOD_MS, ...container, mounts, runner };
}

/**
 * Removes the home volume that {@link withRunner} has added. Runners of knot 0.4 lack it, and comparing jobs without it
 * keeps an upgrade from offering their spaces an update.
 */
export function withoutRunnerHome(container: JobContainer): JobContainer {
  if (container.runner === undefined) return container;
  const mounts = container.mounts.filter(({ source, target }) =>
    target !== RUNNER_HOME || !source.endsWith(HOME_SUFFIX)
  );
  return { ...container, mounts };
}

/** Checks whether the job mounts something at or above the runner's home directory. */
function hasOwnHome({ mounts, tmpfs = {} }: JobContainer): boolean {
  return [...mounts.map(({ target }) => target), ...Object.keys(tmpfs)]
    .some((target) => `${RUNNER_HOME}/`.startsWith(`${posix.resolve("/", target)}/`));
}

function parseRegistries(field: Field): RunnerSettings["registries"] {
  return Object.fromEntries(
    field.entries().map(([host, login]) => [
      host.read(STRING),
      login.mapping((auth) => ({
        username: auth.get("username").required(STRING),
        password: auth.get("password").required(STRING),
      })),
    ]),
  );
}
