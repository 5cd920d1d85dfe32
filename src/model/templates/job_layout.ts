/** Decides whether the files that one space's setup wrote also work in another space. Pure. */
import { isDeepStrictEqual } from "node:util";
import type { JobContainer } from "./container_spec.ts";
import { jobMounts } from "./job/services.ts";
import type { RenderedJob } from "./render_job.ts";

type ReadyJob = Extract<RenderedJob, { kind: "ready" }>;

/**
 * Names the first setting in which two rendered jobs differ, among those that end up in files. Returns undefined if
 * they agree.
 *
 * For example, a virtualenv holds its own absolute path, so it breaks under another home directory, and a database keeps
 * the password of its first start. Other variables of the main container, such as a per-user `TZ`, may differ.
 */
export function layoutDifference(one: ReadyJob, other: ReadyJob): string | undefined {
  const [a, b] = [layoutOf(one), layoutOf(other)];
  return Object.keys({ ...a, ...b }).find((setting) => !isDeepStrictEqual(a[setting], b[setting]));
}

function layoutOf(job: ReadyJob): Record<string, unknown> {
  const { container: main, services = [], volumes } = job;
  const ownMounts = jobMounts(job).flatMap(({ source, target }) =>
    volumes.filter(({ name, owner }) => name === source && owner === "space").map(({ key }) => [key, target])
  );
  return {
    "image": [main.image, main.runner?.config, main.runner?.defaultImage],
    "user": main.user,
    "working_dir": main.workingDir,
    "HOME": main.environment.findLast((entry) => entry.startsWith("HOME=")),
    "mount points of the space's volumes": ownMounts,
    ...Object.fromEntries(services.flatMap(({ name, container }) => serviceLayout(name, container))),
  };
}

function serviceLayout(name: string, service: JobContainer): Array<[string, unknown]> {
  const { image, user, entrypoint, command, environment } = service;
  const variables = environment.map((entry) => [`variable ${entry.split("=")[0]}`, entry] as const);
  return [...Object.entries({ image, user, entrypoint, command }), ...variables]
    .map(([setting, value]) => [`${setting} of service "${name}"`, value]);
}
