/** Changes a small map, such as the brokers, by copy-on-write, and tracks the changed keys. */

export class MapBuilder<K, V> {
  private own: Map<K, V> | undefined;
  /** Keys that were set or deleted. */
  readonly changed = new Set<K>();

  constructor(private readonly base: ReadonlyMap<K, V>) {}

  get(key: K): V | undefined {
    return (this.own ?? this.base).get(key);
  }

  set(key: K, value: V): void {
    this.writable().set(key, value);
    this.changed.add(key);
  }

  delete(key: K): void {
    if (this.writable().delete(key)) this.changed.add(key);
  }

  build(): ReadonlyMap<K, V> {
    return this.own ?? this.base;
  }

  private writable(): Map<K, V> {
    this.own ??= new Map(this.base);
    return this.own;
  }
}
