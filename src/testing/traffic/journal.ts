/**
 * The journal of the latest requests of clients, which the helper `requests()` searches. An entry
 * has only names and numbers, never the body of the request, so it cannot contain credentials.
 */
import { invariant } from '../../base/invariant';
import type { InFlightRequest } from '../../server/connection/in-flight-request';
import type { Services } from '../../server/services';
import {
  getRequestGroups,
  getRequestTopics,
  getRequestTransactionalId,
  type RequestNames,
  resolveTopicName,
} from '../../tools/observer/request-names';
import type { JournalEntry, RequestFilter } from '../helpers/types';

/** The weight of an entry estimates its memory: 1, plus 1 for this many characters of names. */
const CHARACTERS_PER_WEIGHT = 500;

/** Limits the memory for the names of dropped entries. */
const MAX_DROPPED_WEIGHT = 10_000;

/** Dropped entries leave the array in bulk, when they make up this share of it. */
const MAX_DROPPED_SHARE = 1 / 4;

/** An entry whose request may still be running. */
export type OpenEntry = { -readonly [Field in keyof JournalEntry]: JournalEntry[Field] } & {
  /** The leaders to which a redirected Produce writes. Filters test them instead of `node`. */
  leaderIds?: readonly number[];
};

/**
 * A bounded queue of entries. It remembers the names in the entries that it has dropped, so that it
 * can tell whether the result of a search may be incomplete.
 */
export class Journal {
  #maxWeight = 0;
  /** The entries before `#startIndex` have been dropped. */
  #entries: OpenEntry[] = [];
  #startIndex = 0;
  #totalWeight = 0;
  /** One dropped entry for each combination of names. Clients repeat only a few of them. */
  readonly #droppedByKey = new Map<string, JournalEntry>();
  #droppedWeight = 0;
  /** The APIs of the dropped entries for which `#droppedByKey` had no room. */
  readonly #droppedApis = new Set<string>();
  /** The latest idle request for each combination of names. All of them are in `#entries`. */
  readonly #idleByKey = new Map<string, JournalEntry>();

  /** Whether the journal keeps entries. It keeps none until it gets a limit above 0. */
  get isEnabled(): boolean {
    return this.#maxWeight > 0;
  }

  /** Limits the weight of all entries. A node passes its `ottla.request.journal.size`. */
  setLimit(maxWeight: number): void {
    this.#maxWeight = maxWeight;
  }

  /** Appends an entry, and drops the oldest ones beyond the limit. */
  add(entry: JournalEntry): void {
    this.#entries.push(entry);
    this.#totalWeight += weighEntry(entry);
    while (this.#totalWeight > this.#maxWeight) this.#dropOldest();

    if (this.#startIndex >= this.#entries.length * MAX_DROPPED_SHARE) {
      this.#entries = this.#entries.slice(this.#startIndex);
      this.#startIndex = 0;
    }
  }

  /** Marks a request that an idle client repeats forever, and removes its previous repetition. */
  markIdle(entry: JournalEntry): void {
    // The entry may have been dropped or cleared while its request waited.
    if (this.#entries.lastIndexOf(entry) < this.#startIndex) return;
    const key = toFilterKey(entry);
    const previousEntry = this.#idleByKey.get(key);
    this.#idleByKey.set(key, entry);
    if (previousEntry === undefined) return;

    const previousIndex = this.#entries.lastIndexOf(previousEntry);
    invariant(previousIndex >= this.#startIndex, 'a dropped entry is not in #idleByKey');
    this.#entries.splice(previousIndex, 1);
    this.#totalWeight -= weighEntry(previousEntry);
  }

  /** Returns copies of the matching entries, oldest first. */
  find(filter: RequestFilter): JournalEntry[] {
    return this.#entries
      .slice(this.#startIndex)
      .filter((entry) => matchesFilter(entry, filter))
      .map(({ leaderIds, ...entry }) => ({
        ...entry,
        node: filter.node ?? leaderIds?.[0] ?? entry.node,
        topics: [...entry.topics],
        groups: [...entry.groups],
      }));
  }

  /** Whether an entry that may match was dropped. */
  hasDropped(filter: RequestFilter): boolean {
    const { api } = filter;
    if (api === undefined && this.#droppedApis.size > 0) return true;
    if (api !== undefined && this.#droppedApis.has(api)) return true;
    return [...this.#droppedByKey.values()].some((entry) => matchesFilter(entry, filter));
  }

  clear(): void {
    this.#idleByKey.clear();
    this.#droppedByKey.clear();
    this.#droppedWeight = 0;
    this.#droppedApis.clear();
    this.#entries = [];
    this.#startIndex = 0;
    this.#totalWeight = 0;
  }

  #dropOldest(): void {
    const entry = this.#entries[this.#startIndex];
    invariant(entry !== undefined, 'a journal that exceeds its limit has an entry');
    this.#startIndex += 1;
    this.#totalWeight -= weighEntry(entry);
    this.#recordDropped(entry);
  }

  #recordDropped(entry: JournalEntry): void {
    const { api } = entry;
    const key = toFilterKey(entry);
    if (this.#idleByKey.get(key) === entry) this.#idleByKey.delete(key);

    if (this.#droppedApis.has(api) || this.#droppedByKey.has(key)) return;
    this.#droppedWeight += weighEntry(entry);
    if (this.#droppedWeight > MAX_DROPPED_WEIGHT) this.#droppedApis.add(api);
    else this.#droppedByKey.set(key, entry);
  }
}

/** Combines the names that a filter can test. Entries with the same key match the same filters. */
function toFilterKey(entry: OpenEntry): string {
  const { api, clientId, transactionalId, topics, groups } = entry;
  const node = entry.leaderIds ?? entry.node;
  return JSON.stringify([api, node, clientId, transactionalId, [...topics].sort(), groups]);
}

function weighEntry({ clientId, transactionalId, topics, groups }: JournalEntry): number {
  let characters = clientId.length + (transactionalId?.length ?? 0);
  // The extra character makes empty names count too.
  for (const topic of topics) characters += topic.length + 1;
  for (const group of groups) characters += group.length + 1;
  return 1 + Math.floor(characters / CHARACTERS_PER_WEIGHT);
}

/** Whether the entry matches every field that the filter has. */
export function matchesFilter(entry: OpenEntry, filter: RequestFilter): boolean {
  const { api, topic, group, transactionalId, clientId, node } = filter;
  return (
    (api === undefined || api === entry.api) &&
    (topic === undefined || entry.topics.includes(topic)) &&
    (group === undefined || entry.groups.includes(group)) &&
    (transactionalId === undefined || transactionalId === entry.transactionalId) &&
    (clientId === undefined || clientId === entry.clientId) &&
    (node === undefined || (entry.leaderIds?.includes(node) ?? node === entry.node))
  );
}

/** Describes a request that has just arrived. Its `error` and `fault` are filled in later. */
export function createEntry(request: InFlightRequest, services: Services): OpenEntry {
  const names = request.body as RequestNames;
  const image = services.image();
  return {
    timestamp: services.clock.wallMs(),
    node: services.nodeId,
    api: request.handler.api.name as JournalEntry['api'],
    version: request.apiVersion,
    clientId: request.clientId ?? '',
    topics: getRequestTopics(names).map((topic) => resolveTopicName(topic, image)),
    groups: getRequestGroups(names),
    transactionalId: getRequestTransactionalId(names),
    error: null,
    fault: null,
  };
}
