import { ACCESS_ENDED, type AgentStatus, type SessionService } from "../../agent/mod.ts";
import type { CancelTimer, Clock } from "../../../base/mod.ts";
import type { Node } from "../../../cluster/node/mod.ts";
import type { AccessGuard } from "../access_guard.ts";

/** Changes of records within this time share one check. */
const CHECK_DELAY_MS = 1_000;

/** Dependencies of {@link SessionSupervisor}. */
export interface SupervisorDeps {
  readonly node: Node;
  readonly guard: AccessGuard;
  readonly clock: Clock;
}

/** The sessions in one container. */
export type Occupancy = { readonly spaceId: string } & Pick<AgentStatus, "owners" | "terminalCount">;

/** Tracks who has sessions in this server's spaces, and ends those of users who lose access. */
export class SessionSupervisor {
  readonly #deps: SupervisorDeps;
  readonly #services = new Map<SessionService, Occupancy>();
  readonly #unsubscribe: () => void;
  #cancelCheck: CancelTimer | undefined;

  constructor(deps: SupervisorDeps) {
    this.#deps = deps;
    this.#unsubscribe = deps.node.onChange(() => this.#scheduleCheck());
  }

  get terminalCount(): number {
    return this.#services.values().reduce((sum, { terminalCount }) => sum + terminalCount, 0);
  }

  /** Lists the services that have sessions in a space. */
  servicesOf(spaceId: string): SessionService[] {
    return [...this.#services].filter(([, occupancy]) => occupancy.spaceId === spaceId).map(([service]) => service);
  }

  update(service: SessionService, occupancy: Occupancy): void {
    this.#services.set(service, occupancy);
    this.#scheduleCheck();
  }

  /** Returns whether the service was being tracked. */
  remove(service: SessionService): boolean {
    return this.#services.delete(service);
  }

  close(): void {
    this.#unsubscribe();
    this.#cancelCheck?.();
  }

  #scheduleCheck(): void {
    if (this.#services.size > 0) this.#cancelCheck ??= this.#deps.clock.after(CHECK_DELAY_MS, () => this.#check());
  }

  #check(): void {
    this.#cancelCheck = undefined;
    for (const [service, { spaceId, owners }] of this.#services) {
      for (const owner of owners.filter((owner) => this.#deps.guard.hasLostAccess(spaceId, owner))) {
        service.revoke(owner, ACCESS_ENDED).catch(() => this.#scheduleCheck());
      }
    }
  }
}
