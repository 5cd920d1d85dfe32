import { OPERATOR } from "../../../src/accounts/mod.ts";
import { scheduleAt } from "../../../src/spaces/schedule.ts";
import { findings, idle, running } from "./checks.ts";
import { somethingHappens } from "./random_events.ts";
import { SHIFT } from "./templates.ts";
import { INHERITED, World } from "./world.ts";

const MINUTE_MS = 60_000;
const WEATHER_MINUTES = 20;
/** Between two events, at most. */
const PAUSE_MS_MAX = 20_000;
/** A request is tried for five minutes, and the last call may hang for one. */
const QUIET_MINUTES = 12;
const REST_MINUTES = 10;
const SETTLE_MINUTES = 3;
/** A call that fails is made again in a second, and a stop takes ten calls of a second or two. */
const STOP_MS_MAX = 30_000;
/** Lines of the log that a failure shows. */
const LINES_SHOWN = 60;

/** One run: people and faults for a while, then quiet, then one click on everything. @throws {Error} that names the seed */
export async function runSpacesSeed(seed: number): Promise<void> {
  const world = new World(seed);
  const expect = (when: string, problems: readonly string[]) => {
    if (problems.length === 0) return;
    const lines = world.log.lines.slice(-LINES_SHOWN).map(({ level, message, fields }) =>
      `  ${level} ${message} ${JSON.stringify(fields)}`
    );
    throw new Error(`Seed ${seed} failed:\n  ${when}: ${problems.join("\n  ")}\nThe log ends so:\n${lines.join("\n")}`);
  };
  await world.begin();
  await world.pass(SETTLE_MINUTES * MINUTE_MS);
  const heir = world.hosts[0];
  const isInherited = heir.disk.get("space", INHERITED)?.fields.node_id === heir.nodeId;
  expect("at the start", isInherited ? await findings(world) : ["nobody took over the space of the forgotten server"]);
  for (const host of world.hosts) host.hasFaults = true;
  for (let leftMs = WEATHER_MINUTES * MINUTE_MS; leftMs > 0;) {
    const pauseMs = world.random.below(PAUSE_MS_MAX);
    await world.pass(pauseMs);
    leftMs -= pauseMs;
    somethingHappens(world);
  }
  world.heal();
  await world.pass(QUIET_MINUTES * MINUTE_MS);
  /** What only is on its way, since a schedule or the longest time has just ended, is gone after a while. */
  const lasting = async () => {
    if ((await findings(world)).length === 0) return [];
    await world.pass(SETTLE_MINUTES * MINUTE_MS);
    return await findings(world);
  };
  expect("after the faults", await lasting());

  const clickAll = (action: "start" | "stop") => {
    const { spaces, disk } = world.hosts[0];
    for (const { id } of disk.list("space")) void spaces!.service.act(OPERATOR, id, action);
  };
  clickAll("start");
  await world.pass(QUIET_MINUTES * MINUTE_MS);
  expect("after a click on start", [...await lasting(), ...idle(world)]);
  for (const host of world.hosts) host.hasHiccup = true;
  clickAll("stop");
  await world.pass(STOP_MS_MAX);
  expect("soon after a click on stop", running(world));
  await world.pass(QUIET_MINUTES * MINUTE_MS);
  expect("after a click on stop", await lasting());

  while (hoursChangeSoon(world)) await world.pass((REST_MINUTES + SETTLE_MINUTES) * MINUTE_MS);
  const [writes, calls] = [countOf(world, spaceWrites), countOf(world, ({ calls }) => calls)];
  await world.pass(REST_MINUTES * MINUTE_MS);
  const [written, called] = [
    countOf(world, spaceWrites) - writes,
    countOf(world, ({ calls }) => calls) - calls,
  ];
  const callsMax = world.engines.length * (REST_MINUTES + 1); // One list a minute.
  expect("at rest", [
    ...(written > 0 ? [`${written} writes`] : []),
    ...(called > callsMax ? [`${called} calls of engines`] : []),
  ]);
  for (const host of world.hosts) host.kill();
}

/** A schedule starts and stops its spaces by the clock of their server, which may be days off. */
function hoursChangeSoon({ hosts, clock }: World): boolean {
  return hosts.some(({ clockOffsetMs }) => {
    const nowMs = clock.wallMs() + clockOffsetMs;
    return scheduleAt(SHIFT, { nowMs, timezone: "UTC" }).untilMs - nowMs <= REST_MINUTES * MINUTE_MS;
  });
}

function countOf(world: World, count: (host: World["hosts"][number]) => number): number {
  return world.hosts.reduce((sum, host) => sum + count(host), 0);
}

/** Running time since deletions is written down once an hour: that is no unrest. */
function spaceWrites({ disk }: World["hosts"][number]): number {
  return disk.written.filter(({ writes }) => writes[0].kind === "space").length;
}
