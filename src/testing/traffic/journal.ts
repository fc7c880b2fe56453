/**
 * The latest requests of clients. An entry has only names and numbers, never the body of the
 * request, so it cannot contain credentials.
 */
import type { InFlightRequest } from '../../server/connection/in-flight-request';
import type { Services } from '../../server/services';
import {
  groupsOf,
  type Names,
  topicName,
  topicsOf,
  transactionalIdOf,
} from '../../tools/observer/request-names';
import type { JournalEntry, RequestFilter } from '../helpers/types';

/** An entry's weight grows by one for this many characters in its names. */
const CHARACTERS_PER_ENTRY = 500;

/** Limits the memory for the names of dropped entries. */
const MAX_DROPPED_WEIGHT = 10_000;

/** An entry whose request may still be running. */
export type OpenEntry = { -readonly [field in keyof JournalEntry]: JournalEntry[field] };

export class Journal {
  /** `ottla.request.journal.size`. */
  limit = 0;
  /** The entries before `#first` have been dropped. */
  #entries: JournalEntry[] = [];
  #first = 0;
  #weight = 0;
  /** One dropped entry for each combination of names. Clients repeat only a few of them. */
  readonly #dropped = new Map<string, JournalEntry>();
  #droppedWeight = 0;
  /** The APIs of the dropped entries for which `#dropped` had no room. */
  readonly #droppedApis = new Set<string>();
  /** The latest idle request for each combination of names. All of them are in `#entries`. */
  readonly #idle = new Map<string, JournalEntry>();

  add(entry: JournalEntry): void {
    this.#entries.push(entry);
    this.#weight += weightOf(entry);
    while (this.#weight > this.limit) {
      const oldest = this.#entries[this.#first++] as JournalEntry;
      this.#weight -= weightOf(oldest);
      this.#recordDropped(oldest);
    }
    if (this.#first * 4 < this.#entries.length) return;
    this.#entries = this.#entries.slice(this.#first);
    this.#first = 0;
  }

  /** An idle client repeats this request forever, so it replaces the previous one. */
  markIdle(entry: JournalEntry): void {
    // The entry may have been dropped or cleared while its request waited.
    if (this.#entries.lastIndexOf(entry) < this.#first) return;
    const key = keyOf(entry);
    const previous = this.#idle.get(key);
    this.#idle.set(key, entry);
    if (previous === undefined) return;
    this.#entries.splice(this.#entries.lastIndexOf(previous), 1);
    this.#weight -= weightOf(previous);
  }

  find(filter: RequestFilter): JournalEntry[] {
    return this.#entries
      .slice(this.#first)
      .filter((entry) => matches(entry, filter))
      .map((entry) => ({ ...entry, topics: [...entry.topics], groups: [...entry.groups] }));
  }

  /** Whether an entry that may match was dropped. */
  hasDropped(filter: RequestFilter): boolean {
    const { api } = filter;
    if (api === undefined ? this.#droppedApis.size > 0 : this.#droppedApis.has(api)) return true;
    return [...this.#dropped.values()].some((entry) => matches(entry, filter));
  }

  #recordDropped(entry: JournalEntry): void {
    const { api } = entry;
    const key = keyOf(entry);
    if (this.#idle.get(key) === entry) this.#idle.delete(key);
    if (this.#droppedApis.has(api) || this.#dropped.has(key)) return;
    this.#droppedWeight += weightOf(entry);
    if (this.#droppedWeight > MAX_DROPPED_WEIGHT) this.#droppedApis.add(api);
    else this.#dropped.set(key, entry);
  }

  clear(): void {
    this.#idle.clear();
    this.#dropped.clear();
    this.#droppedWeight = 0;
    this.#droppedApis.clear();
    this.#entries = [];
    this.#first = 0;
    this.#weight = 0;
  }
}

const keyOf = ({ api, node, clientId, transactionalId, topics, groups }: JournalEntry): string =>
  JSON.stringify([api, node, clientId, transactionalId, [...topics].sort(), groups]);

function weightOf({ clientId, transactionalId, topics, groups }: JournalEntry): number {
  let characters = clientId.length + (transactionalId?.length ?? 0);
  for (const topic of topics) characters += topic.length + 1;
  for (const group of groups) characters += group.length + 1;
  return 1 + Math.floor(characters / CHARACTERS_PER_ENTRY);
}

export function matches(entry: JournalEntry, filter: RequestFilter): boolean {
  const { api, topic, group, transactionalId, clientId, node } = filter;
  return (
    (api === undefined || api === entry.api) &&
    (topic === undefined || entry.topics.includes(topic)) &&
    (group === undefined || entry.groups.includes(group)) &&
    (transactionalId === undefined || transactionalId === entry.transactionalId) &&
    (clientId === undefined || clientId === entry.clientId) &&
    (node === undefined || node === entry.node)
  );
}

export function newEntry(request: InFlightRequest, services: Services): OpenEntry {
  const names = request.body as Names;
  const image = services.image();
  return {
    timestamp: services.clock.wallMs(),
    node: services.nodeId,
    api: request.handler.api.name as JournalEntry['api'],
    version: request.apiVersion,
    clientId: request.clientId ?? '',
    topics: topicsOf(names).map((topic) => topicName(topic, image)),
    groups: groupsOf(names),
    transactionalId: transactionalIdOf(names),
    error: null,
    fault: null,
  };
}
