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
import type { StreamsGroupHeartbeat } from '../../protocol/apis/streams-group-heartbeat';
import type { SyncGroup } from '../../protocol/apis/sync-group';
import { decodeAssignment } from '../../protocol/consumer-protocol';
import { MalformedFrameError } from '../../protocol/errors';
import type { ObservedRequest } from '../../server/client-observer';
import type { Services } from '../../server/services';
import type { Log } from '../../storage/log/log';
import type { ConsumerConnection, MemberIds } from './consumer-connection';
import { observerOf } from './observer';
import type { PartitionProgress } from './partition-progress';
import type { Sender } from './reports/fetch-senders';
import { type NamedTopic, topicName } from './request-names';

/** Beyond this number, the oldest group is evicted. */
const MAX_GROUPS = 10_000;
/** The member epoch of a heartbeat that joins its group. A negative epoch leaves it (KIP-848). */
const JOIN_EPOCH = 0;

export type PartitionId = Pick<Log, 'topic' | 'topicId' | 'partition'>;
/** In each range, `to` is the first offset after the range. */
export type OffsetRanges = readonly { readonly from: Offset; readonly to: Offset }[];
/** The fields that the requests of members can have. */
export type MemberRequest = RequestOf<typeof ConsumerGroupHeartbeat> &
  Partial<RequestOf<typeof StreamsGroupHeartbeat>>;
type MemberResponse = ResponseDraft<typeof ConsumerGroupHeartbeat> &
  Pick<ResponseDraft<typeof StreamsGroupHeartbeat>, 'activeTasks'>;
type AssignedTopic = NamedTopic & { readonly partitions: readonly number[] };

/** The partitions that a response gives to a member. They replace its earlier ones. */
interface Assignment extends MemberIds {
  readonly consumer: ConsumerConnection;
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
  /** The member may have received the records below this offset. Earlier owners do not count. */
  receivedUpTo: Offset;
}

/** One partition in one group. */
export interface GroupPartition extends PartitionId {
  readonly groupId: string;
  /** Only `GroupAssignments` may set this, because it keeps an index of the owned partitions. */
  ownership: Ownership | undefined;
  /** The lowest offset that the group may have fetched. */
  startOffset: Offset | undefined;
  /** The offsets that no connection of the group can have received. */
  skipped: OffsetRanges;
  /** The state of the latest fetcher. It outlives the member. */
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
}

/** Returns a key for maps. It has the topic id, so a recreated topic gets new keys. */
export const toPartitionKey = ({ topicId, partition }: Omit<PartitionId, 'topic'>): string =>
  `${topicId}-${partition}`;

/** The partitions of all groups, with their current owners. */
export class GroupAssignments {
  readonly #groups = new BoundedMap<string, Group>(MAX_GROUPS, (group) => this.#revokeAll(group));
  /** Indexes the owned partitions by key, because most groups of an old broker have no members. */
  readonly #owned = new Map<string, Set<GroupPartition>>();

  constructor(private readonly mayHaveMember: (groupId: string, memberId: string) => boolean) {}

  /** Records what a successful response of a coordinator says about members and assignments. */
  onResponse(request: ObservedRequest, response: unknown, services: Services): void {
    const api = request.handler.api.name;
    const body = request.body as MemberRequest;
    const { groupId, memberEpoch } = body;
    const memberResponse = response as MemberResponse;
    const memberId = memberResponse.memberId || body.memberId;
    if (api === 'LeaveGroup' || memberEpoch < 0) this.#onLeave(groupId);

    let topics: readonly AssignedTopic[] | undefined;
    switch (api) {
      case 'JoinGroup':
        this.#onJoin(groupId, memberId);
        break;
      case 'SyncGroup':
        this.#getOrCreateGroup(groupId).joiningMembers.delete(memberId);
        topics = decodeClassicAssignment(response as ResponseDraft<typeof SyncGroup>);
        break;
      case 'ConsumerGroupHeartbeat':
        topics = memberResponse.assignment?.topicPartitions;
        break;
      case 'StreamsGroupHeartbeat':
        this.#updateTopology(body);
        topics = this.#resolveTasks(groupId, memberResponse);
        break;
      case 'ShareGroupHeartbeat':
        this.#updateSubscription(memberId, body);
        break;
      case 'DeleteGroups':
        this.#onGroupsDeleted(response as ResponseDraft<typeof DeleteGroups>);
    }
    if (topics === undefined) return;

    const consumer = observerOf(services).consumers.of(request.session);
    if (consumer === undefined) return;
    const isRejoin = api === 'SyncGroup' || memberEpoch === JOIN_EPOCH;
    this.#assign({ groupId, memberId, consumer, topics, isRejoin }, services.image());
  }

  listGroupIds(): string[] {
    return [...this.#groups.keys()];
  }

  /** Returns the partitions of a group, including those that no longer have an owner. */
  listPartitions(groupId: string): GroupPartition[] {
    return [...(this.#groups.get(groupId)?.partitions.values() ?? [])];
  }

  /** Returns the owned partitions of all groups. `confirmOwnership` tells if an owner has left. */
  listOwned(): GroupPartition[] {
    return [...this.#owned.values()].flatMap((entries) => [...entries]);
  }

  /** Like `listOwned`, but for one partition. */
  findOwned(partitionKey: string): Iterable<GroupPartition> {
    return this.#owned.get(partitionKey) ?? [];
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
   * Revokes the partition if its owner has left, and returns the ownership that remains. A timeout
   * or a reset removes a member without any request that would show it.
   */
  confirmOwnership(entry: GroupPartition): Ownership | undefined {
    const { groupId, ownership } = entry;
    if (ownership && !this.mayHaveMember(groupId, ownership.memberId)) this.#revoke(entry);
    return entry.ownership;
  }

  /** Removes former members, partitions without an owner, and the groups that are then empty. */
  prune(): void {
    for (const [groupId, { partitions, joiningMembers, subscriptions }] of this.#groups) {
      this.#removeFormerMembers(groupId, joiningMembers);
      this.#removeFormerMembers(groupId, subscriptions);
      for (const [key, entry] of partitions) {
        const ownership = this.confirmOwnership(entry);
        if (ownership === undefined) partitions.delete(key);
      }
      const isEmpty = partitions.size + subscriptions.size + joiningMembers.size === 0;
      if (isEmpty) this.#groups.delete(groupId);
    }
  }

  #onJoin(groupId: string, memberId: string): void {
    const { joiningMembers } = this.#getOrCreateGroup(groupId);
    this.#removeFormerMembers(groupId, joiningMembers);
    joiningMembers.add(memberId);
  }

  #onLeave(groupId: string): void {
    for (const entry of this.listPartitions(groupId)) {
      // A Fetch of the member may still be waiting, but nobody will handle its records. The copy
      // keeps them from counting as received.
      entry.lastFetch &&= { receivedUpTo: entry.lastFetch.receivedUpTo };
      this.confirmOwnership(entry);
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

  #updateSubscription(memberId: string, { groupId, subscribedTopicNames }: MemberRequest): void {
    const { subscriptions } = this.#getOrCreateGroup(groupId);
    if (subscribedTopicNames) subscriptions.set(memberId, subscribedTopicNames);
    this.#removeFormerMembers(groupId, subscriptions);
  }

  #updateTopology({ groupId, topology }: MemberRequest): void {
    const { taskInputs } = this.#getOrCreateGroup(groupId);
    if (!topology) return;
    taskInputs.clear();
    for (const { subtopologyId, sourceTopics, repartitionSourceTopics } of topology.subtopologies) {
      const repartitionTopics = repartitionSourceTopics.map(({ name }) => name);
      taskInputs.set(subtopologyId, [...sourceTopics, ...repartitionTopics]);
    }
  }

  /** Returns the partitions that the active tasks read, or undefined if they are unchanged. */
  #resolveTasks(groupId: string, { activeTasks }: MemberResponse): AssignedTopic[] | undefined {
    return activeTasks?.flatMap(({ subtopologyId, partitions }) => {
      const inputTopics = this.#groups.get(groupId)?.taskInputs.get(subtopologyId) ?? [];
      return inputTopics.map((name) => ({ name, partitions }));
    });
  }

  #assign(assignment: Assignment, image: MetadataImage): void {
    const { groupId, memberId, consumer, topics, isRejoin } = assignment;
    const revoked = new Map<GroupPartition, Ownership>();
    for (const entry of this.listPartitions(groupId)) {
      if (entry.ownership?.memberId === memberId) {
        revoked.set(entry, entry.ownership);
        this.#revoke(entry);
      }
      // A group can outlive any number of topics, so it must not keep the deleted ones.
      if (entry.ownership === undefined && !hasTopic(image, entry.topicId)) {
        this.#groups.get(groupId)?.partitions.delete(toPartitionKey(entry));
      }
    }

    for (const id of resolvePartitions(topics, image)) {
      const entry = this.getOrCreatePartition(groupId, id);
      const previous = revoked.get(entry);
      const fetchers = new Set(isRejoin ? [] : previous?.fetchers);
      const receivedUpTo = previous?.receivedUpTo ?? 0;
      this.#grant(entry, { memberId, consumer, fetchers, receivedUpTo });
    }
  }

  #grant(entry: GroupPartition, ownership: Ownership): void {
    const key = toPartitionKey(entry);
    const ownedEntries = this.#owned.get(key) ?? new Set();
    entry.ownership = ownership;
    ownedEntries.add(entry);
    this.#owned.set(key, ownedEntries);
  }

  #revoke(entry: GroupPartition): void {
    const key = toPartitionKey(entry);
    const ownedEntries = this.#owned.get(key);
    entry.ownership = undefined;
    ownedEntries?.delete(entry);
    if (ownedEntries?.size === 0) this.#owned.delete(key);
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
    const topic = image.topicByName(topicName(assignedTopic, image));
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
