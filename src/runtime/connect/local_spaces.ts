import type { Login } from "../agent/mod.ts";
import { type Clock, pause } from "../../base/mod.ts";
import type { DriverInstance, DriverRegistry, EgressDenial } from "../drivers/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import {
  currentReasonOf,
  egressOf,
  findSpace,
  hasGateway,
  hasNewOwner,
  offlineReasonOf,
  type Space,
  statusOf,
  waitForChange,
} from "../../model/spaces/mod.ts";
import { ConnectError, type ExecRequest, type LocalSpace, spaceMoved } from "./connection.ts";
import { agentLogin, drainProcesses, launch, type LaunchDefaults, type LaunchedProcess } from "./launch.ts";

/** Terminals reconnect to a restarted server before it has probed its drivers, which takes seconds at most. */
const DRIVER_WAIT_MS = 10_000, DRIVER_POLL_MS = 100;
/** Replacing a gateway takes about a second, unless its image must be built first. */
const GATEWAY_WAIT_MS = 5_000, GATEWAY_POLL_MS = 200;
/** Every account starts with this preference, so it does not override `chsh`. */
const DEFAULT_SHELL = "bash";

/** Dependencies of {@link LocalSpaces}. */
export interface LocalSpacesDeps {
  readonly node: Node;
  readonly nodeId: string;
  readonly drivers: DriverRegistry;
  readonly clock: Clock;
  /** Returns extra `KEY=value` entries for every shell and command in a space. */
  readonly environmentOf: (local: LocalSpace) => Promise<readonly string[]>;
}

/** Finds the instances of this server's spaces and starts processes in them. Performs no authorization. */
export class LocalSpaces {
  readonly #deps: LocalSpacesDeps;

  constructor(deps: LocalSpacesDeps) {
    this.#deps = deps;
  }

  /**
   * Returns a space that has an instance on this server, whether or not it is running.
   *
   * @throws {ConnectError | DriverError}
   */
  get(spaceId: string): LocalSpace {
    const space = this.hosted(spaceId);
    const { state } = space;
    if (!state?.container_id || state.engine === "" || hasNewOwner(space)) throw notRunning(space);
    const local: LocalSpace = {
      space,
      driver: this.#deps.drivers.require(state.engine),
      instance: { spaceId, id: state.container_id },
      exec: (request) => this.launch(local, request),
    };
    return local;
  }

  /** Like {@link get}, but throws `not_running` unless the space is running. */
  running(spaceId: string): LocalSpace {
    const local = this.get(spaceId);
    if (local.space.state?.phase !== "running") throw notRunning(local.space);
    return local;
  }

  /** Like {@link running}, but waits for a space that is starting. */
  async whenRunning(spaceId: string, signal: AbortSignal): Promise<LocalSpace> {
    const { node, drivers, clock } = this.#deps;
    const deadlineMs = clock.monotonicMs() + DRIVER_WAIT_MS;
    while (true) {
      signal.throwIfAborted();
      const space = this.hosted(spaceId);
      const status = statusOf(space);
      const hasDriver = drivers.available.some(({ name }) => name === space.state?.engine);
      if (status === "starting") await waitForChange(node, spaceId, { clock, signal });
      else if (status !== "running") {
        const reason = space.state?.reason && currentReasonOf(node, space);
        throw reason ? new ConnectError("not_running", reason) : notRunning(space);
      } else if (!hasDriver && clock.monotonicMs() < deadlineMs) await pause(clock, DRIVER_POLL_MS, signal);
      else return this.get(spaceId);
    }
  }

  /**
   * Lists what a space's gateway has denied under the current list. A changed list replaces the gateway, which kills any
   * command in it. This therefore waits for the new gateway, and reads again if the list changed during the read.
   */
  async denials(spaceId: string, signal: AbortSignal): Promise<EgressDenial[]> {
    const { node, clock } = this.#deps, deadlineMs = clock.monotonicMs() + GATEWAY_WAIT_MS;
    const currentList = () => egressOf(node, this.hosted(spaceId));
    while (true) {
      signal.throwIfAborted();
      const { space, driver: { gateways }, instance } = this.get(spaceId), egress = currentList();
      if (gateways === undefined || !hasGateway(node, space)) return [];
      const isLastTry = offlineReasonOf(space) !== undefined || clock.monotonicMs() >= deadlineMs;
      if (isLastTry) return await gateways.denials(instance);
      if ((await gateways.observe(instance, { egress })).kind === "current") {
        try {
          return await gateways.denials(instance);
        } catch (error) {
          if (JSON.stringify(currentList()) === JSON.stringify(egress)) throw error;
        }
      }
      await pause(clock, GATEWAY_POLL_MS, signal);
    }
  }

  /** Starts a process. `shell` overrides the space's shell and the owner's preference. */
  async launch(
    local: LocalSpace,
    request: ExecRequest,
    shell?: string,
  ): Promise<LaunchedProcess> {
    const { space, driver, instance } = local;
    try {
      return await launch((command) => driver.exec(instance, command), request, await this.#defaults(local, shell));
    } catch (error) {
      // Each runtime has its own wording for an instance that is not running.
      const instances = await driver.instances(space.space_id);
      throw instances.some(({ id, state }) => id === instance.id && state === "running") ? error : notRunning(space);
    }
  }

  /** Returns the instructions with which the agent starts processes like {@link launch}. */
  async login(local: LocalSpace, shell?: string): Promise<Login> {
    return agentLogin(await this.#defaults(local, shell));
  }

  /** Signals the shells and commands in an instance and waits briefly for them to exit. Never rejects. */
  async drain(instance: DriverInstance): Promise<void> {
    await drainProcesses((command) => instance.driver.exec(instance, command), instance.spaceId);
  }

  async #defaults(local: LocalSpace, shell: string | undefined): Promise<LaunchDefaults> {
    const { node, environmentOf } = this.#deps, { space } = local;
    const preferred = node.get("user", space.user_id)?.fields.preferred_shell?.toString();
    return {
      spaceId: space.space_id,
      shell: shell || space.shell || (preferred === DEFAULT_SHELL ? undefined : preferred),
      environment: await environmentOf(local),
    };
  }

  /** Returns a space of this server, which need not have an instance. */
  hosted(spaceId: string): Space {
    const space = findSpace(this.#deps.node, spaceId);
    if (space === undefined) throw new ConnectError("not_found", "The space was deleted");
    if (space.node_id === this.#deps.nodeId) return space;
    throw spaceMoved(space);
  }
}

function notRunning({ name }: Space): ConnectError {
  return new ConnectError("not_running", `Space "${name}" is not running. Start it first`);
}
