import type { Random } from "../../src/base/mod.ts";
import type { RecordKind, Write } from "../../src/cluster/records/mod.ts";
import { type Ledger, UNIQUE_MARKER } from "./ledger.ts";
import type { SimulatedServer } from "./simulated_server.ts";
import type { Simulation } from "./simulation.ts";

/** Size of a shared pool of names, which conflict when both sides of a partition use them. */
const SHARED_NAMES = 6;
/** Number of distinct set elements, kept low so that servers edit the same ones. */
const ZONES = 5;
/** Maximum records per run. More would slow it down without finding more bugs. */
const RECORDS_MAX = 300;
/** Value lengths that exceed a datagram, and that trigger compression and fragmentation. */
const LARGE_VALUES = [2_000, 20_000];

/** The last kind simulates one from a future version. */
const KINDS: readonly RecordKind[] = ["template_variable", "user", "group", "session", "gadget"];
/** Maximum age of a new session, so that some are purged during the run. */
const SESSION_AGE_MS_MAX = 29 * 86_400_000;

/** Random writes on random servers: creations, edits, renames, deletions and name conflicts. */
export class Workload {
  readonly #simulation: Simulation;
  readonly #random: Random;
  readonly #ledger: Ledger;
  #created = 0;
  #values = 0;

  constructor(simulation: Simulation, random: Random, ledger: Ledger) {
    this.#simulation = simulation;
    this.#random = random;
    this.#ledger = ledger;
  }

  /** Submits one write to a running server without awaiting it. */
  write(): void {
    const awake = this.#simulation.running.filter(({ gate }) => !gate.isPaused);
    if (awake.length === 0) return;
    const server = this.#pick(awake);
    const writes = this.#choose(server);
    if (writes === undefined) return;
    this.#ledger.submitted(writes);
    void server.node!.write(writes).then((outcome) => this.#ledger.completed(server, writes, outcome));
  }

  #choose(server: SimulatedServer): Write[] | undefined {
    const choice = this.#random.below(100);
    if (choice < 40) return this.#created < RECORDS_MAX ? [this.#create()] : undefined;
    if (choice < 45) return this.#created < RECORDS_MAX ? [this.#create(), this.#create()] : undefined;
    const kind = this.#pick(KINDS);
    const records = server.node!.list(kind);
    if (records.length === 0) return undefined;
    const { id, sets } = this.#pick(records);
    if (choice < 70) return [{ op: "update", kind, id, fields: { [valueField(kind)]: this.#value() } }];
    if (choice < 80) return [{ op: "update", kind, id, fields: { [nameField(kind)]: this.#name(kind) } }];
    if (choice < 90 && kind !== "group" && kind !== "session") {
      const set = kind === "user" ? "groups" : "zones";
      return [{ op: "update", kind, id, sets: { [set]: this.#toggled(sets[set] ?? []) } }];
    }
    return [{ op: "delete", kind, id }];
  }

  #create(): Write {
    this.#created++;
    const kind = this.#pick(KINDS);
    const fields = { [nameField(kind)]: this.#name(kind), [valueField(kind)]: this.#value() };
    const ageMs = kind === "session" ? this.#random.float() * SESSION_AGE_MS_MAX : 0;
    return { op: "create", kind, id: this.#simulation.id({ ageMs }), fields };
  }

  /** Picks a name, sometimes from the shared pool. Session tokens are always unique. */
  #name(kind: RecordKind): string {
    return kind !== "session" && this.#random.below(4) === 0
      ? `wanted${this.#random.below(SHARED_NAMES)}`
      : this.#unique("name");
  }

  #value(): string {
    const choice = this.#random.below(40);
    return choice < LARGE_VALUES.length
      ? this.#unique("x".repeat(LARGE_VALUES[choice]))
      : this.#unique("value".repeat(1 + this.#random.below(10)));
  }

  #unique(text: string): string {
    return `${text}${UNIQUE_MARKER}${this.#values++}`;
  }

  #toggled(elements: readonly string[]): string[] {
    const zone = `zone${this.#random.below(ZONES)}`;
    return elements.includes(zone) ? elements.filter((element) => element !== zone) : [...elements, zone];
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)];
  }
}

function nameField(kind: RecordKind): string {
  return kind === "user" ? "username" : kind === "session" ? "token_hash" : "name";
}

function valueField(kind: RecordKind): string {
  return kind === "user" ? "email" : "value";
}
