/** Asks the active controller whether this broker still leads a partition. */
import type { LeaderEpoch } from '../../base/ids';
import { AlterPartition } from '../../protocol/apis/alter-partition';
import { Errors } from '../../protocol/errors';
import type { SharePartitionKey } from '../../share/persister';
import type { ShareServiceOptions } from './options';

/**
 * Kafka has no request to query the leader, so this sends AlterPartition with a partition epoch
 * that is never valid. A controller checks the leader and its epoch first. So only the current
 * leader gets INVALID_UPDATE_VERSION, and nothing changes. Returns false if no controller responds.
 */
export async function isCurrentLeader(
  { controller, settings, image }: ShareServiceOptions,
  { topicId, partition: partitionIndex }: SharePartitionKey,
  leaderEpoch: LeaderEpoch,
): Promise<boolean> {
  const brokerId = settings.nodeId;
  const partitions = [{ partitionIndex, leaderEpoch, partitionEpoch: -1, newIsrWithEpochs: [] }];
  const { topics } = await controller.sendAsNode(AlterPartition, {
    brokerId,
    brokerEpoch: image().broker(brokerId)?.epoch,
    topics: [{ topicId, partitions }],
  });
  return topics[0]?.partitions[0]?.errorCode === Errors.INVALID_UPDATE_VERSION;
}
