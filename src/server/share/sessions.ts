/** Share sessions: the partitions that each member fetches from this broker (KIP-932). */
import type { Uuid } from '../../base/ids';
import { ApiError, Errors } from '../../protocol/errors';
import type { RequestContext } from '../context';
import type { LedPartition } from './led-partition';

export const OPENING_EPOCH = 0;
export const CLOSING_EPOCH = -1;
const MAX_EPOCH = 0x7fffffff;
/** In all sessions together. They take about 100 MB. */
const MAX_PARTITIONS = 500_000;

export interface TopicIdPartition {
  readonly topicId: Uuid;
  readonly partition: number;
}

export interface SessionPartition extends TopicIdPartition {
  /** What the last response has said about the partition. Undefined if none has listed it yet. */
  reported: number | undefined;
}

export const partitionKey = ({ topicId, partition }: TopicIdPartition): string =>
  `${topicId}:${partition}`;

export class ShareSession {
  /** What the next request must have. */
  epoch = OPENING_EPOCH;
  /** By `partitionKey`. */
  readonly partitions = new Map<string, SessionPartition>();
  /** Where the member may hold locks, by `partitionKey`. That includes forgotten partitions. */
  readonly used = new Map<string, LedPartition>();
  /** Ends the fetch that is under way, which then acquires nothing. */
  endFetch: (() => void) | undefined;
  /** Each opening sets a new function. */
  leaveConnection: (() => void) | undefined;

  constructor(
    readonly groupId: string,
    readonly memberId: string,
  ) {}
}

export class ShareSessions {
  readonly #all = new Map<string, ShareSession>();
  #partitionCount = 0;

  get size(): number {
    return this.#all.size;
  }

  /**
   * Opens a session that ends with the connection. If the member has one already, it moves to this
   * connection and keeps its locks. Undefined if there are `maxSessions` others.
   */
  open(groupId: string, memberId: string, context: RequestContext, maxSessions: number) {
    const key = sessionKey(groupId, memberId);
    if (!this.#all.has(key) && this.#all.size >= maxSessions) return undefined;
    const session = this.#all.get(key) ?? new ShareSession(groupId, memberId);
    this.#all.set(key, session);
    this.#detach(session);
    session.epoch = OPENING_EPOCH + 1;
    session.leaveConnection = context.onClosed(() => this.close(session));
    return session;
  }

  /** The session for a request that does not open one. Uses up the epoch, or throws an ApiError. */
  continue(groupId: string, memberId: string, epoch: number): ShareSession {
    const session = this.#all.get(sessionKey(groupId, memberId));
    if (session === undefined) throw new ApiError(Errors.SHARE_SESSION_NOT_FOUND);
    if (epoch === CLOSING_EPOCH) return session;
    if (epoch !== session.epoch) throw new ApiError(Errors.INVALID_SHARE_SESSION_EPOCH);
    session.epoch = epoch === MAX_EPOCH ? 1 : epoch + 1;
    return session;
  }

  isOpen(session: ShareSession): boolean {
    return this.#all.get(sessionKey(session.groupId, session.memberId)) === session;
  }

  /** If the session would get more than `maxPartitions`, closes it and throws an ApiError. */
  add(session: ShareSession, added: TopicIdPartition, maxPartitions: number): void {
    const key = partitionKey(added);
    if (session.partitions.has(key)) return;
    if (session.partitions.size >= maxPartitions || this.#partitionCount >= MAX_PARTITIONS) {
      this.close(session);
      throw new ApiError(Errors.SHARE_SESSION_LIMIT_REACHED, 'There are too many partitions.');
    }
    const { topicId, partition } = added;
    session.partitions.set(key, { topicId, partition, reported: undefined });
    this.#partitionCount += 1;
  }

  /** The member can still acknowledge the records that it holds. */
  forget(session: ShareSession, forgotten: TopicIdPartition): void {
    const key = partitionKey(forgotten);
    if (session.partitions.delete(key)) this.#partitionCount -= 1;
    const led = session.used.get(key);
    if (led?.records?.holdsAny(session.memberId) === true) return;
    session.used.delete(key);
    led?.leave(session.memberId);
  }

  /** Releases all records of the member. */
  close(session: ShareSession): void {
    if (!this.isOpen(session)) return;
    this.#all.delete(sessionKey(session.groupId, session.memberId));
    this.#detach(session);
    for (const led of session.used.values()) led.leave(session.memberId);
    session.used.clear();
  }

  /** For the last request. The member may open the session again while its changes are stored. */
  async closeAfter<Result>(session: ShareSession, work: Result | Promise<Result>): Promise<Result> {
    const { leaveConnection } = session;
    const result = await work;
    if (session.leaveConnection === leaveConnection) this.close(session);
    return result;
  }

  closeAll(): void {
    for (const session of this.#all.values()) this.close(session);
  }

  #detach(session: ShareSession): void {
    session.endFetch?.();
    session.leaveConnection?.();
    this.#partitionCount -= session.partitions.size;
    session.partitions.clear();
  }
}

/** Both ids can contain any character, so only the length tells where the first one ends. */
const sessionKey = (groupId: string, memberId: string): string =>
  `${memberId.length}:${memberId}${groupId}`;
