import type { ControllerSettings } from '../../../src/controller/context';
import { RESOURCE_TYPES } from '../../../src/metadata/image/config-resources';
import { AlterPartition } from '../../../src/protocol/apis/alter-partition';
import { AlterPartitionReassignments } from '../../../src/protocol/apis/alter-partition-reassignments';
import { ElectLeaders } from '../../../src/protocol/apis/elect-leaders';
import { IncrementalAlterConfigs } from '../../../src/protocol/apis/incremental-alter-configs';
import { ListPartitionReassignments } from '../../../src/protocol/apis/list-partition-reassignments';
import { Errors, errorName } from '../../../src/protocol/errors';
import { config, partition, topic } from '../../metadata/record-builders';
import { ControllerHarness } from '../controller-harness';

describe('reassignment', () => {
  const setUp = (): ControllerHarness => {
    const harness = new ControllerHarness().withBrokers(1, 2, 3);
    harness.createTopic('t', [1, 2]);
    return harness;
  };
  const reassign = (
    harness: ControllerHarness,
    replicas: readonly number[] | null,
    mayChange = true,
    index = 0,
  ) =>
    harness.request(AlterPartitionReassignments, {
      allowReplicationFactorChange: mayChange,
      topics: [{ name: 't', partitions: [{ partitionIndex: index, replicas }] }],
    }).responses[0]?.partitions[0];
  const isr = (harness: ControllerHarness, brokerId: number, members: readonly number[]) => {
    const now = harness.partition('t');
    return harness.request(AlterPartition, {
      brokerId,
      brokerEpoch: harness.epochOf(brokerId),
      topics: [
        {
          topicId: harness.topicIdOf('t'),
          partitions: [
            {
              partitionIndex: 0,
              leaderEpoch: now.leaderEpoch,
              partitionEpoch: now.partitionEpoch,
              newIsrWithEpochs: members.map((node) => ({ brokerId: node, brokerEpoch: -1 })),
            },
          ],
        },
      ],
    }).topics[0]?.partitions[0];
  };

  test('can replace another reassignment that affects the same replicas', () => {
    for (const target of [[2], [1], [3], [3, 1], [1, 2]]) {
      const harness = setUp();
      reassign(harness, [3, 2]);
      reassign(harness, target);
      const { replicas, leader } = harness.partition('t');
      isr(harness, leader, replicas);
      expect(harness.partition('t')).toMatchObject({
        replicas: target,
        addingReplicas: [],
        removingReplicas: [],
      });
    }
  });

  test('is listed while it is in progress, and completes when the new replicas are in sync', () => {
    const harness = setUp();
    expect(reassign(harness, [3, 2])?.errorCode).toBe(0);
    expect(harness.partition('t')).toMatchObject({
      replicas: [3, 2, 1],
      addingReplicas: [3],
      removingReplicas: [1],
      leader: 1,
      leaderEpoch: 0,
    });
    const listed = harness.request(ListPartitionReassignments, { topics: null });
    expect(listed.topics).toEqual([
      {
        name: 't',
        partitions: [
          { partitionIndex: 0, replicas: [3, 2, 1], addingReplicas: [3], removingReplicas: [1] },
        ],
      },
    ]);
    const response = isr(harness, 1, [1, 2, 3]);
    expect(errorName(response?.errorCode ?? 0)).toBe('NEW_LEADER_ELECTED');
    expect(harness.partition('t')).toMatchObject({
      replicas: [3, 2],
      isr: [2, 3],
      addingReplicas: [],
      removingReplicas: [],
      leader: 3,
      leaderEpoch: 1,
    });
    expect(harness.request(ListPartitionReassignments, { topics: null }).topics).toEqual([]);
  });

  test('completes at once if only the order changes', () => {
    const harness = setUp();
    reassign(harness, [2, 1]);
    expect(harness.partition('t')).toMatchObject({
      replicas: [2, 1],
      leader: 1,
      addingReplicas: [],
    });
  });

  test('is cancelled by null replicas', () => {
    const harness = setUp();
    reassign(harness, [3, 2]);
    expect(reassign(harness, null)?.errorCode).toBe(0);
    expect(harness.partition('t')).toMatchObject({
      replicas: [2, 1],
      isr: [1, 2],
      addingReplicas: [],
      removingReplicas: [],
    });
    expect(errorName(reassign(harness, null)?.errorCode ?? 0)).toBe('NO_REASSIGNMENT_IN_PROGRESS');
  });

  test.each([
    ['an unknown broker', [9], true, 0, 'INVALID_REPLICA_ASSIGNMENT'],
    [
      'a different replication factor if that is not allowed',
      [1],
      false,
      0,
      'INVALID_REPLICATION_FACTOR',
    ],
    ['an unknown partition', [1], true, 5, 'UNKNOWN_TOPIC_OR_PARTITION'],
  ] as const)('to %s is rejected', (_, replicas, mayChange, index, code) => {
    const response = reassign(setUp(), replicas, mayChange, index);
    expect(errorName(response?.errorCode ?? 0)).toBe(code);
  });

  test('of an unknown topic is rejected', () => {
    expect(reassign(new ControllerHarness(), [1])?.errorCode).toBe(
      Errors.UNKNOWN_TOPIC_OR_PARTITION,
    );
  });

  test('to the current replicas writes nothing', () => {
    const harness = setUp();
    expect(reassign(harness, [1, 2])?.errorCode).toBe(0);
    expect(harness.partition('t').partitionEpoch).toBe(0);
  });

  test('counts the replication factor without the replicas that are being removed', () => {
    const harness = setUp();
    expect(reassign(harness, [3, 2], false)?.errorCode).toBe(0);
    expect(reassign(harness, [1, 2, 3], false)?.errorCode).toBe(Errors.INVALID_REPLICATION_FACTOR);
    expect(reassign(harness, [3, 1], false)?.errorCode).toBe(0);
  });

  test('is cancelled without an original replica in sync only if unclean elections are allowed', () => {
    const harness = setUp().withBrokers(4);
    reassign(harness, [3, 4]);
    isr(harness, 1, [1, 3]);
    harness.heartbeat(1, { wantFence: true });
    expect(reassign(harness, null)?.errorCode).toBe(Errors.INVALID_REPLICA_ASSIGNMENT);
    expect(harness.partition('t')).toMatchObject({ leader: 3, addingReplicas: [3, 4] });
    expect(reassign(harness.allowUncleanElections('t'), null)?.errorCode).toBe(0);
    expect(harness.partition('t')).toMatchObject({ leader: 2, isr: [2], replicas: [1, 2] });
  });

  test('elects no replica outside the ISR when it starts or is cancelled', () => {
    const harness = setUp();
    isr(harness, 1, [1]);
    harness.heartbeat(1, { wantFence: true });
    reassign(harness, [3, 2]);
    expect(reassign(harness, null)?.errorCode).toBe(0);
    expect(harness.partition('t')).toMatchObject({ leader: -1, isr: [1] });
  });

  test('is listed only if the request names its partition', () => {
    const harness = new ControllerHarness().withBrokers(1, 2);
    harness.createTopic('t', [1], [1], [1]);
    for (const index of [0, 1]) reassign(harness, [2], true, index);
    const topics = ['t', 'unknown'].map((name) => ({ name, partitionIndexes: [1, 2, 3] }));
    expect(harness.request(ListPartitionReassignments, { topics }).topics).toMatchObject([
      { name: 't', partitions: [{ partitionIndex: 1 }] },
    ]);
  });

  test('cannot be cancelled if it adds all replicas', () => {
    const harness = new ControllerHarness().write(
      topic('t', 1),
      partition(1, 0, [1], { addingReplicas: [1] }),
    );
    expect(reassign(harness, null)?.errorCode).toBe(Errors.INVALID_REPLICA_ASSIGNMENT);
  });
});

describe('ElectLeaders', () => {
  const elected = (harness: ControllerHarness, electionType: number, partitions = [0]) =>
    harness
      .request(ElectLeaders, { electionType, topicPartitions: [{ topic: 't', partitions }] })
      .replicaElectionResults.flatMap(({ partitionResult }) => partitionResult)
      .map(({ errorCode }) => errorName(errorCode));

  const moved = (): ControllerHarness => {
    const harness = new ControllerHarness().withBrokers(1, 2);
    harness.createTopic('t', [1, 2]);
    harness.heartbeat(1, { wantFence: true });
    return harness;
  };

  test('elects the preferred leader once it is in sync', () => {
    const harness = moved();
    expect(elected(harness, 0)).toEqual(['PREFERRED_LEADER_NOT_AVAILABLE']);
    harness.heartbeat(1);
    const { leaderEpoch, partitionEpoch } = harness.partition('t');
    harness.request(AlterPartition, {
      brokerId: 2,
      brokerEpoch: harness.epochOf(2),
      topics: [
        {
          topicId: harness.topicIdOf('t'),
          partitions: [
            {
              partitionIndex: 0,
              leaderEpoch,
              partitionEpoch,
              newIsrWithEpochs: [{ brokerId: 2 }, { brokerId: 1 }],
            },
          ],
        },
      ],
    });
    expect(elected(harness, 0)).toEqual(['NONE']);
    expect(harness.partition('t').leader).toBe(1);
    expect(elected(harness, 0, [0, 4])).toEqual([
      'ELECTION_NOT_NEEDED',
      'UNKNOWN_TOPIC_OR_PARTITION',
    ]);
  });

  test('the preferred leader is elected periodically', () => {
    const harness = new ControllerHarness().withBrokers(1, 2);
    harness.createTopic('t', [1, 2]);
    harness.request(AlterPartitionReassignments, {
      topics: [{ name: 't', partitions: [{ partitionIndex: 0, replicas: [2, 1] }] }],
    });
    expect(harness.partition('t').leader).toBe(1);
    for (let beat = 0; beat < 61; beat += 1) {
      harness.advance(5000);
      harness.heartbeat(1);
      harness.heartbeat(2);
    }
    expect(harness.partition('t').leader).toBe(2);
  });

  test('an unclean election elects any active replica, but only if there is no leader', () => {
    const harness = new ControllerHarness().withBrokers(1, 2);
    harness.createTopic('t', [1, 2]);
    harness.heartbeat(2, { wantFence: true });
    harness.heartbeat(1, { wantFence: true });
    expect(harness.partition('t')).toMatchObject({ leader: -1, isr: [1] });
    harness.heartbeat(2);
    expect(harness.partition('t').leader).toBe(-1);
    expect(elected(harness, 1)).toEqual(['NONE']);
    expect(harness.partition('t')).toMatchObject({ leader: 2, isr: [2], isRecovering: true });
    expect(elected(harness, 1)).toEqual(['ELECTION_NOT_NEEDED']);
  });

  test('an unclean leader is elected periodically if the topic allows it', () => {
    const harness = new ControllerHarness().withBrokers(1, 2);
    harness.createTopic('t', [1, 2]);
    harness.heartbeat(2, { wantFence: true });
    harness.heartbeat(1, { wantFence: true });
    harness.heartbeat(2);
    harness.request(IncrementalAlterConfigs, {
      resources: [
        {
          resourceType: 2,
          resourceName: 't',
          configs: [{ name: 'unclean.leader.election.enable', configOperation: 0, value: 'true' }],
        },
      ],
      validateOnly: false,
    });
    for (let beat = 0; beat < 61; beat += 1) {
      harness.advance(5000);
      harness.heartbeat(2);
    }
    expect(harness.partition('t')).toMatchObject({ leader: 2, isRecovering: true });
  });

  test('rejects an unknown election type', () => {
    const harness = moved();
    expect(harness.request(ElectLeaders, { electionType: 7, topicPartitions: [] }).errorCode).toBe(
      Errors.INVALID_REQUEST,
    );
  });

  test('rejects an unknown topic, and an unclean election without an active replica', () => {
    expect(elected(new ControllerHarness(), 0)).toEqual(['UNKNOWN_TOPIC_OR_PARTITION']);
    const harness = moved();
    harness.heartbeat(2, { wantFence: true });
    expect(elected(harness, 1)).toEqual(['ELIGIBLE_LEADERS_NOT_AVAILABLE']);
  });

  test('for all partitions omits those that need no election', () => {
    const harness = new ControllerHarness().withBrokers(1, 2);
    harness.createTopic('t', [2, 1], [1, 2]);
    harness.heartbeat(1, { wantFence: true });
    const response = harness.request(ElectLeaders, { electionType: 0, topicPartitions: null });
    const partitionResult = [{ partitionId: 1, errorCode: Errors.PREFERRED_LEADER_NOT_AVAILABLE }];
    expect(response.replicaElectionResults).toMatchObject([{ topic: 't', partitionResult }]);
  });
});

describe('periodic elections', () => {
  const leaderCount = ({ image }: ControllerHarness, broker: number): number =>
    [...(image.topicByName('t')?.partitions ?? [])].filter(({ leader }) => leader === broker)
      .length;

  /** Broker 2 is the preferred leader of all partitions of `t`, but leads none. */
  const setUp = (
    settings: Partial<ControllerSettings>,
    count: number,
    state: { leader: number; isr: number[] },
  ) => {
    const partitions = Array.from({ length: count }, (_, index) =>
      partition(1, index, [2, 1, 3], state),
    );
    return new ControllerHarness(settings).withBrokers(1, 2).write(topic('t', 1), ...partitions);
  };
  const IMBALANCED = { leader: 1, isr: [1, 2] };
  const OFFLINE = { leader: -1, isr: [3] };

  test.each([
    ['leaderImbalanceCheckIntervalMs', IMBALANCED],
    ['uncleanLeaderElectionCheckIntervalMs', OFFLINE],
  ])('elect at most 1000 leaders per %s', (setting, state) => {
    const harness = setUp({ [setting]: 100 }, 1001, state).allowUncleanElections('t');
    const counts = [99, 1, 99, 1].map((ms) => {
      harness.advance(ms);
      return leaderCount(harness, 2);
    });
    expect(counts).toEqual([0, 1000, 1000, 1001]);
  });

  test('keep the leader if auto.leader.rebalance.enable is off', () => {
    const settings = { leaderImbalanceCheckIntervalMs: 100, autoLeaderRebalanceEnable: false };
    const harness = setUp(settings, 1, IMBALANCED);
    expect(harness.recordsDuring(() => harness.advance(100))).toEqual([]);
  });

  test('are unclean only if the topic allows it and a replica is active', () => {
    const settings = {
      leaderImbalanceCheckIntervalMs: 100,
      uncleanLeaderElectionCheckIntervalMs: 100,
    };
    const harness = setUp(settings, 1, OFFLINE).write(topic('u', 2), partition(2, 0, [3], OFFLINE));
    harness.allowUncleanElections('u');
    expect(harness.recordsDuring(() => harness.advance(100))).toEqual([]);
  });

  test.each([
    ['', 2],
    ['1', 2],
    ['2', -1],
  ])('with unclean elections enabled for the broker %j elect %d', (name, leader) => {
    const harness = setUp({ uncleanLeaderElectionCheckIntervalMs: 100 }, 1, OFFLINE);
    harness.write(config(RESOURCE_TYPES.broker, name, 'unclean.leader.election.enable', 'true'));
    harness.advance(100);
    expect(harness.partition('t').leader).toBe(leader);
  });
});
