/** A bounded log of incidents, such as ACL denials. A repeated incident only updates its entry. */
import { truncate } from '../../protocol/truncate';
import type { Denial, Rejection, Repeated } from './reports/client-activity';

export type DeniedOperation = Omit<Denial, keyof Repeated | 'isAllowedNow' | 'deniedBy'>;
export type RejectedClient = Omit<Rejection, keyof Repeated>;

const MAX_INCIDENTS = 500;
/** One source cannot evict the incidents of all others. */
const MAX_PER_SOURCE = 100;
/** Enough for every valid topic name. */
const MAX_STRING_BYTES = 300;

/** Limits the length of a string that a client has chosen. */
export function shorten(text: string): string {
  const start = truncate(text, MAX_STRING_BYTES);
  return start.length < text.length ? `${start}…` : start;
}

interface Entry<Incident> {
  readonly source: string;
  readonly incident: Incident & Repeated;
}

export class IncidentLog<Incident extends object> {
  /** By the JSON of the incident. Both maps start with the least recent incident. */
  readonly #entries = new Map<string, Entry<Incident>>();
  readonly #keysBySource = new Map<string, Set<string>>();

  /** The latest first. */
  list(): (Incident & Repeated)[] {
    return Array.from(this.#entries.values(), ({ incident }) => incident).reverse();
  }

  /** The strings in `incident` must have passed `shorten`, and must determine `source`. */
  add(source: string, incident: Incident, nowMs: number): Incident & Repeated {
    const key = JSON.stringify(incident);
    const entry = this.#entries.get(key) ?? {
      source,
      incident: { count: 0, firstMs: nowMs, lastMs: nowMs, ...incident },
    };
    entry.incident.count += 1;
    entry.incident.lastMs = nowMs;
    this.#remove(key);
    const keys = this.#keysBySource.get(source) ?? new Set();
    this.#keysBySource.set(source, keys.add(key));
    this.#entries.set(key, entry);
    if (keys.size > MAX_PER_SOURCE) this.#removeFirst(keys);
    else if (this.#entries.size > MAX_INCIDENTS) this.#removeFirst(this.#entries);
    return entry.incident;
  }

  clear(): void {
    this.#entries.clear();
    this.#keysBySource.clear();
  }

  #removeFirst(from: { keys(): Iterator<string> }): void {
    this.#remove(from.keys().next().value);
  }

  #remove(key: string): void {
    const source = this.#entries.get(key)?.source;
    if (source === undefined) return;
    this.#entries.delete(key);
    const keys = this.#keysBySource.get(source);
    keys?.delete(key);
    if (keys?.size === 0) this.#keysBySource.delete(source);
  }
}
