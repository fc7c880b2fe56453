/**
 * Share sessions: the partitions that each member fetches from this broker (KIP-932). Below the
 * limits, a client gets as many sessions and partitions as it wants. At a limit, it can evict a
 * session of a user or connection that has more, so early clients cannot lock others out.
 */
import { groupBy } from '../../base/group-by';
import type { Uuid } from '../../base/ids';
import type { Logger } from '../../platform/platform';
import { ApiError, Errors } from '../../protocol/errors';
import { formatPrincipal } from '../../security/principal';
import type { RequestContext } from '../context';
import type { LeaderSharePartition } from './leader-share-partition';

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
  /** The partition's error code in the last response. Undefined if none has listed it yet. */
  reported: number | undefined;
}

export const partitionKey = ({ topicId, partition }: TopicIdPartition): string =>
  `${topicId}:${partition}`;

/** Who has opened a session. */
interface Owner {
  readonly user: string;
  readonly connectionId: number;
}

/** A limited resource that all sessions share. */
interface SharedResource {
  readonly usedBy: (session: ShareSession) => number;
  readonly fix: string;
}

const SESSIONS: SharedResource = { usedBy: () => 1, fix: 'raise group.share.max.share.sessions' };
const PARTITIONS: SharedResource = {
  usedBy: ({ partitions }) => partitions.size,
  fix: `let all members together fetch at most ${MAX_PARTITIONS} partitions from this broker`,
};

export class ShareSession {
  /** The epoch that the next request must have. */
  epoch = OPENING_EPOCH;
  /** By `partitionKey`. */
  readonly partitions = new Map<string, SessionPartition>();
  /** The partitions in which the member may hold locks, even forgotten ones, by `partitionKey`. */
  readonly used = new Map<string, LeaderSharePartition>();
  /** Ends the fetch that is in progress, which then acquires nothing. */
  endFetch: (() => void) | undefined;
  /** Each opening sets a new function. */
  leaveConnection: (() => void) | undefined;

  constructor(
    readonly groupId: string,
    readonly memberId: string,
    public owner: Owner,
  ) {}
}

export class ShareSessions {
  readonly #all = new Map<string, ShareSession>();
  #partitionCount = 0;

  constructor(private readonly logger: Logger) {}

  get size(): number {
    return this.#all.size;
  }

  /**
   * Opens a session that ends with the connection. If the member has one already, it moves to this
   * connection and keeps its locks. Undefined if `maxSessions` is reached and none can be evicted.
   */
  open(groupId: string, memberId: string, context: RequestContext, maxSessions: number) {
    const key = sessionKey(groupId, memberId);
    const { principal, connectionId } = context.session;
    const owner = { user: formatPrincipal(principal), connectionId };
    const isFull = !this.#all.has(key) && this.#all.size >= maxSessions;
    if (isFull && !this.#evictFor(SESSIONS, owner)) return undefined;
    const session = this.#all.get(key) ?? new ShareSession(groupId, memberId, owner);
    this.#all.set(key, session);
    this.#detach(session);
    session.owner = owner;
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

  /** Closes the session and throws an ApiError at `maxPartitions`, or if none can be evicted. */
  add(session: ShareSession, added: TopicIdPartition, maxPartitions: number): void {
    const key = partitionKey(added);
    if (session.partitions.has(key)) return;
    const fits =
      session.partitions.size < maxPartitions &&
      (this.#partitionCount < MAX_PARTITIONS || this.#evictFor(PARTITIONS, session.owner));
    if (!fits) {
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
    const sharePartition = session.used.get(key);
    if (sharePartition?.records?.holdsAny(session.memberId) === true) return;
    session.used.delete(key);
    sharePartition?.leave(session.memberId);
  }

  /** Releases all records of the member. */
  close(session: ShareSession): void {
    if (!this.isOpen(session)) return;
    this.#all.delete(sessionKey(session.groupId, session.memberId));
    this.#detach(session);
    for (const sharePartition of session.used.values()) sharePartition.leave(session.memberId);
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

  /** Evicts a session of a client that has more than `owner`. False if there is none. */
  #evictFor(resource: SharedResource, owner: Owner): boolean {
    const closed = sessionToEvict([...this.#all.values()], resource, owner);
    const { user } = closed?.owner ?? owner;
    const event = `share session ${closed ? 'evicted' : 'rejected'} because a limit is reached`;
    this.logger.warnOncePerMinute(event, { user, fix: resource.fix }, resource.fix);
    if (closed !== undefined) this.close(closed);
    return closed !== undefined;
  }

  #detach(session: ShareSession): void {
    session.endFetch?.();
    session.leaveConnection?.();
    this.#partitionCount -= session.partitions.size;
    session.partitions.clear();
  }
}

/**
 * The session to evict for `requester`: one of the user who has the most, or else one of the
 * requester's own user. Of that user's connections, the one that has the most loses its largest
 * session. A difference of one does not count, or two clients would keep evicting each other.
 */
function sessionToEvict(
  sessions: readonly ShareSession[],
  { usedBy }: SharedResource,
  requester: Owner,
) {
  const total = (some: readonly ShareSession[] = []) =>
    some.reduce((sum, session) => sum + usedBy(session), 0);
  const byUser = groupBy(sessions, ({ owner }) => owner.user);
  const own = byUser.get(requester.user) ?? [];
  const ofUser = maxBy(byUser.values(), total) ?? [];
  const isOtherUser = total(ofUser) > total(own) + 1;
  const byConnection = groupBy(isOtherUser ? ofUser : own, ({ owner }) => owner.connectionId);
  const ofConnection = maxBy(byConnection.values(), total) ?? [];
  const hasMore =
    isOtherUser || total(ofConnection) > total(byConnection.get(requester.connectionId)) + 1;
  return hasMore ? maxBy(ofConnection, usedBy) : undefined;
}

/** A tie goes to the last one, so that the oldest sessions stay. */
function maxBy<Item>(items: Iterable<Item>, sizeOf: (item: Item) => number): Item | undefined {
  let found: Item | undefined;
  let most = 0;
  for (const item of items) {
    const size = sizeOf(item);
    if (size >= most) [found, most] = [item, size];
  }
  return found;
}

/** Both ids can contain any character, so only the length tells where the first one ends. */
const sessionKey = (groupId: string, memberId: string): string =>
  `${memberId.length}:${memberId}${groupId}`;
