/**
 * Answers a producer that does not know yet that a reset has moved a leader back. Its request would
 * not exist if the test ran alone, so it must neither use up a fault nor cause duplicates.
 */
import { BoundedMap } from '../../base/bounded-map';
import type { RequestOf } from '../../protocol/api';
import type { Produce } from '../../protocol/apis/produce';
import { Errors } from '../../protocol/errors';
import type { Services } from '../../server/services';
import { type NamedTopic, resolveTopicName } from '../../tools/observer/request-names';
import { toPartitionKey } from '../state/broker-time';
import type { ClientRequest, Stage } from '../traffic/traffic';

/** Current clients send newer versions. They retry single partitions. */
const KAFKAJS_PRODUCE_VERSION = 7;
const MAX_MOVED_PARTITIONS = 10_000;

export class OutdatedProducers implements Stage {
  readonly type = 'outdated';
  /** The leader epochs that resets have begun, by `toPartitionKey`. */
  readonly leaderEpochs = new BoundedMap<string, number>(MAX_MOVED_PARTITIONS);

  handle(call: ClientRequest, next: () => unknown): unknown {
    if (call.entry.api !== 'Produce' || !this.#mustFail(call)) return next();
    const { handler, body, apiVersion } = call.request;
    return handler.api.errorResponse(body, Errors.NOT_LEADER_OR_FOLLOWER, apiVersion);
  }

  #mustFail({ request, services }: ClientRequest): boolean {
    const { acks, topicData } = request.body as RequestOf<typeof Produce>;
    const areMoved = topicData.flatMap((topic) =>
      topic.partitionData.map(({ index }) => this.#isMovedAway(topic, index, services)),
    );
    // With acks=0, there is no response and no retry.
    if (acks === 0 || !areMoved.includes(true)) return false;
    // KafkaJS repeats all of a request that has partly failed, which would cause duplicates.
    return request.apiVersion === KAFKAJS_PRODUCE_VERSION || !areMoved.includes(false);
  }

  #isMovedAway(namedTopic: NamedTopic, index: number, services: Services): boolean {
    const image = services.image();
    const topic = image.topicByName(resolveTopicName(namedTopic, image));
    const partition = topic?.partitions.get(index);
    if (topic === undefined || partition === undefined) return false;
    const epoch = this.leaderEpochs.get(toPartitionKey({ topicId: topic.id, partition: index }));
    return partition.leaderEpoch === epoch && partition.leader !== services.nodeId;
  }
}
