/**
 * The requests that place replicas, while broker 3 of three is not active. As in Kafka 4.4, the
 * controller uses a fenced broker last, and one in controlled shutdown only if the request names it.
 * Neither joins the ISR, and a partition never gets fewer replicas than it should have.
 */
import { AlterPartitionReassignments } from '../../../src/protocol/apis/alter-partition-reassignments';
import { CreatePartitions } from '../../../src/protocol/apis/create-partitions';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { ControllerHarness, names } from '../controller-harness';

const STATES = ['fenced', 'in controlled shutdown'] as const;
type State = (typeof STATES)[number];
const NEW_PARTITIONS = 6;

/** The topic `old` has one partition with these replicas. Their number is also the default. */
function setUp(state: State, replicas: readonly number[]): ControllerHarness {
  const harness = new ControllerHarness({ defaultReplicationFactor: replicas.length });
  harness.withBrokers(1, 2, 3).createTopic('old', replicas);
  // A broker that leads nothing would finish its shutdown at once.
  harness.createTopic('led', [3, 1]);
  const isFenced = state === 'fenced';
  harness.heartbeat(3, { wantFence: isFenced, wantShutDown: !isFenced });
  expect(harness.image.broker(3)).toMatchObject({ isFenced, isInControlledShutdown: !isFenced });
  return harness;
}

const listPartitions = (harness: ControllerHarness, topic: string) => [
  ...(harness.image.topicByName(topic)?.partitions ?? []),
];

function createTopic(harness: ControllerHarness, replicationFactor: number, brokerIds?: number[]) {
  const assignments = brokerIds ? [{ partitionIndex: 0, brokerIds }] : [];
  const numPartitions = brokerIds ? -1 : NEW_PARTITIONS;
  const { topics } = harness.request(CreateTopics, {
    topics: [{ name: 'new', numPartitions, replicationFactor, assignments, configs: [] }],
  });
  return { error: names(topics)[0], created: listPartitions(harness, 'new') };
}

function addPartitions(harness: ControllerHarness, brokerIds?: number[]) {
  const assignments = brokerIds ? [{ brokerIds }] : null;
  const count = 1 + (assignments?.length ?? NEW_PARTITIONS);
  const { results } = harness.request(CreatePartitions, {
    topics: [{ name: 'old', count, assignments }],
    timeoutMs: 1000,
    validateOnly: false,
  });
  return { error: names(results)[0], created: listPartitions(harness, 'old').slice(1) };
}

type Result = ReturnType<typeof createTopic>;

describe.each<[string, (harness: ControllerHarness, factor: number) => Result]>([
  ['CreateTopics', (harness, factor) => createTopic(harness, factor)],
  ['CreateTopics with the default factor', (harness) => createTopic(harness, -1)],
  ['CreatePartitions', (harness) => addPartitions(harness)],
])('%s', (_, place) => {
  function expectReplicas({ error, created }: Result, expected: readonly number[]): void {
    expect(error).toBe('NONE');
    expect(created).toHaveLength(NEW_PARTITIONS);
    for (const { replicas, isr, leader } of created) {
      expect([...replicas].sort()).toEqual(expected);
      expect([...isr].sort()).toEqual([1, 2]);
      expect(leader).toBe(replicas[0]);
    }
  }

  test.each(STATES)('avoids a broker that is %s if the others suffice', (state) => {
    expectReplicas(place(setUp(state, [3, 1]), 2), [1, 2]);
  });

  test('uses a fenced broker to reach the replication factor', () => {
    expectReplicas(place(setUp('fenced', [1, 2, 3]), 3), [1, 2, 3]);
  });

  test('fails if it needs a broker in controlled shutdown, until that has stopped', () => {
    const harness = setUp('in controlled shutdown', [1, 2, 3]);
    expect(place(harness, 3)).toEqual({ error: 'INVALID_REPLICATION_FACTOR', created: [] });
    harness.heartbeat(1);
    harness.heartbeat(2);
    expect(harness.heartbeat(3, { wantShutDown: true }).shouldShutDown).toBe(true);
    expectReplicas(place(harness, 3), [1, 2, 3]);
  });
});

describe.each(STATES)('with a broker that is %s', (state) => {
  describe.each<[string, (harness: ControllerHarness, brokerIds: number[]) => Result]>([
    ['CreateTopics', (harness, brokerIds) => createTopic(harness, -1, brokerIds)],
    ['CreatePartitions', addPartitions],
  ])('a manual assignment in %s', (_, assign) => {
    test('keeps it as a replica, but not as the leader or in the ISR', () => {
      expect(assign(setUp(state, [1, 2, 3]), [3, 2, 1])).toMatchObject({
        error: 'NONE',
        created: [{ replicas: [3, 2, 1], isr: [2, 1], leader: 2 }],
      });
    });

    test('needs another replica', () => {
      const error = 'INVALID_REPLICA_ASSIGNMENT';
      expect(assign(setUp(state, [1]), [3])).toEqual({ error, created: [] });
    });
  });

  test('a manual assignment cannot give a new partition fewer replicas than the others', () => {
    const error = 'INVALID_REPLICA_ASSIGNMENT';
    expect(addPartitions(setUp(state, [1, 2, 3]), [1, 2])).toEqual({ error, created: [] });
  });

  describe('a reassignment', () => {
    function reassign(harness: ControllerHarness, replicas: number[] | null, mayResize = true) {
      const { responses } = harness.request(AlterPartitionReassignments, {
        allowReplicationFactorChange: mayResize,
        topics: [{ name: 'old', partitions: [{ partitionIndex: 0, replicas }] }],
      });
      const [error] = names(responses.flatMap(({ partitions }) => partitions));
      return { error, ...harness.partition('old') };
    }
    const accepted = { error: 'NONE', isr: [1, 2], leader: 1 };
    const completed = { ...accepted, addingReplicas: [], removingReplicas: [] };

    test('to it keeps the old replicas, and can be cancelled', () => {
      const harness = setUp(state, [1, 2]);
      const pending = { replicas: [3, 1, 2], addingReplicas: [3], removingReplicas: [2] };
      expect(reassign(harness, [3, 1])).toMatchObject({ ...accepted, ...pending });
      expect(reassign(harness, null)).toMatchObject({ ...completed, replicas: [1, 2] });
    });

    test('away from it completes at once', () => {
      const harness = setUp(state, [1, 2, 3]);
      expect(reassign(harness, [1, 2])).toMatchObject({ ...completed, replicas: [1, 2] });
    });

    test('that removes an in-sync replica waits for it', () => {
      const harness = setUp(state, [1, 2, 3]);
      expect(reassign(harness, [1, 3])).toMatchObject({ ...accepted, removingReplicas: [2] });
    });

    test('counts it for the replication factor, but does not elect it', () => {
      const harness = setUp(state, [1, 2, 3]);
      const replicas = [3, 2, 1];
      expect(reassign(harness, [1, 2], false).error).toBe('INVALID_REPLICATION_FACTOR');
      expect(reassign(harness, replicas, false)).toMatchObject({ ...completed, replicas });
    });
  });
});
