import type { AnyApi, RequestDraft, RequestOf, ResponseOf } from '../../src/protocol/api';
import { AlterPartition } from '../../src/protocol/apis/alter-partition';
import { AssignReplicasToDirs } from '../../src/protocol/apis/assign-replicas-to-dirs';
import { withDefaults } from '../../src/protocol/codec/codec';
import { Errors } from '../../src/protocol/errors';
import {
  type AlterPartitionItem,
  AlterPartitionManager,
} from '../../src/replication/alter-partition-manager';
import { AssignmentsManager } from '../../src/replication/assignments-manager';
import { TestWorld } from '../support/world';

const TOPICS = ['AAAAAAAAAAAAAAAAAAAABQ', 'AAAAAAAAAAAAAAAAAAAABg'] as const;

/** A controller that responds when the test says so. */
function setUp() {
  const world = new TestWorld();
  const { clock, log: logger, lines } = world.machine('node');
  const asked: { api: AnyApi; request: unknown; answer(response: unknown): void; fail(): void }[] =
    [];
  const controller = {
    sendAsNode: <A extends AnyApi>(api: A, draft: RequestDraft<A>): Promise<ResponseOf<A>> =>
      new Promise((resolve, reject) => {
        asked.push({
          api,
          request: withDefaults(api.request, draft),
          answer: (response) =>
            resolve(withDefaults(api.response, response as never) as ResponseOf<A>),
          fail: () => reject(new Error('not reached')),
        });
      }),
  };
  const options = { nodeId: 1, clock, logger, controller, brokerEpoch: () => 9 };
  return { world, asked, lines, options };
}

function proposal(partition: number, topicId: string = TOPICS[0]) {
  const told: [number, number][] = [];
  const state = { isCurrent: true };
  const made: AlterPartitionItem = {
    topicId,
    partition,
    leaderEpoch: 3,
    partitionEpoch: 7,
    isr: [{ brokerId: 1, brokerEpoch: 9 }],
    isCurrent: () => state.isCurrent,
    completed: (errorCode, partitionEpoch) => told.push([errorCode, partitionEpoch]),
  };
  return { made, told, state };
}

const answered = (partitions: readonly { partition: number; errorCode?: number }[]) => ({
  topics: [
    {
      topicId: TOPICS[0],
      partitions: partitions.map(({ partition, errorCode = 0 }) => ({
        partitionIndex: partition,
        errorCode,
        leaderId: 1,
        leaderEpoch: 3,
        isr: [1],
        partitionEpoch: 8,
      })),
    },
  ],
});

const askedPartitions = (request: unknown): (readonly [string, number])[] =>
  (request as RequestOf<typeof AlterPartition>).topics.flatMap(({ topicId, partitions }) =>
    partitions.map(({ partitionIndex }) => [topicId, partitionIndex] as const),
  );

test('all ISR changes of one turn are sent together, and each gets its result', async () => {
  const { world, asked, options } = setUp();
  const proposals = new AlterPartitionManager(options);
  const [one, two, other] = [proposal(0), proposal(1), proposal(0, TOPICS[1])];
  for (const { made } of [one, two, other]) proposals.submit(made);
  await world.settle();
  expect(asked).toHaveLength(1);
  expect(asked[0]?.api).toBe(AlterPartition);
  expect(asked[0]?.request).toMatchObject({ brokerId: 1, brokerEpoch: 9 });
  expect(askedPartitions(asked[0]?.request)).toEqual([
    [TOPICS[0], 0],
    [TOPICS[0], 1],
    [TOPICS[1], 0],
  ]);
  const refused = { partition: 1, errorCode: Errors.INELIGIBLE_REPLICA };
  asked[0]?.answer(answered([{ partition: 0 }, refused]));
  await world.settle();
  expect(one.told).toEqual([[Errors.NONE, 8]]);
  expect(two.told).toEqual([[Errors.INELIGIBLE_REPLICA, 8]]);
  // A partition that is missing in the response is sent again.
  expect(askedPartitions(asked[1]?.request)).toEqual([[TOPICS[1], 0]]);
});

test('there is one request in flight, and the next contains all changes since', async () => {
  const { world, asked, options } = setUp();
  const proposals = new AlterPartitionManager(options);
  proposals.submit(proposal(0).made);
  await world.settle();
  proposals.submit(proposal(1).made);
  proposals.submit(proposal(2).made);
  await world.advance(1000);
  expect(asked).toHaveLength(1);
  asked[0]?.answer(answered([{ partition: 0 }]));
  await world.settle();
  expect(askedPartitions(asked[1]?.request)).toEqual([
    [TOPICS[0], 1],
    [TOPICS[0], 2],
  ]);
});

test('a failed request is retried without outdated changes', async () => {
  const { world, asked, options, lines } = setUp();
  const proposals = new AlterPartitionManager(options);
  const [one, two] = [proposal(0), proposal(1)];
  proposals.submit(one.made);
  proposals.submit(two.made);
  await world.settle();
  asked[0]?.fail();
  await world.advance(60);
  asked[1]?.answer({ errorCode: Errors.NOT_CONTROLLER, topics: [] });
  two.state.isCurrent = false;
  await world.advance(60);
  expect(asked).toHaveLength(3);
  expect(askedPartitions(asked[2]?.request)).toEqual([[TOPICS[0], 0]]);
  asked[2]?.answer(answered([{ partition: 0 }]));
  await world.settle();
  expect(one.told).toEqual([[Errors.NONE, 8]]);
  expect(two.told).toEqual([]);
  expect(lines.filter(({ level }) => level === 'warn')).toHaveLength(2);
});

test('an outdated change gets no result, and its successor is sent next', async () => {
  const { world, asked, options } = setUp();
  const proposals = new AlterPartitionManager(options);
  const [former, next] = [proposal(0), proposal(0)];
  proposals.submit(former.made);
  await world.settle();
  former.state.isCurrent = false;
  proposals.submit(next.made);
  asked[0]?.answer(answered([{ partition: 0 }]));
  await world.settle();
  expect(former.told).toEqual([]);
  expect(asked).toHaveLength(2);
  asked[1]?.answer(answered([{ partition: 0 }]));
  await world.settle();
  expect(next.told).toEqual([[Errors.NONE, 8]]);
});

test('nothing is sent after stop', async () => {
  const { world, asked, options } = setUp();
  const proposals = new AlterPartitionManager(options);
  proposals.submit(proposal(0).made);
  await world.settle();
  asked[0]?.fail();
  await world.settle();
  proposals.stop();
  proposals.submit(proposal(1).made);
  await world.advance(10_000);
  expect(asked).toHaveLength(1);
});

test('log directories are reported in one request, which is retried until it succeeds', async () => {
  const { world, asked, options } = setUp();
  const directories = new AssignmentsManager(options);
  const [one, other] = ['R4mbT3ckSRyR4mbT3ckSRw', 'R4mbT3ckSRyR4mbT3ckSRg'] as const;
  directories.assign(TOPICS[0], 0, one);
  directories.assign(TOPICS[0], 1, other);
  directories.assign(TOPICS[1], 0, one);
  directories.assign(TOPICS[1], 1, one);
  directories.cancel(TOPICS[1], 1);
  await world.settle();
  expect(asked[0]?.api).toBe(AssignReplicasToDirs);
  expect(asked[0]?.request).toEqual({
    brokerId: 1,
    brokerEpoch: 9,
    directories: [
      {
        id: one,
        topics: [
          { topicId: TOPICS[0], partitions: [{ partitionIndex: 0 }] },
          { topicId: TOPICS[1], partitions: [{ partitionIndex: 0 }] },
        ],
      },
      { id: other, topics: [{ topicId: TOPICS[0], partitions: [{ partitionIndex: 1 }] }] },
    ],
  });
  const topic = (topicId: string, partitionIndex: number, errorCode = 0) => ({
    topicId,
    partitions: [{ partitionIndex, errorCode }],
  });
  asked[0]?.answer({
    errorCode: 0,
    directories: [
      { id: one, topics: [topic(TOPICS[0], 0), topic(TOPICS[1], 0, Errors.UNKNOWN_TOPIC_ID)] },
      { id: other, topics: [topic(TOPICS[0], 1)] },
    ],
  });
  await world.advance(90);
  expect(asked).toHaveLength(1);
  await world.advance(20);
  expect(asked[1]?.request).toMatchObject({
    directories: [{ id: one, topics: [{ topicId: TOPICS[1] }] }],
  });
  asked[1]?.fail();
  await world.advance(190);
  expect(asked).toHaveLength(2);
  await world.advance(30);
  expect(asked).toHaveLength(3);
  directories.stop();
});
