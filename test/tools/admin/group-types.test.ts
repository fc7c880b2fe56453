/** How the responses about each type of group become one description. */
import { nodeClock } from '../../../src/platform/clock/node-clock';
import { nodeRandom } from '../../../src/platform/crypto/node-random';
import { Errors } from '../../../src/protocol/errors';
import { ClusterClient } from '../../../src/tools/admin/cluster-client';
import { fetchOffsetsOfGroups } from '../../../src/tools/admin/group-offsets';
import { describeAnyGroup } from '../../../src/tools/admin/groups';
import type { Connection } from '../../../src/tools/admin/transport';

const NODE = { nodeId: 1, host: 'localhost', port: 9092, errorCode: 0 };
const NOT_FOUND = { groups: [{ errorCode: Errors.GROUP_ID_NOT_FOUND, members: [] }] };
const GROUP = { errorCode: 0, groupId: 'g', groupState: 'Stable', groupEpoch: 2 };
const MEMBER = { memberId: 'm', clientId: 'c', clientHost: '/127.0.0.1' };

/**
 * A client whose broker has these responses, by the name of the API, and none newer than `version`.
 */
async function clientOf(
  responses: Record<string, (request: { groupId?: string }) => object>,
  version = 99,
) {
  const connection = {
    latestUsableVersion: () => version,
    request: async ({ name }: { name: string }, _version: number, request: object) =>
      responses[name]?.(request) ?? { ...NODE, brokers: [NODE], ...NOT_FOUND },
  } as unknown as Connection;
  const transport = {
    bootstrap: [{ id: -1, ...NODE }],
    connect: async () => connection,
    close() {},
  };
  const client = new ClusterClient({ clock: nodeClock(), random: nodeRandom }, transport, 0);
  await client.fetchMetadata([]);
  return client;
}

test('a member of a streams group has the partitions that its active tasks read', async () => {
  const subtopologies = [
    { subtopologyId: '0', sourceTopics: ['in'], repartitionSourceTopics: [] },
    { subtopologyId: '1', sourceTopics: [], repartitionSourceTopics: [{ name: 'by-key' }] },
  ].map((one) => ({ ...one, stateChangelogTopics: [] }));
  const tasks = (subtopologyId: string) => ({
    activeTasks: [{ subtopologyId, partitions: [2] }],
    standbyTasks: [{ subtopologyId, partitions: [10, 9] }],
    warmupTasks: [{ subtopologyId, partitions: [3] }],
  });
  const members = [{ ...MEMBER, assignment: tasks('0'), targetAssignment: tasks('1') }];
  const client = await clientOf({
    ListGroups: () => ({ errorCode: 0, groups: [{ ...GROUP, groupType: 'streams' }] }),
    StreamsGroupDescribe: () => ({ groups: [{ ...GROUP, topology: { subtopologies }, members }] }),
  });
  expect(await describeAnyGroup(client, 'g')).toMatchObject({
    type: 'streams',
    members: [
      {
        host: '127.0.0.1',
        tasks: { active: ['0_2'], standby: ['0_9', '0_10'], warmup: ['0_3'] },
        assignment: [{ topic: 'in', partition: 2 }],
        targetAssignment: [{ topic: 'by-key', partition: 2 }],
      },
    ],
  });
});

test('a share group has start offsets, and a lag only if the broker knows it', async () => {
  const partitions = [
    { partitionIndex: 0, startOffset: 5, lag: 4, errorCode: 0 },
    { partitionIndex: 1, startOffset: 7, lag: -1, errorCode: 0 },
    { partitionIndex: 2, startOffset: -1, lag: -1, errorCode: 0 },
  ];
  const client = await clientOf({
    ListGroups: () => ({ errorCode: 0, groups: [{ ...GROUP, groupType: 'share' }] }),
    ShareGroupDescribe: () => ({ groups: [{ ...GROUP, members: [] }] }),
    DescribeShareGroupOffsets: () => ({
      groups: [{ ...GROUP, topics: [{ topicName: 'in', partitions }] }],
    }),
  });
  expect(await describeAnyGroup(client, 'g')).toMatchObject({ type: 'share', epoch: 2 });
  expect(await fetchOffsetsOfGroups(client, 1, 'share', ['g'])).toMatchObject([
    {
      offsets: [
        { committed: 5n, lag: 4 },
        { committed: 7n, lag: null },
      ],
    },
  ]);
});

test('a broker before Kafka 3.0 gets one request per group, and an error stays with its group', async () => {
  const OffsetFetch = ({ groupId }: { groupId?: string }) => {
    const errorCode = groupId === 'broken' ? Errors.UNSTABLE_OFFSET_COMMIT : Errors.NONE;
    const partitions = [{ partitionIndex: 0, committedOffset: 3n, errorCode }];
    return { errorCode: Errors.NONE, groups: [], topics: [{ name: 'in', partitions }] };
  };
  const client = await clientOf({ OffsetFetch }, 7);
  expect(await fetchOffsetsOfGroups(client, 1, 'classic', ['broken', 'fine'])).toMatchObject([
    { groupId: 'broken', errorCode: Errors.UNSTABLE_OFFSET_COMMIT, offsets: [] },
    { groupId: 'fine', errorCode: Errors.NONE, offsets: [{ committed: 3n }] },
  ]);
});
