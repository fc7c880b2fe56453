import { electLeader } from '../../../src/controller/partitions/leader-election';
import {
  buildPartitionChange,
  type PartitionRules,
} from '../../../src/controller/partitions/partition-change';
import type { PartitionRegistration } from '../../../src/metadata/image/topics';
import { AlterPartition } from '../../../src/protocol/apis/alter-partition';
import { AlterPartitionReassignments } from '../../../src/protocol/apis/alter-partition-reassignments';
import { AssignReplicasToDirs } from '../../../src/protocol/apis/assign-replicas-to-dirs';
import { ElectLeaders } from '../../../src/protocol/apis/elect-leaders';
import { IncrementalAlterConfigs } from '../../../src/protocol/apis/incremental-alter-configs';
import { ListPartitionReassignments } from '../../../src/protocol/apis/list-partition-reassignments';
import { UpdateFeatures } from '../../../src/protocol/apis/update-features';
import { Errors, errorName } from '../../../src/protocol/errors';
import { uuid } from '../../metadata/record-builders';
import { ControllerHarness } from '../controller-harness';

const partition = (more: Partial<PartitionRegistration> = {}): PartitionRegistration => ({
  replicas: [1, 2, 3],
  directories: [uuid(1), uuid(2), uuid(3)],
  isr: [1, 2, 3],
  removingReplicas: [],
  addingReplicas: [],
  elr: [],
  lastKnownElr: [],
  leader: 1,
  isRecovering: false,
  leaderEpoch: 4,
  partitionEpoch: 7,
  ...more,
});

const rules = (
  more: Partial<PartitionRules> & { alive?: readonly number[] } = {},
): PartitionRules => ({
  metadataVersion: 33,
  elrIsEnabled: false,
  minInsyncReplicas: 2,
  isAcceptable: (node) => (more.alive ?? [1, 2, 3]).includes(node),
  defaultDirectory: (node) => uuid(node),
  ...more,
});

describe('an election', () => {
  const result = (
    kind: 'preferred' | 'online' | 'unclean',
    alive: readonly number[],
    more: Partial<PartitionRegistration> = {},
    elr: readonly number[] = [],
  ) => {
    const of = partition(more);
    return electLeader({
      kind,
      partition: of,
      targetReplicas: of.replicas,
      targetIsr: of.isr,
      targetElr: elr,
      isAcceptable: (node) => alive.includes(node),
      elrIsEnabled: true,
    });
  };

  test.each([
    ['keeps a leader that is alive', 'online', [1, 2, 3], { leader: 2 }, 2, false],
    ['otherwise elects the first replica in the ISR', 'online', [2, 3], {}, 2, false],
    ['never elects a replica outside the ISR', 'online', [3], { isr: [1, 2] }, -1, false],
    [
      'elects any active replica if unclean elections are allowed',
      'unclean',
      [3],
      { isr: [1, 2] },
      3,
      true,
    ],
    ['elects the preferred leader', 'preferred', [1, 2, 3], { leader: 2 }, 1, false],
    [
      'keeps the leader if the preferred one is not in the ISR',
      'preferred',
      [1, 2],
      { leader: 2, isr: [2] },
      2,
      false,
    ],
    [
      'elects the last known leader if the ISR and ELR are empty',
      'online',
      [2],
      { isr: [], leader: -1, lastKnownElr: [2] },
      2,
      true,
    ],
    [
      'does not choose between two last known leaders',
      'online',
      [2, 3],
      { isr: [], leader: -1, lastKnownElr: [2, 3] },
      -1,
      false,
    ],
    [
      'does not elect a last known leader that is no longer a replica',
      'online',
      [1, 2, 3],
      { replicas: [1, 3], isr: [], leader: -1, lastKnownElr: [2] },
      -1,
      false,
    ],
  ] as const)('%s', (_, kind, alive, more, leader, isUnclean) => {
    expect(result(kind, alive, more)).toEqual({ leader, isUnclean });
  });

  test('elects an eligible leader replica only if the ISR is empty', () => {
    expect(result('online', [3], { isr: [], leader: -1 }, [3])).toEqual({
      leader: 3,
      isUnclean: false,
    });
    expect(result('online', [3], { isr: [1], leader: -1 }, [3])).toEqual({
      leader: -1,
      isUnclean: false,
    });
  });
});

describe('the change of a partition', () => {
  test('is undefined if nothing changes', () => {
    expect(buildPartitionChange(partition(), {}, rules())).toBeUndefined();
  });

  test('raises the leader epoch for a smaller ISR only before metadata.version 12', () => {
    expect(buildPartitionChange(partition(), { isr: [1, 2] }, rules())).toEqual({ isr: [1, 2] });
    const old = rules({ metadataVersion: 11 });
    expect(buildPartitionChange(partition(), { isr: [1, 2] }, old)).toEqual({
      isr: [1, 2],
      leader: 1,
    });
  });

  test('keeps the last ISR instead of an empty one', () => {
    const lonely = partition({ isr: [1] });
    expect(buildPartitionChange(lonely, { isr: [] }, rules({ alive: [] }))).toEqual({ leader: -1 });
  });

  test('sets the ISR to an unclean leader and marks it as recovering', () => {
    const change = buildPartitionChange(
      partition({ isr: [1] }),
      { isr: [], election: 'unclean' },
      rules({ alive: [3] }),
    );
    expect(change).toEqual({ leader: 3, isr: [3], leaderRecoveryState: 1 });
  });

  test('makes replicas eligible that leave an ISR below min.insync.replicas', () => {
    const elr = rules({ elrIsEnabled: true, alive: [1] });
    expect(buildPartitionChange(partition({ isr: [1, 2] }), { isr: [1] }, elr)).toEqual({
      isr: [1],
      eligibleLeaderReplicas: [2],
    });
    const none = rules({ elrIsEnabled: true, alive: [] });
    expect(buildPartitionChange(partition({ isr: [1], elr: [2] }), { isr: [] }, none)).toEqual({
      isr: [],
      eligibleLeaderReplicas: [1, 2],
      leader: -1,
      lastKnownElr: [1],
    });
    const back = rules({ elrIsEnabled: true, alive: [2] });
    const gone = partition({ isr: [], elr: [1, 2], leader: -1, lastKnownElr: [1] });
    expect(buildPartitionChange(gone, {}, back)).toEqual({
      leader: 2,
      isr: [2],
      eligibleLeaderReplicas: [1],
      lastKnownElr: [],
    });
  });

  test('does not make a replica eligible that a reassignment removes', () => {
    const moving = partition({
      replicas: [2, 3, 1],
      isr: [1],
      elr: [3],
      leader: 1,
      removingReplicas: [1],
      addingReplicas: [2],
    });
    const moved = buildPartitionChange(moving, { isr: [1, 2] }, rules({ elrIsEnabled: true }));
    expect(moved).toMatchObject({ replicas: [2, 3], isr: [2], leader: 2 });
    expect(moved?.eligibleLeaderReplicas ?? moving.elr).toEqual([3]);
  });

  test.each([
    [
      'called off',
      { replicas: [1, 2, 3], addingReplicas: [1] },
      { replicas: [2, 3], addingReplicas: [] },
    ],
    ['already gone', { replicas: [2, 3] }, {}],
  ])('does not make a replica eligible whose directory is %s', (_why, place, target) => {
    const before = partition({ ...place, isr: [2, 3], elr: [1], leader: 2 });
    const change = buildPartitionChange(
      before,
      { ...target, isr: [2] },
      rules({ elrIsEnabled: true }),
    );
    expect(change?.eligibleLeaderReplicas).toEqual([3]);
  });

  test('makes a replica ineligible after an unclean shutdown', () => {
    const elr = rules({ elrIsEnabled: true, alive: [1] });
    const target = { isr: [1], mayHaveLostRecords: [2] };
    expect(buildPartitionChange(partition({ isr: [1, 2] }), target, elr)).toEqual({ isr: [1] });
  });
});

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
    const topicId = harness.image.topicByName('t')?.id ?? '';
    const { isr = [], leaderEpoch = 0, partitionEpoch = 0, leaderRecoveryState = 0 } = change;
    const response = harness.request(
      AlterPartition,
      {
        brokerId,
        brokerEpoch: harness.image.broker(brokerId)?.epoch ?? -1,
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
    expect(errorName(alter(setUp(), change, broker)?.errorCode ?? 0)).toBe(code);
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
});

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
      brokerEpoch: harness.image.broker(brokerId)?.epoch ?? -1,
      topics: [
        {
          topicId: harness.image.topicByName('t')?.id ?? '',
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
      brokerEpoch: harness.image.broker(2)?.epoch ?? -1,
      topics: [
        {
          topicId: harness.image.topicByName('t')?.id ?? '',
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
    harness.heartbeat(1, { wantShutDown: true });
    expect(harness.partition('t').leader).toBe(2);
    const settled = new ControllerHarness().withBrokers(1, 2);
    const reassigned = settled.createTopic('t', [1, 2]);
    settled.request(AlterPartitionReassignments, {
      topics: [{ name: 't', partitions: [{ partitionIndex: 0, replicas: [2, 1] }] }],
    });
    expect(settled.partition('t').leader).toBe(1);
    for (let beat = 0; beat < 61; beat += 1) {
      settled.advance(5000);
      settled.heartbeat(1);
      settled.heartbeat(2);
    }
    expect(reassigned).not.toBe('');
    expect(settled.partition('t').leader).toBe(2);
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
});

describe('AssignReplicasToDirs', () => {
  const assign = (harness: ControllerHarness, directory: string, index = 0, broker = 1) =>
    harness.request(AssignReplicasToDirs, {
      brokerId: broker,
      brokerEpoch: harness.image.broker(broker)?.epoch ?? -1,
      directories: [
        {
          id: directory,
          topics: [
            {
              topicId: harness.image.topicByName('t')?.id ?? '',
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
    const previousBrokerEpoch = harness.image.broker(1)?.epoch ?? -1;
    harness.heartbeat(1, { wantFence: true, wantShutDown: true });
    harness.register(1, { features, logDirs: now, incarnationId: uuid(77), previousBrokerEpoch });
    // The broker can be elected before it has reported the new directory.
    expect(harness.partition('t').elr).toEqual(elr);
    expect(assign(harness, uuid(3001))).toBe(0);
    expect(harness.partition('t')).toMatchObject({ isr: [2], elr, leader: 2 });
  });
});
