import { containerSpec } from "../../fakes/container_spec.ts";
import type { SimulatedEngine } from "../../fakes/simulated_engine.ts";
import { SETUP_SCRIPTS, SpaceCluster, spaceRecord, templateRecord, WANTED } from "./cluster.ts";
import { TEMPLATES } from "./templates.ts";

/** A live member that is not simulated, and shares an engine with the first host. */
const NEIGHBOR = "00000000-0000-7000-8000-00000000000a";
/** A removed member, whose engine the first host now uses. */
const FORGOTTEN = "00000000-0000-7000-8000-00000000000b";
/** The ID of the removed member's space. */
export const INHERITED = "00000000-0000-7000-8000-00000000feed";
/** The ID of the neighbor's space. */
const NEIGHBOR_SPACE = "00000000-0000-7000-8000-00000000beef";

/** Two servers with engines of their own, one of which also holds containers that are not its own. */
export class World extends SpaceCluster {
  static async start(seed: number): Promise<World> {
    const world = new World({ seed, hosts: [{ engines: ["docker", "podman"] }, {}], bystanders: [NEIGHBOR] });
    const [{ engines: [docker], foreign }] = world.hosts;
    const startContainer = async (name: string, labels: Record<string, string>) => {
      const id = await world.during(docker.create(containerSpec(name, { labels })));
      await world.during(docker.start(id));
      return id;
    };
    await world.during(docker.pull("box:1", {}));
    foreign.add(`docker ${await startContainer("database", {})}`);
    foreign.add(`docker ${await startContainer("theirs", { "knot.space": NEIGHBOR_SPACE, "knot.server": NEIGHBOR })}`);
    await startContainer("ana-old", { "knot.space": INHERITED, "knot.server": FORGOTTEN });
    const runningSpace = (id: string, name: string, server: string) => {
      const state = { server, request: WANTED.request, phase: "running", since_ms: world.clock.wallMs() };
      return spaceRecord(id, { name, template_id: "home", node_id: server, wanted: WANTED, state });
    };
    await world.begin([
      ...Object.entries(TEMPLATES).map(([id, plan]) =>
        templateRecord(id, plan, {
          ...SETUP_SCRIPTS,
          max_uptime: plan.uptimeMinutes ?? 0,
          max_uptime_unit: "minute",
          ...(plan.schedule && { schedule: plan.schedule, schedule_enabled: true, auto_start: true }),
        })
      ),
      runningSpace(INHERITED, "old", FORGOTTEN),
      runningSpace(NEIGHBOR_SPACE, "theirs", NEIGHBOR),
    ]);
    return world;
  }

  get engines(): SimulatedEngine[] {
    return this.hosts.flatMap(({ engines }) => engines);
  }

  /** Lets time pass in one step, because this world's invariants only hold once it has converged. */
  override pass(durationMs: number): Promise<void> {
    return this.clock.run(durationMs);
  }
}
