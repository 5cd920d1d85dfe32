import { type Clock, type Logger, Mutex, WorkQueue } from "../../base/mod.ts";
import { findSpace, RETENTION_MS } from "../../model/spaces/mod.ts";
import type { Driver, DriverRegistry } from "../drivers/mod.ts";
import type { VolumeCopy } from "./copy_plan.ts";
import { SpaceLocator } from "./space_locator.ts";
import { type LedgerEntry, ownVolumes } from "./ledger_entry.ts";
import type { VolumeLosses } from "./losses.ts";
import type { Protection, Verdict } from "./plan.ts";
import { Stopwatches } from "./stopwatches.ts";
import { type AssessedVolume, type AssessmentDeps, assessVolumes, protectionOf } from "./assessment.ts";

/** Interval at which elapsed retention time is saved, and expired volumes are deleted. */
const COUNT_INTERVAL_MS = 3_600_000;
/** Interval between checks for lost volumes, which is long because an idle server should cost almost nothing. */
const CHECK_INTERVAL_MS = 15 * 60_000;
/**
 * Delay between a container's change and the check for lost volumes. Someone who removes a volume by hand must remove
 * its container first, so that is when a loss is likely.
 */
const CHECK_DELAY_MS = 10_000;
/** Lets the drivers and peers of a starting server become available. */
const START_DELAY_MS = 5_000;
const RETRY_MS = 10_000;
const CONCURRENCY = 4;
const CLOSE_TIMEOUT_MS = 1_000;

/** The queue's fixed tasks. Any other key is the ID of a copy, about which its space's host must be asked. */
const COUNT = "count", ABORTED = "aborted", CHECK = "check", RECHECK = "recheck";

/** Dependencies of {@link VolumeCollector}. */
export interface VolumeCollectorDeps extends AssessmentDeps {
  readonly drivers: DriverRegistry;
  readonly losses: VolumeLosses;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Counts down the retention of unused volumes, and deletes those that `plan.ts` allows. Nothing else deletes a volume.
 * Time is counted on the monotonic clock while the server runs, so neither downtime nor a wrong date deletes anything.
 */
export class VolumeCollector {
  readonly #deps: VolumeCollectorDeps;
  readonly #queue: WorkQueue;
  readonly #stopwatches: Stopwatches;
  readonly #deletions = new Mutex();
  /** The volumes of each call of {@link VolumeCollector.reserve} that has not been disposed of. */
  readonly #reservations = new Set<{ readonly names: readonly string[] }>();
  /** The volumes that were passed to {@link VolumeCollector.discard}, until they are deleted. */
  readonly #discarded = new Map<string, Driver>();
  /** The runtimes in which no partial volume of an earlier process is left. */
  readonly #withoutLeftovers = new Set<Driver>();
  #unsubscribe = (): void => {};

  constructor(deps: VolumeCollectorDeps) {
    const { clock, log } = this.#deps = deps;
    this.#stopwatches = new Stopwatches(clock);
    const onError = (error: unknown, task: string): void => {
      log[task === COUNT ? "warn" : "debug"]("Cannot maintain volumes", { task, error: String(error) });
      if (task === ABORTED) this.#queue.addAfter(ABORTED, RETRY_MS);
    };
    this.#queue = new WorkQueue({ clock, onError, concurrency: CONCURRENCY, work: (key) => this.#work(key) });
  }

  start(): void {
    const { node, ledger, copies } = this.#deps;
    const locator = new SpaceLocator(this.#deps);
    for (const record of [...ledger.list(), ...copies.list()]) this.#observeDeletion(locator, record);
    for (const key of [ABORTED, CHECK, ...copies.list().map(({ id }) => id)]) {
      this.#queue.addAfter(key, START_DELAY_MS);
    }
    this.#queue.addAfter(COUNT, COUNT_INTERVAL_MS);
    this.#unsubscribe = node.onChange(({ kind, id }) => {
      if (kind !== "space" && kind !== "kept_volume") return;
      const locator = new SpaceLocator(this.#deps), ids = [id, ...findSpace(node, id)?.former_ids ?? []];
      for (const entry of ids.flatMap((id) => ledger.get(id) ?? [])) this.#observeDeletion(locator, entry);
      for (const copy of copies.list().filter(({ space_id }) => ids.includes(space_id))) {
        this.#observeDeletion(locator, copy);
        // Delayed, so that a burst of changes costs one query.
        if (copy.stage === "retained") this.#queue.addAfter(copy.id, START_DELAY_MS);
      }
    });
  }

  async close(): Promise<void> {
    this.#unsubscribe();
    await this.#queue.close(CLOSE_TIMEOUT_MS);
  }

  /** Schedules the deletion of the partial copies of failed moves, provided that their originals still exist. */
  collectAborted(): void {
    this.#queue.add(ABORTED);
  }

  /** Schedules a check for lost volumes, and for volumes that can be deleted without a retention period. */
  recheck(): void {
    this.#queue.addAfter(RECHECK, CHECK_DELAY_MS);
  }

  /** Lists a runtime's volumes with their verdicts. @throws {DriverError} */
  assess(driver: Driver): Promise<AssessedVolume[]> {
    const busy = new Set([...this.#reservations].flatMap(({ names }) => names));
    return assessVolumes(this.#deps, driver, { busy, discarded: new Set(this.#discarded.keys()) });
  }

  /**
   * Keeps volumes, which need not exist yet, from being deleted until the result is disposed of. A reservation begins
   * and ends between deletions, so none of them acts on facts from before the change. Throws if `signal` aborts first.
   */
  async reserve(names: readonly string[], signal: AbortSignal): Promise<Disposable> {
    using _lock = await this.#deletions.lock(signal);
    const reservation = { names };
    this.#reservations.add(reservation);
    const release = () => {
      this.#reservations.delete(reservation);
      return Promise.resolve(this.recheck());
    };
    return { [Symbol.dispose]: () => void this.#deletions.run(release) };
  }

  /**
   * Deletes a volume for a user, unless it is in use or `isAllowed` objects. Returns whether it did.
   *
   * @throws {DriverError}
   */
  remove(driver: Driver, name: string, isAllowed: (volume: AssessedVolume) => boolean): Promise<boolean> {
    return this.#deletions.run(async () => {
      const volume = (await this.assess(driver)).find((volume) => volume.name === name);
      if (volume === undefined || volume.verdict.kind === "in_use" || !isAllowed(volume)) return false;
      await this.#delete(driver, volume);
      return true;
    });
  }

  /**
   * Deletes the new volumes of a restore or local copy that has ended without using them, and any others that are marked
   * as partial. Never rejects: a failed deletion is logged, and repeated at each later check.
   */
  async discard(driver: Driver, names: readonly string[]): Promise<void> {
    for (const name of names) this.#discarded.set(name, driver);
    await this.#dispose(driver);
  }

  async #work(key: string): Promise<void> {
    const { copies, drivers, losses } = this.#deps;
    if (key === COUNT) {
      this.#queue.addAfter(COUNT, COUNT_INTERVAL_MS);
      await this.#count();
    } else if (key === ABORTED) {
      await this.#collectAborted();
    } else if (key === CHECK || key === RECHECK) {
      if (key === CHECK) this.#queue.addAfter(CHECK, CHECK_INTERVAL_MS);
      await Promise.all([
        ...drivers.available.map((driver) => losses.check(driver)),
        ...drivers.available.filter((driver) => this.#mayHaveDisposable(driver)).map((driver) => this.#dispose(driver)),
      ]);
    } else {
      const copy = copies.list().find(({ id }) => id === key);
      if (copy?.stage === "retained") await this.#confirm(copy);
      else if (copy && copies.stageOf(copy) === "aborted") await this.#awaitHost(copy);
    }
  }

  /** Checks without a call to the runtime whether any of its volumes can have the verdict `dispose`. */
  #mayHaveDisposable(driver: Driver): boolean {
    const { ledger } = this.#deps;
    return (driver.volumes.markPartial !== undefined && !this.#withoutLeftovers.has(driver)) ||
      [...this.#discarded.values()].includes(driver) ||
      ledger.list().some((entry) =>
        entry.is_prebuild && ledger.isDeleted(entry) && Object.keys(ownVolumes(entry)).length > 0
      );
  }

  /** Deletes the volumes whose verdict is `dispose`. Never rejects. */
  async #dispose(driver: Driver): Promise<void> {
    const { log } = this.#deps, isDisposable = ({ verdict }: AssessedVolume) => verdict.kind === "dispose";
    const discarded = [...this.#discarded].filter(([, other]) => other === driver).map(([name]) => name);
    const warn = (error: unknown) => log.warn("Cannot delete leftover volumes", { error: String(error) });
    const due = await this.assess(driver).then((volumes) => volumes.filter(isDisposable), warn);
    if (!due) return;
    if (due.length === 0) this.#withoutLeftovers.add(driver);
    for (const name of discarded) if (!due.some((volume) => volume.name === name)) this.#discarded.delete(name);
    for (const { name, verdict } of due) {
      await this.remove(driver, name, isDisposable)
        .then((isRemoved) => isRemoved && log.info("Deleted a volume", { volume: name, ...verdict }), warn);
    }
  }

  async #collectAborted(): Promise<void> {
    const { copies, confirmations, drivers } = this.#deps;
    const aborted = copies.list().filter((copy) => copies.stageOf(copy) === "aborted");
    for (const copy of aborted) {
      if (await confirmations.refresh(copy) === "failed") this.#queue.addAfter(copy.id, RETRY_MS);
    }
    for (const name of new Set(aborted.map(({ driver }) => driver))) {
      await this.#collect(drivers.require(name), (verdict) => verdict.reason === "move_aborted");
    }
  }

  /**
   * Asks a space's host whether it has the original of an aborted copy, and retries until it responds. Only then are
   * the runtime's volumes listed, which is the expensive part.
   */
  async #awaitHost(copy: VolumeCopy): Promise<void> {
    if (await this.#deps.confirmations.refresh(copy) === "failed") this.#queue.addAfter(copy.id, RETRY_MS);
    else this.#queue.add(ABORTED);
  }

  /**
   * Saves the elapsed retention time, then deletes the volumes that are due. The time is saved first, so that a space
   * can no longer be undeleted once the deletion of its volumes has begun.
   */
  async #count(): Promise<void> {
    const { ledger, copies, drivers, log } = this.#deps;
    const locator = new SpaceLocator(this.#deps);
    for (const entry of ledger.list()) await this.#countEntry(locator, entry);
    for (const copy of copies.list()) await this.#countCopy(copy);
    for (const driver of drivers.available) {
      const isDue = copies.list().some((copy) => copy.driver === driver.name) ||
        ledger.list().some(({ engine, deleted_ms }) => engine === driver.name && deleted_ms >= RETENTION_MS);
      if (!isDue) continue;
      await this.#collect(driver, () => true).catch((error) =>
        log.warn("Cannot delete expired volumes", { driver: driver.name, error: String(error) })
      );
    }
  }

  async #countEntry(locator: SpaceLocator, entry: LedgerEntry): Promise<void> {
    const location = locator.locate(entry.space_id);
    const elapsedMs = this.#stopwatches.lap(entry.space_id, location === "deleted");
    // Protections are derived from the space's location, which its tombstone would no longer show. They are therefore
    // saved while the space exists.
    const protections = Object.values(entry.volumes).flatMap((name): [string, Protection][] => {
      const protection = location === "here" ? undefined : protectionOf(locator, entry, name);
      return protection ? [[name, protection]] : [];
    });
    await this.#deps.ledger.update(entry.space_id, (entry) => {
      if (location !== "unknown") entry.deleted_ms = location === "deleted" ? addTime(entry.deleted_ms, elapsedMs) : 0;
      Object.assign(entry.protections, Object.fromEntries(protections));
    });
  }

  async #countCopy(copy: VolumeCopy): Promise<void> {
    const { copies, confirmations } = this.#deps;
    if (copy.stage === "retained") await this.#confirm(copy);
    else if (copies.stageOf(copy) === "aborted") await confirmations.refresh(copy);
    const isDeleted = new SpaceLocator(this.#deps).locate(copy.space_id) === "deleted";
    const elapsedMs = this.#stopwatches.lap(copy.id, isDeleted);
    const used = Object.values(copy.volumes).flatMap((name) => {
      const elapsedMs = this.#stopwatches.lap(`${copy.id} ${name}`, confirmations.isConfirmed(copy, name));
      return elapsedMs > 0 ? [[name, addTime(copy.used_ms[name] ?? 0, elapsedMs)]] : [];
    });
    await copies.saveTimes(copy, {
      deleted_ms: isDeleted ? addTime(copy.deleted_ms, elapsedMs) : 0,
      used_ms: { ...copy.used_ms, ...Object.fromEntries(used) },
    });
  }

  async #confirm(copy: VolumeCopy): Promise<void> {
    const { confirmations } = this.#deps;
    await confirmations.refresh(copy);
    for (const name of Object.values(copy.volumes)) {
      this.#stopwatches.observe(`${copy.id} ${name}`, confirmations.isConfirmed(copy, name));
    }
  }

  #observeDeletion(locator: SpaceLocator, record: LedgerEntry | VolumeCopy): void {
    const location = locator.locate(record.space_id);
    this.#stopwatches.observe("id" in record ? record.id : record.space_id, location === "deleted");
    // The space was undeleted, so its countdown must be reset now. If it were deleted again first, nothing would show
    // that the earlier time no longer counts.
    if (record.deleted_ms > 0 && location !== "deleted" && location !== "unknown") this.#queue.add(COUNT);
  }

  /** Deletes a runtime's due volumes, and then the records that have nothing left to keep. */
  async #collect(driver: Driver, isSelected: (verdict: Verdict & { kind: "delete" }) => boolean): Promise<void> {
    const { copies, log } = this.#deps;
    const isDue = ({ verdict }: AssessedVolume) => verdict.kind === "delete" && isSelected(verdict);
    const ended = copies.list().filter((copy) => copy.driver === driver.name && copies.stageOf(copy) !== "arriving");
    const errors: unknown[] = [];
    for (const { name, verdict } of (await this.assess(driver)).filter(isDue)) {
      // Planned again, because deleting the previous volume may have taken minutes.
      await this.remove(driver, name, isDue).then(
        (isRemoved) => isRemoved && log.info("Deleted a volume", { volume: name, ...verdict }),
        (error) => errors.push(error),
      );
    }
    await this.#forgetRecords(await this.assess(driver), { driver, ended });
    if (errors.length > 0) throw errors[0];
  }

  async #forgetRecords(
    volumes: readonly AssessedVolume[],
    { driver, ended }: { driver: Driver; ended: readonly VolumeCopy[] },
  ): Promise<void> {
    const { ledger, copies, confirmations } = this.#deps;
    for (const copy of ended.filter(({ id }) => !volumes.some(({ copy }) => copy?.id === id))) {
      await copies.forget(copy);
      confirmations.forget(copy);
      this.#stopwatches.observe(copy.id, false);
      for (const name of Object.values(copy.volumes)) this.#stopwatches.observe(`${copy.id} ${name}`, false);
    }
    const locator = new SpaceLocator(this.#deps);
    for (const entry of ledger.list()) {
      const { space_id, engine, deleted_ms } = entry;
      if (engine !== driver.name || deleted_ms < RETENTION_MS || locator.locate(space_id) !== "deleted") continue;
      // Other spaces are responsible for the volumes that they share with it.
      const isNeeded = volumes.some(({ name, holders, verdict }) =>
        holders.some((holder) => holder.space_id === space_id) &&
        (protectionOf(locator, entry, name) || (verdict.kind !== "in_use" && holders.length === 1))
      );
      if (isNeeded) continue;
      await ledger.forget(space_id);
      this.#stopwatches.observe(space_id, false);
    }
  }

  async #delete(driver: Driver, { name, holders }: AssessedVolume): Promise<void> {
    await driver.volumes.remove(name);
    this.#discarded.delete(name);
    for (const { space_id } of holders) await this.#deps.ledger.forgetVolume(space_id, name);
  }
}

/** Adds elapsed time, up to the retention period. The cap saves an hourly write for a volume that is kept anyway. */
function addTime(savedMs: number, elapsedMs: number): number {
  return Math.min(RETENTION_MS, savedMs + elapsedMs);
}
