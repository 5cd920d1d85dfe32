import type { ContainerEvent, Engine } from "./engine.ts";
import { LABELS } from "./labels.ts";
import { isUserNetwork } from "./user_networks.ts";

/**
 * Works around a bug in netavark's iptables backend (seen in 1.4): when the last container leaves any isolated network,
 * the firewall rule that isolates all the others is removed too. Setting up a container restores it, so this briefly
 * starts one in a network that stays up.
 */
export class IsolationRepair {
  readonly #engine: Engine;
  /** Users whose containers have left their network since the last repair; "" if unknown. */
  readonly #pending = new Set<string>();
  #running: Promise<void> | undefined;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Repairs after a space's container has left its network, or after missed events if `event` is omitted. */
  schedule(event?: ContainerEvent): void {
    this.#pending.add(event?.labels[LABELS.user] ?? "");
    this.retry();
  }

  /** Continues after a failed repair. Does nothing if none is pending. */
  retry(): void {
    if (this.#pending.size > 0) this.#running ??= this.#drain().finally(() => this.#running = undefined);
  }

  async #drain(): Promise<void> {
    try {
      while (this.#pending.size > 0) {
        const users = [...this.#pending];
        this.#pending.clear();
        await this.#repair(users);
      }
    } catch {
      this.#pending.add("");
    }
  }

  async #repair(users: readonly string[]): Promise<void> {
    const running = (await this.#engine.containers({})).filter(({ state, labels }) =>
      state === "running" && LABELS.space in labels && labels[LABELS.network] !== "job"
    );
    const active = new Set(running.map(({ id, labels }) => labels[LABELS.user] ?? id));
    if (active.size < 2 || users.every((user) => active.has(user))) return;
    for (const { id } of running) {
      const container = await this.#engine.container(id);
      const network = container?.networks.find(({ name }) => isUserNetwork(name));
      if (container && network) return await this.#engine.touchNetwork(network.name, container.imageId);
    }
  }
}
