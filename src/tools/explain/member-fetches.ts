/**
 * Finds the connection on which a member fetches a partition. A Fetch names no group, so each
 * connection of the same client is a candidate, and consumers of several groups can look like one
 * client. `fetch-senders.ts` has the rules that tell them apart, and this file applies them to
 * traces, the brokers' records of what each connection has done. An "owner" is the member that has
 * the partition in one group, and a "sender" is a connection that fetches the partition.
 */
import type { Offset, TopicPartition } from '../../base/ids';
import type { FetchTrace, PartitionTrace, Trace } from '../observer/reports/consumer-traces';
import {
  findPossibleGroups,
  hasSender,
  type Owner,
  type Sender,
} from '../observer/reports/fetch-senders';
import { type Connections, isOpen, isSameClient } from './connections';

/** The reports of two brokers are not from the same moment, so their ages can differ this much. */
const MAX_REPORT_SKEW_MS = 50;

interface ConnectionFetch extends FetchTrace {
  /** The connection that fetches. */
  readonly trace: Trace;
}

/** How a member reads one partition. */
export interface MemberFetch extends ConnectionFetch {
  /** Whether the member started at the offset that its request for the latest offset returned. */
  readonly hasStartedAtLatest: boolean;
  /** Whether the coordinator had told the member that the group has no committed offset. */
  readonly hadNoOffset: boolean;
  /** Whether the connection may belong to another consumer with the same client id. */
  readonly isAmbiguous: boolean;
}

/** What one connection has done with the partition in question. */
interface PartitionUse extends PartitionTrace {
  readonly trace: Trace;
}

/** The member to which one group has assigned the partition in question. */
interface TracedOwner extends Owner {
  /** A member requests its offset when it gets the partition. Infinity if that was not seen. */
  readonly offsetRequestedAgoMs: number;
  /** Empty until `attributeFetches` fills it. */
  readonly senders: Sender[];
}

interface TracedSender extends Sender {
  readonly fetch: ConnectionFetch;
}

/** The fetches of one member, or of one consumer that uses `assign()`. */
export class MemberFetches {
  private readonly clientTraces: readonly Trace[];

  constructor(
    private readonly connections: Connections,
    private readonly coordinatorTrace: Trace,
  ) {
    this.clientTraces = connections.listClientTraces(coordinatorTrace);
  }

  /**
   * Finds how the member fetches a partition. Returns undefined if no open connection can be the
   * member's. If several can, `hasCommitted` breaks the tie: a group that has committed in the
   * partition has probably received records from it, and any other group probably has not.
   */
  find(
    partition: TopicPartition,
    { hasCommitted }: { readonly hasCommitted: boolean },
  ): MemberFetch | undefined {
    const uses = this.listUses(partition);
    const coordinatorUse = uses.find(({ trace }) => trace === this.coordinatorTrace);
    const owner = createOwner(this.coordinatorTrace, coordinatorUse);
    const owners = [owner, ...this.listOtherOwners(partition)];
    const senders = attributeFetches(listOpenFetches(uses), owners);

    const candidates = selectCandidates(senders, owner).map((sender) => sender.fetch);
    const fetch =
      candidates.find(({ hasReceived }) => hasReceived === hasCommitted) ?? candidates[0];
    if (fetch === undefined) return undefined;

    const areCandidatesAlike = candidates.every((candidate) =>
      haveSameOffsetsAndIsolation(candidate, fetch),
    );
    return {
      ...fetch,
      hasStartedAtLatest: uses.some((use) => use.listedEndOffset === fetch.firstOffset),
      hadNoOffset: coordinatorUse?.hadNoOffset || didEarlierRunLackOffset(uses, fetch.firstOffset),
      isAmbiguous: !hasSender(owner, owners) || !areCandidatesAlike,
    };
  }

  private listUses(partition: TopicPartition): PartitionUse[] {
    const uses: PartitionUse[] = [];
    for (const trace of this.clientTraces) {
      const use = this.connections.findPartitionTrace(trace, partition);
      if (use !== undefined) uses.push({ ...use, trace });
    }
    return uses;
  }

  /** Lists, for each other group, the newest member of this client that looked up the partition. */
  private listOtherOwners(partition: TopicPartition): Iterable<TracedOwner> {
    const { connections, coordinatorTrace } = this;
    const ownersByGroup = new Map<string | null, TracedOwner>();
    for (const trace of connections.memberTraces) {
      if (trace.consumerGroup === coordinatorTrace.consumerGroup) continue;
      if (!isOpen(trace) || !isSameClient(trace, coordinatorTrace)) continue;

      const use = connections.findPartitionTrace(trace, partition);
      if (use === undefined) continue;
      const hasLookedUp = use.offsetRequestedAgoMs !== null || use.lookedUpOffset !== null;
      // Newer members come later, and replace the older ones of their group.
      if (hasLookedUp) ownersByGroup.set(trace.consumerGroup, createOwner(trace, use));
    }
    return ownersByGroup.values();
  }
}

function createOwner({ consumerGroup }: Trace, use: PartitionTrace | undefined): TracedOwner {
  return {
    // A consumer that uses `assign()` need not have a `consumerGroup`.
    group: consumerGroup ?? '',
    offsetRequestedAgoMs: use?.offsetRequestedAgoMs ?? Infinity,
    lookedUpOffset: use?.lookedUpOffset ?? null,
    // Traces do not show what a group has committed.
    committedOffset: null,
    senders: [],
  };
}

/** Lists the fetches of open connections, in the order in which they started. */
function listOpenFetches(uses: readonly PartitionUse[]): ConnectionFetch[] {
  const fetches: ConnectionFetch[] = [];
  for (const { fetch, trace } of uses) {
    if (fetch !== null && isOpen(trace)) fetches.push({ ...fetch, trace });
  }
  return fetches.sort((a, b) => b.firstFetchAgoMs - a.firstFetchAgoMs);
}

/**
 * Decides which groups each fetch may belong to, and adds it to the `senders` of their owners.
 * `fetches` must start with the oldest, because each decision builds on the earlier ones.
 */
function attributeFetches(
  fetches: readonly ConnectionFetch[],
  owners: readonly TracedOwner[],
): TracedSender[] {
  const senders: TracedSender[] = [];
  for (const fetch of fetches) {
    // A member requests its offset before it fetches.
    const earlierOwners = owners.filter(
      ({ offsetRequestedAgoMs }) =>
        fetch.firstFetchAgoMs <= offsetRequestedAgoMs + MAX_REPORT_SKEW_MS,
    );
    const sender = { fetch, groups: findPossibleGroups(fetch.firstOffset, earlierOwners) };
    senders.push(sender);
    for (const owner of earlierOwners) {
      if (sender.groups.includes(owner.group)) owner.senders.push(sender);
    }
  }
  return senders;
}

function selectCandidates(senders: readonly TracedSender[], owner: TracedOwner): TracedSender[] {
  if (owner.senders.length > 0) return senders.filter(({ groups }) => groups.includes(owner.group));
  // A member that has reconnected to its coordinator keeps fetching on an older connection, which
  // is attributed to no group.
  return senders.filter(({ groups }) => groups.length === 0);
}

function haveSameOffsetsAndIsolation(a: ConnectionFetch, b: ConnectionFetch): boolean {
  return (
    a.firstOffset === b.firstOffset &&
    a.offset === b.offset &&
    a.trace.isReadCommitted === b.trace.isReadCommitted
  );
}

/**
 * Whether an earlier run of the client found no committed offset, and started at `firstOffset` too.
 * It may have committed that offset without reading anything.
 */
function didEarlierRunLackOffset(uses: readonly PartitionUse[], firstOffset: Offset): boolean {
  const hasStartedThere = uses.some(
    ({ trace, fetch }) => !isOpen(trace) && fetch?.firstOffset === firstOffset,
  );
  const hasReadBefore = uses.some(({ fetch }) => fetch !== null && fetch.firstOffset < firstOffset);
  return hasStartedThere && !hasReadBefore && uses.some(({ hadNoOffset }) => hadNoOffset);
}
