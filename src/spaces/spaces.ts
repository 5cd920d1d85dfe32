import { type AuditService, OwnedIds } from "../accounts/mod.ts";
import type { Clock, Entropy, Logger } from "../base/mod.ts";
import type { Engine, EngineName } from "../drivers/mod.ts";
import type { Node } from "../node/mod.ts";
import type { Resources } from "../resources/mod.ts";
import { Builder } from "./builder.ts";
import { Engines } from "./engines.ts";
import { HealthChecks } from "./health.ts";
import { type Whereabouts, whereIs } from "./inside.ts";
import { Keeper } from "./keeper.ts";
import { VolumeKeeper } from "./kept_volumes.ts";
import { LABELS } from "./next_step.ts";
import { Shells } from "./shells.ts";
import type { Space } from "./space.ts";
import { SpaceService } from "./space_service.ts";
import { Steps } from "./steps.ts";
import { UnusedVolumes } from "./unused_volumes.ts";
import { type ServerValues, TemplateValues } from "./template_values.ts";

/** What the module is built of. */
export interface SpacesParts {
  readonly node: Node;
  readonly nodeId: string;
  readonly resources: Resources;
  readonly audit: AuditService;
  /** Those that this server may use, the preferred one first. They need not run. */
  readonly engines: readonly Engine[];
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Logger;
  readonly server: ServerValues;
  /** Opens what is sealed in the records of users. */
  readonly open: (sealed: string) => string | undefined;
  /** Tells the other servers what runs spaces here. */
  readonly announce: (runtimes: readonly EngineName[]) => void;
}

/** Everything about spaces. */
export interface Spaces {
  readonly service: SpaceService;
  readonly keeper: Keeper;
  readonly engines: Engines;
  readonly volumes: VolumeKeeper;
  readonly unusedVolumes: UnusedVolumes;
  readonly shells: Shells;
  /** Its container, where it is on this server. */
  whereIs(space: Space): Whereabouts;
  /** Begins to look after this server's spaces. */
  start(): void;
  /** Lets go of everything; containers run on. */
  close(): Promise<void>;
}

/** Builds the module. */
export function createSpaces(parts: SpacesParts): Spaces {
  const { node, nodeId, resources, audit, clock, entropy, log, server, open, announce } = parts;
  /** Also what a forgotten server left beside this one: on the same engine. */
  const isOurs = ({ [LABELS.space]: space, [LABELS.server]: server }: Readonly<Record<string, string>>) =>
    space !== undefined && server !== undefined &&
    (server === nodeId || !node.status().members.some(({ id }) => id === server));
  const owned = new OwnedIds(node, "space");
  const engines = new Engines({
    engines: parts.engines,
    clock,
    log,
    onChange: announce,
    onLine: () => keeper.sweep(),
    onEvent: ({ [LABELS.space]: spaceId }) => spaceId !== undefined && keeper.look(spaceId),
  });
  const volumes = new VolumeKeeper({ node, engines, clock, log, isOurs });
  const values = new TemplateValues({ node, server, variables: () => resources.variableValues(), open });
  const builder = new Builder({ node, resources, owned, engines, volumes, values, nodeId, timezone: server.timezone });
  const health = new HealthChecks({ resources, clock, onChange: (spaceId) => keeper.look(spaceId) });
  const { zone } = server;
  const steps = new Steps({ node, nodeId, zone, engines, builder, volumes, health, clock, isOurs });
  const keeper = new Keeper({ node, steps, volumes, clock, log });
  const service = new SpaceService({ node, resources, owned, audit, builder, volumes, clock, entropy, zone });
  const shells = new Shells({ node, nodeId, service, resources, engines, clock, entropy, log });
  return {
    service,
    keeper,
    engines,
    volumes,
    unusedVolumes: new UnusedVolumes({ node, engines, volumes, audit, clock, isOurs }),
    shells,
    whereIs: (space) => whereIs(space, { node, nodeId, engines }),
    start() {
      keeper.start();
      engines.start();
    },
    async close() {
      await shells.close();
      engines.close();
      health.close();
      await keeper.close();
      owned.close();
    },
  };
}
