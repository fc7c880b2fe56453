/** What the test helpers remember about the connection of a client. */
import type { Offset } from '../../base/ids';
import type { MetadataImage } from '../../metadata/image/image';
import type { RequestOf } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';
import type { Metadata } from '../../protocol/apis/metadata';
import { topicName } from '../../server/activity/request-names';
import type { Session } from '../../server/session';

export class ClientConnection {
  isClosed = false;
  /** A test has stopped or killed the node, so the client has not closed the connection itself. */
  hasLostNode = false;
  /** The offsets of the latest Fetch, by topic and partition. */
  readonly fetchOffsets = new Map<string, Map<number, Offset>>();
  /** The `partitionKey` of each partition that it has fetched successfully since the last reset. */
  readonly fetched = new Set<string>();
  /** The partitions that it has fetched only before the last reset, with the refused offset. */
  readonly oldPositions = new Map<string, Offset | undefined>();
  /** The latest answers of ListOffsets and OffsetFetch since the last reset. */
  readonly lookedUp = new Map<string, Offset>();
  /** The group in which its client is a member, if it is the connection to the coordinator. */
  groups: readonly string[] = [];
  /** It belongs to a member of a classic group. */
  isMember = false;
  /** The latest Metadata request that named both existing and missing topics. */
  failedLookup: { readonly found: string[]; readonly missing: string[] } | undefined;
  /** It has asked for all topics, as a consumer does to resolve a pattern. */
  hasListedTopics = false;
  /** Such clients ask for all topics too, and often have the same client id as a consumer. */
  isProducerOrAdmin = false;

  constructor(
    readonly session: Session,
    readonly clientId: string,
    readonly nodeId: number,
  ) {}

  onMetadata(request: RequestOf<typeof Metadata>, image: MetadataImage): void {
    if (request.topics === null) this.hasListedTopics = true;
    // A client that lets the broker create topics does not miss any.
    if (request.allowAutoTopicCreation) return;
    const names = [...new Set(request.topics?.flatMap(({ name }) => name ?? []))];
    const found = names.filter((name) => image.topicByName(name) !== undefined);
    const missing = names.filter((name) => image.topicByName(name) === undefined);
    if (found.length > 0 && missing.length > 0) this.failedLookup = { found, missing };
  }

  /** A request in a fetch session names only the partitions that have changed (KIP-227). */
  onFetch(request: RequestOf<typeof Fetch>, image: MetadataImage): void {
    if (request.sessionEpoch <= 0) this.fetchOffsets.clear();
    for (const forgotten of request.forgottenTopicsData) {
      const name = topicName(forgotten, image);
      const offsets = this.fetchOffsets.get(name);
      for (const partition of forgotten.partitions) offsets?.delete(partition);
      if (offsets?.size === 0) this.fetchOffsets.delete(name);
    }
    for (const wanted of request.topics) {
      // Only partitions that exist, so that a client cannot fill the memory.
      const topic = image.topicByName(topicName(wanted, image));
      if (topic === undefined) continue;
      const offsets = this.fetchOffsets.get(topic.name) ?? new Map<number, Offset>();
      this.fetchOffsets.set(topic.name, offsets);
      for (const { partition, fetchOffset } of wanted.partitions) {
        const exists = partition >= 0 && partition < topic.partitions.length;
        if (exists) offsets.set(partition, Number(fetchOffset));
      }
    }
  }
}
