import type { Resources } from "../../../src/resources/mod.ts";
import type { JobValues, JobVolume, RenderedJob } from "../../../src/templates/mod.ts";
import { containerSpec } from "../../fakes/container_spec.ts";

/** Simulations begin on a Sunday at 15:06, and last for an hour. */
export const SHIFT = Array.from({ length: 7 }, () => ({ enabled: true, from: "3:20pm", to: "3:45pm" }));

/** What a template of the simulation makes; its job is this as JSON. */
export interface SimulatedTemplate {
  readonly platform: "docker" | "container";
  /** `SPACE` stands for the space's ID, `NAME` for its name and `USER` for its owner's. */
  readonly volumes: readonly string[];
  /** Every image can be fetched. */
  readonly image?: string;
  /** Runs until it is stopped where it is left out. */
  readonly command?: string;
  /** The job is invalid. */
  readonly isBroken?: true;
  readonly uptimeMinutes?: number;
  /** Starts by itself, too. */
  readonly schedule?: typeof SHIFT;
  /** A name that others want, too. */
  readonly containerName?: string;
}

/** By the template's id. The first ones run; the others end by themselves in one way or another. */
export const TEMPLATES: Readonly<Record<string, SimulatedTemplate>> = {
  home: { platform: "docker", volumes: ["SPACE-home"] },
  shared: { platform: "container", volumes: ["SPACE-data", "cache"] },
  bare: { platform: "container", volumes: [] },
  short: { platform: "container", volumes: ["SPACE-home"], uptimeMinutes: 9 },
  shift: { platform: "docker", volumes: ["SPACE-home"], schedule: SHIFT },
  crashing: { platform: "container", volumes: ["SPACE-home"], command: "echo no; exit 3" },
  named: { platform: "docker", volumes: ["SPACE-home"], containerName: "database" },
  broken: { platform: "docker", volumes: ["SPACE-home"], isBroken: true },
};

/** Templates whose spaces run for as long as somebody wants. */
export const LASTING: readonly string[] = ["home", "shared", "bare"];

/** Stands in for the rendering of YAML, which takes a thread and real time. */
export const renderTemplate: Resources["renderJob"] = ({ job }, { space, user }: JobValues): Promise<RenderedJob> => {
  const { volumes, image, command, isBroken, containerName }: SimulatedTemplate = JSON.parse(job);
  if (isBroken) {
    return Promise.resolve({ kind: "broken", problems: [{ field: "job", line: 1, message: "is invalid" }] });
  }
  const names = volumes.map((name) =>
    name.replace("SPACE", space.id).replace("NAME", space.name).replace("USER", user.username)
  );
  const container = {
    ...containerSpec(containerName ?? `${user.username}-${space.name}`),
    ...(image !== undefined && { image }),
    command: command === undefined ? [] : ["sh", "-c", command],
    mounts: names.map((source) => ({ source, target: `/${source}`, modes: [] })),
  };
  const identified = volumes.map((volume, index): JobVolume => ({
    name: names[index],
    key: volume.replace("SPACE", "{space.id}").replace("NAME", "{space.name}").replace("USER", "{user.username}"),
    owner: /SPACE|NAME/.test(volume) ? "space" : volume.includes("USER") ? "user" : "everybody",
  }));
  return Promise.resolve({ kind: "ready", pull: "missing", container, volumes: identified });
};
