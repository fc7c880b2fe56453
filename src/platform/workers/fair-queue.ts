/** A queue in which no client can make the others wait for all of its items. */

export interface Queued {
  readonly client: string;
  /** Newer items have higher numbers. */
  readonly sequence: number;
}

interface Items<Item> {
  /** The oldest is first. */
  readonly items: Item[];
  takesNewest: boolean;
}

/**
 * Clients take turns. Many clients can share an address, so within one client the oldest and the
 * newest item take turns too: an item does not wait for a burst that came before it, and none
 * waits forever.
 */
export class FairQueue<Item extends Queued> {
  /** The first client is next. Every client has at least one item. */
  readonly #byClient = new Map<string, Items<Item>>();

  get isEmpty(): boolean {
    return this.#byClient.size === 0;
  }

  add(item: Item): void {
    const { client, sequence } = item;
    const own = this.#byClient.get(client) ?? { items: [], takesNewest: false };
    const firstNewer = own.items.findIndex((other) => other.sequence > sequence);
    own.items.splice(firstNewer === -1 ? own.items.length : firstNewer, 0, item);
    this.#byClient.set(client, own);
  }

  take(): Item | undefined {
    const [next] = this.#byClient;
    if (next === undefined) return undefined;
    const [client, own] = next;
    const item = own.takesNewest ? own.items.pop() : own.items.shift();
    own.takesNewest = !own.takesNewest;
    this.#byClient.delete(client);
    if (own.items.length > 0) this.#byClient.set(client, own);
    return item;
  }

  /** Removes the items that match, and returns them. */
  remove(matches: (item: Item) => boolean): Item[] {
    const removed: Item[] = [];
    for (const [client, own] of this.#byClient) {
      const all = own.items.splice(0);
      for (const item of all) (matches(item) ? removed : own.items).push(item);
      if (own.items.length === 0) this.#byClient.delete(client);
    }
    return removed;
  }
}
