/** The connection of a client. The observer tracks what it has done as a `consumer`. */
import type { Uuid } from '../../base/ids';
import type { MetadataImage } from '../../metadata/image/image';
import type { RequestOf } from '../../protocol/api';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import type { Session } from '../../server/session';
import type { ConsumerConnection } from '../../tools/observer/consumer-connection';
import type { ConsumerTracker } from '../../tools/observer/consumer-tracker';
import { partitionKey } from '../state/broker-time';

interface SharePartition {
  readonly topicId: Uuid;
  readonly partition: number;
}

export class ClientConnection {
  /** An outage or an injected fault dropped the connection. The client did not close it. */
  wasDropped = false;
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
