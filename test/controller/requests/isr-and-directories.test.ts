import { AlterPartition } from '../../../src/protocol/apis/alter-partition';
import { AssignReplicasToDirs } from '../../../src/protocol/apis/assign-replicas-to-dirs';
import { UnregisterBroker } from '../../../src/protocol/apis/unregister-broker';
import { UpdateFeatures } from '../../../src/protocol/apis/update-features';
import { Errors, errorName } from '../../../src/protocol/errors';
import { uuid } from '../../metadata/record-builders';
import { ControllerHarness, names } from '../controller-harness';

describe('AlterPartition', () => {
  const setUp = (): ControllerHarness => {
    const harness = new ControllerHarness().withBrokers(1, 2, 3);
    harness.createTopic('t', [1, 2, 3]);
    return harness;
  };
  type Change = {
    leaderEpoch?: number;
    partitionEpoch?: number;
    leaderRecoveryState?: number;
    isr?: readonly (readonly [number, number])[];
  };
  const alter = (harness: ControllerHarness, change: Change, brokerId = 1, version = 3) => {
    const topicId = harness.topicIdOf('t');
    const { isr = [], leaderEpoch = 0, partitionEpoch = 0, leaderRecoveryState = 0 } = change;
    const response = harness.request(
      AlterPartition,
      {
        brokerId,
        brokerEpoch: harness.epochOf(brokerId),
        topics: [
          {
            topicId,
            partitions: [
              {
                partitionIndex: 0,
                leaderEpoch,
                partitionEpoch,
                leaderRecoveryState,
                newIsr: isr.map(([node]) => node),
                newIsrWithEpochs: isr.map(([node, brokerEpoch]) => ({
                  brokerId: node,
                  brokerEpoch,
                })),
              },
            ],
          },
        ],
      },
      version,
    );
    return response.topics[0]?.partitions[0];
  };

  test('changes the ISR and returns the new partition epoch', () => {
    const harness = setUp();
    expect(
      alter(harness, {
        isr: [
          [1, -1],
          [2, -1],
        ],
      }),
    ).toMatchObject({
      errorCode: 0,
      leaderId: 1,
      leaderEpoch: 0,
      isr: [1, 2],
      partitionEpoch: 1,
    });
    expect(harness.partition('t')).toMatchObject({ isr: [1, 2], partitionEpoch: 1 });
  });

  test.each<[string, Change, number, string]>([
    ['a newer leader epoch', { leaderEpoch: 1, isr: [[1, -1]] }, 1, 'NOT_CONTROLLER'],
    ['a newer partition epoch', { partitionEpoch: 1, isr: [[1, -1]] }, 1, 'NOT_CONTROLLER'],
    ['an old leader epoch', { leaderEpoch: -1, isr: [[1, -1]] }, 1, 'FENCED_LEADER_EPOCH'],
    ['a broker that is not the leader', { isr: [[2, -1]] }, 2, 'INVALID_REQUEST'],
    ['an old partition epoch', { partitionEpoch: -1, isr: [[1, -1]] }, 1, 'INVALID_UPDATE_VERSION'],
    ['a valid ISR from a follower', { isr: [[1, -1]] }, 2, 'INVALID_REQUEST'],
    ['a former leader', { leaderEpoch: -1, partitionEpoch: -1 }, 2, 'FENCED_LEADER_EPOCH'],
    ['a follower with an old partition epoch', { partitionEpoch: -1 }, 2, 'INVALID_REQUEST'],
    ['an old and a newer epoch', { leaderEpoch: -1, partitionEpoch: 1 }, 1, 'NOT_CONTROLLER'],
    ['an unknown recovery state', { isr: [[1, -1]], leaderRecoveryState: 2 }, 1, 'INVALID_REQUEST'],
    ['an empty ISR', {}, 1, 'INVALID_REQUEST'],
    [
      'an ISR with a broker that is not a replica',
      {
        isr: [
          [1, -1],
          [9, -1],
        ],
      },
      1,
      'INVALID_REQUEST',
    ],
    [
      'a replica twice',
      {
        isr: [
          [1, -1],
          [1, -1],
        ],
      },
      1,
      'INVALID_REQUEST',
    ],
    ['an ISR without the leader', { isr: [[2, -1]] }, 1, 'INVALID_REQUEST'],
    ['an invalid recovery state', { isr: [[1, -1]], leaderRecoveryState: 1 }, 1, 'INVALID_REQUEST'],
    [
      'an ISR member with a stale broker epoch',
      {
        isr: [
          [1, -1],
          [2, 99],
        ],
      },
      1,
      'INELIGIBLE_REPLICA',
    ],
  ])('rejects %s', (_, change, broker, code) => {
    const harness = setUp();
    expect(errorName(alter(harness, change, broker)?.errorCode ?? 0)).toBe(code);
    expect(harness.partition('t').partitionEpoch).toBe(0);
  });

  test('rejects a fenced ISR member', () => {
    const harness = setUp();
    harness.heartbeat(3, { wantFence: true });
    const response = alter(harness, {
      isr: [
        [1, -1],
        [2, -1],
        [3, -1],
      ],
      partitionEpoch: 1,
    });
    expect(errorName(response?.errorCode ?? 0)).toBe('INELIGIBLE_REPLICA');
  });

  test('version 2 contains no broker epochs', () => {
    const harness = setUp();
    expect(
      alter(
        harness,
        {
          isr: [
            [1, 0],
            [3, 0],
          ],
        },
        1,
        2,
      ),
    ).toMatchObject({ errorCode: 0, isr: [1, 3] });
  });

  test('rejects the whole request of a broker with a stale epoch', () => {
    const harness = setUp();
    const response = harness.request(AlterPartition, { brokerId: 1, brokerEpoch: 0, topics: [] });
    expect(errorName(response.errorCode)).toBe('STALE_BROKER_EPOCH');
  });

  /** Asks for this ISR as the leader, with the current epochs. */
  const propose = (harness: ControllerHarness, members: number[], leaderRecoveryState = 0) => {
    const { leader, leaderEpoch, partitionEpoch } = harness.partition('t');
    const isr = members.map((id) => [id, harness.epochOf(id)] as const);
    return alter(harness, { isr, leaderEpoch, partitionEpoch, leaderRecoveryState }, leader);
  };

  test.each([
    [-1, 'INELIGIBLE_REPLICA'],
    [0, 'NONE'],
    [1, 'INELIGIBLE_REPLICA'],
  ] as const)('answers a member whose broker epoch differs by %d with %s', (difference, code) => {
    const harness = setUp();
    const follower = [2, harness.epochOf(2) + difference] as const;
    expect(alter(harness, { isr: [[1, -1], follower] })?.errorCode).toBe(Errors[code]);
  });

  test('rejects a member that is shutting down or no longer registered', () => {
    const harness = setUp();
    harness.heartbeat(1, { wantShutDown: true });
    harness.request(UnregisterBroker, { brokerId: 3 });
    expect(propose(harness, [2, 1])?.errorCode).toBe(Errors.INELIGIBLE_REPLICA);
    expect(propose(harness, [2, 3])?.errorCode).toBe(Errors.INELIGIBLE_REPLICA);
  });

  test('accepts the current ISR without a new partition epoch', () => {
    expect(propose(setUp(), [1, 2, 3])).toMatchObject({
      errorCode: 0,
      isr: [1, 2, 3],
      partitionEpoch: 0,
    });
  });

  test('lets an unclean leader expand the ISR only once it has recovered', () => {
    const harness = setUp().allowUncleanElections('t');
    propose(harness, [1]);
    harness.heartbeat(1, { wantFence: true });
    const accepted = { errorCode: 0, leaderId: 2, leaderEpoch: 1 };
    expect(propose(harness, [2], 1)).toMatchObject({
      ...accepted,
      leaderRecoveryState: 1,
      partitionEpoch: 2,
    });
    expect(propose(harness, [2, 3], 1)?.errorCode).toBe(Errors.INVALID_REQUEST);
    expect(propose(harness, [2, 3], 0)).toMatchObject({
      ...accepted,
      leaderRecoveryState: 0,
      partitionEpoch: 3,
    });
    expect(harness.partition('t')).toMatchObject({ isr: [2, 3], isRecovering: false });
  });

  test('rejects unknown and repeated partitions, and changes the others once', () => {
    const harness = setUp();
    const shrink = (topicId: string, ...indexes: number[]) => ({
      topicId,
      partitions: indexes.map((partitionIndex) => ({
        partitionIndex,
        leaderEpoch: 0,
        partitionEpoch: 0,
        newIsrWithEpochs: [{ brokerId: 1 }],
      })),
    });
    const { topics } = harness.request(AlterPartition, {
      brokerId: 1,
      brokerEpoch: harness.epochOf(1),
      topics: [
        shrink(uuid(5), 0),
        shrink(harness.topicIdOf('t'), 0, 1, 0),
        shrink(harness.createTopic('u', [1, 2], [1, 3]), 1, 0),
      ],
    });
    expect(topics.map(({ partitions }) => names(partitions))).toEqual([
      ['UNKNOWN_TOPIC_ID'],
      ['NONE', 'UNKNOWN_TOPIC_OR_PARTITION', 'INVALID_REQUEST'],
      ['NONE', 'NONE'],
    ]);
    expect(harness.partition('t')).toMatchObject({ isr: [1], partitionEpoch: 1 });
    expect(harness.partition('u', 1)).toMatchObject({ isr: [1], partitionEpoch: 1 });
  });
});

describe('AssignReplicasToDirs', () => {
  const assign = (harness: ControllerHarness, directory: string, index = 0, broker = 1) =>
    harness.request(AssignReplicasToDirs, {
      brokerId: broker,
      brokerEpoch: harness.epochOf(broker),
      directories: [
        {
          id: directory,
          topics: [
            {
              topicId: harness.topicIdOf('t'),
              partitions: [{ partitionIndex: index }],
            },
          ],
        },
      ],
    }).directories[0]?.topics[0]?.partitions[0]?.errorCode;

  test('records the log directory; a replica in an offline directory does not lead', () => {
    const harness = new ControllerHarness().withBrokers(2, 3);
    harness.register(1, { logDirs: [uuid(2001), uuid(3001)] });
    harness.heartbeat(1);
    harness.createTopic('t', [1, 2]);
    expect(harness.partition('t').directories[0]).toBe('AAAAAAAAAAAAAAAAAAAAAQ');
    expect(assign(harness, uuid(3001))).toBe(0);
    expect(harness.partition('t')).toMatchObject({
      directories: [uuid(3001), uuid(2002)],
      leader: 1,
    });
    expect(assign(harness, uuid(9999))).toBe(0);
    expect(harness.partition('t')).toMatchObject({ leader: 2, isr: [2] });
    expect(errorName(assign(harness, uuid(3001), 7) ?? 0)).toBe('UNKNOWN_TOPIC_OR_PARTITION');
    expect(errorName(assign(harness, uuid(2003), 0, 3) ?? 0)).toBe('NOT_LEADER_OR_FOLLOWER');
  });

  test.each([
    ['is not eligible, because it starts empty', [uuid(3001)], []],
    ['stays eligible if it was moved', [uuid(2001), uuid(3001)], [1]],
  ])('a replica that replaces one in a missing log directory %s', (_what, now, elr) => {
    const feature = 'eligible.leader.replicas.version';
    const features = [
      { name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion: 33 },
      { name: 'kraft.version', minSupportedVersion: 0, maxSupportedVersion: 1 },
      { name: feature, minSupportedVersion: 0, maxSupportedVersion: 1 },
    ];
    const harness = new ControllerHarness({ given: new Map([['min.insync.replicas', '2']]) });
    for (const id of [1, 2]) {
      harness.register(id, { features, logDirs: [uuid(2000 + id), uuid(3000 + id)] });
      harness.heartbeat(id);
    }
    harness.request(UpdateFeatures, {
      featureUpdates: [{ feature, maxVersionLevel: 1, upgradeType: 1 }],
    });
    harness.createTopic('t', [1, 2]);
    assign(harness, uuid(2001));
    assign(harness, uuid(2002), 0, 2);
    harness.heartbeat(1, { wantShutDown: true });
    expect(harness.partition('t')).toMatchObject({ isr: [2], elr: [1], leader: 2 });
    const previousBrokerEpoch = harness.epochOf(1);
    harness.heartbeat(1, { wantFence: true, wantShutDown: true });
    harness.register(1, { features, logDirs: now, incarnationId: uuid(77), previousBrokerEpoch });
    // The broker can be elected before it has reported the new directory.
    expect(harness.partition('t').elr).toEqual(elr);
    expect(assign(harness, uuid(3001))).toBe(0);
    expect(harness.partition('t')).toMatchObject({ isr: [2], elr, leader: 2 });
  });

  /** Broker 1 has partition 0 in its first log directory, and partition 1 in its second. */
  const withTwoDirectories = (replicas: number[]): ControllerHarness => {
    const harness = new ControllerHarness().withElr().withBrokers(2);
    harness.register(1, { logDirs: [uuid(2001), uuid(3001)] });
    harness.heartbeat(1);
    harness.createTopic('t', replicas, replicas);
    assign(harness, uuid(2001), 0);
    assign(harness, uuid(3001), 1);
    return harness;
  };

  test('a failed log directory affects only its replicas, whose replacements are not eligible', () => {
    const harness = withTwoDirectories([1, 2]);
    harness.heartbeat(1, { offlineLogDirs: [uuid(2001)] });
    expect(harness.partition('t', 0)).toMatchObject({ leader: 2, isr: [2], elr: [1] });
    expect(harness.partition('t', 1)).toMatchObject({ leader: 1, isr: [1, 2] });
    expect(harness.warnings).toHaveLength(1);
    assign(harness, uuid(3001));
    expect(harness.partition('t', 0)).toMatchObject({ leader: 2, isr: [2], elr: [] });
  });

  test('the only replica leads again, uncleanly, as soon as it has a new log directory', () => {
    const harness = withTwoDirectories([1]);
    harness.heartbeat(1, { offlineLogDirs: [uuid(2001)] });
    expect(harness.partition('t').leader).toBe(-1);
    assign(harness, uuid(3001));
    expect(harness.partition('t')).toMatchObject({ leader: 1, isRecovering: true });
    expect(harness.warnings).not.toContain('unclean leader elected');
  });

  test('writes nothing for the current directory, a repeated partition or an unknown topic', () => {
    const harness = withTwoDirectories([1, 2]);
    const before = harness.records.length;
    const known = { topicId: harness.topicIdOf('t'), partitions: [{ partitionIndex: 1 }] };
    const { directories } = harness.request(AssignReplicasToDirs, {
      brokerId: 1,
      brokerEpoch: harness.epochOf(1),
      directories: [
        { id: uuid(3001), topics: [known] },
        { id: uuid(2001), topics: [known, { ...known, topicId: uuid(5) }] },
      ],
    });
    const results = directories
      .flatMap(({ topics }) => topics)
      .flatMap(({ partitions }) => partitions);
    expect(names(results)).toEqual(['NONE', 'INVALID_REQUEST', 'UNKNOWN_TOPIC_ID']);
    expect(results.map(({ partitionIndex }) => partitionIndex)).toEqual([1, 1, 1]);
    expect(harness.records).toHaveLength(before);
  });

  test.each([
    [16, 0, 'UNSUPPORTED_VERSION'],
    [17, 0, 'NONE'],
    [17, -1, 'STALE_BROKER_EPOCH'],
    [17, 1, 'STALE_BROKER_EPOCH'],
  ])(
    'with metadata.version %d and a broker epoch that differs by %d returns %s',
    (version, difference, code) => {
      const harness = new ControllerHarness({}, version).withBrokers(1);
      const request = {
        brokerId: 1,
        brokerEpoch: harness.epochOf(1) + difference,
        directories: [],
      };
      expect(errorName(harness.request(AssignReplicasToDirs, request).errorCode)).toBe(code);
    },
  );
});
