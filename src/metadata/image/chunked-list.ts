/** An immutable list. A change copies one chunk of 64 elements and the list of chunks. */

const CHUNK = 64;

type Chunk<T> = readonly (T | undefined)[];

/**
 * Indexes start at 0. While a topic's partitions are created one by one, some elements can be
 * missing; `length` is the greatest used index plus one.
 */
export class ChunkedList<T> {
  private static readonly nothing = new ChunkedList<unknown>([], 0);

  private constructor(
    private readonly chunks: readonly Chunk<T>[],
    readonly length: number,
  ) {}

  static empty<T>(): ChunkedList<T> {
    return ChunkedList.nothing as unknown as ChunkedList<T>;
  }

  get(index: number): T | undefined {
    return this.chunks[index >>> 6]?.[index & (CHUNK - 1)];
  }

  /** The elements that are not missing, with their indexes, in order. */
  *entries(): IterableIterator<[number, T]> {
    for (let index = 0; index < this.length; index += 1) {
      const item = this.get(index);
      if (item !== undefined) yield [index, item];
    }
  }

  *[Symbol.iterator](): IterableIterator<T> {
    for (const [, item] of this.entries()) yield item;
  }

  /** The number of elements that are not shared with `other`, for tests of the copying cost. */
  entriesNotSharedWith(other: ChunkedList<T>): number {
    if (this === other) return 0;
    let entries = this.chunks.length;
    this.chunks.forEach((chunk, index) => {
      if (chunk !== other.chunks[index]) entries += chunk.length;
    });
    return entries;
  }

  change(): ChunkedListBuilder<T> {
    return new ChunkedListBuilder(this.chunks, this.length, (chunks, length) =>
      chunks === this.chunks ? this : new ChunkedList(chunks, length),
    );
  }
}

/** Collects changes. Reads return the changed values. Must not be used after `build`. */
export class ChunkedListBuilder<T> {
  private readonly own = new Map<number, (T | undefined)[]>();
  private changed: Chunk<T>[] | undefined;
  private count: number;

  constructor(
    private readonly base: readonly Chunk<T>[],
    length: number,
    private readonly finish: (chunks: readonly Chunk<T>[], length: number) => ChunkedList<T>,
  ) {
    this.count = length;
  }

  get length(): number {
    return this.count;
  }

  get(index: number): T | undefined {
    return (this.changed ?? this.base)[index >>> 6]?.[index & (CHUNK - 1)];
  }

  set(index: number, item: T): void {
    const at = index >>> 6;
    let chunk = this.own.get(at);
    if (chunk === undefined) {
      this.changed ??= [...this.base];
      while (this.changed.length < at) this.changed.push([]);
      chunk = [...(this.base[at] ?? [])];
      this.own.set(at, chunk);
      this.changed[at] = chunk;
    }
    const place = index & (CHUNK - 1);
    while (chunk.length < place) chunk.push(undefined);
    chunk[place] = item;
    this.count = Math.max(this.count, index + 1);
  }

  build(): ChunkedList<T> {
    return this.finish(this.changed ?? this.base, this.count);
  }
}
