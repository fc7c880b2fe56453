/** A Map that evicts its oldest entry when a new key would make it larger than `maxSize`. */
export class BoundedMap<Key, Value> extends Map<Key, Value> {
  readonly #maxSize: number;
  readonly #onEvicted: ((value: Value) => void) | undefined;

  constructor(maxSize: number, onEvicted?: (value: Value) => void) {
    super();
    this.#maxSize = maxSize;
    this.#onEvicted = onEvicted;
  }

  /** As in a Map, an existing key keeps its position. */
  override set(key: Key, value: Value): this {
    super.set(key, value);
    if (this.size > this.#maxSize) {
      const [oldestKey, oldestValue] = this.entries().next().value as [Key, Value];
      this.delete(oldestKey);
      this.#onEvicted?.(oldestValue);
    }
    return this;
  }

  /** Also moves an existing key to the end, so that the least recently set key is evicted first. */
  setNewest(key: Key, value: Value): this {
    this.delete(key);
    return this.set(key, value);
  }
}
