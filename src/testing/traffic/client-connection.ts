/**
 * What the test helpers remember about one connection of a client: whether it is open, which
 * offsets it uses outside of a group, and which partitions are in its share session (KIP-932).
 */
import { BoundedMap } from '../../base/bounded-map';
import type { NodeId, Uuid } from '../../base/ids';
import type { MetadataImage } from '../../metadata/image/image';
import type { RequestOf } from '../../protocol/api';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import type { InFlightRequest } from '../../server/connection/in-flight-request';
import type { Session } from '../../server/session';
import type { ConsumerConnection } from '../../tools/observer/consumer-connection';
import type { ConsumerTracker } from '../../tools/observer/consumer-tracker';
import {
  getRequestGroups,
  getRequestTopics,
  type NamedTopic,
  type RequestNames,
  resolveTopicName,
} from '../../tools/observer/request-names';
import { toPartitionKey } from '../state/broker-time';
import type { OpenEntry } from './journal';

type ShareFetchRequest = RequestOf<typeof ShareFetch>;

export interface SharePartition {
  readonly topicId: Uuid;
  readonly partition: number;
}

/** A topic of an OffsetFetch, which has `partitionIndexes`, or of an OffsetCommit. */
type OffsetTopic = NamedTopic & {
  readonly partitionIndexes?: readonly number[];
  readonly partitions?: readonly { readonly partitionIndex: number }[];
};

/** A consumer has one group, but some clients share a connection among their consumers. */
const MAX_GROUPS = 20;
const MAX_LISTED_CLIENTS = 10;

/**
 * The part of a connection that other objects may keep after it has closed. The connection itself
 * refers to its node, and would keep that in memory after a restart.
 */
export interface ConnectionStatus {
  isOpen: boolean;
  /** An outage or an injected fault dropped the connection. The client did not close it. */
  wasDropped: boolean;
}

/** A connection on which a client has sent a request. */
export class ClientConnection {
  readonly status: ConnectionStatus = { isOpen: true, wasDropped: false };
  /** The unanswered Produce requests that write to the replicas of other nodes. */
  readonly redirectedWrites = new Set<{ request: InFlightRequest; entry: OpenEntry }>();
  readonly #usedOffsets = new BoundedMap<string, Set<string>>(MAX_GROUPS);
  #isShareSessionTrimmed = false;
  /** The partitions that the client believes to be in its share session, by `toPartitionKey`. */
  readonly #shareSession = new Map<string, SharePartition>();

  constructor(
    readonly session: Session,
    readonly clientId: string,
    readonly nodeId: NodeId,
    readonly consumerTracker: ConsumerTracker,
  ) {}

  /** The group membership and the positions that the node has observed on this connection. */
  get consumer(): ConsumerConnection | undefined {
    return this.consumerTracker.get(this.session);
  }

  /**
   * By group id, the partitions, such as `orders-0`, whose offsets the client has read or committed
   * without being a member. Beyond `MAX_GROUPS`, the oldest group is forgotten.
   */
  get usedOffsets(): ReadonlyMap<string, ReadonlySet<string>> {
    return this.#usedOffsets;
  }

  /** Adds the partitions of an OffsetFetch or an OffsetCommit to `usedOffsets`. */
  onOffsetRequest(request: RequestNames, image: MetadataImage): void {
    // Only admin clients ask for several groups at once. A consumer names just its own.
    const [groupId] = getRequestGroups(request);
    if (groupId === undefined || this.consumer?.membership.state !== 'non-member') return;

    const partitionNames = this.#usedOffsets.get(groupId) ?? new Set<string>();
    this.#usedOffsets.set(groupId, partitionNames);
    for (const topic of getRequestTopics(request) as readonly OffsetTopic[]) {
      const name = resolveTopicName(topic, image);
      const partitionCount = image.topicByName(name)?.partitions.length ?? 0;
      for (const index of listPartitionIndexes(topic)) {
        // Importing `toPartitionName` would load the admin client at every start.
        if (index >= 0 && index < partitionCount) partitionNames.add(`${name}-${index}`);
      }
    }
  }

  /**
   * Updates the share session. If a fault has removed partitions from the broker's copy of the
   * session, changes `request` so that it adds them again.
   */
  onShareFetch(request: ShareFetchRequest, image: MetadataImage): void {
    // Epoch 0 opens a new session, and -1 closes the session.
    if (request.shareSessionEpoch <= 0) this.#shareSession.clear();
    const requestedPartitions = findExistingPartitions(request, image);
    for (const [key, partition] of requestedPartitions) this.#shareSession.set(key, partition);
    // Removals come last, because a request can both acknowledge and forget a partition.
    for (const { topicId, partitions } of request.forgottenTopicsData) {
      for (const partition of partitions) {
        this.#shareSession.delete(toPartitionKey({ topicId, partition }));
      }
    }

    if (this.#isShareSessionTrimmed) this.#addMissingPartitions(request, image);
    this.#isShareSessionTrimmed = false;
  }

  /** Records that a fault has removed partitions from the broker's copy of the share session. */
  onShareSessionTrimmed(): void {
    this.#isShareSessionTrimmed = true;
  }

  /** Lists the partitions of the share session whose topics still exist. */
  listSharePartitions(image: MetadataImage): SharePartition[] {
    return [...this.#shareSession.values()].filter(
      ({ topicId }) => image.topicById(topicId) !== undefined,
    );
  }

  #addMissingPartitions(request: ShareFetchRequest, image: MetadataImage): void {
    const requestedPartitions = findExistingPartitions(request, image);
    const missingTopics = this.listSharePartitions(image)
      .filter((partition) => !requestedPartitions.has(toPartitionKey(partition)))
      .map(({ topicId, partition }) => ({
        topicId,
        partitions: [{ partitionIndex: partition, acknowledgementBatches: [] }],
      }));
    // The handler reads this same object, so it has to change in place.
    Object.assign(request, { topics: [...request.topics, ...missingTopics] });
  }
}

/** Joins the first few names of clients for a warning, and says how many more there are. */
export function formatClients(names: readonly string[]): string {
  const list = names.slice(0, MAX_LISTED_CLIENTS).join(', ');
  const omittedCount = names.length - MAX_LISTED_CLIENTS;
  return omittedCount > 0 ? `${list} and ${omittedCount} more` : list;
}

function listPartitionIndexes({
  partitionIndexes,
  partitions = [],
}: OffsetTopic): readonly number[] {
  return partitionIndexes ?? partitions.map(({ partitionIndex }) => partitionIndex);
}

/** Leaves out the request's unknown partitions, so that a client cannot fill the memory. */
function findExistingPartitions(
  request: ShareFetchRequest,
  image: MetadataImage,
): Map<string, SharePartition> {
  const partitionsByKey = new Map<string, SharePartition>();
  for (const { topicId, partitions } of request.topics) {
    const partitionCount = image.topicById(topicId)?.partitions.length ?? 0;
    for (const { partitionIndex } of partitions) {
      if (partitionIndex < 0 || partitionIndex >= partitionCount) continue;
      const partition = { topicId, partition: partitionIndex };
      partitionsByKey.set(toPartitionKey(partition), partition);
    }
  }
  return partitionsByKey;
}
