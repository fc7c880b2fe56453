import { electLeader } from '../../../src/controller/partitions/leader-election';
import {
  buildPartitionChange,
  type PartitionRules,
  type PartitionTarget,
} from '../../../src/controller/partitions/partition-change';
import {
  completeReassignment,
  revertReassignment,
  startReassignment,
} from '../../../src/controller/partitions/reassignment';
import type { PartitionRegistration } from '../../../src/metadata/image/topics';
import { uuid } from '../../metadata/record-builders';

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

  test('does not elect the last known leader while another replica has all records', () => {
    const leaderless = { isr: [], leader: -1, lastKnownElr: [2] };
    expect(result('online', [2], leaderless, [3]).leader).toBe(-1);
    expect(result('online', [2], { ...leaderless, isr: [3] }).leader).toBe(-1);
  });

  test('is unclean only as the last resort, and then prefers the last known leader', () => {
    const leaderless = { isr: [], leader: -1, lastKnownElr: [2] };
    expect(result('unclean', [1, 3], { isr: [3] })).toEqual({ leader: 3, isUnclean: false });
    expect(result('unclean', [1, 2, 3], leaderless, [3])).toEqual({ leader: 3, isUnclean: false });
    expect(result('unclean', [1, 2, 3], leaderless)).toEqual({ leader: 2, isUnclean: true });
    expect(result('preferred', [1, 3], leaderless)).toEqual({ leader: -1, isUnclean: false });
  });

  test('follows the order of the replicas, not that of the ISR', () => {
    expect(result('online', [2, 3], { isr: [3, 2] }).leader).toBe(2);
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

  type Case = [string, Partial<PartitionRegistration>, PartitionTarget, object | undefined];

  test.each<Case>([
    [
      'raises the leader epoch if a replica is removed',
      { isr: [1, 2] },
      { replicas: [1, 2] },
      { leader: 1, replicas: [1, 2], directories: [uuid(1), uuid(2)] },
    ],
    [
      'keeps the log directory of each replica, and gives a new replica the default',
      { directories: [uuid(7), uuid(8), uuid(9)] },
      { replicas: [3, 4, 2, 1] },
      { replicas: [3, 4, 2, 1], directories: [uuid(9), uuid(4), uuid(8), uuid(7)] },
    ],
    ['never leaves it without replicas', {}, { replicas: [] }, { leader: 1 }],
    [
      'ends a recovery',
      { isRecovering: true },
      { isRecovering: false },
      { leaderRecoveryState: 0 },
    ],
    ['starts a recovery', {}, { isRecovering: true }, { leaderRecoveryState: 1 }],
    ['continues a recovery', { isRecovering: true }, {}, undefined],
    [
      'does not start a recovery twice',
      { isr: [], isRecovering: true, leader: -1 },
      { election: 'unclean' },
      { leader: 1, isr: [1] },
    ],
    [
      'drops eligible replicas once they are disabled',
      { elr: [3] },
      {},
      { eligibleLeaderReplicas: [] },
    ],
    [
      'ignores the last known leader if eligible replicas are disabled',
      { isr: [], leader: -1, lastKnownElr: [2] },
      {},
      undefined,
    ],
  ])('%s', (_, before, target, change) => {
    expect(buildPartitionChange(partition(before), target, rules())).toEqual(change);
  });

  test.each<Case>([
    ['keeps the leader epoch for a larger ISR', { isr: [1] }, { isr: [1, 2] }, { isr: [1, 2] }],
    ['replaces a leader that leaves the ISR', {}, { isr: [2] }, { isr: [2], leader: 2 }],
    ['has no log directories', {}, { replicas: [3, 2, 1] }, { replicas: [3, 2, 1] }],
  ])('with metadata.version 11 %s', (_, before, target, change) => {
    const old = rules({ metadataVersion: 11 });
    expect(buildPartitionChange(partition(before), target, old)).toEqual(change);
  });

  test.each<Case>([
    [
      'drops them when the ISR reaches min.insync.replicas',
      { leader: 3, isr: [3], elr: [1, 2] },
      { isr: [3, 2] },
      { isr: [3, 2], eligibleLeaderReplicas: [] },
    ],
    [
      'drops them in an unclean election',
      { isr: [1], elr: [2] },
      { isr: [], election: 'unclean' },
      { leader: 3, isr: [3], eligibleLeaderReplicas: [], leaderRecoveryState: 1 },
    ],
    [
      'writes only the leader and the ISR in a failover',
      {},
      { isr: [2, 3] },
      { leader: 3, isr: [2, 3] },
    ],
    [
      'keeps the last known leader while there is no leader',
      { leader: -1, isr: [], elr: [1, 2], lastKnownElr: [1] },
      { mayHaveLostRecords: [2] },
      { eligibleLeaderReplicas: [1] },
    ],
    [
      'does not replace the last known leader',
      { isr: [1], lastKnownElr: [2] },
      { isr: [] },
      { leader: -1, isr: [], eligibleLeaderReplicas: [1] },
    ],
    [
      'has no last known leader if there was no leader',
      { leader: -1, isr: [1] },
      { replicas: [1] },
      { leader: -1, replicas: [1], directories: [uuid(1)] },
    ],
  ])('with eligible leader replicas %s', (_, before, target, change) => {
    const onlyThird = rules({ elrIsEnabled: true, alive: [3] });
    expect(buildPartitionChange(partition(before), target, onlyThird)).toEqual(change);
  });
});

describe('a reassignment', () => {
  test('lists the target first, and still adds the replicas that a previous one was adding', () => {
    const moving = { replicas: [3, 2, 1, 5], addingReplicas: [5] };
    expect(startReassignment(moving, [5, 2, 4])).toEqual({
      replicas: [5, 2, 4, 1, 3],
      adding: [4, 5],
      removing: [1, 3],
    });
  });

  test.each([
    [[], [], [1, 2, 3], undefined],
    [[3], [], [1, 2], undefined],
    [[2, 3], [], [1, 2], undefined],
    [[3], [], [1, 3], { replicas: [1, 2, 3], isr: [1, 3] }],
    [[3], [1], [1, 3], { replicas: [2, 3], isr: [3] }],
    [[], [1], [1], undefined],
    [[], [1], [1, 2], undefined],
    [[], [1], [1, 2, 3], { replicas: [2, 3], isr: [2, 3] }],
    [[], [1, 2, 3], [1, 2, 3], undefined],
  ])(
    'that adds %j and removes %j, with the ISR %j, completes as %j',
    (adding, removing, isr, result) => {
      expect(completeReassignment({ replicas: [1, 2, 3], adding, removing }, isr)).toEqual(result);
    },
  );

  test.each([
    [[1], [1, 3], { replicas: [2, 3], isr: [3], isUnclean: false }],
    [[1], [1], { replicas: [2, 3], isr: [2], isUnclean: true }],
    [[1, 2, 3], [1], undefined],
  ])('that adds %j, with the ISR %j, is reverted to %j', (addingReplicas, isr, result) => {
    expect(revertReassignment(partition({ addingReplicas, isr }))).toEqual(result);
  });
});
