/**
 * A map whose copies share their keys until one of them adds or removes one. To copy it and replace
 * a value copies only an array, which is many times as fast as to copy a Map.
 */
export class CopyOnWriteMap<K, V extends object> implements ReadonlyMap<K, V> {
  /** For each key, the place of its value. */
  #places: Map<K, number>;
  #arePlacesShared = false;
  /** A removed entry leaves a gap. The next copy closes it. */
  readonly #values: (V | undefined)[];

  constructor(from: ReadonlyMap<K, V>) {
    if (from instanceof CopyOnWriteMap && from.#values.length === from.size) {
      this.#places = from.#places;
      this.#values = from.#values.slice();
      this.#arePlacesShared = from.#arePlacesShared = true;
    } else {
      this.#places = new Map();
      this.#values = [];
      for (const [key, value] of from) this.set(key, value);
    }
  }

  get size(): number {
    return this.#places.size;
  }

  has(key: K): boolean {
    return this.#places.has(key);
  }

  get(key: K): V | undefined {
    const place = this.#places.get(key);
    return place === undefined ? undefined : this.#values[place];
  }

  set(key: K, value: V): void {
    const place = this.#places.get(key);
    if (place === undefined) this.#ownPlaces().set(key, this.#values.push(value) - 1);
    else this.#values[place] = value;
  }

  delete(key: K): void {
    const place = this.#places.get(key);
    if (place === undefined) return;
    this.#ownPlaces().delete(key);
    this.#values[place] = undefined;
  }

  keys() {
    return this.#places.keys();
  }

  /** Like `entries`, it does not see later changes. */
  values() {
    return this.#values.filter((value) => value !== undefined).values();
  }

  entries() {
    return Array.from(this.#places, ([key, at]): [K, V] => [key, this.#values[at] as V]).values();
  }

  [Symbol.iterator]() {
    return this.entries();
  }

  forEach(callback: (value: V, key: K, map: ReadonlyMap<K, V>) => void): void {
    for (const [key, value] of this) callback(value, key, this);
  }

  #ownPlaces(): Map<K, number> {
    if (this.#arePlacesShared) this.#places = new Map(this.#places);
    this.#arePlacesShared = false;
    return this.#places;
  }
}
