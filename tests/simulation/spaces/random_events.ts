import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import type { LifecycleAction } from "../../../src/model/spaces/mod.ts";
import { containerSpec } from "../../fakes/container_spec.ts";
import { USERS } from "./cluster.ts";
import type { Host } from "./host.ts";
import { TEMPLATES } from "./templates.ts";
import type { World } from "./world.ts";

const MINUTE_MS = 60_000;
/** Kept low, so that each space gets many requests. */
const SPACES_MAX = 5;
const ACTIONS: readonly LifecycleAction[] = ["start", "start", "start", "stop", "restart", "update"];

/** Applies one random user request or fault. */
export function applyRandomEvent(world: World): void {
  const { random } = world;
  const host = pick(world.hosts);
  const chance = random.below(100);
  if (chance < 45) requestAction(pick(world.hosts));
  else if (chance < 57) create(host);
  else if (chance < 61) edit(host);
  else if (chance < 65) remove(host);
  else if (chance < 67) undelete(host);
  else if (chance < 75) kill(host);
  else if (chance < 82) changeExternally(host);
  else if (chance < 87) restartEngine(host);
  else if (chance < 91) {
    host.isDiskFull = true;
    world.clock.after(random.below(3 * MINUTE_MS), () => host.isDiskFull = false);
  } else if (chance < 95) host.clockOffsetMs = (random.below(3) - 1) * random.below(48 * 60) * MINUTE_MS;
  else {
    world.isolate(host);
    world.clock.after(random.below(4 * MINUTE_MS), () => world.network.isolated.delete(host.nodeId));
  }

  function pick<T>(items: readonly T[]): T {
    return items[random.below(items.length)];
  }

  function anySpace({ disk }: Host): string {
    return pick(disk.list("space"))?.id ?? "";
  }

  function requestAction(host: Host): void {
    const id = anySpace(host);
    void host.spaces?.service.act(OPERATOR, id, pick(ACTIONS));
    // A concurrent request, possibly on another server.
    if (random.below(4) === 0) void pick(world.hosts).spaces?.service.act(OPERATOR, id, pick(ACTIONS));
  }

  function create({ spaces, disk }: Host): void {
    if (disk.count("space") >= SPACES_MAX) return;
    const input = {
      name: `s${random.below(50)}-box`,
      template_id: pick(Object.keys(TEMPLATES)),
      user_id: pick(USERS),
      repo: pick(["", "https://git.test/shop.git"]),
      selected_node_id: pick(world.hosts).nodeId,
    };
    void spaces?.service.create(OPERATOR, input).then((outcome) => {
      if (outcome.kind === "created") void spaces.service.act(OPERATOR, outcome.id, "start");
    });
  }

  function edit(host: Host): void {
    const change = pick([
      { name: `t${random.below(50)}-box` },
      { selected_node_id: pick(world.hosts).nodeId },
      { template_id: pick(Object.keys(TEMPLATES)) },
    ]);
    void host.spaces?.service.update(OPERATOR, anySpace(host), change);
  }

  function remove(host: Host): void {
    void host.spaces?.service.delete(OPERATOR, anySpace(host), { force: true });
  }

  function undelete({ spaces }: Host): void {
    const deleted = spaces?.service.deletedSpaces(OPERATOR) ?? [];
    if (deleted.length > 0) void spaces?.service.undelete(OPERATOR, pick(deleted).space_id);
  }

  function kill(host: Host): void {
    world.kill(host);
    world.clock.after(random.below(2 * MINUTE_MS), () => world.revive(host));
  }

  /** Changes a container outside knot, as an operator might. */
  function changeExternally(host: Host): void {
    const engine = pick(host.engines);
    const fault = engine.fault;
    engine.fault = () => undefined;
    const listed = engine.containers({});
    engine.fault = fault;
    void listed.then((containers) => {
      const own = containers.filter(({ id }) => !host.foreign.has(`${engine.name} ${id}`));
      if (own.length === 0) return;
      const { id, labels } = pick(own);
      const copy = () => engine.create(containerSpec(`copy-${random.below(1_000)}`, { labels }));
      const changes = [() => engine.removeExternally(id), () => engine.exit(id, 137), () => engine.start(id), copy];
      Promise.resolve(pick<() => unknown>(changes)()).catch(() => {});
    });
  }

  function restartEngine(host: Host): void {
    const engine = pick(host.engines);
    host.unreachableEngines.add(engine.name);
    engine.restart();
    world.clock.after(random.below(8 * MINUTE_MS), () => host.unreachableEngines.delete(engine.name));
  }
}
