import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { scheduleAt } from "../../../src/model/spaces/schedule.ts";
import { idle, running, violations } from "./checks.ts";
import { applyRandomEvent } from "./random_events.ts";
import { SCHEDULE } from "./templates.ts";
import { INHERITED, World } from "./world.ts";

const MINUTE_MS = 60_000;
const FAULT_MINUTES = 20;
/** Maximum time between two events. */
const PAUSE_MS_MAX = 20_000;
/** A request is tried for five minutes, and the last call may hang for one. */
const CONVERGE_MINUTES = 12;
const IDLE_MINUTES = 10;
const SETTLE_MINUTES = 3;
/** A failed call is retried after a second, and a stop takes ten calls of up to two seconds. */
const STOP_MS_MAX = 30_000;
/** Lines of the log that a failure shows. */
const LINES_SHOWN = 60;

/** Runs random requests and faults, heals, then starts and stops every space. @throws {Error} naming the seed */
export async function runSpacesSeed(seed: number): Promise<void> {
  using world = await World.start(seed);
  const expect = (when: string, problems: readonly string[]) => {
    if (problems.length === 0) return;
    const lines = world.log.lines.slice(-LINES_SHOWN).map(({ level, message, fields }) =>
      `  ${level} ${message} ${JSON.stringify(fields)}`
    );
    throw new Error(`Seed ${seed} failed:\n  ${when}: ${problems.join("\n  ")}\nEnd of the log:\n${lines.join("\n")}`);
  };
  await world.pass(SETTLE_MINUTES * MINUTE_MS);
  const successor = world.hosts[0];
  const isInherited = successor.disk.get("space", INHERITED)?.fields.node_id === successor.nodeId;
  expect("at the start", isInherited ? await violations(world) : ["the forgotten server's space was not adopted"]);
  for (const host of world.hosts) host.hasFaults = true;
  for (let leftMs = FAULT_MINUTES * MINUTE_MS; leftMs > 0;) {
    const pauseMs = world.random.below(PAUSE_MS_MAX);
    await world.pass(pauseMs);
    leftMs -= pauseMs;
    applyRandomEvent(world);
  }
  world.heal();
  await world.pass(CONVERGE_MINUTES * MINUTE_MS);
  /** Checks twice, because a schedule or maximum uptime may just have triggered a transition. */
  const persistentViolations = async () => {
    if ((await violations(world)).length === 0) return [];
    await world.pass(SETTLE_MINUTES * MINUTE_MS);
    return await violations(world);
  };
  expect("after the faults", await persistentViolations());

  const requestAll = (action: "start" | "stop") => {
    const { spaces, disk } = world.hosts[0];
    for (const { id } of disk.list("space")) void spaces!.service.act(OPERATOR, id, action);
  };
  requestAll("start");
  await world.pass(CONVERGE_MINUTES * MINUTE_MS);
  expect("after a start request", [...await persistentViolations(), ...idle(world)]);
  for (const host of world.hosts) host.failsNextStop = true;
  requestAll("stop");
  await world.pass(STOP_MS_MAX);
  expect("soon after a stop request", running(world));
  await world.pass(CONVERGE_MINUTES * MINUTE_MS);
  expect("after a stop request", await persistentViolations());

  while (scheduleChangesSoon(world)) await world.pass((IDLE_MINUTES + SETTLE_MINUTES) * MINUTE_MS);
  const [writes, calls] = [countOf(world, spaceWrites), countOf(world, ({ calls }) => calls)];
  await world.pass(IDLE_MINUTES * MINUTE_MS);
  const [written, called] = [
    countOf(world, spaceWrites) - writes,
    countOf(world, ({ calls }) => calls) - calls,
  ];
  const callsMax = world.engines.length * (IDLE_MINUTES + 1); // One list a minute.
  expect("while idle", [
    ...(written > 0 ? [`${written} writes`] : []),
    ...(called > callsMax ? [`${called} engine calls`] : []),
  ]);
}

/** A schedule starts and stops its spaces by the clock of their server, which may be days off. */
function scheduleChangesSoon({ hosts, clock }: World): boolean {
  return hosts.some(({ clockOffsetMs }) => {
    const nowMs = clock.wallMs() + clockOffsetMs;
    return scheduleAt(SCHEDULE, { nowMs, timezone: "UTC" }).untilMs - nowMs <= IDLE_MINUTES * MINUTE_MS;
  });
}

function countOf(world: World, count: (host: World["hosts"][number]) => number): number {
  return world.hosts.reduce((sum, host) => sum + count(host), 0);
}

/** Counts writes of spaces. The hourly writes of retention time are expected. */
function spaceWrites({ disk }: World["hosts"][number]): number {
  return disk.written.filter(({ writes }) => writes[0].kind === "space").length;
}
