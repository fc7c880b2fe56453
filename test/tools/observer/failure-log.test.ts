import { monotonicMs } from '../../../src/base/times';
import { Errors } from '../../../src/protocol/errors';
import { ANONYMOUS } from '../../../src/security/principal';
import type { Session } from '../../../src/server/session';
import { FailureLog } from '../../../src/tools/observer/failure-log';

const createSession = (connectionId: number) =>
  ({
    connectionId,
    clientId: 'app',
    clientHost: '127.0.0.1',
    principal: ANONYMOUS,
    listenerType: 'broker',
    local: {},
  }) as Session;

test('many errors on one connection do not close a failure that has moved to another', () => {
  const first = createSession(1);
  const second = createSession(2);
  const log = new FailureLog(
    jest.fn(),
    new Map([
      [first, 0],
      [second, 0],
    ]),
  );
  const failure = { api: 'Produce', code: Errors.UNKNOWN_TOPIC_OR_PARTITION, topic: 'orders' };
  log.add(first, failure, monotonicMs(0));
  log.add(second, failure, monotonicMs(0));
  for (let index = 1; index <= 21; index++)
    log.add(first, { ...failure, topic: `t${index}` }, monotonicMs(index));

  const closed = log.errors.list().filter(({ isOpen }) => !isOpen);
  expect(closed.map(({ topic }) => topic)).toEqual(['t1']);
});
