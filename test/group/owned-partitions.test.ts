import fc from 'fast-check';
import { FIRST_ASSIGNMENT } from '../../src/group/consumer/member';
import {
  epochOf,
  type OwnedPartitions,
  select,
  union,
  withEpoch,
  without,
} from '../../src/group/consumer/owned-partitions';
import { assignmentFromRecord, assignmentRecord } from '../../src/group/consumer/record';
import { keysOf, listOf } from '../../src/group/epochs/partitions';
import { GROUP_RECORDS } from '../../src/group/records';
import { writeBatch } from '../../src/protocol/records/builder';
import { readRecords } from '../../src/protocol/records/record';
import { recordCodec } from '../../src/state-machine/record-codec';
import { uuid } from '../metadata/record-builders';

const lists = fc
  .uniqueArray(fc.tuple(fc.nat(3), fc.nat(3)).map(([topic, at]) => `t${topic}:${at}`))
  .map(listOf);

const plain = (owned: OwnedPartitions): string[] =>
  owned
    .flatMap(({ topicId, partitions }) =>
      partitions.map((one) => `${topicId}:${one}@${epochOf(owned, topicId, one)}`),
    )
    .sort();

test('lists of partitions behave like sets, and stay the same object if nothing changes', () => {
  fc.assert(
    fc.property(lists, lists, (one, other) => {
      const [first, second] = [withEpoch(one, 1), withEpoch(other, 2)];
      const added = keysOf(other).filter((key) => !keysOf(one).includes(key));
      const both = union(first, without(second, first));
      const expected = [...keysOf(one).map((key) => `${key}@1`), ...added.map((key) => `${key}@2`)];
      expect(plain(both)).toEqual(expected.sort());
      expect(both === first).toBe(added.length === 0);
      // These two lists share entries.
      expect(keysOf(without(both, first)).sort()).toEqual(added.sort());
      expect(without(first, both)).toEqual([]);
      const even = select(both, (_, partition) => partition % 2 === 0);
      expect(plain(even)).toEqual(expected.filter((key) => /[02]@/.test(key)));
      expect(even === both).toBe(plain(even).length === expected.length);
    }),
  );
});

test.each([1, 10_000])('a list of %d partitions is the same in each record that has it', (size) => {
  const codec = recordCodec(GROUP_RECORDS);
  const partitions = Array.from({ length: size }, (_, at) => at);
  const assigned = withEpoch(
    [0, 1].map((id) => ({ topicId: uuid(id), partitions })),
    3,
  );
  const assignments = [3, 4].map((memberEpoch) => ({ ...FIRST_ASSIGNMENT, memberEpoch, assigned }));
  const records = assignments.map((one) => assignmentRecord('g', 'm', one));
  const read = [...readRecords(writeBatch(records, codec, 0, {}), 0)];
  expect(read.map(({ key, value }) => codec.decode(key, value))).toEqual(
    records.map((record) => ({ kind: 'record', record: { ...record, version: 0 } })),
  );
});

test('partitions in the record of an older release get the epoch of the member', () => {
  const assignedPartitions = [
    { topicId: 't', partitions: [4, 2], assignmentEpochs: null },
    { topicId: 'u', partitions: [], assignmentEpochs: null },
  ];
  const epochs = { memberEpoch: 7, previousMemberEpoch: 6, state: 0 };
  const value = { ...epochs, assignedPartitions, partitionsPendingRevocation: [] };
  expect(assignmentFromRecord(value, FIRST_ASSIGNMENT).assigned).toEqual([
    { topicId: 't', partitions: [4, 2], assignmentEpochs: [7, 7] },
  ]);
});

test.each([
  ['no epochs', { assignmentEpochs: null }, [0]],
  ['too few epochs', { assignmentEpochs: [] }, [0]],
  ['fields of a newer release', { unknownTags: [] }, [5]],
  ['no partitions', { partitions: [], assignmentEpochs: [] }, undefined],
])(
  'a topic with %s is normalized in the record of an absent member',
  (_, change, assignmentEpochs) => {
    const complete = { topicId: 't', partitions: [1], assignmentEpochs: [5] };
    const other = { ...complete, topicId: 'u' };
    const value = {
      memberEpoch: -2,
      previousMemberEpoch: 6,
      state: 0,
      assignedPartitions: [complete, { ...other, ...change }],
      partitionsPendingRevocation: [],
    };
    const expected = assignmentEpochs ? [complete, { ...other, assignmentEpochs }] : [complete];
    expect(assignmentFromRecord(value, FIRST_ASSIGNMENT).assigned).toEqual(expected);
  },
);

test('the difference of two lists is right whichever entries they share', () => {
  // Even different topics have the same array.
  const partitions = [0];
  const entries = withEpoch(
    [...'abcd'].map((topicId) => ({ topicId, partitions })),
    1,
  );
  const subset = (bits: number) => entries.filter((_, at) => bits & (1 << at));
  const allBits = Array.from({ length: 16 }, (_, bits) => bits);
  for (const owned of allBits) {
    const differences = allBits.map((other) =>
      keysOf(without(subset(owned), subset(other))).join(),
    );
    expect(differences).toEqual(allBits.map((other) => keysOf(subset(owned & ~other)).join()));
  }
});

test('partitions stay sorted and keep their epochs, and topics without any are dropped', () => {
  const ofT = (...partitions: number[]) => [{ topicId: 't', partitions }];
  expect(listOf(['t:10', 't:9'])).toEqual(ofT(9, 10));
  const owned = union(withEpoch(ofT(0, 2), 5), withEpoch(ofT(1), 6));
  expect(without(owned, ofT(0, 3, 4))).toEqual([
    { topicId: 't', partitions: [1, 2], assignmentEpochs: [6, 5] },
  ]);
  expect(without(owned, ofT(2, 1, 0))).toEqual([]);
  expect(withEpoch(ofT(), 1)).toEqual([]);
});
