/**
 * What the groups of an embedded cluster have read and skipped, for the test helpers. It joins the
 * assignments that coordinators hand out with the fetches that the leaders track
 * (`consumer-traces.ts`). All nodes share it, so it outlives their restarts.
 */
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

/** Beyond this number, the group that began first is forgotten. */
const MAX_GROUPS = 10_000;

/** What the running coordinators know. */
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
interface Reader extends Sender {
  readonly key: string;
  readonly consumer: ConsumerConnection;
  readonly progress: PartitionProgress;
}

/** The time in which one member has a partition. */
interface Tenure {
  readonly memberId: string;
  /** Its connection to the coordinator. */
  readonly consumer: ConsumerConnection;
  readonly readers: Set<Reader>;
  /** It may have the records below this offset. What former members had got does not count. */
  receivedUpTo: Offset;
}

/** One partition in one group. */
interface Entry extends PartitionId {
  readonly groupId: string;
  tenure: Tenure | undefined;
  /** The lowest offset that the group may have fetched. */
  start: Offset | undefined;
  /** What no connection that may belong to the group has received. */
  skipped: Ranges;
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
  readonly #groups = new Map<string, Group>();
  readonly #readers = new WeakMap<PartitionProgress, Reader>();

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

  /** Where the group began to read each partition, and what it has skipped. */
  of(groupId: string, image: MetadataImage) {
    const entries = this.#entriesOf(groupId).filter(({ topicId }) =>
      image.topicById(topicId ?? ''),
    );
    // A consumer that runs may have paused a partition. All records there are unread.
    const isRunning = entries.some(
      ({ topic, partition, start }) =>
        (start ?? this.coordinators.committedOffset(groupId, topic, partition)) !== undefined,
    );
    return entries.map(({ topic, partition, tenure, start, skipped }) => {
      const offset = start ?? (isRunning && tenure !== undefined ? 0 : undefined);
      return { topic, partition, offset, skipped };
    });
  }

  /**
   * Whether each member has fetched all the partitions that it has now. With `mayGuess`, a Fetch
   * that may be from another group counts too. Always true for a share group.
   */
  haveAllFetched(groupId: string, mayGuess = false): boolean {
    const isMember = (memberId: string) => this.coordinators.mayHaveMember(groupId, memberId);
    if (this.#groups.get(groupId)?.joining.some(isMember)) return false;
    return this.#entriesOf(groupId).every((entry) => {
      const { tenure } = entry;
      if (!tenure?.consumer.isOpen || !isMember(tenure.memberId)) return true;
      if (tenure.readers.size === 0) return false;
      const owners = this.#ownersOf(keyOf(entry), tenure.consumer.clientId);
      const own = owners.find(({ group }) => group === groupId) as Owner;
      // A member that has its offset misses nothing, whenever it fetches.
      return mayGuess || own.lookedUp !== null || hasSender(own, owners);
    });
  }

  /** One item for each partition of a member. `isFetched`: an open connection may fetch it. */
  *assigned(): Generator<MemberIds & { readonly topic: string; readonly isFetched: boolean }> {
    for (const entry of [...this.#groups.keys()].flatMap((id) => this.#entriesOf(id))) {
      const { groupId, topic, tenure } = entry;
      if (tenure === undefined) continue;
      const { memberId, readers } = tenure;
      const isFetched = [...readers].some(({ consumer }) => consumer.isOpen);
      if (this.coordinators.mayHaveMember(groupId, memberId))
        yield { groupId, memberId, topic, isFetched };
      else entry.tenure = undefined;
    }
  }

  /** The groups for whose members a connection may have fetched this partition. */
  groupsOf(progress: PartitionProgress): readonly string[] {
    return this.#readers.get(progress)?.groups ?? [];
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
    for (const [groupId, { entries, subscriptions, joining }] of this.#groups) {
      for (const [key, entry] of entries) {
        Object.assign(entry, { start: undefined, skipped: [] });
        if (entry.tenure === undefined) entries.delete(key);
        else entry.tenure.receivedUpTo = 0;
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
      let reader = this.#readers.get(progress);
      if (reader?.key !== key) {
        const groups = groupsOfSender(fetch.offset, this.#ownersOf(key, consumer.clientId));
        reader = { key, consumer, progress, groups };
        this.#readers.set(progress, reader);
      }
      for (const groupId of reader.groups) {
        const entry = this.#groups.get(groupId)?.entries.get(key);
        if (entry !== undefined) this.#onRead(entry, reader, log, offset);
      }
    }
  }

  #onRead(entry: Entry, reader: Reader, log: Log, offset: Offset): void {
    const { tenure } = entry;
    entry.start = Math.min(entry.start ?? offset, offset);
    // If the group has gone back, it now reads what it had skipped.
    if (entry.skipped.length > 0) entry.skipped = below(entry.skipped, offset);
    if (tenure === undefined) return;
    // A further connection may belong to another consumer, so its first offset proves nothing.
    const isTelling = tenure.readers.size === 0 || tenure.readers.has(reader);
    let received = tenure.receivedUpTo;
    for (const other of tenure.readers.add(reader)) {
      received = Math.max(received, other.progress.fetch?.receivedUpTo ?? 0);
      if (!other.consumer.isOpen) tenure.readers.delete(other);
    }
    tenure.receivedUpTo = Math.max(received, offset);
    if (offset <= received || !isTelling) return;
    const committed = this.coordinators.committedOffset(entry.groupId, log.topic, log.partition);
    const from = Math.max(received, committed ?? 0, log.startOffset);
    if (from < offset) entry.skipped = [...below(entry.skipped, from), { from, to: offset }];
  }

  /** The members with this client id that have the partition. */
  #ownersOf(key: string, clientId: string): Owner[] {
    const owners: Owner[] = [];
    for (const [group, { entries }] of this.#groups) {
      const entry = entries.get(key);
      if (entry?.tenure?.consumer.clientId !== clientId) continue;
      const { topic, partition, tenure } = entry;
      if (!this.coordinators.mayHaveMember(group, tenure.memberId)) entry.tenure = undefined;
      else {
        owners.push({
          group,
          lookedUp: tenure.consumer.topics.get(topic)?.get(partition)?.lookups.first ?? null,
          committed: this.coordinators.committedOffset(group, topic, partition) ?? null,
          senders: [...tenure.readers].filter(({ consumer }) => consumer.isOpen),
        });
      }
    }
    return owners;
  }

  /** A topic that a share group starts to read now is skipped, up to the first record it gets. */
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
    const isStillThere = (id: string) => this.coordinators.mayHaveMember(groupId, id);
    const assign = (topics: Assignment, startsAnew: boolean) => {
      const consumer = observerOf(services).consumers.of(request.session);
      if (consumer !== undefined) {
        this.#assign(groupId, { memberId, consumer }, topics, startsAnew, services.image());
      }
    };
    switch (request.handler.api.name) {
      case 'JoinGroup': {
        const group = this.#group(groupId);
        group.joining = [...new Set([...group.joining.filter(isStillThere), memberId])];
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
        for (const id of subscriptions.keys()) if (!isStillThere(id)) subscriptions.delete(id);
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
      // A group has not skipped what an operator moves it past.
      case 'AlterShareGroupOffsets':
        for (const topic of (response as ResponseDraft<typeof AlterShareGroupOffsets>).responses) {
          for (const { partitionIndex, errorCode } of topic.partitions) {
            if (!errorCode) this.#unskip(groupId, topic.topicId, partitionIndex, 0);
          }
        }
        break;
      case 'DeleteGroups':
        for (const result of (response as ResponseDraft<typeof DeleteGroups>).results) {
          if (!result.errorCode) this.#groups.delete(result.groupId);
        }
    }
  }

  /** A member that `startsAnew` may look up its offsets again, so its earlier fetches are past. */
  #assign(
    groupId: string,
    member: Pick<Tenure, 'memberId' | 'consumer'>,
    topics: Assignment,
    startsAnew: boolean,
    image: MetadataImage,
  ): void {
    const before = new Map<Entry, Tenure>();
    for (const entry of this.#entriesOf(groupId)) {
      if (entry.tenure?.memberId !== member.memberId) continue;
      before.set(entry, entry.tenure);
      entry.tenure = undefined;
    }
    for (const named of topics) {
      const topic = image.topicByName(topicName(named, image));
      // A task of Kafka Streams can have a partition that only some of its topics have.
      for (const partition of named.partitions) {
        if (topic === undefined || partition < 0 || partition >= topic.partitions.length) continue;
        const entry = this.#entry(groupId, { topic: topic.name, topicId: topic.id, partition });
        const { readers, receivedUpTo = 0 } = before.get(entry) ?? {};
        entry.tenure = { ...member, readers: new Set(startsAnew ? [] : readers), receivedUpTo };
      }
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
    const [oldest = ''] = this.#groups.set(groupId, group).keys();
    if (this.#groups.size > MAX_GROUPS) this.#groups.delete(oldest);
    return group;
  }

  #entry(groupId: string, id: PartitionId): Entry {
    const { entries } = this.#group(groupId);
    const added = { ...id, groupId, tenure: undefined, start: undefined, skipped: [] };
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
