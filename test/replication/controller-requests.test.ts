import { InvariantError } from '../../src/base/invariant';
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
import type { ControllerSenderOptions } from '../../src/replication/controller-requests';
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

test.each([
  ['OPERATION_NOT_ATTEMPTED', true],
  ['UNKNOWN_TOPIC_OR_PARTITION', true],
  ['UNKNOWN_TOPIC_ID', true],
  ['FENCED_LEADER_EPOCH', true],
  ['INVALID_UPDATE_VERSION', true],
  ['INVALID_REQUEST', true],
  ['NEW_LEADER_ELECTED', true],
  ['NOT_CONTROLLER', false],
  ['UNKNOWN_SERVER_ERROR', false],
] as const)('%s ends the retries of an ISR change: %s', async (error, isFinal) => {
  const { world, asked, options } = setUp();
  const { made, told } = proposal(0);
  new AlterPartitionManager(options).submit(made);
  await world.settle();
  const partitions = [{ leaderEpoch: 3, partitionEpoch: 7, newIsrWithEpochs: made.isr }];
  expect(asked[0]?.request).toMatchObject({ topics: [{ partitions }] });
  asked[0]?.answer(answered([{ partition: 0, errorCode: Errors[error] }]));
  await world.advance(49);
  expect(asked).toHaveLength(1);
  await world.advance(11);
  expect(asked).toHaveLength(isFinal ? 1 : 2);
  expect(told).toEqual(isFinal ? [[Errors[error], 8]] : []);
});

test.each([Errors.INELIGIBLE_REPLICA, Errors.NOT_CONTROLLER])(
  'a change that became outdated in flight gets neither the error %i nor a retry',
  async (errorCode) => {
    const { world, asked, options } = setUp();
    const { made, told, state } = proposal(0);
    new AlterPartitionManager(options).submit(made);
    await world.settle();
    state.isCurrent = false;
    asked[0]?.answer(answered([{ partition: 0, errorCode }]));
    await world.advance(1000);
    expect([told, asked.length]).toEqual([[], 1]);
  },
);

describe('the log directory of a replica', () => {
  const [ONE, OTHER] = ['R4mbT3ckSRyR4mbT3ckSRw', 'R4mbT3ckSRyR4mbT3ckSRg'] as const;
  const ACCEPTED = { errorCode: 0, directories: [{ id: ONE, ...answered([{ partition: 0 }]) }] };

  test('is reported only when the broker has registered', async () => {
    const { world, asked, options } = setUp();
    let brokerEpoch = -1;
    new AssignmentsManager({ ...options, brokerEpoch: () => brokerEpoch }).assign(
      TOPICS[0],
      0,
      ONE,
    );
    await world.settle();
    brokerEpoch = 0;
    await world.advance(110);
    expect(asked.map(({ request }) => request)).toMatchObject([{ brokerEpoch: 0 }]);
  });

  test('is reported again if it changed in flight, but not once it was cancelled', async () => {
    const { world, asked, options } = setUp();
    const manager = new AssignmentsManager(options);
    manager.assign(TOPICS[0], 0, ONE);
    await world.settle();
    manager.assign(TOPICS[0], 0, OTHER);
    asked[0]?.answer(ACCEPTED);
    await world.settle();
    expect(asked[1]?.request).toMatchObject({ directories: [{ id: OTHER }] });
    asked[1]?.fail();
    manager.cancel(TOPICS[0], 0);
    await world.advance(1000);
    expect(asked).toHaveLength(2);
  });

  test.each([
    ['an error', { ...ACCEPTED, errorCode: Errors.STALE_BROKER_EPOCH }],
    ['a response without it', { errorCode: 0, directories: [] }],
  ])('is reported again after %s, and a success resets the backoff', async (_, response) => {
    const { world, asked, options, lines } = setUp();
    const manager = new AssignmentsManager(options);
    for (const first of [0, 2]) {
      manager.assign(TOPICS[0], 0, ONE);
      await world.settle();
      asked[first]?.answer(response);
      await world.advance(99);
      expect(asked).toHaveLength(first + 1);
      await world.advance(11);
      expect(asked).toHaveLength(first + 2);
      asked[first + 1]?.answer(ACCEPTED);
      await world.settle();
    }
    expect(lines[0]).toMatchObject({ level: 'warn', fields: { replicas: 1 } });
  });
});

describe.each([
  [
    'ISR changes',
    (options: ControllerSenderOptions) => {
      const manager = new AlterPartitionManager(options);
      return { manager, add: (partition: number) => manager.submit(proposal(partition).made) };
    },
  ],
  [
    'log directories',
    (options: ControllerSenderOptions) => {
      const manager = new AssignmentsManager(options);
      return {
        manager,
        add: (partition: number) => manager.assign(TOPICS[0], partition, TOPICS[1]),
      };
    },
  ],
])('the sender of %s', (_, create) => {
  test('neither logs nor sends anything after stop', async () => {
    const { world, asked, options, lines } = setUp();
    const { manager, add } = create(options);
    add(0);
    await world.settle();
    manager.stop();
    asked[0]?.answer({ errorCode: Errors.NOT_CONTROLLER, topics: [], directories: [] });
    add(1);
    await world.advance(1000);
    expect([asked.length, lines]).toEqual([1, []]);
  });

  test('stops the node after a failed invariant', async () => {
    const { world, options } = setUp();
    const controller = { sendAsNode: () => Promise.reject(new InvariantError('a bug')) };
    create({ ...options, controller }).add(0);
    await expect(world.settle()).rejects.toThrow('a bug');
  });

  test('does not put all of many partitions into one request', async () => {
    const { world, asked, options } = setUp();
    const { add } = create(options);
    for (let partition = 0; partition < 2500; partition++) add(partition);
    await world.settle();
    expect(JSON.stringify(asked[0]?.request).match(/partitionIndex/g)?.length).toBeLessThan(2500);
  });
});
