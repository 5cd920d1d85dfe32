/** An LRU cache of at most `entriesMax` entries. */
export class BoundedMap<K, V> {
  readonly #entries = new Map<K, V>();
  readonly #entriesMax: number;
  /** Recency is tracked only from this size on, because reordering dominates the cost of a lookup. */
  readonly #orderedFrom: number;
  readonly #dropped: (value: V) => void;

  /** @param dropped called with each evicted value */
  constructor(entriesMax: number, dropped: (value: V) => void = () => {}) {
    this.#entriesMax = entriesMax;
    this.#orderedFrom = entriesMax / 2;
    this.#dropped = dropped;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Returns a value and marks it as recently used. */
  get(key: K): V | undefined {
    this.touch(key);
    return this.#entries.get(key);
  }

  /** Marks an entry as recently used. Does nothing while the map is less than half full. */
  touch(key: K): void {
    if (this.#entries.size < this.#orderedFrom) return;
    const value = this.#entries.get(key);
    if (value === undefined) return;
    this.#entries.delete(key); // Maps keep the order of insertion: the first is the least recently used.
    this.#entries.set(key, value);
  }

  /** Returns a value without affecting eviction order. */
  peek(key: K): V | undefined {
    return this.#entries.get(key);
  }

  set(key: K, value: V): void {
    if (this.#entries.size >= this.#orderedFrom) this.#entries.delete(key);
    this.#entries.set(key, value);
    if (this.#entries.size <= this.#entriesMax) return;
    const [oldestKey, oldest] = this.#entries.entries().next().value!;
    this.#entries.delete(oldestKey);
    this.#dropped(oldest);
  }

  delete(key: K): void {
    this.#entries.delete(key);
  }

  [Symbol.iterator](): IterableIterator<[K, V]> {
    return this.#entries.entries();
  }

  values(): IterableIterator<V> {
    return this.#entries.values();
  }
}
