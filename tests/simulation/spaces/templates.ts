import type { Resources } from "../../../src/model/resources/mod.ts";
import type { JobValues, JobVolume, PublishedPort, RenderedJob } from "../../../src/model/templates/mod.ts";
import { containerSpec } from "../../fakes/container_spec.ts";

/** Simulations begin on a Sunday at 15:06, and last for an hour. */
export const SCHEDULE = Array.from({ length: 7 }, () => ({ enabled: true, from: "3:20pm", to: "3:45pm" }));

/** A simplified template, whose job is this object as JSON. */
export interface SimulatedTemplate {
  readonly platform: "docker" | "container";
  /** `SPACE` stands for the space's ID, `NAME` for its name and `USER` for its owner's. */
  readonly volumes: readonly string[];
  /** Every image can be pulled. */
  readonly image?: string;
  /** By default the container runs until it is stopped. */
  readonly command?: string;
  /** The job is invalid. */
  readonly isBroken?: true;
  readonly uptimeMinutes?: number;
  /** Also enables automatic starts. */
  readonly schedule?: typeof SCHEDULE;
  /** A fixed name, which collides with other containers. */
  readonly containerName?: string;
  /** The mount points are the same in every space. By default they contain the names of the volumes. */
  readonly hasFixedPaths?: true;
  readonly ports?: readonly PublishedPort[];
}

/** The templates by ID. All but those in {@link LONG_RUNNING} stop or fail without a request. */
export const TEMPLATES: Readonly<Record<string, SimulatedTemplate>> = {
  home: { platform: "docker", volumes: ["SPACE-home"] },
  shared: { platform: "container", volumes: ["SPACE-data", "cache"] },
  bare: { platform: "container", volumes: [] },
  workstation: { platform: "container", volumes: ["USER-home"] },
  project: { platform: "docker", volumes: ["SPACE-work", "USER-home"] },
  short: { platform: "container", volumes: ["SPACE-home"], uptimeMinutes: 9 },
  shift: { platform: "docker", volumes: ["SPACE-home"], schedule: SCHEDULE },
  crashing: { platform: "container", volumes: ["SPACE-home"], command: "echo no; exit 3" },
  named: { platform: "docker", volumes: ["SPACE-home"], containerName: "database" },
  broken: { platform: "docker", volumes: ["SPACE-home"], isBroken: true },
};

/** Templates whose spaces run until a user stops them. */
export const LONG_RUNNING: readonly string[] = ["home", "shared", "bare", "workstation", "project"];

/** Replaces YAML rendering, which needs a worker and real time. */
export const renderTemplate: Resources["renderJob"] = ({ job }, { space, user }: JobValues): Promise<RenderedJob> => {
  const { volumes, image, command, isBroken, containerName, hasFixedPaths, ports }: SimulatedTemplate = JSON.parse(job);
  if (isBroken) {
    return Promise.resolve({ kind: "broken", problems: [{ field: "job", line: 1, message: "is invalid" }] });
  }
  const names = volumes.map((name) =>
    name.replace("SPACE", space.id).replace("NAME", space.name).replace("USER", user.username)
  );
  const container = {
    ...containerSpec(containerName ?? `${user.username}-${space.name}`),
    ...(image !== undefined && { image }),
    ...(ports !== undefined && { ports }),
    command: command === undefined ? [] : ["sh", "-c", command],
    mounts: names.map((source, index) => ({
      source,
      target: `/${hasFixedPaths ? volumes[index] : source}`,
      modes: [],
    })),
  };
  const identified = volumes.map((volume, index): JobVolume => ({
    name: names[index],
    key: volume.replace("SPACE", "{space.id}").replace("NAME", "{space.name}").replace("USER", "{user.username}"),
    owner: /SPACE|NAME/.test(volume) ? "space" : volume.includes("USER") ? "user" : "everybody",
  }));
  return Promise.resolve({ kind: "ready", pull: "missing", container, volumes: identified });
};
