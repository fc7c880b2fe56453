/** The checks of `npm run chaos` find every difference between a log and what clients saw. */
import { Ledger } from '../../compat-tests/broker/chaos/records/ledger';
import {
  checkCommits,
  checkRecords,
  checkReplicasMatch,
  type StoredBatch,
} from '../../compat-tests/broker/chaos/records/logs';
import { ZERO_UUID } from '../../src/base/ids';
import { GROUP_RECORDS } from '../../src/group/records';
import { buildBatch, type RecordIn } from '../../src/protocol/records/builder';
import { recordCodec } from '../../src/state-machine/record-codec';

const PARTITION = 'orders-0';

function stored(baseOffset: number, records: readonly RecordIn[], leaderEpoch = 1): StoredBatch {
  const bytes = buildBatch(records, { baseOffset, leaderEpoch });
  return { baseOffset, nextOffset: baseOffset + records.length, leaderEpoch, bytes };
}

const records = (...ids: number[]): RecordIn[] =>
  ids.map((id) => ({ timestamp: 0, value: Buffer.from(`${id} `.padEnd(20)) }));

/** Records 0, 1 and 2 of one producer were acknowledged at these offsets. Record 3 failed. */
function createLedger(addViolation: (message: string) => void): Ledger {
  const ledger = new Ledger(addViolation);
  for (let id = 0; id < 4; id++) ledger.add(0, PARTITION);
  for (let id = 0; id < 3; id++) ledger.acknowledge(id, id);
  ledger.markUnknown(3);
  return ledger;
}

const violationsIn = (log: readonly StoredBatch[]): string[] => {
  const found: string[] = [];
  const addViolation = (message: string): number => found.push(message);
  checkRecords(PARTITION, log, createLedger(addViolation), addViolation);
  return found;
};

test.each([
  ['matches the acknowledgements', [stored(0, records(0, 1)), stored(2, records(2))]],
  ['also has a record with unknown outcome', [stored(0, records(0, 1, 2, 3))]],
])('a log is accepted if it %s', (_how, log) => {
  expect(violationsIn(log)).toEqual([]);
});

test.each([
  ['lacks the last record', records(0, 1), 'orders-0@2: 2 is lost'],
  ['has a record twice', records(0, 1, 2, 1), 'orders-0@3: 1 is duplicated'],
  [
    'has a record with unknown outcome twice',
    records(0, 1, 2, 3, 3),
    'orders-0@4: 3 is duplicated',
  ],
  ['reorders records', records(1, 0, 2), 'orders-0@1: 0 is out of order'],
  ['has a record at another offset', records(3, 0, 1, 2), 'orders-0@1: 0 was acknowledged at 0'],
  [
    'has a record that was never sent',
    records(0, 1, 2, 9),
    'orders-0@3: 9 was not sent to this partition',
  ],
])('a log is reported if it %s', (_how, log, message) => {
  expect(violationsIn([stored(0, log)])).toContain(message);
});

test.each([
  ['other records', [stored(0, records(0, 2))], 'orders-0@0 differs between replicas'],
  ['another leader epoch', [stored(0, records(0, 1), 2)], 'orders-0@0 differs between replicas'],
  ['fewer records', [], 'orders-0 ends at 2 and at 0'],
])('a node is reported if it has %s', (_what, other, message) => {
  const found: string[] = [];
  checkReplicasMatch(PARTITION, [[stored(0, records(0, 1))], other], (violation) =>
    found.push(violation),
  );
  expect(found).toContain(message);
});

test('committed offsets that go backwards or get lost are reported', () => {
  const codec = recordCodec(GROUP_RECORDS);
  const commits = [5, 7, 6].map((offset): RecordIn => {
    const encoded = codec.encode({
      type: 'OffsetCommit',
      key: { group: 'billing', topic: 'orders', partition: 0 },
      value: {
        offset: BigInt(offset),
        leaderEpoch: -1,
        metadata: '',
        commitTimestamp: 0,
        expireTimestamp: -1n,
        topicId: ZERO_UUID,
      },
    });
    return { timestamp: 0, key: encoded.key, value: encoded.value };
  });
  const found: string[] = [];
  const addViolation = (message: string): number => found.push(message);
  const ledger = new Ledger(addViolation);
  ledger.addGroup('billing').commit(PARTITION, 7);
  checkCommits([[stored(0, commits)]], ledger.groups, addViolation);
  expect(found).toEqual([
    'billing orders-0 decreased from 7 to 6, at 2',
    'billing orders-0 is 6, but 7 was acknowledged',
  ]);
});

test('a group is reported if it sees two records at one offset or misses a record', () => {
  const found: string[] = [];
  const ledger = createLedger((message) => found.push(message));
  const group = ledger.addGroup('billing');
  group.consume(PARTITION, 0, 0);
  group.consume(PARTITION, 0, 0);
  group.consume(PARTITION, 1, 2);
  expect([...group.missing(ledger)].map(({ id }) => id)).toEqual([1, 2]);
  group.consume(PARTITION, 1, 1);
  expect(found).toEqual(['billing consumed 2, later 1 at orders-0@1']);
});
