/**
 * A map whose copies share their key index until one of them adds or removes a key. Copying it and
 * replacing a value copies only an array, which is many times faster than copying a Map.
 */
export class CopyOnWriteMap<K, V extends object> implements ReadonlyMap<K, V> {
  /** For each key, the index of its value. */
  #indexes: Map<K, number>;
  #areIndexesShared = false;
  /** A removed entry leaves a gap. The next copy closes it. */
  readonly #values: (V | undefined)[];

  constructor(from: ReadonlyMap<K, V>) {
    if (from instanceof CopyOnWriteMap && from.#values.length === from.size) {
      this.#indexes = from.#indexes;
      this.#values = from.#values.slice();
      this.#areIndexesShared = from.#areIndexesShared = true;
    } else {
      this.#indexes = new Map();
      this.#values = [];
      for (const [key, value] of from) this.set(key, value);
    }
  }

  get size(): number {
    return this.#indexes.size;
  }

  has(key: K): boolean {
    return this.#indexes.has(key);
  }

  get(key: K): V | undefined {
    const place = this.#indexes.get(key);
    return place === undefined ? undefined : this.#values[place];
  }

  set(key: K, value: V): void {
    const place = this.#indexes.get(key);
    if (place === undefined) this.#ownIndexes().set(key, this.#values.push(value) - 1);
    else this.#values[place] = value;
  }

  delete(key: K): void {
    const place = this.#indexes.get(key);
    if (place === undefined) return;
    this.#ownIndexes().delete(key);
    this.#values[place] = undefined;
  }

  keys() {
    return this.#indexes.keys();
  }

  /** Like `entries`, it does not see later changes. */
  values() {
    return this.#values.filter((value) => value !== undefined).values();
  }

  entries() {
    return Array.from(this.#indexes, ([key, at]): [K, V] => [key, this.#values[at] as V]).values();
  }

  [Symbol.iterator]() {
    return this.entries();
  }

  forEach(callback: (value: V, key: K, map: ReadonlyMap<K, V>) => void): void {
    for (const [key, value] of this) callback(value, key, this);
  }

  #ownIndexes(): Map<K, number> {
    if (this.#areIndexesShared) this.#indexes = new Map(this.#indexes);
    this.#areIndexesShared = false;
    return this.#indexes;
  }
}
