import { errorName } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { CLIENT_TRAITS } from '../../../src/testing/delivery/check/clients';
import {
  type Attempt,
  FailingWrite,
  readAttempt,
} from '../../../src/testing/delivery/check/failing-write';

const RETRIABLE = 'NOT_ENOUGH_REPLICAS';
const times = <T>(count: number, item: T): T[] => Array(count).fill(item);
const FIRST: Attempt = { partition: 0, isIdempotent: false, contents: ['a'] };

/** The errors of attempts that follow each other after these pauses. */
function errorsFor(write: FailingWrite, pauses: readonly number[]): string[] {
  let nowMs = 0;
  return pauses.map((pauseMs) => {
    nowMs += pauseMs;
    return errorName(write.onAttempt(FIRST, nowMs));
  });
}

test.each([
  ['a client that never gives up', CLIENT_TRAITS.other, times(8, 1000), 6],
  [
    'KafkaJS with a long backoff',
    CLIENT_TRAITS.kafkajs,
    [0, 300, 600, 1200, 2400, 4800, 9600, 1],
    6,
  ],
  ['KafkaJS with a short backoff', CLIENT_TRAITS.kafkajs, times(18, 1000), 16],
])('%s gets retriable errors, and then a fatal one', (_, traits, pauses, retriable) => {
  const expected = [...times(retriable, RETRIABLE), 'INVALID_RECORD', 'NONE'];
  expect(errorsFor(new FailingWrite(traits, 'one write'), pauses)).toEqual(expected);
});

test('an outage does not end by itself, or when the service rejoins its group', () => {
  const outage = new FailingWrite(CLIENT_TRAITS.other, 'all writes');
  outage.acceptRetries();
  expect(errorsFor(outage, times(50, 1000))).toEqual(times(50, 'INVALID_RECORD'));
});

test.each([
  ['another record overtakes the failing one', false, { contents: ['b'] }, 'NONE'],
  ['a retry fails in another batch', false, { partition: 1, contents: ['b', 'a'] }, RETRIABLE],
  ['an idempotent write does not overtake', true, { contents: ['b'] }, RETRIABLE],
  ['an idempotent write to another partition succeeds', true, { partition: 1 }, 'NONE'],
])('%s', (_, isIdempotent, second, expected) => {
  const write = new FailingWrite(CLIENT_TRAITS.other, 'one write');
  write.onAttempt({ ...FIRST, isIdempotent }, 0);
  expect(errorName(write.onAttempt({ ...FIRST, isIdempotent, ...second }, 1))).toBe(expected);
});

test('a retry is recognized despite a new timestamp and compression', () => {
  const value = Buffer.from('order');
  const first = readAttempt(0, buildBatch([{ key: null, value, timestamp: 1 }]));
  const retry = buildBatch([{ key: null, value, timestamp: 2 }], { compression: 'gzip' });
  expect(first.contents).toHaveLength(1);
  expect(readAttempt(0, retry)).toEqual(first);
});

test('no damaged batch makes readAttempt throw', () => {
  const batch = buildBatch([
    { key: Buffer.from('key'), value: Buffer.from('value'), timestamp: 1 },
  ]);
  for (let position = 0; position < batch.length; position++) {
    expect(readAttempt(0, batch.subarray(0, position)).contents).toEqual([]);
    expect(() =>
      readAttempt(0, Buffer.from(batch).fill(0xff, position, position + 1)),
    ).not.toThrow();
  }
});
