import { errorName } from '../../../src/protocol/errors';
import { FailingWrite } from '../../../src/testing/delivery/failing-write';

const RETRIABLE = 'NOT_ENOUGH_REPLICAS';
const times = <T>(count: number, item: T): T[] => Array(count).fill(item);
const DOUBLING = [0, 300, 600, 1200, 2400, 4800];

/** The errors of attempts that follow each other after these pauses. */
function errorsFor(isKafkaJs: boolean, pauses: readonly number[]): string[] {
  const write = new FailingWrite(0, isKafkaJs);
  let nowMs = 0;
  return pauses.map((pauseMs) => {
    nowMs += pauseMs;
    return errorName(write.nextError(nowMs));
  });
}

test.each([
  ['a client that never gives up', false, times(8, 1000), 6, ['INVALID_RECORD', 'NONE']],
  ['a client with two requests in flight', false, [...times(6, 1000), 0], 6, ['INVALID_RECORD']],
  ['KafkaJS and its next send', true, [...DOUBLING, 1], 6, ['NONE']],
  ['KafkaJS with two retries and its next send', true, [0, 300, 600, 1], 3, ['NONE']],
  ['KafkaJS with two sends at once', true, DOUBLING.slice(0, 4).flatMap((ms) => [ms, 1]), 8, []],
  ['KafkaJS with more retries', true, [...DOUBLING, 9600], 6, ['INVALID_RECORD']],
  ['KafkaJS under Jest and its next send', true, [...times(16, 1000), 1], 16, ['NONE']],
  ['KafkaJS that never gives up', true, times(17, 1000), 16, ['INVALID_RECORD']],
])('injects the right errors for %s', (_, isKafkaJs, pauses, retriable, rest) => {
  expect(errorsFor(isKafkaJs, pauses)).toEqual([...times(retriable, RETRIABLE), ...rest]);
});
