/**
 * Fails a whole Produce request if a reset has moved one of its partitions to another node. KafkaJS
 * repeats all of a request that has partly failed, so the next test would find duplicates.
 */
import { BoundedMap } from '../../base/bounded-map';
import type { RequestOf } from '../../protocol/api';
import type { Produce } from '../../protocol/apis/produce';
import { Errors } from '../../protocol/errors';
import { resolveTopicName } from '../../tools/observer/request-names';
import { toPartitionKey } from '../state/broker-time';
import type { ClientRequest, Stage } from '../traffic/traffic';

/** Current clients send newer versions. They retry single partitions, and need no help. */
const KAFKAJS_PRODUCE_VERSION = 7;
const MAX_MOVED_PARTITIONS = 10_000;

export class OutdatedProducers implements Stage {
  readonly type = 'clients';
  /** The leader epochs that resets have begun, by `toPartitionKey`. */
  readonly leaderEpochs = new BoundedMap<string, number>(MAX_MOVED_PARTITIONS);

  handle(call: ClientRequest, next: () => unknown): unknown {
    const { handler, body, apiVersion } = call.request;
    if (call.entry.api !== 'Produce' || apiVersion !== KAFKAJS_PRODUCE_VERSION) return next();
    if (!this.#hasMovedPartition(call)) return next();
    return handler.api.errorResponse(body, Errors.NOT_LEADER_OR_FOLLOWER, apiVersion);
  }

  #hasMovedPartition({ request, services, connection }: ClientRequest): boolean {
    const { acks, topicData } = request.body as RequestOf<typeof Produce>;
    // Without a response, there is no retry.
    if (acks === 0) return false;
    const image = services.image();
    for (const data of topicData) {
      const topic = image.topicByName(resolveTopicName(data, image));
      if (topic === undefined) continue;
      for (const { index } of data.partitionData) {
        const partition = topic.partitions.get(index);
        if (partition === undefined || partition.leader === connection.nodeId) continue;
        const key = toPartitionKey({ topicId: topic.id, partition: index });
        if (partition.leaderEpoch === this.leaderEpochs.get(key)) return true;
      }
    }
    return false;
  }
}
