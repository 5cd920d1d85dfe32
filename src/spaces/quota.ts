import { OPERATOR, type OwnedIds } from "../accounts/mod.ts";
import type { Node } from "../node/mod.ts";
import { readFields } from "../records/mod.ts";
import type { Resources } from "../resources/mod.ts";
import { type Space, spaceOf, statusOf } from "./space.ts";

const NO_LIMITS = { max_spaces: 0, compute_units: 0, storage_units: 0, max_tunnels: 0 };

/** How much of each one user may have, or has. A limit of 0 is none. */
export interface Amounts {
  readonly spaces: number;
  readonly computeUnits: number;
  readonly storageUnits: number;
}

/** A user's own limits and those of their groups together; 0 is no limit, so that an unlimited user in a group with 5 has 5. */
export function limitsOf(node: Node, userId: string) {
  const user = node.get("user", userId);
  const records = [user, ...(user?.sets.groups ?? []).map((id) => node.get("group", id))];
  const limits = records.map((record) => readFields(record ?? { fields: {} }, NO_LIMITS));
  const sum = (name: keyof typeof NO_LIMITS) => limits.reduce((total, one) => total + one[name], 0);
  return {
    max_spaces: sum("max_spaces"),
    compute_units: sum("compute_units"),
    storage_units: sum("storage_units"),
    max_tunnels: sum("max_tunnels"),
  };
}

/** What tells whose the spaces are. */
export interface Holdings {
  readonly node: Node;
  readonly resources: Resources;
  /** The spaces of each user. */
  readonly owned: OwnedIds;
}

/** All spaces of one user, in all zones, the oldest first. */
export function spacesOf({ node, owned }: Pick<Holdings, "node" | "owned">, userId: string): Space[] {
  const records = owned.of(userId).map((id) => node.get("space", id)).filter((record) => record !== undefined);
  return records.map((record) => spaceOf(node, record));
}

/** Whether a space counts as one that runs: also while it starts or stops. */
export function takesPower(space: Space): boolean {
  return !["stopped", "failed"].includes(statusOf(space));
}

/** What a user's spaces take: room of all that exist, power of those that run or start. */
export function usedBy(resources: Resources, spaces: readonly Space[]): Amounts & { readonly running: number } {
  const unitsOf = (id: string) => resources.templates.get(OPERATOR, id) ?? { compute_units: 0, storage_units: 0 };
  const running = spaces.filter(takesPower);
  return {
    spaces: spaces.length,
    running: running.length,
    computeUnits: running.reduce((sum, { template_id }) => sum + unitsOf(template_id).compute_units, 0),
    storageUnits: spaces.reduce((sum, { template_id }) => sum + unitsOf(template_id).storage_units, 0),
  };
}

/** What a user may have, and has. */
export function amountsOf(holdings: Holdings, userId: string) {
  return { limits: limitsOf(holdings.node, userId), used: usedBy(holdings.resources, spacesOf(holdings, userId)) };
}

/** Whether one more space may run that takes so many compute units. */
export function hasPower({ limits, used }: ReturnType<typeof amountsOf>, units: number): boolean {
  return limits.compute_units === 0 || units === 0 || used.computeUnits + units <= limits.compute_units;
}

/** Requests of one user are weighed against their limits one after the other: two at once would both find the last room. */
export class LimitTurns {
  readonly #last = new Map<string, Promise<void>>();

  /** Waits for those before. What follows is weighed and written until the turn is disposed of. */
  async of(userId: string): Promise<Disposable> {
    const before = this.#last.get(userId);
    const { promise: done, resolve } = Promise.withResolvers<void>();
    this.#last.set(userId, done);
    await before;
    return {
      [Symbol.dispose]: () => {
        if (this.#last.get(userId) === done) this.#last.delete(userId);
        resolve();
      },
    };
  }
}
