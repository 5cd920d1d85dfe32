import { type Random, seededRandom } from "../../src/base/mod.ts";
import { type EngineName, openEngine } from "../../src/runtime/drivers/mod.ts";
import { ADMIN, type ApiClient, type Server, until, withServer } from "../support/mod.ts";
import { startEngine, TEST_IMAGE } from "../support/engines/real_engine.ts";

/** Spaces that get a request in each round. */
const SPACES = 3;
/** Maximum delay between the requests and the fault, so that it interrupts them. */
const FAULT_AFTER_MS_MAX = 1_500;
/** A retry may wait for a minute. */
const CONVERGE_TIMEOUT_MS = 150_000;

const JOB = `image: ${TEST_IMAGE}
command: ["sh", "-c", "trap 'exit 0' TERM; while :; do sleep 1; done"]
volumes:
  - \${{ .space.id }}-home:/home
`;
const VOLUMES = "volumes:\n  ${{ .space.id }}-home:\n";

const FAULTS = ["server", "server", "engine", "container", "none"] as const;
const ACTIONS = {
  running: ["stop", "stop", "restart", "update"],
  other: ["start", "start", "start", "delete"],
} as const;

/** The state that a space must reach after its last request. */
interface Expected {
  readonly id: string;
  state: "running" | "stopped" | "deleted" | "any";
}

/** Options of {@link runSpaceFaults}. */
export interface SpaceFaultOptions {
  readonly engine: EngineName;
  readonly rounds: number;
  readonly seed: number;
  readonly report: (line: string) => void;
  readonly signal?: AbortSignal;
}

/**
 * Sends lifecycle requests to a real server, and kills the server, the engine or a container meanwhile.
 *
 * @throws {Error} unless after each round every running space has exactly one running container, and no other runs
 */
export async function runSpaceFaults({ engine: name, rounds, seed, report, signal }: SpaceFaultOptions): Promise<void> {
  await using real = await startEngine(name);
  using engine = openEngine(real);
  const random = seededRandom(seed);
  const args = [`--${name}-host`, real.host, `--${name === "docker" ? "podman" : "docker"}-host`, ""];
  await withServer(async (server) => {
    const api = await server.api.signIn(ADMIN.email, ADMIN.password);
    const template = { name: "box", platform: name, job: JOB, volumes: VOLUMES };
    const { template_id } = await api.create("/api/templates", template);
    const spaces: Expected[] = [];
    for (let round = 1; round <= rounds && !signal?.aborted; round++) {
      while (spaces.length < SPACES) {
        spaces.push(await createSpace(api, { name: `s${round}-${spaces.length}`, template_id }));
      }
      const requests = spaces.map((space) => requestAction(api, space, random));
      await new Promise((resolve) => setTimeout(resolve, random.below(FAULT_AFTER_MS_MAX)));
      const fault = FAULTS[random.below(FAULTS.length)];
      if (fault === "server") await restart(server);
      if (fault === "engine") await real.restart();
      if (fault === "container") {
        const containers = await engine.containers({}).catch(() => []);
        if (containers.length > 0) await engine.remove(containers[random.below(containers.length)].id).catch(() => {});
      }
      const done = await Promise.all(requests);
      const startedMs = performance.now();
      const summary = `round ${round}: ${done.join(", ")}; fault: ${fault}`;
      const containersMax = round === rounds ? 1 : 2; // An update keeps the old one until the new one has run for a minute.
      const expected = { spaces, engine, containersMax };
      await until(`${summary}: the spaces converge`, CONVERGE_TIMEOUT_MS, () => assertConverged(api, expected));
      report(`${summary}: converged after ${Math.round(performance.now() - startedMs)} ms`);
      for (const deleted of spaces.filter(({ state }) => state === "deleted")) {
        spaces.splice(spaces.indexOf(deleted), 1);
      }
    }
  }, { args });
}

async function createSpace(api: ApiClient, input: { name: string; template_id: string }): Promise<Expected> {
  const { space_id } = await until("the server has found its engine", 60_000, () => api.create("/api/spaces", input));
  return { id: space_id, state: "stopped" };
}

/** Sends a random request. The server may reject it, or be killed before it responds. */
async function requestAction(api: ApiClient, space: Expected, random: Random): Promise<string> {
  const actions = space.state === "running" ? ACTIONS.running : ACTIONS.other;
  const action = actions[random.below(actions.length)];
  const [method, path] = action === "delete" ? ["DELETE", ""] : ["POST", `/${action}`];
  const status = await api.request(method, `/api/spaces/${space.id}${path}`).then(({ status }) => status, () => 0);
  if (status === 200) space.state = action === "delete" ? "deleted" : action === "stop" ? "stopped" : "running";
  if (status === 0) space.state = "any";
  return `${action} ${status}`;
}

async function restart(server: Server): Promise<void> {
  await server.kill();
  await server.start();
  await server.ready();
}

/** @throws {Error} naming the first difference from the expected state */
async function assertConverged(
  api: ApiClient,
  { spaces, engine, containersMax }: {
    readonly spaces: readonly Expected[];
    readonly engine: ReturnType<typeof openEngine>;
    /** Limit per existing space. */
    readonly containersMax: number;
  },
): Promise<true> {
  const containers = await engine.containers({});
  const volumes = (await engine.volumes({})).map(({ name }) => name);
  for (const space of spaces) {
    const { status, body } = await api.request("GET", `/api/spaces/${space.id}`);
    const state = status === 404 ? "deleted" : body.state;
    const own = containers.filter(({ labels }) => labels["knot.space"] === space.id);
    const running = own.filter((container) => container.state === "running").length;
    const fits = space.state === "any" ? ["running", "stopped", "deleted"].includes(state) : state === space.state;
    const isRight = fits && running === (state === "running" ? 1 : 0) &&
      own.length <= (state === "deleted" ? 0 : containersMax);
    if (!isRight) {
      throw new Error(`${space.id} is ${state}, not ${space.state}; ${own.length} containers, ${running} run`);
    }
    if (own.length > 0 && !volumes.includes(`${space.id}-home`)) {
      throw new Error(`the volume of ${space.id} is missing`);
    }
    if (space.state === "any") space.state = state;
  }
  const known = spaces.map(({ id }) => id);
  const left = containers.filter(({ labels }) => !known.includes(labels["knot.space"]));
  if (left.length > 0) throw new Error(`${left.length} containers are left over`);
  return true;
}
