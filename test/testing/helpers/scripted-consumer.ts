/** A consumer that sends only the requests that a test tells it to. */
import {
  Fetch,
  FindCoordinator,
  JoinGroup,
  LeaveGroup,
  OffsetCommit,
  OffsetFetch,
  SyncGroup,
} from '../../../src/protocol/apis';
import { encodeAssignment, encodeSubscription } from '../../../src/protocol/consumer-protocol';
import { eventually } from '../../support/eventually';
import { channelTo } from './support';

/** A consumer that uses `assign()` until it joins. */
export async function scriptedConsumer(broker: { readonly port: number }, groupId: string) {
  const channel = await channelTo(broker);
  await eventually(async () => {
    await channel.request(FindCoordinator, 1, { key: groupId });
    const { errorCode } = await channel.request(OffsetFetch, 3, { groupId, topics: [] });
    return errorCode === 0 || undefined;
  });
  let member = { memberId: '', generationId: -1 };
  return {
    channel,
    async join(...topics: string[]) {
      const { memberId, generationId } = await channel.request(JoinGroup, 3, {
        groupId,
        memberId: '',
        sessionTimeoutMs: 600_000,
        rebalanceTimeoutMs: 600_000,
        protocolType: 'consumer',
        protocols: [{ name: 'range', metadata: encodeSubscription({ topics }) }],
      });
      member = { memberId, generationId };
      const assignedPartitions = topics.map((topic) => ({ topic, partitions: [0, 1] }));
      const assignments = [{ memberId, assignment: encodeAssignment({ assignedPartitions }) }];
      await channel.request(SyncGroup, 2, { groupId, ...member, assignments });
      return this;
    },
    fetch: (topics: string[], fetchOffset = 0n, indexes = [0]) =>
      channel.request(Fetch, 6, {
        maxWaitMs: 0,
        minBytes: 1,
        topics: topics.map((topic) => ({
          topic,
          partitions: indexes.map((partition) => ({
            partition,
            fetchOffset,
            partitionMaxBytes: 999,
          })),
        })),
      }),
    commit: (name: string, offset: number, partitionIndex = 0) =>
      channel.request(OffsetCommit, 5, {
        groupId,
        memberId: member.memberId,
        generationIdOrMemberEpoch: member.generationId,
        topics: [
          {
            name,
            partitions: [
              { partitionIndex, committedOffset: BigInt(offset), committedMetadata: '' },
            ],
          },
        ],
      }),
    async leave({ staysConnected = false } = {}) {
      await channel.request(LeaveGroup, 1, { groupId, memberId: member.memberId });
      if (!staysConnected) channel.close();
    },
  };
}
