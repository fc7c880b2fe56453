/** The connection of a client. The observer tracks what it has done as a `consumer`. */
import { BoundedMap } from '../../base/bounded-map';
import type { Uuid } from '../../base/ids';
import type { MetadataImage } from '../../metadata/image/image';
import type { RequestOf } from '../../protocol/api';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import type { Session } from '../../server/session';
import type { ConsumerConnection } from '../../tools/observer/consumer-connection';
import type { ConsumerTracker } from '../../tools/observer/consumer-tracker';
import {
  groupsOf,
  type NamedTopic,
  type Names,
  topicName,
  topicsOf,
} from '../../tools/observer/request-names';
import { partitionKey } from '../state/broker-time';

interface SharePartition {
  readonly topicId: Uuid;
  readonly partition: number;
}

/** The topics of an OffsetFetch or an OffsetCommit. */
type OffsetTopic = NamedTopic & {
  readonly partitionIndexes?: readonly number[];
  readonly partitions?: readonly { readonly partitionIndex: number }[];
};

/** A consumer has one group, but some clients share a connection among their consumers. */
const MAX_GROUPS = 20;

/**
 * What outlives a connection must keep this object instead. A connection and its session refer to
 * their node, and would keep it in memory after a restart.
 */
export interface ConnectionStatus {
  isOpen: boolean;
  /** An outage or an injected fault dropped the connection. The client did not close it. */
  wasDropped: boolean;
}

export class ClientConnection {
  /** By group id, the partitions whose offsets it has read or committed without being a member. */
  readonly usedOffsets = new BoundedMap<string, Set<string>>(MAX_GROUPS);
  readonly status: ConnectionStatus = { isOpen: true, wasDropped: false };
  /** A fault has removed partitions from the broker's copy of the share session. */
  isShareSessionTrimmed = false;
  /** The client's copy, by `partitionKey`. */
  readonly #shareSession = new Map<string, SharePartition>();

  constructor(
    readonly session: Session,
    readonly clientId: string,
    readonly nodeId: number,
    readonly traces: ConsumerTracker,
  ) {}

  get consumer(): ConsumerConnection | undefined {
    return this.traces.of(this.session);
  }

  /** Call it for each OffsetFetch and OffsetCommit. */
  onOffsetRequest(request: Names, image: MetadataImage): void {
    const [groupId] = groupsOf(request);
    if (groupId === undefined || this.consumer?.membership.state !== 'non-member') return;
    const used = this.usedOffsets.get(groupId) ?? new Set<string>();
    this.usedOffsets.set(groupId, used);
    for (const named of topicsOf(request) as readonly OffsetTopic[]) {
      const topic = topicName(named, image);
      const count = image.topicByName(topic)?.partitions.length ?? 0;
      const indexes = named.partitionIndexes ?? named.partitions?.map((one) => one.partitionIndex);
      for (const partition of indexes ?? []) {
        if (partition >= 0 && partition < count) used.add(`${topic}-${partition}`);
      }
    }
  }

  /** Also re-adds to the request the partitions that a fault removed from the session. */
  onShareFetch(request: RequestOf<typeof ShareFetch>, image: MetadataImage): void {
    const session = this.#shareSession;
    if (request.shareSessionEpoch <= 0) session.clear();
    const named = new Set<string>();
    for (const { topicId, partitions } of request.topics) {
      // Only partitions that exist, so that a client cannot fill the memory.
      const count = image.topicById(topicId)?.partitions.length ?? 0;
      for (const { partitionIndex: partition } of partitions) {
        if (partition < 0 || partition >= count) continue;
        session.set(partitionKey({ topicId, partition }), { topicId, partition });
        named.add(partitionKey({ topicId, partition }));
      }
    }
    // A share consumer can acknowledge records of a partition in the request that forgets it.
    for (const { topicId, partitions } of request.forgottenTopicsData) {
      for (const partition of partitions) session.delete(partitionKey({ topicId, partition }));
    }
    if (!this.isShareSessionTrimmed) return;
    this.isShareSessionTrimmed = false;
    const missing = this.sharePartitions(image)
      .filter((id) => !named.has(partitionKey(id)))
      .map(({ topicId, partition }) => ({
        topicId,
        partitions: [{ partitionIndex: partition, acknowledgementBatches: [] }],
      }));
    Object.assign(request, { topics: [...request.topics, ...missing] });
  }

  /** The partitions of its share session that still exist. */
  sharePartitions(image: MetadataImage): SharePartition[] {
    return [...this.#shareSession.values()].filter(({ topicId }) => image.topicById(topicId));
  }
}
