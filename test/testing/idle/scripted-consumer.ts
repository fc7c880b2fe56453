/** A consumer that sends only the requests that a test tells it to. */
import type { Channel } from '../../../src/client/channel';
import type { Clock } from '../../../src/platform/platform';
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
import { NotReadyError, waitFor } from '../../../src/testing/helpers/wait';

export type ScriptedConsumer = Awaited<ReturnType<typeof scriptedConsumer>>;

/** A consumer that uses `assign()` until it joins. */
export async function scriptedConsumer(channel: Channel, clock: Clock, groupId: string) {
  await waitFor({ call: 'scriptedConsumer()', clock, timeout: 60_000 }, async () => {
    await channel.request(FindCoordinator, 1, { key: groupId });
    const { errorCode } = await channel.request(OffsetFetch, 3, { groupId, topics: [] });
    if (errorCode !== 0) throw new NotReadyError(`the coordinator sends error ${errorCode}`);
  });
  const sendJoin = (version: number, topics: string[], assignor: string, memberId = '') =>
    channel.request(JoinGroup, version, {
      groupId,
      memberId,
      sessionTimeoutMs: 600_000,
      rebalanceTimeoutMs: 600_000,
      protocolType: 'consumer',
      protocols: [{ name: assignor, metadata: encodeSubscription({ topics }) }],
    });
  let member = { memberId: '', generationId: -1 };
  return {
    channel,
    /** From version 4 on, the first JoinGroup only returns an id (KIP-394). */
    requestMemberId: () => sendJoin(4, [], 'range'),
    lookUpOffset: (name: string) =>
      channel.request(OffsetFetch, 3, { groupId, topics: [{ name, partitionIndexes: [0] }] }),
    async join(topics: string[], assignor = 'range', requestedId = '') {
      const { memberId, generationId } = await sendJoin(3, topics, assignor, requestedId);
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
      if (!staysConnected) await this.disconnect();
    },
    /** On a simulated clock, the broker has noticed the close when this resolves. */
    async disconnect() {
      channel.close();
      await clock.sleep(1);
    },
  };
}
