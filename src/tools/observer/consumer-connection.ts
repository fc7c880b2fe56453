/**
 * What one connection has done as a consumer: its group membership, its fetches and its failed
 * lookups. `ConsumerTracker` updates this state, and `explain` and the test helpers read it.
 */

import type { TopicPartition } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { sumBy } from '../../base/sum';
import { after, type MonotonicMs, monotonicMs } from '../../base/times';
import type { RequestOf } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';
import { Errors } from '../../protocol/errors';
import type { AclClient } from '../../security/authorizer/authorizer';
import type { FetchPosition, PartitionProgress } from './partition-progress';
import { MAX_TRACED_ID_LENGTH, type StreamsStatus } from './reports/consumer-traces';

const MAX_GROUP_ID_LENGTH = 1000;
const MAX_RECENT_MEMBERS = 20;
/** The `isolationLevel` of a Fetch with `read_committed`. */
const READ_COMMITTED = 1;

/** Identifies a member across all groups. */
export interface MemberIds {
  readonly groupId: string;
  readonly memberId: string;
}

/** A fault that a test has injected into the requests of clients. */
export interface InjectedFault {
  readonly name: string;
  readonly isOver: boolean;
}

interface FailedLookup {
  readonly failedTopics: readonly string[];
  readonly foundTopics: readonly string[];
}

/** A partition that a connection currently fetches. */
interface FetchedPartition extends TopicPartition {
  readonly progress: PartitionProgress;
  readonly position: FetchPosition;
}

/** Whether a heartbeat with this member epoch joins its group (KIP-848). */
export const isJoinEpoch = (memberEpoch: number | undefined): boolean => memberEpoch === 0;

/** Whether a heartbeat with this member epoch leaves its group, for good or as a static member. */
export const isLeaveEpoch = (memberEpoch: number | undefined): boolean =>
  memberEpoch !== undefined && memberEpoch < 0;

/** Truncates a string. It copies the characters, as a slice would keep the original in memory. */
export const limitLength = (text: string, maxLength = MAX_TRACED_ID_LENGTH): string =>
  text.length > maxLength ? [...text.slice(0, maxLength)].join('') : text;

/** Returns a key of bounded length for a member, for use in maps and sets. */
export const toMemberKey = ({ groupId, memberId }: MemberIds): string =>
  JSON.stringify([limitLength(groupId), limitLength(memberId)]);

/** Returns the group id in a result of `toMemberKey`, which shortens a very long one. */
export const parseGroupIdOfMemberKey = (key: string): string => JSON.parse(key)[0];

/**
 * The relation of a connection to a group.
 *
 * - `none`: it has at most looked up a coordinator or sent a ShareFetch.
 * - `non-member`: it has used offsets or described groups, like a tool or `assign()`.
 * - `member`: it has tried to join. It never returns to the states above, even if it leaves.
 * - `classic-member`: it uses the classic protocol and has not left. LeaveGroup makes it `member`.
 *
 * `memberId` is null exactly in the first two states.
 */
class Membership {
  state: 'none' | 'non-member' | 'member' | 'classic-member' = 'none';
  /** Null if it has named no group, or one whose id is too long to keep. */
  groupId: string | null = null;
  /** Null until it tries to join, and then empty until it has an id. */
  memberId: string | null = null;
  /** The keys of the latest members, newest first. Consumers can share a connection. */
  recentMembers: readonly string[] = [];
  /** The coordinator's latest error code for `groupId`. */
  errorCode: number = Errors.NONE;
  /** Whether the connection has ever sent an OffsetCommit, even one that failed. */
  hasCommitted = false;
  /** The latest statuses that the coordinator sent to a streams group member (KIP-1071). */
  streamsStatuses: readonly StreamsStatus[] = [];

  /** The group in which it consumes. Null if it has only used the group as a tool does. */
  get consumerGroupId(): string | null {
    return this.state === 'non-member' ? null : this.groupId;
  }

  /** A request has named a group. That does not replace the group of a member. */
  onGroupNamed(groupId: string): void {
    if (this.memberId === null) this.setGroup(groupId);
  }

  becomeNonMember(): void {
    if (this.state === 'none') this.state = 'non-member';
  }

  becomeMember(groupId: string, memberId: string, state: 'member' | 'classic-member'): void {
    this.state = state;
    if (groupId === this.groupId && memberId === this.memberId) return;
    this.setGroup(groupId);
    this.memberId = limitLength(memberId);
    const members = new Set([toMemberKey({ groupId, memberId }), ...this.recentMembers]);
    this.recentMembers = [...members].slice(0, MAX_RECENT_MEMBERS);
  }

  onMemberIdAssigned(memberId: string): void {
    if (this.groupId === null) return;
    const state = this.state === 'classic-member' ? 'classic-member' : 'member';
    this.becomeMember(this.groupId, memberId, state);
  }

  leaveClassicGroup(): void {
    if (this.state === 'classic-member') this.state = 'member';
  }

  /** Unlike `onGroupNamed`, this also replaces the group of a member. */
  setGroup(groupId: string): void {
    if (groupId === this.groupId) return;
    this.groupId = groupId.length > MAX_GROUP_ID_LENGTH ? null : groupId;
    this.errorCode = Errors.NONE;
  }

  reset(): void {
    this.errorCode = Errors.NONE;
    this.streamsStatuses = [];
    if (this.memberId === null) this.groupId = null;
  }
}

/** The Fetch requests of a connection. The fetch settings are those of the latest request. */
class FetchState {
  /** Whether a Fetch is waiting for its response. */
  isWaiting = false;
  /**
   * The number of full fetches so far (KIP-227). A partition is in the fetch session exactly while
   * its `FetchPosition.generation` is the same.
   */
  generation = 0;
  minBytes = 0;
  maxWaitMs = 0;
  isReadCommitted = false;
  /** The time of the latest response. It starts at 0, which is before any request. */
  respondedMs = monotonicMs(0);
  /** Null if no response has been throttled. */
  throttledUntilMs: MonotonicMs | null = null;
  /** Whether any partition has had an error. Until then, the tracker skips empty partitions. */
  hasSeenError = false;

  onRequest(request: RequestOf<typeof Fetch>): void {
    this.isWaiting = true;
    const isFullFetch = request.sessionEpoch <= 0;
    if (isFullFetch) this.generation += 1;
    this.minBytes = request.minBytes;
    this.maxWaitMs = request.maxWaitMs;
    this.isReadCommitted = request.isolationLevel === READ_COMMITTED;
  }

  onResponse(throttleTimeMs: number | undefined, nowMs: MonotonicMs): void {
    this.isWaiting = false;
    this.respondedMs = nowMs;
    if (throttleTimeMs) this.throttledUntilMs = after(nowMs, throttleTimeMs);
  }

  onClosed(): void {
    this.isWaiting = false;
  }
}

/** The consumer state of one connection. It can outlive the connection. */
export class ConsumerConnection {
  readonly membership = new Membership();
  readonly fetches = new FetchState();
  /**
   * The progress by topic name and partition index. Only `ConsumerTracker` adds to it, because all
   * connections share one limit.
   */
  readonly topics = new Map<string, Map<number, PartitionProgress>>();
  /** False if a limit has kept partitions out of `topics`. It then gets no more until `reset`. */
  isComplete = true;
  /** Null while the connection is open. */
  closedMs: MonotonicMs | null = null;
  /** The topics in the latest Metadata request or subscription that failed for some topic. */
  failedLookup: FailedLookup | undefined;
  /** It requested the committed offset of this partition, which does not exist. */
  missingPartition: TopicPartition | null = null;
  /** Whether a ShareFetch has returned records. */
  hasAcquiredRecords = false;
  /** The latest injected fault that applied to one of its requests. */
  lastFault: { readonly fault: InjectedFault; readonly api: string } | undefined;

  constructor(
    readonly clientId: string,
    readonly client: AclClient,
    readonly openedMs: MonotonicMs,
  ) {}

  get isOpen(): boolean {
    return this.closedMs === null;
  }

  get partitionCount(): number {
    return sumBy(this.topics.values(), ({ size }) => size);
  }

  /** The topics for which its latest fetch got TOPIC_AUTHORIZATION_FAILED. */
  get deniedTopics(): string[] {
    const deniedTopics: string[] = [];
    for (const [topic, partitions] of this.topics) {
      // An ACL covers a whole topic, so it is enough to check one partition.
      const [firstPartition] = partitions.values();
      if (firstPartition?.isDenied) deniedTopics.push(topic);
    }
    return deniedTopics;
  }

  /** Yields the partitions that its latest Fetch requests, by name or through the fetch session. */
  *listFetchedPartitions(): Generator<FetchedPartition> {
    for (const [topic, partitions] of this.topics) {
      for (const [partition, progress] of partitions) {
        const position = progress.fetch;
        if (position?.generation !== this.fetches.generation) continue;
        yield { topic, partition, progress, position };
      }
    }
  }

  close(nowMs: MonotonicMs): void {
    invariant(this.isOpen, 'a connection closes only once');
    this.closedMs = nowMs;
    this.fetches.onClosed();
  }

  /**
   * Clears errors and progress. The fetch session, a member's group and `hasCommitted` stay.
   * So does `lastFault`, which is reported only while the fault lasts.
   */
  reset(): void {
    for (const partitions of this.topics.values()) {
      for (const progress of partitions.values()) progress.reset(this.fetches.generation);
    }
    this.membership.reset();
    this.isComplete = true;
    this.failedLookup = undefined;
    this.missingPartition = null;
    this.hasAcquiredRecords = false;
  }
}
