import { ZERO_UUID } from '../../src/base/ids';
import type { ClassicGroup } from '../../src/group/classic/group';
import { groupTombstone } from '../../src/group/classic/record';
import type { CommittedOffset } from '../../src/group/committed-offsets';
import { offsetRecord, offsetTombstone } from '../../src/group/offset-record';
import type { GroupRecord } from '../../src/group/records';
import type { ShareGroup } from '../../src/group/share/group';
import { topicsRecord } from '../../src/group/share/record';
import { GroupState } from '../../src/group/state';

const offset = (value: number, topicId = ZERO_UUID): Omit<CommittedOffset, 'recordOffset'> => ({
  offset: BigInt(value),
  leaderEpoch: -1,
  metadata: '',
  commitTimestampMs: 1,
  expireTimestampMs: -1n,
  topicId,
});

function stateOf(...records: readonly (GroupRecord | 'commit' | 'abort')[]): GroupState {
  const state = new GroupState();
  replay(state, records, undefined);
  return state;
}

/** `commit` and `abort` stand for the producer's marker. */
function replay(
  state: GroupState,
  records: readonly (GroupRecord | 'commit' | 'abort')[],
  producerId: number | undefined,
): void {
  for (const record of records) {
    const at = state.lastOffset + 1;
    if (record === 'commit' || record === 'abort')
      state.replayMarker(producerId ?? -1, 0, record, at);
    else state.replay(record, { offset: at, ...(producerId === undefined ? {} : { producerId }) });
  }
}

const committed = (state: GroupState, partition = 0) =>
  state.offsets.get('g', 't', partition)?.offset;

describe('offsets in a transaction', () => {
  test('are stored once it is committed', () => {
    const state = stateOf(offsetRecord('g', 't', 0, offset(1)));
    replay(state, [offsetRecord('g', 't', 0, offset(2)), offsetRecord('g', 't', 1, offset(3))], 7);
    expect(committed(state)).toBe(1n);
    expect(state.offsets.isPending('g', 't', 0)).toBe(true);
    expect(state.offsets.hasPending('g')).toBe(true);
    replay(state, ['commit'], 7);
    expect([committed(state), committed(state, 1)]).toEqual([2n, 3n]);
    expect(state.offsets.hasPending('g')).toBe(false);
    expect(state.lastOffsetOf('g')).toBe(3);
  });

  test('are discarded if it is aborted', () => {
    const state = stateOf(offsetRecord('g', 't', 0, offset(1)));
    replay(state, [offsetRecord('g', 't', 0, offset(2)), 'abort'], 7);
    expect(committed(state)).toBe(1n);
    expect(state.offsets.hasPending('g')).toBe(false);
  });

  describe.each([
    ['higher', 9],
    ['lower', 2],
  ])('if a later record has a %s offset', (_, later) => {
    test.each([
      ['replace an earlier commit', undefined, 7, [7]],
      ['do not replace a later commit', 7, undefined, [7]],
      ['replace their own earlier offset', 7, 7, [7]],
      ['follow the order of the records if the markers do', 7, 8, [7, 8]],
      ['follow the order of the records if the markers do not', 7, 8, [8, 7]],
    ])('%s', (_rule, firstProducer, secondProducer, markers) => {
      const state = stateOf();
      replay(state, [offsetRecord('g', 't', 0, offset(5))], firstProducer);
      replay(state, [offsetRecord('g', 't', 0, offset(later))], secondProducer);
      for (const producerId of markers) replay(state, ['commit'], producerId);
      expect(committed(state)).toBe(BigInt(later));
      expect(state.lastOffset).toBe(1 + markers.length);
    });
  });

  test('are not affected by the tombstone of another topic', () => {
    const state = stateOf(offsetRecord('g', 't', 0, offset(1)));
    replay(state, [offsetRecord('g', 't', 0, offset(2))], 7);
    replay(state, [offsetTombstone('g', 'u', 0)], undefined);
    expect([committed(state), state.offsets.isPending('g', 't', 0)]).toEqual([1n, true]);
  });

  test('let their group be found once, and only by its topics', () => {
    const state = stateOf(
      offsetRecord('g', 't', 0, offset(1)),
      offsetRecord('h', 'u', 0, offset(1)),
    );
    replay(state, [offsetRecord('g', 't', 0, offset(2)), offsetRecord('i', 'u', 0, offset(2))], 7);
    expect([...state.offsets.groupsWithOffsetsOf((topic) => topic === 't')]).toEqual(['g']);
  });

  test('are removed by a tombstone, even if the transaction is committed later', () => {
    const state = stateOf();
    replay(state, [offsetRecord('g', 't', 0, offset(2))], 7);
    replay(state, [offsetTombstone('g', 't', 0)], undefined);
    expect(state.offsets.hasPending('g')).toBe(false);
    replay(state, ['commit'], 7);
    expect(committed(state)).toBeUndefined();
  });

  test('create their group', () => {
    const state = stateOf();
    replay(state, [offsetRecord('g', 't', 0, offset(2))], 7);
    expect(state.group('g')?.state).toBe('Empty');
    expect([...state.offsets.groupsWithOffsetsOf((topic) => topic === 't')]).toEqual(['g']);
  });
});

describe('the state that a coordinator reads from its log', () => {
  test('includes groups and offsets of the earliest releases', () => {
    const state = stateOf(
      {
        type: 'LegacyOffsetCommit',
        key: { group: 'g', topic: 't', partition: 0 },
        value: { offset: 5n, metadata: 'm', commitTimestamp: 1 },
      },
      {
        type: 'GroupMetadata',
        key: { group: 'g' },
        value: {
          protocolType: 'consumer',
          generation: 3,
          protocol: 'range',
          leader: 'A-1',
          currentStateTimestamp: -1,
          members: [
            {
              memberId: 'A-1',
              groupInstanceId: null,
              clientId: 'A',
              clientHost: '/127.0.0.1',
              rebalanceTimeout: -1,
              sessionTimeout: 10_000,
              subscription: Buffer.alloc(0),
              assignment: Buffer.alloc(0),
            },
          ],
        },
      },
    );
    expect(state.offsets.get('g', 't', 0)).toEqual({
      ...offset(5),
      metadata: 'm',
      recordOffset: 0,
    });
    const group = state.group('g') as ClassicGroup;
    expect(group.members.get('A-1')?.rebalanceTimeoutMs).toBe(10_000);
    expect(group.stateSinceMs).toBe(-1);
    expect(group.subscribedTopics).toBeUndefined();
  });

  test('has no offset after a tombstone of the earliest releases', () => {
    const key = { group: 'g', topic: 't', partition: 0 };
    const tombstone = { type: 'LegacyOffsetCommit', key, value: null } as const;
    expect(committed(stateOf(offsetRecord('g', 't', 0, offset(1)), tombstone))).toBeUndefined();
  });

  test('keeps a group if compaction has left a tombstone of another group type', () => {
    const key = { groupId: 'g' };
    const state = stateOf(
      { type: 'ConsumerGroupMetadata', key, value: { epoch: 7, metadataHash: 0n } },
      { type: 'StreamsGroupMetadata', key, value: null },
    );
    expect(state.group('g')).toMatchObject({ type: 'consumer', epoch: 7 });
  });

  test('includes the last offset of each group, and of the last removal', () => {
    const state = stateOf(
      offsetRecord('g', 't', 0, offset(1)),
      offsetRecord('h', 't', 0, offset(1)),
      offsetTombstone('g', 't', 0),
      groupTombstone('g'),
    );
    expect(state.lastOffsetOf('h')).toBe(1);
    expect(state.lastOffsetOf('g')).toBe(3);
    expect(state.metadataOffsetOf('g')).toBe(3);
    expect(state.metadataOffsetOf('h')).toBe(-1);
    expect([...state.groupIds()]).toEqual(['h']);
  });

  test('finds the same share group in a compacted log, whatever the order of its keys', () => {
    const groupId = 'queue';
    const key = { groupId, memberId: 'A' };
    const topic = { topicId: 'id', topicName: 't' };
    const client = { rackId: null, clientId: 'c', clientHost: '/h', subscribedTopicNames: ['t'] };
    // After AlterShareGroupOffsets, Kafka has a partition in both lists.
    const topics = {
      initializedTopics: [{ ...topic, partitions: [0] }],
      initializingTopics: [{ ...topic, partitions: [0, 1] }],
      deletingTopics: [{ topicId: 'other', topicName: 'u' }],
    };
    const records: GroupRecord[] = [
      { type: 'ShareGroupMemberMetadata', key: { groupId, memberId: 'gone' }, value: null },
      { type: 'ShareGroupMemberMetadata', key, value: client },
      { type: 'ShareGroupStatePartitionMetadata', key: { groupId }, value: topics },
      { type: 'ShareGroupMetadata', key: { groupId }, value: { epoch: 7, metadataHash: 0n } },
    ];
    for (const ordered of [records, [...records].reverse()]) {
      const group = stateOf(...ordered).epochGroup(groupId) as ShareGroup;
      expect([group.type, group.epoch, group.members.keys()]).toEqual(['share', 7, ['A']]);
      expect(topicsRecord(groupId, group.topics).value).toEqual(topics);
    }
  });

  test('has no state timestamp for a group that only stores offsets', () => {
    const state = stateOf(offsetRecord('g', 't', 0, offset(1)));
    expect(state.group('g')).toMatchObject({ protocolType: null, stateSinceMs: -1 });
  });
});
