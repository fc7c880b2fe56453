/**
 * What the groups of an embedded cluster have read and skipped, for the test helpers. It joins the
 * assignments that coordinators hand out with the fetches that the leaders track
 * (`consumer-tracker.ts`). All nodes share it, so it outlives their restarts.
 */
import { BoundedMap } from '../../base/bounded-map';
import type { Offset, Uuid } from '../../base/ids';
import { whenReady } from '../../base/when-ready';
import type { MetadataImage } from '../../metadata/image/image';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { AlterShareGroupOffsets } from '../../protocol/apis/alter-share-group-offsets';
import type { ConsumerGroupHeartbeat } from '../../protocol/apis/consumer-group-heartbeat';
import type { DeleteGroups } from '../../protocol/apis/delete-groups';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import type { StreamsGroupHeartbeat } from '../../protocol/apis/streams-group-heartbeat';
import type { SyncGroup } from '../../protocol/apis/sync-group';
import { decodeAssignment } from '../../protocol/consumer-protocol';
import { MalformedFrameError } from '../../protocol/errors';
import type { InFlightRequest } from '../../server/connection/in-flight-request';
import { handleRequest } from '../../server/dispatch';
import type { Services } from '../../server/services';
import type { Log } from '../../storage/log/log';
import type { ConsumerConnection, MemberIds } from './consumer-connection';
import { observerOf } from './observer';
import type { PartitionProgress } from './partition-progress';
import { groupsOfSender, hasSender, type Owner, type Sender } from './reports/fetch-senders';
import { type NamedTopic, topicName } from './request-names';

/** Beyond this number, the oldest group is evicted. */
const MAX_GROUPS = 10_000;

/** The state of the running coordinators. */
export interface Coordinators {
  committedOffset(groupId: string, topic: string, partition: number): Offset | undefined;
  mayHaveMember(groupId: string, memberId: string): boolean;
  isNewToShareGroup(groupId: string, topicId: Uuid): boolean;
}

/** `to` is the first offset after the range. */
type Ranges = readonly { readonly from: Offset; readonly to: Offset }[];
type PartitionId = Pick<Log, 'topic' | 'topicId' | 'partition'>;
type Assignment = readonly (NamedTopic & { readonly partitions: readonly number[] })[];

export type SavedReads = readonly (PartitionId & { groupId: string; skipped: Ranges })[];

/** The fields that the requests and responses of members can have. */
type MemberRequest = RequestOf<typeof ConsumerGroupHeartbeat> &
  Partial<RequestOf<typeof StreamsGroupHeartbeat>>;
type Heartbeat = ResponseDraft<typeof ConsumerGroupHeartbeat> &
  Pick<ResponseDraft<typeof StreamsGroupHeartbeat>, 'activeTasks'>;

/** One connection that fetches one partition. */
interface Fetcher extends Sender {
  readonly key: string;
  readonly consumer: ConsumerConnection;
  readonly progress: PartitionProgress;
}

/** One member's ownership of a partition, from its assignment until it is revoked. */
interface PartitionOwnership {
  readonly memberId: string;
  /** Its connection to the coordinator. */
  readonly consumer: ConsumerConnection;
  readonly fetchers: Set<Fetcher>;
  /** It may have received the records below this offset. Earlier owners do not count. */
  receivedUpTo: Offset;
}

/** One partition in one group. */
interface Entry extends PartitionId {
  readonly groupId: string;
  /** Only `#grant` and `#revoke` change it. */
  ownership: PartitionOwnership | undefined;
  /** The lowest offset that the group may have fetched. */
  start: Offset | undefined;
  /** The offsets that no connection of the group can have received. */
  skipped: Ranges;
  /** The state of the latest fetcher. It outlives the member. */
  lastFetch?: { readonly receivedUpTo: Offset } | undefined;
}

class Group {
  /** By `keyOf`. */
  readonly entries = new Map<string, Entry>();
  /** The classic members between their JoinGroup and their SyncGroup. */
  joining: string[] = [];
  /** For a streams group: the topics that each subtopology reads, by its id. */
  taskInputs = new Map<string, readonly string[]>();
  /** For a share group: the subscription of each member. */
  readonly subscriptions = new Map<string, readonly string[]>();
}

export class GroupReads {
  readonly #groups = new BoundedMap<string, Group>(MAX_GROUPS, (group) => this.#revokeAll(group));
  /** The entries that have an owner, by `keyOf`. Most groups of an old broker have no members. */
  readonly #owned = new Map<string, Set<Entry>>();
  readonly #fetchers = new WeakMap<PartitionProgress, Fetcher>();

  constructor(private readonly coordinators: Coordinators) {}

  /** Runs the handler of a request, and records what the request and its response show. */
  handle(request: InFlightRequest, services: Services): unknown {
    const { handler, body } = request;
    const { name } = handler.api;
    if (name === 'Fetch') this.#onFetch(request, services);
    if (name === 'ShareGroupHeartbeat') this.#onShareHeartbeat(body as MemberRequest, services);
    const result = handleRequest(handler, body, request, services);
    if (!name.includes('Group') && name !== 'ShareFetch') return result;
    return whenReady(result, (response) => {
      this.#onResponse(request, response, services);
      return response;
    });
  }

  /** Where the group started reading each partition, and what it has skipped and received. */
  of(groupId: string, image: MetadataImage) {
    const entries = this.#entriesOf(groupId).filter(({ topicId }) =>
      image.topicById(topicId ?? ''),
    );
    // A running consumer may have paused a partition. All records there are unread.
    const isRunning = entries.some(
      ({ topic, partition, start }) =>
        (start ?? this.coordinators.committedOffset(groupId, topic, partition)) !== undefined,
    );
    return entries.map(({ topic, partition, ownership, start, skipped, lastFetch }) => {
      const offset = start ?? (isRunning && ownership !== undefined ? 0 : undefined);
      return { topic, partition, offset, skipped, receivedUpTo: lastFetch?.receivedUpTo ?? 0 };
    });
  }

  /**
   * Whether each member has fetched all the partitions that it now owns. With `mayGuess`, a Fetch
   * that may be from another group counts too. Always true for a share group.
   */
  haveAllFetched(groupId: string, mayGuess = false): boolean {
    const isMember = (memberId: string) => this.coordinators.mayHaveMember(groupId, memberId);
    if (this.#groups.get(groupId)?.joining.some(isMember)) return false;
    return this.#entriesOf(groupId).every((entry) => {
      const { ownership } = entry;
      if (!ownership?.consumer.isOpen || !isMember(ownership.memberId)) return true;
      if (ownership.fetchers.size === 0) return false;
      const owners = this.#ownersOf(keyOf(entry), ownership.consumer.clientId);
      const own = owners.find(({ group }) => group === groupId) as Owner;
      // A member that has looked up its offset misses nothing, however late it fetches.
      return mayGuess || own.lookedUp !== null || hasSender(own, owners);
    });
  }

  /** The partitions in the latest fetches of the members, and those that former members read. */
  fetchedPartitions(groupId: string): PartitionId[] {
    const isInLatestFetch = ({ consumer, progress }: Fetcher) =>
      progress.fetch?.generation === consumer.fetches.generation;
    return this.#entriesOf(groupId).filter(({ ownership, start }) =>
      ownership ? [...ownership.fetchers].some(isInLatestFetch) : start !== undefined,
    );
  }

  /** One item for each partition of a member. `isFetched`: an open connection may fetch it. */
  *assigned(): Generator<MemberIds & { readonly topic: string; readonly isFetched: boolean }> {
    for (const entry of [...this.#owned.values()].flatMap((entries) => [...entries])) {
      this.#revokeIfGone(entry);
      const { groupId, topic, ownership } = entry;
      if (ownership === undefined) continue;
      const { memberId, fetchers } = ownership;
      const isFetched = [...fetchers].some(({ consumer }) => consumer.isOpen);
      yield { groupId, memberId, topic, isFetched };
    }
  }

  /** The groups for whose members a connection may have fetched this partition. */
  groupsOf(progress: PartitionProgress): readonly string[] {
    return this.#fetchers.get(progress)?.groups ?? [];
  }

  save(): SavedReads {
    return [...this.#groups.keys()]
      .flatMap((groupId) => this.#entriesOf(groupId))
      .map(({ groupId, topic, topicId, partition, skipped }) => ({
        groupId,
        topic,
        topicId,
        partition,
        skipped,
      }));
  }

  /** Replaces what the groups have read. The members keep their partitions and connections. */
  restore(saved: SavedReads): void {
    for (const [groupId, group] of this.#groups) {
      this.#removeGoneMembers(groupId, group);
      const { entries, subscriptions, joining } = group;
      for (const [key, entry] of entries) {
        Object.assign(entry, { start: undefined, skipped: [] });
        if (entry.ownership === undefined) entries.delete(key);
        else entry.ownership.receivedUpTo = 0;
      }
      if (entries.size + subscriptions.size + joining.length === 0) this.#groups.delete(groupId);
    }
    for (const { groupId, skipped, ...id } of saved) this.#entry(groupId, id).skipped = skipped;
  }

  #onFetch({ session }: InFlightRequest, services: Services): void {
    const consumer = observerOf(services).consumers.of(session);
    if (consumer === undefined) return;
    for (const [topic, partition, progress, fetch] of consumer.fetching()) {
      const log = services.replicas.get(topic, partition)?.log;
      if (log === undefined) continue;
      const offset = Math.max(fetch.offset, session.removedUpTo?.(log) ?? 0);
      if (offset < log.startOffset || offset > log.endOffset) continue;
      const key = keyOf(log);
      let fetcher = this.#fetchers.get(progress);
      if (fetcher?.key !== key) {
        const groups = groupsOfSender(fetch.offset, this.#ownersOf(key, consumer.clientId));
        fetcher = { key, consumer, progress, groups };
        this.#fetchers.set(progress, fetcher);
      }
      for (const groupId of fetcher.groups) {
        const entry = this.#groups.get(groupId)?.entries.get(key);
        if (entry !== undefined) this.#onRead(entry, fetcher, log, offset);
      }
    }
  }

  #onRead(entry: Entry, fetcher: Fetcher, log: Log, offset: Offset): void {
    const { ownership } = entry;
    entry.start = Math.min(entry.start ?? offset, offset);
    // If the group has rewound, it now reads what it had skipped.
    if (entry.skipped.length > 0) entry.skipped = below(entry.skipped, offset);
    if (ownership === undefined) return;
    const { fetch } = fetcher.progress;
    if (
      entry.lastFetch !== fetch &&
      this.coordinators.mayHaveMember(entry.groupId, ownership.memberId)
    ) {
      entry.lastFetch = fetch;
    }
    // An additional connection may belong to another consumer, so its first offset proves nothing.
    const isConclusive = ownership.fetchers.size === 0 || ownership.fetchers.has(fetcher);
    let received = ownership.receivedUpTo;
    for (const other of ownership.fetchers.add(fetcher)) {
      received = Math.max(received, other.progress.fetch?.receivedUpTo ?? 0);
      if (!other.consumer.isOpen) ownership.fetchers.delete(other);
    }
    ownership.receivedUpTo = Math.max(received, offset);
    if (offset <= received || !isConclusive) return;
    const committed = this.coordinators.committedOffset(entry.groupId, log.topic, log.partition);
    const from = Math.max(received, committed ?? 0, log.startOffset);
    if (from < offset) entry.skipped = [...below(entry.skipped, from), { from, to: offset }];
  }

  /** The members with this client id that own the partition. */
  #ownersOf(key: string, clientId: string): Owner[] {
    const owners: Owner[] = [];
    for (const entry of this.#owned.get(key) ?? []) {
      this.#revokeIfGone(entry);
      const { groupId: group, topic, partition, ownership } = entry;
      if (ownership?.consumer.clientId !== clientId) continue;
      owners.push({
        group,
        lookedUp: ownership.consumer.topics.get(topic)?.get(partition)?.lookups.first ?? null,
        committed: this.coordinators.committedOffset(group, topic, partition) ?? null,
        senders: [...ownership.fetchers].filter(({ consumer }) => consumer.isOpen),
      });
    }
    return owners;
  }

  /** A topic that is new to a share group counts as skipped, up to the first record it gets. */
  #onShareHeartbeat(
    { groupId, memberId, subscribedTopicNames }: MemberRequest,
    services: Services,
  ) {
    const known = this.#groups.get(groupId)?.subscriptions.get(memberId);
    for (const name of subscribedTopicNames ?? known ?? []) {
      const topic = services.image().topicByName(name);
      if (topic === undefined || !this.coordinators.isNewToShareGroup(groupId, topic.id)) continue;
      for (let partition = 0; partition < topic.partitions.length; partition++) {
        const entry = this.#entry(groupId, { topic: name, topicId: topic.id, partition });
        entry.skipped = [{ from: 0, to: Number.MAX_SAFE_INTEGER }];
      }
    }
  }

  #onResponse(request: InFlightRequest, response: unknown, services: Services): void {
    const body = request.body as MemberRequest;
    const { groupId } = body;
    const { errorCode, memberId: newId, assignment, activeTasks } = response as Heartbeat;
    if (errorCode) return;
    const memberId = newId || body.memberId;
    const isMember = (id: string) => this.coordinators.mayHaveMember(groupId, id);
    const assign = (topics: Assignment, isRejoin: boolean) => {
      const consumer = observerOf(services).consumers.of(request.session);
      if (consumer !== undefined) {
        this.#assign(groupId, { memberId, consumer }, topics, isRejoin, services.image());
      }
    };
    if (request.handler.api.name === 'LeaveGroup' || body.memberEpoch < 0) this.#onLeave(groupId);
    switch (request.handler.api.name) {
      case 'JoinGroup': {
        const group = this.#group(groupId);
        group.joining = [...new Set([...group.joining.filter(isMember), memberId])];
        break;
      }
      case 'SyncGroup': {
        const group = this.#group(groupId);
        group.joining = group.joining.filter((id) => id !== memberId);
        assign(assignedPartitions((response as ResponseDraft<typeof SyncGroup>).assignment), true);
        break;
      }
      case 'ConsumerGroupHeartbeat':
        if (assignment) assign(assignment.topicPartitions, body.memberEpoch === 0);
        break;
      case 'StreamsGroupHeartbeat': {
        const group = this.#group(groupId);
        if (body.topology) group.taskInputs = taskInputsOf(body.topology);
        const topics = activeTasks?.flatMap(({ subtopologyId, partitions }) =>
          (group.taskInputs.get(subtopologyId) ?? []).map((name) => ({ name, partitions })),
        );
        if (topics) assign(topics, body.memberEpoch === 0);
        break;
      }
      case 'ShareGroupHeartbeat': {
        const { subscriptions } = this.#group(groupId);
        if (body.subscribedTopicNames) subscriptions.set(memberId, body.subscribedTopicNames);
        for (const id of subscriptions.keys()) if (!isMember(id)) subscriptions.delete(id);
        break;
      }
      case 'ShareFetch':
        for (const topic of (response as ResponseDraft<typeof ShareFetch>).responses) {
          for (const { partitionIndex, acquiredRecords } of topic.partitions) {
            const [first] = acquiredRecords;
            if (first) this.#unskip(groupId, topic.topicId, partitionIndex, first.firstOffset);
          }
        }
        break;
      // Records that an operator moves the group past do not count as skipped.
      case 'AlterShareGroupOffsets':
        for (const topic of (response as ResponseDraft<typeof AlterShareGroupOffsets>).responses) {
          for (const { partitionIndex, errorCode } of topic.partitions) {
            if (!errorCode) this.#unskip(groupId, topic.topicId, partitionIndex, 0);
          }
        }
        break;
      case 'DeleteGroups':
        for (const result of (response as ResponseDraft<typeof DeleteGroups>).results) {
          const group = this.#groups.get(result.groupId);
          if (result.errorCode || group === undefined) continue;
          this.#revokeAll(group);
          this.#groups.delete(result.groupId);
        }
    }
  }

  /** A Fetch of the member may still be waiting, but nobody will handle its records. */
  #onLeave(groupId: string): void {
    for (const entry of this.#entriesOf(groupId)) {
      entry.lastFetch &&= { receivedUpTo: entry.lastFetch.receivedUpTo };
      this.#revokeIfGone(entry);
    }
  }

  /** A member that rejoins may look up its offsets again, so its earlier fetches do not count. */
  #assign(
    groupId: string,
    member: Pick<PartitionOwnership, 'memberId' | 'consumer'>,
    topics: Assignment,
    isRejoin: boolean,
    image: MetadataImage,
  ): void {
    const before = new Map<Entry, PartitionOwnership>();
    for (const entry of this.#entriesOf(groupId)) {
      if (entry.ownership?.memberId === member.memberId) {
        before.set(entry, entry.ownership);
        this.#revoke(entry);
      }
      // One group can outlive any number of topics.
      if (entry.ownership === undefined && image.topicById(entry.topicId ?? '') === undefined) {
        this.#group(groupId).entries.delete(keyOf(entry));
      }
    }
    for (const named of topics) {
      const topic = image.topicByName(topicName(named, image));
      // A task of Kafka Streams can have a partition that only some of its topics have.
      for (const partition of named.partitions) {
        if (topic === undefined || partition < 0 || partition >= topic.partitions.length) continue;
        const entry = this.#entry(groupId, { topic: topic.name, topicId: topic.id, partition });
        const { fetchers, receivedUpTo = 0 } = before.get(entry) ?? {};
        this.#grant(entry, {
          ...member,
          fetchers: new Set(isRejoin ? [] : fetchers),
          receivedUpTo,
        });
      }
    }
  }

  #grant(entry: Entry, ownership: PartitionOwnership): void {
    const key = keyOf(entry);
    entry.ownership = ownership;
    this.#owned.set(key, (this.#owned.get(key) ?? new Set<Entry>()).add(entry));
  }

  #revoke(entry: Entry): void {
    const key = keyOf(entry);
    const owned = this.#owned.get(key);
    entry.ownership = undefined;
    owned?.delete(entry);
    if (owned?.size === 0) this.#owned.delete(key);
  }

  #revokeAll({ entries }: Group): void {
    for (const entry of entries.values()) this.#revoke(entry);
  }

  /** A timeout or a reset removes a member without any request that would show it. */
  #revokeIfGone(entry: Entry): void {
    const { groupId, ownership } = entry;
    if (ownership === undefined) return;
    if (!this.coordinators.mayHaveMember(groupId, ownership.memberId)) this.#revoke(entry);
  }

  #removeGoneMembers(groupId: string, group: Group): void {
    const isMember = (memberId: string) => this.coordinators.mayHaveMember(groupId, memberId);
    for (const entry of group.entries.values()) this.#revokeIfGone(entry);
    group.joining = group.joining.filter(isMember);
    for (const memberId of group.subscriptions.keys()) {
      if (!isMember(memberId)) group.subscriptions.delete(memberId);
    }
  }

  #unskip(groupId: string, topicId: Uuid, partition: number, from: Offset): void {
    const entry = this.#groups.get(groupId)?.entries.get(keyOf({ topicId, partition }));
    if (entry !== undefined) entry.skipped = below(entry.skipped, from);
  }

  #entriesOf(groupId: string): Entry[] {
    return [...(this.#groups.get(groupId)?.entries.values() ?? [])];
  }

  #group(groupId: string): Group {
    const group = this.#groups.get(groupId) ?? new Group();
    this.#groups.set(groupId, group);
    return group;
  }

  #entry(groupId: string, id: PartitionId): Entry {
    const { entries } = this.#group(groupId);
    const added = { ...id, groupId, ownership: undefined, start: undefined, skipped: [] };
    const entry = entries.get(keyOf(id)) ?? added;
    entries.set(keyOf(id), entry);
    return entry;
  }
}

const keyOf = ({ topicId, partition }: Omit<PartitionId, 'topic'>) => `${topicId}-${partition}`;

/** The parts of the ranges that are below the offset. */
const below = (ranges: Ranges, offset: Offset): Ranges =>
  ranges
    .filter(({ from }) => from < offset)
    .map(({ from, to }) => ({ from, to: Math.min(to, offset) }));

/** The assignment of a classic member. Empty if the group has its own format, like Connect. */
function assignedPartitions(assignment: Uint8Array) {
  try {
    return decodeAssignment(assignment).assignedPartitions;
  } catch (error) {
    if (error instanceof MalformedFrameError) return [];
    throw error;
  }
}

const taskInputsOf = ({ subtopologies }: NonNullable<MemberRequest['topology']>) =>
  new Map(
    subtopologies.map(({ subtopologyId, sourceTopics, repartitionSourceTopics }) => [
      subtopologyId,
      [...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)],
    ]),
  );
