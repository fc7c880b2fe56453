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
