/** Finds the high watermarks of partitions, whichever broker leads them. */
import { groupBy } from '../../base/group-by';
import type { NodeId, TopicPartition } from '../../base/ids';
import { ChannelError } from '../../client/channel';
import { ListOffsets } from '../../protocol/apis/list-offsets';
import { Errors } from '../../protocol/errors';
import type { Services } from '../../server/services';
import type { EndOffsets } from '../../server/share/group-states';
import { mapInTurns } from '../../server/turns';
import { LATEST_TIMESTAMP } from '../../storage/log/log';
import type { InterBrokerClient } from '../connections/inter-broker-client';

type Found = Awaited<ReturnType<EndOffsets>>[number];
type LeaderResponse = (partition: TopicPartition) => Found;

const NO_LEADER = -1;
const CONSUMER = -1;

const failure = (errorCode: number): Found => ({ errorCode, offset: -1 });

/** Sends one ListOffsets to each other leader, and does not retry. */
export function endOffsetsFinder(
  { settings, replicas, image, clock }: Pick<Services, 'settings' | 'replicas' | 'image' | 'clock'>,
  brokers: InterBrokerClient,
): EndOffsets {
  const findHere = ({ topic, partition }: TopicPartition): Found => {
    const replica = replicas.get(topic, partition);
    if (replica === undefined) return failure(replicas.missingPartitionError(topic, partition));
    const asLeader = { leaderEpoch: -1, isLeaderRequired: true };
    const found = replica.offsetForTimestamp(LATEST_TIMESTAMP, 'high-watermark', asLeader, 0);
    if (found.kind === 'rejected') return failure(found.errorCode);
    if (found.value === undefined) return failure(Errors.OFFSET_NOT_AVAILABLE);
    return { errorCode: Errors.NONE, offset: found.value.offset };
  };

  /** Resolves with a function that has the result for each of the partitions. */
  const ask = async (
    leader: NodeId,
    partitions: readonly TopicPartition[],
  ): Promise<LeaderResponse> => {
    if (leader === settings.nodeId) return findHere;
    if (leader === NO_LEADER) return () => failure(Errors.LEADER_NOT_AVAILABLE);
    const topics = Array.from(
      groupBy(partitions, ({ topic }) => topic),
      ([name, ofTopic]) => ({
        name,
        // A partition that the request repeats would get an error.
        partitions: Array.from(new Set(ofTopic.map((one) => one.partition)), (partitionIndex) => ({
          partitionIndex,
          timestamp: BigInt(LATEST_TIMESTAMP),
        })),
      }),
    );
    const found = new Map<string, Found>();
    try {
      const request = { replicaId: CONSUMER, isolationLevel: 0, topics, timeoutMs: 0 };
      const response = await brokers.request(leader, ListOffsets, request);
      for (const { name, partitions } of response.topics) {
        for (const { partitionIndex, errorCode, offset } of partitions) {
          found.set(`${name}:${partitionIndex}`, { errorCode, offset });
        }
      }
    } catch (error) {
      // The partitions of this leader get NETWORK_EXCEPTION below.
      if (!(error instanceof ChannelError)) throw error;
    }
    return ({ topic, partition }: TopicPartition): Found =>
      found.get(`${topic}:${partition}`) ?? failure(Errors.NETWORK_EXCEPTION);
  };

  return async (partitions) => {
    const snapshot = image();
    const leaderOf = ({ topic, partition }: TopicPartition): NodeId =>
      snapshot.topicByName(topic)?.partitions.get(partition)?.leader ?? NO_LEADER;
    const byLeader = groupBy(partitions, leaderOf);
    const answers = new Map(
      await Promise.all(
        Array.from(byLeader, async ([id, led]) => [id, await ask(id, led)] as const),
      ),
    );
    return mapInTurns(partitions, clock, (each) =>
      (answers.get(leaderOf(each)) as LeaderResponse)(each),
    );
  };
}
