/** An immutable map with 64 buckets. A change copies one bucket and shares the others. */
import { javaHash } from '../../base/java-hash-map';

const BUCKETS = 64;

/** Maps strings to values. A lookup costs one hash and one `Map` lookup. */
export class ShardedMap<V> {
  private static readonly nothing = new ShardedMap<unknown>(
    Array.from({ length: BUCKETS }, () => new Map<string, unknown>()),
    0,
  );

  private constructor(
    private readonly buckets: readonly ReadonlyMap<string, V>[],
    readonly size: number,
  ) {}

  static empty<V>(): ShardedMap<V> {
    return ShardedMap.nothing as unknown as ShardedMap<V>;
  }

  get(key: string): V | undefined {
    return this.buckets[bucketOf(key)]?.get(key);
  }

  has(key: string): boolean {
    return this.buckets[bucketOf(key)]?.has(key) ?? false;
  }

  *[Symbol.iterator](): IterableIterator<[string, V]> {
    for (const bucket of this.buckets) yield* bucket;
  }

  *keys(): IterableIterator<string> {
    for (const bucket of this.buckets) yield* bucket.keys();
  }

  *values(): IterableIterator<V> {
    for (const bucket of this.buckets) yield* bucket.values();
  }

  /** The number of entries that are not shared with `other`, for tests of the copying cost. */
  entriesNotSharedWith(other: ShardedMap<V>): number {
    let entries = 0;
    this.buckets.forEach((bucket, index) => {
      if (bucket !== other.buckets[index]) entries += bucket.size;
    });
    return entries;
  }

  /** Starts a change. The map itself does not change. */
  change(): ShardedMapBuilder<V> {
    return new ShardedMapBuilder(this.buckets, this.size, (buckets, size) =>
      buckets === this.buckets ? this : new ShardedMap(buckets, size),
    );
  }
}

/** Collects changes. Reads return the changed values. Must not be used after `build`. */
export class ShardedMapBuilder<V> {
  /** The buckets that this builder has copied, by index. */
  private readonly own: (Map<string, V> | undefined)[] = [];
  private copied: ReadonlyMap<string, V>[] | undefined;
  private count: number;
  /** Keys that were set or deleted. */
  readonly changed = new Set<string>();

  constructor(
    private readonly base: readonly ReadonlyMap<string, V>[],
    size: number,
    private readonly finish: (
      buckets: readonly ReadonlyMap<string, V>[],
      size: number,
    ) => ShardedMap<V>,
  ) {
    this.count = size;
  }

  get(key: string): V | undefined {
    return (this.copied ?? this.base)[bucketOf(key)]?.get(key);
  }

  has(key: string): boolean {
    return (this.copied ?? this.base)[bucketOf(key)]?.has(key) ?? false;
  }

  set(key: string, value: V): void {
    const bucket = this.bucketForWriting(bucketOf(key));
    const before = bucket.size;
    bucket.set(key, value);
    this.changed.add(key);
    this.count += bucket.size - before;
  }

  /** Returns false if the key did not exist. */
  delete(key: string): boolean {
    if (!this.has(key)) return false;
    this.bucketForWriting(bucketOf(key)).delete(key);
    this.changed.add(key);
    this.count -= 1;
    return true;
  }

  *[Symbol.iterator](): IterableIterator<[string, V]> {
    for (const bucket of this.copied ?? this.base) yield* bucket;
  }

  build(): ShardedMap<V> {
    return this.finish(this.copied ?? this.base, this.count);
  }

  private bucketForWriting(index: number): Map<string, V> {
    const mine = this.own[index];
    if (mine !== undefined) return mine;
    this.copied ??= [...this.base];
    const copy = new Map(this.base[index]);
    this.own[index] = copy;
    this.copied[index] = copy;
    return copy;
  }
}

/** The low bits of this hash are well distributed for both uuids and topic names. */
function bucketOf(key: string): number {
  const hash = javaHash(key);
  return (hash ^ (hash >>> 6) ^ (hash >>> 12)) & (BUCKETS - 1);
}
