/**
 * Tracks what the groups of an embedded cluster have read and skipped, for the test helpers. It
 * joins the assignments that coordinators hand out (`group-assignments.ts`) with the fetches that
 * the leaders track (`consumer-tracker.ts`).
 */
import type { Offset, TopicPartition, Uuid } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { whenReady } from '../../base/when-ready';
import type { MetadataImage } from '../../metadata/image/image';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { AlterShareGroupOffsets } from '../../protocol/apis/alter-share-group-offsets';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import type { ShareGroupHeartbeat } from '../../protocol/apis/share-group-heartbeat';
import type { InFlightRequest } from '../../server/connection/in-flight-request';
import { handleRequest } from '../../server/dispatch';
import type { Services } from '../../server/services';
import type { Log } from '../../storage/log/log';
import type { MemberIds } from './consumer-connection';
import {
  type Fetcher,
  GroupAssignments,
  type GroupPartition,
  hasTopic,
  type OffsetRanges,
  type Ownership,
  type PartitionId,
  toPartitionKey,
} from './group-assignments';
import { getObserver } from './observer';
import type { PartitionProgress } from './partition-progress';
import { findPossibleGroups, hasSender, type Owner } from './reports/fetch-senders';

const ALL_OFFSETS: OffsetRanges = [{ from: 0, to: Number.MAX_SAFE_INTEGER }];

/** The APIs whose responses this file or `GroupAssignments.onResponse` reads. */
const OBSERVED_APIS: ReadonlySet<string> = new Set([
  'JoinGroup',
  'SyncGroup',
  'LeaveGroup',
  'DeleteGroups',
  'ConsumerGroupHeartbeat',
  'StreamsGroupHeartbeat',
  'ShareGroupHeartbeat',
  'ShareFetch',
  'AlterShareGroupOffsets',
]);

/** The state of the running coordinators. */
export interface Coordinators {
  getCommittedOffset(groupId: string, topic: string, partition: number): Offset | undefined;
  /** False only if the member is known to be gone. */
  mayHaveMember(groupId: string, memberId: string): boolean;
  isNewToShareGroup(groupId: string, topicId: Uuid): boolean;
}

/** What a snapshot of the cluster keeps: the offsets that each group has skipped. */
export type SavedReads = readonly (PartitionId & Pick<GroupPartition, 'groupId' | 'skipped'>)[];

export interface PartitionReads extends TopicPartition {
  /** Where the group started to read. Without a Fetch: 0 if it may be paused, else undefined. */
  readonly offset: Offset | undefined;
  readonly skipped: OffsetRanges;
  /** The latest fetcher has received no record at or after this offset. */
  readonly receivedUpTo: Offset;
}

interface AssignedPartition extends MemberIds {
  readonly topic: string;
  /** Whether an open connection may be fetching the partition for the member. */
  readonly isFetched: boolean;
}

/** The reads of all groups. The nodes share one instance, so it outlives their restarts. */
export class GroupReads {
  readonly #assignments = new GroupAssignments((groupId, memberId) =>
    this.coordinators.mayHaveMember(groupId, memberId),
  );
  readonly #fetchers = new WeakMap<PartitionProgress, Fetcher>();

  constructor(private readonly coordinators: Coordinators) {}

  /** Runs the handler of a request, and records what the request and its response show. */
  handle(request: InFlightRequest, services: Services): unknown {
    const { handler, body } = request;
    const { name } = handler.api;
    // These precede the handler: a Fetch may wait, and a heartbeat may initialize the new topics.
    if (name === 'Fetch') this.#onFetch(request, services);
    if (name === 'ShareGroupHeartbeat') {
      this.#onShareHeartbeat(body as RequestOf<typeof ShareGroupHeartbeat>, services);
    }

    const result = handleRequest(handler, body, request, services);
    if (!OBSERVED_APIS.has(name)) return result;
    return whenReady(result, (response) => {
      this.#onResponse(request, response, services);
      return response;
    });
  }

  /** Returns where the group started to read each partition, and what it skipped and received. */
  listPartitionReads(groupId: string, image: MetadataImage): PartitionReads[] {
    const entries = this.#assignments
      .listPartitions(groupId)
      .filter(({ topicId }) => hasTopic(image, topicId));
    const hasGroupStarted = entries.some(
      (entry) => entry.startOffset !== undefined || this.#getCommittedOffset(entry) !== undefined,
    );
    return entries.map(({ topic, partition, ownership, startOffset, skipped, lastFetch }) => {
      // A running consumer may have paused a partition. All records there are unread.
      const mayBePaused = hasGroupStarted && ownership !== undefined && startOffset === undefined;
      const offset = mayBePaused ? 0 : startOffset;
      return { topic, partition, offset, skipped, receivedUpTo: lastFetch?.receivedUpTo ?? 0 };
    });
  }

  /**
   * Whether each member has fetched all the partitions that it now owns. This is always true for a
   * share group. With `acceptsAmbiguousFetch`, a Fetch that may be from another group counts too.
   * It also revokes the partitions that it checks from members of other groups that have left.
   */
  haveAllFetched(groupId: string, { acceptsAmbiguousFetch = false } = {}): boolean {
    if (this.#assignments.hasJoiningMember(groupId)) return false;
    return this.#assignments.listPartitions(groupId).every((entry) => {
      const { ownership } = entry;
      if (!ownership?.consumer.isOpen) return true;
      if (!this.coordinators.mayHaveMember(groupId, ownership.memberId)) return true;
      if (ownership.fetchers.size === 0) return false;

      const owners = this.#refreshOwners(toPartitionKey(entry), ownership.consumer.clientId);
      const owner = owners.find(({ group }) => group === groupId);
      invariant(owner !== undefined, 'a current member is among the owners of its partition');
      // A member that has looked up its offset misses nothing, however late it fetches.
      return acceptsAmbiguousFetch || owner.lookedUpOffset !== null || hasSender(owner, owners);
    });
  }

  /** Returns the partitions in the members' latest fetches, and those that former members read. */
  listFetchedPartitions(groupId: string): PartitionId[] {
    const isInLatestFetch = ({ consumer, progress }: Fetcher) =>
      progress.fetch?.generation === consumer.fetches.generation;
    return this.#assignments.listPartitions(groupId).filter(({ ownership, startOffset }) => {
      if (ownership === undefined) return startOffset !== undefined;
      return [...ownership.fetchers].some(isInLatestFetch);
    });
  }

  /** Yields the partitions of all current members, and revokes those of members that have left. */
  *listAssignedPartitions(): Generator<AssignedPartition> {
    for (const entry of this.#assignments.listOwned()) {
      this.#assignments.revokeIfOwnerLeft(entry);
      const { ownership } = entry;
      if (ownership === undefined) continue;
      const isFetched = [...ownership.fetchers].some(({ consumer }) => consumer.isOpen);
      yield { groupId: entry.groupId, memberId: ownership.memberId, topic: entry.topic, isFetched };
    }
  }

  /** Returns the groups for whose members a connection may have fetched this partition. */
  getPossibleGroups(progress: PartitionProgress): readonly string[] {
    return this.#fetchers.get(progress)?.groups ?? [];
  }

  /** Returns the state that `restore` takes. */
  save(): SavedReads {
    return this.#assignments
      .listGroupIds()
      .flatMap((groupId) => this.#assignments.listPartitions(groupId))
      .map(({ groupId, topic, topicId, partition, skipped }) => ({
        groupId,
        topic,
        topicId,
        partition,
        skipped,
      }));
  }

  /**
   * Forgets what the groups have skipped. The members keep their partitions and connections. They
   * also keep their start offsets, because a Fetch that is already waiting gets the next records.
   */
  reset(): void {
    this.#assignments.prune();
    for (const entry of this.#assignments.listOwned()) {
      invariant(entry.ownership !== undefined, 'an owned partition has an ownership');
      entry.ownership.reachedOffset = 0;
      entry.skipped = [];
    }
  }

  /** Replaces what the groups have read. The members must rejoin, and then start to read anew. */
  restore(saved: SavedReads): void {
    this.reset();
    // Otherwise the records that the snapshot has as committed would count as read in this test.
    for (const entry of this.#assignments.listOwned()) entry.startOffset = undefined;
    for (const { groupId, skipped, ...id } of saved) {
      this.#assignments.getOrCreatePartition(groupId, id).skipped = skipped;
    }
  }

  #onFetch({ session }: InFlightRequest, services: Services): void {
    const consumer = getObserver(services).consumers.get(session);
    if (consumer === undefined) return;
    for (const { topic, partition, progress, position } of consumer.listFetchedPartitions()) {
      const log = services.replicas.get(topic, partition)?.log;
      if (log === undefined) continue;
      // A Fetch for records that a reset has removed continues after them.
      const offset = Math.max(position.offset, session.removedUpTo?.(log) ?? 0);
      if (offset < log.startOffset || offset > log.endOffset) continue;

      // The first Fetch of a partition decides to which groups the connection may belong. If the
      // topic is recreated, its key changes, and the next Fetch decides again.
      const partitionKey = toPartitionKey(log);
      let fetcher = this.#fetchers.get(progress);
      if (fetcher?.partitionKey !== partitionKey) {
        const owners = this.#refreshOwners(partitionKey, consumer.clientId);
        // The lookups are compared with the offset that the client sent, not the adjusted one.
        const groups = findPossibleGroups(position.offset, owners);
        fetcher = { partitionKey, consumer, progress, groups };
        this.#fetchers.set(progress, fetcher);
      }

      for (const groupId of fetcher.groups) {
        const entry = this.#assignments.findPartition(groupId, partitionKey);
        if (entry !== undefined) this.#recordRead(entry, fetcher, log, offset);
      }
    }
  }

  /** Records that the group fetches the partition at `offset`. */
  #recordRead(entry: GroupPartition, fetcher: Fetcher, log: Log, offset: Offset): void {
    const { groupId, ownership } = entry;
    entry.startOffset = Math.min(entry.startOffset ?? offset, offset);
    // If the group has rewound, it now reads what it had skipped.
    if (entry.skipped.length > 0) entry.skipped = truncateRanges(entry.skipped, offset);
    if (ownership === undefined) return;

    // A late Fetch of a member that has left must not replace the snapshot of its position.
    const { fetch } = fetcher.progress;
    if (entry.lastFetch !== fetch && this.coordinators.mayHaveMember(groupId, ownership.memberId)) {
      entry.lastFetch = fetch;
    }

    // An additional connection may belong to another consumer, so its first offset proves nothing.
    const isAdditionalFetcher = ownership.fetchers.size > 0 && !ownership.fetchers.has(fetcher);
    ownership.fetchers.add(fetcher);
    mergeFetcherProgress(ownership);
    if (offset <= ownership.reachedOffset) return;

    const expectedOffset = Math.max(ownership.reachedOffset, log.startOffset);
    ownership.reachedOffset = offset;
    if (!isAdditionalFetcher) this.#recordSkipped(entry, expectedOffset, offset);
  }

  /** Marks the offsets that a Fetch has jumped over as skipped, except for committed ones. */
  #recordSkipped(entry: GroupPartition, expectedOffset: Offset, fetchOffset: Offset): void {
    const from = Math.max(expectedOffset, this.#getCommittedOffset(entry) ?? 0);
    if (from >= fetchOffset) return;
    entry.skipped = [...truncateRanges(entry.skipped, from), { from, to: fetchOffset }];
  }

  /** Drops the partition's owners that have left. Returns the others that have this client id. */
  #refreshOwners(partitionKey: string, clientId: string): Owner[] {
    const owners: Owner[] = [];
    for (const entry of this.#assignments.findOwned(partitionKey)) {
      this.#assignments.revokeIfOwnerLeft(entry);
      const { ownership } = entry;
      if (ownership?.consumer.clientId !== clientId) continue;
      const progress = ownership.consumer.topics.get(entry.topic)?.get(entry.partition);
      owners.push({
        group: entry.groupId,
        lookedUpOffset: progress?.lookups.firstOffset ?? null,
        committedOffset: this.#getCommittedOffset(entry) ?? null,
        senders: [...ownership.fetchers].filter(({ consumer }) => consumer.isOpen),
      });
    }
    return owners;
  }

  /** A topic that is new to a share group counts as skipped, up to the first record it gets. */
  #onShareHeartbeat(request: RequestOf<typeof ShareGroupHeartbeat>, services: Services): void {
    const { groupId, memberId, subscribedTopicNames } = request;
    const topicNames = subscribedTopicNames ?? this.#assignments.getSubscription(groupId, memberId);
    for (const name of topicNames) {
      const topic = services.image().topicByName(name);
      if (topic === undefined || !this.coordinators.isNewToShareGroup(groupId, topic.id)) continue;
      for (let partition = 0; partition < topic.partitions.length; partition++) {
        const id = { topic: name, topicId: topic.id, partition };
        const entry = this.#assignments.getOrCreatePartition(groupId, id);
        entry.skipped = ALL_OFFSETS;
      }
    }
  }

  #onResponse(request: InFlightRequest, response: unknown, services: Services): void {
    const { errorCode } = response as { errorCode?: number };
    if (errorCode) return;
    switch (request.handler.api.name) {
      case 'ShareFetch':
        this.#onShareFetch(
          request.body as RequestOf<typeof ShareFetch>,
          response as ResponseDraft<typeof ShareFetch>,
        );
        break;
      case 'AlterShareGroupOffsets':
        this.#onOffsetsAltered(
          request.body as RequestOf<typeof AlterShareGroupOffsets>,
          response as ResponseDraft<typeof AlterShareGroupOffsets>,
        );
        break;
      default:
        this.#assignments.onResponse(request, response, services);
    }
  }

  #onShareFetch(
    { groupId }: RequestOf<typeof ShareFetch>,
    response: ResponseDraft<typeof ShareFetch>,
  ): void {
    if (groupId === null) return;
    for (const { topicId, partitions } of response.responses) {
      for (const { partitionIndex, acquiredRecords } of partitions) {
        const offset = acquiredRecords[0]?.firstOffset;
        if (offset !== undefined) this.#clearSkippedFrom(groupId, topicId, partitionIndex, offset);
      }
    }
  }

  /** If an operator moves a share group forward, the records in between do not count as skipped. */
  #onOffsetsAltered(
    { groupId }: RequestOf<typeof AlterShareGroupOffsets>,
    response: ResponseDraft<typeof AlterShareGroupOffsets>,
  ): void {
    for (const { topicId, partitions } of response.responses) {
      for (const { partitionIndex, errorCode } of partitions) {
        if (!errorCode) this.#clearSkippedFrom(groupId, topicId, partitionIndex, 0);
      }
    }
  }

  #clearSkippedFrom(groupId: string, topicId: Uuid, partition: number, offset: Offset): void {
    const entry = this.#assignments.findPartition(groupId, toPartitionKey({ topicId, partition }));
    if (entry !== undefined) entry.skipped = truncateRanges(entry.skipped, offset);
  }

  #getCommittedOffset({ groupId, topic, partition }: GroupPartition): Offset | undefined {
    return this.coordinators.getCommittedOffset(groupId, topic, partition);
  }
}

/** Raises the member's `reachedOffset` to what its fetchers received, and drops the closed ones. */
function mergeFetcherProgress(ownership: Ownership): void {
  for (const fetcher of ownership.fetchers) {
    const receivedUpTo = fetcher.progress.fetch?.receivedUpTo ?? 0;
    ownership.reachedOffset = Math.max(ownership.reachedOffset, receivedUpTo);
    if (!fetcher.consumer.isOpen) ownership.fetchers.delete(fetcher);
  }
}

/** Returns the parts of the ranges that are below `endOffset`. */
const truncateRanges = (ranges: OffsetRanges, endOffset: Offset): OffsetRanges =>
  ranges
    .filter(({ from }) => from < endOffset)
    .map(({ from, to }) => ({ from, to: Math.min(to, endOffset) }));
