/**
 * The follower's side of an incremental fetch session (KIP-227): each request contains only the
 * partitions that changed since the last response. Pure.
 */
import type { Offset, Uuid } from '../../base/ids';
import { Errors } from '../../protocol/errors';
import { INITIAL_EPOCH, INVALID_SESSION_ID, nextEpoch } from '../fetch-session-epochs';
import type { FetchPosition } from '../partition/follower-role';

export interface FetchPartition {
  readonly topicId: Uuid;
  readonly partition: number;
  readonly position: FetchPosition;
  /** If given, the leader responds as soon as its own high watermark is higher (KIP-1166). */
  readonly highWatermark: Offset | undefined;
}

export interface FetchRequestData {
  readonly sessionId: number;
  readonly sessionEpoch: number;
  /** Partitions that are new in the session, or have a new fetch position. */
  readonly changed: readonly FetchPartition[];
  readonly forgotten: readonly FetchPartition[];
}

export class FetchSessionHandler {
  #id = INVALID_SESSION_ID;
  #epoch = INITIAL_EPOCH;
  /** Everything that the next request fetches, by key. */
  readonly #partitions = new Map<string, FetchPartition>();
  /** The changes that have not been sent to the leader yet. */
  #changed = new Map<string, FetchPartition>();
  #forgotten = new Map<string, FetchPartition>();

  /** Adds a partition, or changes its fetch position. */
  set(key: string, partition: FetchPartition): void {
    const known = this.#partitions.get(key);
    if (known !== undefined && isSame(known, partition)) return;
    this.#partitions.set(key, partition);
    this.#changed.set(key, partition);
    this.#forgotten.delete(key);
  }

  forget(key: string): void {
    const partition = this.#partitions.get(key);
    if (partition === undefined) return;
    this.#partitions.delete(key);
    this.#changed.delete(key);
    this.#forgotten.set(key, partition);
  }

  /** Puts the partition last in full requests, so that the others get records too. */
  moveLast(key: string): void {
    const partition = this.#partitions.get(key);
    if (partition === undefined) return;
    this.#partitions.delete(key);
    this.#partitions.set(key, partition);
  }

  nextRequest(): FetchRequestData {
    const isFull = this.#epoch === INITIAL_EPOCH;
    const request = {
      sessionId: this.#id,
      sessionEpoch: this.#epoch,
      changed: [...(isFull ? this.#partitions : this.#changed).values()],
      forgotten: isFull ? [] : [...this.#forgotten.values()],
    };
    this.#changed = new Map();
    this.#forgotten = new Map();
    return request;
  }

  /**
   * False if the leader does not know the session or expects another epoch. The response is then
   * useless, and the next request opens a new session.
   */
  handleResponse(errorCode: number, sessionId: number): boolean {
    if (errorCode !== Errors.NONE) {
      // Otherwise the next request also closes the old session.
      if (errorCode === Errors.FETCH_SESSION_ID_NOT_FOUND) this.#id = INVALID_SESSION_ID;
      this.#epoch = INITIAL_EPOCH;
      return false;
    }
    const isSameSession = this.#epoch === INITIAL_EPOCH || sessionId === this.#id;
    const isOpen = sessionId !== INVALID_SESSION_ID && isSameSession;
    this.#id = isOpen ? sessionId : INVALID_SESSION_ID;
    this.#epoch = isOpen ? nextEpoch(this.#epoch) : INITIAL_EPOCH;
    return true;
  }

  /** There was no response. The next request closes the session and opens a new one. */
  handleError(): void {
    this.#epoch = INITIAL_EPOCH;
  }
}

function isSame(one: FetchPartition, other: FetchPartition): boolean {
  return (
    one.position.fetchOffset === other.position.fetchOffset &&
    one.position.leaderEpoch === other.position.leaderEpoch &&
    one.position.lastFetchedEpoch === other.position.lastFetchedEpoch &&
    one.position.startOffset === other.position.startOffset &&
    one.highWatermark === other.highWatermark
  );
}
