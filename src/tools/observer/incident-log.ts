/**
 * A bounded log of incidents, such as ACL denials or rejected connections. Any client can cause
 * incidents, so this file also has the limits on their size and their rate.
 */

import { invariant } from '../../base/invariant';
import type { MonotonicMs, WallMs } from '../../base/times';
import { truncate } from '../../protocol/truncate';
import type { AclOperation } from '../../security/authorizer/operations';
import { formatPrincipal } from '../../security/principal';
import type { Session } from '../../server/session';
import type { Denial, Rejection, Repetitions } from './reports/client-activity';
import type { ClientName } from './reports/evidence';

/** The fields that identify an ACL denial in the log. */
export type DeniedOperation = Omit<Denial, keyof Repetitions | 'isAllowedNow' | 'deniedBy'> & {
  readonly operation: AclOperation;
};
/** The fields that identify a rejected connection in the log. */
export type RejectedClient = Omit<Rejection, keyof Repetitions>;

const MAX_INCIDENTS = 500;
/** Keeps one source, such as a client or a group, from evicting the incidents of all others. */
const MAX_INCIDENTS_PER_SOURCE = 100;
/** Every valid topic name fits into this length. */
const MAX_TEXT_BYTES = 300;

/** An incident with the number and the times of its occurrences. */
type Counted<Incident, Time extends number> = Incident & Repetitions<Time>;

interface Entry<Incident, Time extends number> {
  readonly source: string;
  readonly incident: Counted<Incident, Time>;
}

/** Keeps the most recent incidents. Equal incidents share one entry, which counts them. */
export class IncidentLog<Incident extends object, Time extends MonotonicMs | WallMs> {
  /** The key is the JSON of the incident. The least recent incident comes first. */
  readonly #entries = new Map<string, Entry<Incident, Time>>();
  /** The keys of each source, in the same order as `#entries`. */
  readonly #keysBySource = new Map<string, Set<string>>();

  /** Returns the incidents, the latest first. */
  list(): Counted<Incident, Time>[] {
    return Array.from(this.#entries.values(), ({ incident }) => incident).reverse();
  }

  /**
   * Counts an occurrence and returns the stored incident. `source` says who caused it, and must be
   * the same for equal incidents. The caller must `shorten` the strings in `incident`, and always
   * list its fields in the same order, because incidents are compared as JSON.
   */
  add(source: string, incident: Incident, nowMs: Time): Counted<Incident, Time> {
    const key = JSON.stringify(incident);
    const entry = this.#entries.get(key) ?? {
      source,
      incident: { count: 0, firstMs: nowMs, lastMs: nowMs, ...incident },
    };
    entry.incident.count += 1;
    entry.incident.lastMs = nowMs;

    // Removing the key first moves it to the end of the eviction order.
    this.#remove(key);
    const sourceKeys = this.#keysBySource.get(source) ?? new Set();
    sourceKeys.add(key);
    this.#keysBySource.set(source, sourceKeys);
    this.#entries.set(key, entry);

    if (sourceKeys.size > MAX_INCIDENTS_PER_SOURCE) this.#removeOldest(sourceKeys.keys());
    else if (this.#entries.size > MAX_INCIDENTS) this.#removeOldest(this.#entries.keys());
    return entry.incident;
  }

  get size(): number {
    return this.#entries.size;
  }

  clear(): void {
    this.#entries.clear();
    this.#keysBySource.clear();
  }

  /** `keys` belongs to a collection that is over its limit, so it is never empty. */
  #removeOldest(keys: Iterator<string>): void {
    this.#remove(keys.next().value);
  }

  #remove(key: string): void {
    const source = this.#entries.get(key)?.source;
    if (source === undefined) return;
    this.#entries.delete(key);
    const keys = this.#keysBySource.get(source);
    invariant(keys !== undefined, 'each entry is listed under its source');
    keys.delete(key);
    if (keys.size === 0) this.#keysBySource.delete(source);
  }
}

/** Limits the incidents per millisecond, so that recording a flood does not delay other clients. */
export class IncidentRateLimit {
  #currentMs = 0;
  #count = 0;

  constructor(private readonly maxPerMs: number) {}

  /** Counts an incident, and returns whether it is within the limit. `nowMs` must be an integer. */
  tryAcquire(nowMs: number): boolean {
    this.#count = nowMs === this.#currentMs ? this.#count + 1 : 1;
    this.#currentMs = nowMs;
    return this.#count <= this.maxPerMs;
  }
}

/** Limits the length of a string that a client has chosen. A shortened string ends with `…`. */
export function shorten(text: string): string {
  const prefix = truncate(text, MAX_TEXT_BYTES);
  return prefix.length < text.length ? `${prefix}…` : prefix;
}

/** Returns the fields that name the client of a session in an incident. */
export const toClientName = (session: Session): ClientName => ({
  clientId: shorten(session.clientId),
  host: session.clientHost,
  principal: shorten(formatPrincipal(session.principal)),
});
