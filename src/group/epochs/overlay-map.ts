/**
 * Maps that can start as a view of another one. They store only their own changes, so a heartbeat
 * can stage changes to a group of thousands of members without copying it.
 */
export class OverlayMap<V> {
  /** Undefined hides the entry of the base. Most views change nothing, and so need no map. */
  #own: Map<string, V | undefined> | undefined;
  #size: number;

  /** `base` must not change while this table is in use. */
  constructor(private readonly base?: OverlayMap<V>) {
    this.#size = base?.size ?? 0;
  }

  get size(): number {
    return this.#size;
  }

  get(key: string): V | undefined {
    const own = this.#own;
    return this.base === undefined || own?.has(key) ? own?.get(key) : this.base.get(key);
  }

  has(key: string): boolean {
    return this.get(key) !== undefined;
  }

  /** Undefined removes the entry. */
  set(key: string, value: V | undefined): void {
    this.replace(key, this.get(key), value);
  }

  /** `before` is the value that the key has now. */
  protected replace(key: string, before: V | undefined, value: V | undefined): void {
    this.#size += Number(value !== undefined) - Number(before !== undefined);
    this.#own ??= new Map();
    if (value === undefined && this.base === undefined) this.#own.delete(key);
    else this.#own.set(key, value);
  }

  keys(): string[] {
    const { base } = this;
    const own = [...(this.#own?.keys() ?? [])];
    if (base === undefined) return own;
    return [...base.keys(), ...own.filter((key) => !base.has(key))].filter((key) => this.has(key));
  }

  values(): V[] {
    return this.keys().map((key) => this.get(key) as V);
  }
}

/** How often each key occurs. Has no entries with the count 0. */
export class OverlayCounts extends OverlayMap<number> {
  add(keys: Iterable<string>, change: 1 | -1): void {
    for (const key of keys) {
      const count = this.get(key);
      this.replace(key, count, (count ?? 0) + change || undefined);
    }
  }
}
