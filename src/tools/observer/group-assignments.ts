/**
 * Tracks which member of each group owns which partition, from the responses of the coordinators.
 * `GroupReads` joins these assignments with the fetches of consumers.
 */
import { BoundedMap } from '../../base/bounded-map';
import type { Offset, Uuid } from '../../base/ids';
import type { MetadataImage } from '../../metadata/image/image';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { ConsumerGroupHeartbeat } from '../../protocol/apis/consumer-group-heartbeat';
import type { DeleteGroups } from '../../protocol/apis/delete-groups';
import type { JoinGroup } from '../../protocol/apis/join-group';
import type { LeaveGroup } from '../../protocol/apis/leave-group';
import type { ShareGroupHeartbeat } from '../../protocol/apis/share-group-heartbeat';
import type { StreamsGroupHeartbeat } from '../../protocol/apis/streams-group-heartbeat';
import type { SyncGroup } from '../../protocol/apis/sync-group';
import { decodeAssignment } from '../../protocol/consumer-protocol';
import { MalformedFrameError } from '../../protocol/errors';
import type { ObservedRequest } from '../../server/client-observer';
import type { Services } from '../../server/services';
import type { Log } from '../../storage/log/log';
import {
  type ConsumerConnection,
  isJoinEpoch,
  isLeaveEpoch,
  type MemberIds,
} from './consumer-connection';
import { getObserver } from './observer';
import type { PartitionProgress } from './partition-progress';
import type { Sender } from './reports/fetch-senders';
import { type NamedTopic, resolveTopicName } from './request-names';

/** Beyond this number, the group that was seen first is evicted, even if it is still active. */
const MAX_GROUPS = 10_000;

export type PartitionId = Pick<Log, 'topic' | 'topicId' | 'partition'>;
/** In each range, `to` is the first offset after the range. */
export type OffsetRanges = readonly { readonly from: Offset; readonly to: Offset }[];
type AssignedTopic = NamedTopic & { readonly partitions: readonly number[] };

/** The partitions that a response gives to a member. They replace its earlier ones. */
interface Assignment extends MemberIds {
  readonly topics: readonly AssignedTopic[];
  /** A member that rejoins may look up its offsets again, so its earlier fetches do not count. */
  readonly isRejoin: boolean;
}

/** One connection that fetches one partition. */
export interface Fetcher extends Sender {
  readonly partitionKey: string;
  readonly consumer: ConsumerConnection;
  readonly progress: PartitionProgress;
}

/** One member's ownership of a partition, from its assignment until it is revoked. */
export interface Ownership {
  readonly memberId: string;
  /** The member's connection to the coordinator. */
  readonly consumer: ConsumerConnection;
  /** The connections that may have fetched the partition for this member. */
  readonly fetchers: Set<Fetcher>;
  /** How far the member has fetched or may have received records. Earlier owners do not count. */
  reachedOffset: Offset;
}

/** One partition in one group. `GroupReads` updates the offsets. */
export interface GroupPartition extends PartitionId {
  readonly groupId: string;
  /** Only `GroupAssignments` may set this, because it keeps an index of the owned partitions. */
  ownership: Ownership | undefined;
  /** The lowest offset that the group may have fetched. Undefined before its first Fetch. */
  startOffset: Offset | undefined;
  /** The offsets that no connection of the group can have received. */
  skipped: OffsetRanges;
  /**
   * The latest fetcher's own `FetchPosition`, so responses advance it. When any member leaves, a
   * snapshot replaces it until an owner fetches again. It outlives the ownership.
   */
  lastFetch?: { readonly receivedUpTo: Offset } | undefined;
}

class Group {
  /** The keys come from `toPartitionKey`. */
  readonly partitions = new Map<string, GroupPartition>();
  /** The classic members between their JoinGroup and their SyncGroup. */
  readonly joiningMembers = new Set<string>();
  /** For a streams group: the topics that each subtopology reads, by its id. */
  readonly taskInputs = new Map<string, readonly string[]>();
  /** For a share group: the subscription of each member. */
  readonly subscriptions = new Map<string, readonly string[]>();

  updateTopology({ topology }: RequestOf<typeof StreamsGroupHeartbeat>): void {
    if (!topology) return;
    this.taskInputs.clear();
    for (const { subtopologyId, sourceTopics, repartitionSourceTopics } of topology.subtopologies) {
      const repartitionTopics = repartitionSourceTopics.map(({ name }) => name);
      this.taskInputs.set(subtopologyId, [...sourceTopics, ...repartitionTopics]);
    }
  }
}

/** Returns a key for maps. It has the topic id, so a recreated topic gets new keys. */
export const toPartitionKey = ({ topicId, partition }: Omit<PartitionId, 'topic'>): string =>
  `${topicId}-${partition}`;

/** The partitions of all groups, with their current owners. */
export class GroupAssignments {
  readonly #groups = new BoundedMap<string, Group>(MAX_GROUPS, (group) => this.#revokeAll(group));
  /** Indexes the owned partitions by key, because after many tests most groups are empty. */
  readonly #ownedByKey = new Map<string, Set<GroupPartition>>();

  /** `mayHaveMember` asks the coordinator, and is false only if the member is known to be gone. */
  constructor(private readonly mayHaveMember: (groupId: string, memberId: string) => boolean) {}

  /** Records what a successful response of a coordinator says about members and assignments. */
  onResponse(request: ObservedRequest, response: unknown, services: Services): void {
    const assignment = this.#applyResponse(request, response);
    if (assignment === undefined) return;
    const consumer = getObserver(services).consumers.get(request.session);
    if (consumer !== undefined) this.#assign(assignment, consumer, services.image());
  }

  listGroupIds(): string[] {
    return [...this.#groups.keys()];
  }

  /** Returns the partitions of a group, including those that no longer have an owner. */
  listPartitions(groupId: string): GroupPartition[] {
    return [...(this.#groups.get(groupId)?.partitions.values() ?? [])];
  }

  /** Returns the owned partitions of all groups. An owner may be gone: see `revokeIfOwnerLeft`. */
  listOwned(): GroupPartition[] {
    return [...this.#ownedByKey.values()].flatMap((entries) => [...entries]);
  }

  /** Like `listOwned`, but for one partition. */
  findOwned(partitionKey: string): Iterable<GroupPartition> {
    return this.#ownedByKey.get(partitionKey) ?? [];
  }

  findPartition(groupId: string, partitionKey: string): GroupPartition | undefined {
    return this.#groups.get(groupId)?.partitions.get(partitionKey);
  }

  getOrCreatePartition(groupId: string, id: PartitionId): GroupPartition {
    const { partitions } = this.#getOrCreateGroup(groupId);
    const key = toPartitionKey(id);
    let entry = partitions.get(key);
    if (entry === undefined) {
      entry = { ...id, groupId, ownership: undefined, startOffset: undefined, skipped: [] };
      partitions.set(key, entry);
    }
    return entry;
  }

  /** Returns the topics to which a member of a share group has last subscribed. */
  getSubscription(groupId: string, memberId: string): readonly string[] {
    return this.#groups.get(groupId)?.subscriptions.get(memberId) ?? [];
  }

  /** Whether a classic member has joined the group and still waits for its assignment. */
  hasJoiningMember(groupId: string): boolean {
    const memberIds = this.#groups.get(groupId)?.joiningMembers ?? [];
    return [...memberIds].some((memberId) => this.mayHaveMember(groupId, memberId));
  }

  /**
   * Call this before relying on `entry.ownership`, because a timeout or a reset removes a member
   * without any request that would show it.
   */
  revokeIfOwnerLeft(entry: GroupPartition): void {
    const { groupId, ownership } = entry;
    if (ownership && !this.mayHaveMember(groupId, ownership.memberId)) this.#revoke(entry);
  }

  /** Removes former members, partitions without an owner, and the groups that are then empty. */
  prune(): void {
    for (const [groupId, { partitions, joiningMembers, subscriptions }] of this.#groups) {
      this.#removeFormerMembers(groupId, joiningMembers);
      this.#removeFormerMembers(groupId, subscriptions);
      for (const [key, entry] of partitions) {
        this.revokeIfOwnerLeft(entry);
        if (entry.ownership === undefined) partitions.delete(key);
      }
      const isEmpty = [partitions, subscriptions, joiningMembers].every(({ size }) => size === 0);
      if (isEmpty) this.#groups.delete(groupId);
    }
  }

  /** Updates the group, and returns the member's new assignment if the response has one. */
  #applyResponse({ handler, body }: ObservedRequest, response: unknown): Assignment | undefined {
    // Each of these APIs must be in OBSERVED_APIS of `group-reads.ts`.
    switch (handler.api.name) {
      case 'SyncGroup':
        return this.#onSync(
          body as RequestOf<typeof SyncGroup>,
          response as ResponseDraft<typeof SyncGroup>,
        );
      case 'ConsumerGroupHeartbeat':
        return this.#onConsumerHeartbeat(
          body as RequestOf<typeof ConsumerGroupHeartbeat>,
          response as ResponseDraft<typeof ConsumerGroupHeartbeat>,
        );
      case 'StreamsGroupHeartbeat':
        return this.#onStreamsHeartbeat(
          body as RequestOf<typeof StreamsGroupHeartbeat>,
          response as ResponseDraft<typeof StreamsGroupHeartbeat>,
        );
      case 'ShareGroupHeartbeat':
        this.#onShareHeartbeat(
          body as RequestOf<typeof ShareGroupHeartbeat>,
          response as ResponseDraft<typeof ShareGroupHeartbeat>,
        );
        break;
      case 'JoinGroup':
        this.#onJoin(
          body as RequestOf<typeof JoinGroup>,
          response as ResponseDraft<typeof JoinGroup>,
        );
        break;
      case 'LeaveGroup':
        this.#onLeave(body as RequestOf<typeof LeaveGroup>);
        break;
      case 'DeleteGroups':
        this.#onGroupsDeleted(response as ResponseDraft<typeof DeleteGroups>);
    }
    return undefined;
  }

  #onJoin({ groupId, memberId }: MemberIds, response: ResponseDraft<typeof JoinGroup>): void {
    const { joiningMembers } = this.#getOrCreateGroup(groupId);
    this.#removeFormerMembers(groupId, joiningMembers);
    joiningMembers.add(response.memberId || memberId);
  }

  #onSync({ groupId, memberId }: MemberIds, response: ResponseDraft<typeof SyncGroup>): Assignment {
    this.#getOrCreateGroup(groupId).joiningMembers.delete(memberId);
    return { groupId, memberId, topics: decodeClassicAssignment(response), isRejoin: true };
  }

  #onLeave({ groupId }: { readonly groupId: string }): void {
    for (const entry of this.listPartitions(groupId)) {
      // A Fetch of the member may still be waiting, and its response would advance the live
      // position. Nobody will handle those records, so a snapshot replaces the position.
      // The members that stay get their live position back with their next Fetch.
      const livePosition = entry.lastFetch;
      if (livePosition !== undefined) entry.lastFetch = { receivedUpTo: livePosition.receivedUpTo };
      this.revokeIfOwnerLeft(entry);
    }
  }

  #onGroupsDeleted({ results }: ResponseDraft<typeof DeleteGroups>): void {
    for (const { groupId, errorCode } of results) {
      const group = this.#groups.get(groupId);
      if (errorCode || group === undefined) continue;
      this.#revokeAll(group);
      this.#groups.delete(groupId);
    }
  }

  #onConsumerHeartbeat(
    request: RequestOf<typeof ConsumerGroupHeartbeat>,
    response: ResponseDraft<typeof ConsumerGroupHeartbeat>,
  ): Assignment | undefined {
    const { groupId, memberEpoch } = request;
    if (isLeaveEpoch(memberEpoch)) this.#onLeave(request);
    const topics = response.assignment?.topicPartitions;
    if (topics === undefined) return undefined;

    const memberId = response.memberId || request.memberId;
    return { groupId, memberId, topics, isRejoin: isJoinEpoch(memberEpoch) };
  }

  #onStreamsHeartbeat(
    request: RequestOf<typeof StreamsGroupHeartbeat>,
    response: ResponseDraft<typeof StreamsGroupHeartbeat>,
  ): Assignment | undefined {
    const { groupId, memberEpoch } = request;
    if (isLeaveEpoch(memberEpoch)) this.#onLeave(request);
    const group = this.#getOrCreateGroup(groupId);
    group.updateTopology(request);
    if (!response.activeTasks) return undefined;

    const topics = response.activeTasks.flatMap(({ subtopologyId, partitions }) => {
      const inputTopics = group.taskInputs.get(subtopologyId) ?? [];
      return inputTopics.map((name) => ({ name, partitions }));
    });
    const memberId = response.memberId || request.memberId;
    return { groupId, memberId, topics, isRejoin: isJoinEpoch(memberEpoch) };
  }

  #onShareHeartbeat(
    request: RequestOf<typeof ShareGroupHeartbeat>,
    response: ResponseDraft<typeof ShareGroupHeartbeat>,
  ): void {
    const { groupId, memberEpoch, subscribedTopicNames } = request;
    if (isLeaveEpoch(memberEpoch)) this.#onLeave(request);
    const { subscriptions } = this.#getOrCreateGroup(groupId);
    const memberId = response.memberId || request.memberId;
    if (subscribedTopicNames) subscriptions.set(memberId, subscribedTopicNames);
    this.#removeFormerMembers(groupId, subscriptions);
  }

  /** Replaces a member's partitions. In those that it keeps, `reachedOffset` carries over. */
  #assign(assignment: Assignment, consumer: ConsumerConnection, image: MetadataImage): void {
    const { groupId, memberId, topics, isRejoin } = assignment;
    const revoked = new Map<GroupPartition, Ownership>();
    for (const entry of this.listPartitions(groupId)) {
      if (entry.ownership?.memberId === memberId) {
        revoked.set(entry, entry.ownership);
        this.#revoke(entry);
      }
    }
    this.#removeDeletedTopics(groupId, image);

    for (const id of resolvePartitions(topics, image)) {
      const entry = this.getOrCreatePartition(groupId, id);
      const previous = revoked.get(entry);
      const fetchers = new Set(isRejoin ? [] : previous?.fetchers);
      const reachedOffset = previous?.reachedOffset ?? 0;
      this.#grant(entry, { memberId, consumer, fetchers, reachedOffset });
    }
  }

  /** A group can outlive any number of topics, so it must not keep the deleted ones. */
  #removeDeletedTopics(groupId: string, image: MetadataImage): void {
    const partitions = this.#groups.get(groupId)?.partitions;
    if (partitions === undefined) return;
    for (const [key, { ownership, topicId }] of partitions) {
      if (ownership === undefined && !hasTopic(image, topicId)) partitions.delete(key);
    }
  }

  #grant(entry: GroupPartition, ownership: Ownership): void {
    const key = toPartitionKey(entry);
    const ownedEntries = this.#ownedByKey.get(key) ?? new Set();
    entry.ownership = ownership;
    ownedEntries.add(entry);
    this.#ownedByKey.set(key, ownedEntries);
  }

  #revoke(entry: GroupPartition): void {
    const key = toPartitionKey(entry);
    const ownedEntries = this.#ownedByKey.get(key);
    entry.ownership = undefined;
    ownedEntries?.delete(entry);
    if (ownedEntries?.size === 0) this.#ownedByKey.delete(key);
  }

  #revokeAll({ partitions }: Group): void {
    for (const entry of partitions.values()) this.#revoke(entry);
  }

  #removeFormerMembers(groupId: string, members: Set<string> | Map<string, unknown>): void {
    for (const memberId of members.keys()) {
      if (!this.mayHaveMember(groupId, memberId)) members.delete(memberId);
    }
  }

  #getOrCreateGroup(groupId: string): Group {
    const group = this.#groups.get(groupId) ?? new Group();
    this.#groups.set(groupId, group);
    return group;
  }
}

/** Whether the topic with this id still exists. */
export const hasTopic = (image: MetadataImage, topicId: Uuid | undefined): boolean =>
  topicId !== undefined && image.topicById(topicId) !== undefined;

/** Yields those of the assigned partitions that exist. */
function* resolvePartitions(
  topics: readonly AssignedTopic[],
  image: MetadataImage,
): Generator<PartitionId> {
  for (const assignedTopic of topics) {
    const topic = image.topicByName(resolveTopicName(assignedTopic, image));
    if (topic === undefined) continue;
    for (const partition of assignedTopic.partitions) {
      // A task of Kafka Streams can have a partition that only some of its topics have.
      if (partition < 0 || partition >= topic.partitions.length) continue;
      yield { topic: topic.name, topicId: topic.id, partition };
    }
  }
}

function decodeClassicAssignment(
  response: ResponseDraft<typeof SyncGroup>,
): readonly AssignedTopic[] {
  try {
    return decodeAssignment(response.assignment).assignedPartitions;
  } catch (error) {
    // Some groups, such as those of Kafka Connect, have their own format without partitions.
    if (error instanceof MalformedFrameError) return [];
    throw error;
  }
}
