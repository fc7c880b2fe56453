import { Errors } from '../../../src/protocol/errors';
import {
  type FetchPartition,
  FetchSessionHandler,
} from '../../../src/replication/fetching/fetch-session-handler';

const item = (partition: number, fetchOffset = 0): FetchPartition => ({
  topicId: 'AAAAAAAAAAAAAAAAAAAABQ',
  partition,
  position: { leaderEpoch: 1, fetchOffset, lastFetchedEpoch: 1, startOffset: 0, highWatermark: 0 },
  highWatermark: undefined,
});

/** The next request, if exactly these partitions are followed. */
function request(session: FetchSessionHandler, ...items: readonly FetchPartition[]) {
  for (const key of ['0', '1', '2']) {
    const item = items.find(({ partition }) => String(partition) === key);
    if (item === undefined) session.forget(key);
    else session.set(key, item);
  }
  return session.nextRequest();
}

const numbers = (items: readonly FetchPartition[]): number[] =>
  items.map(({ partition }) => partition);

/** An open session with these partitions. */
function opened(...items: readonly FetchPartition[]): FetchSessionHandler {
  const session = new FetchSessionHandler();
  request(session, ...items);
  expect(session.handleResponse(Errors.NONE, 77)).toBe(true);
  return session;
}

test('the first request opens a session, the next ones contain only changes', () => {
  const session = new FetchSessionHandler();
  const first = request(session, item(0), item(1));
  expect(first).toMatchObject({ sessionId: 0, sessionEpoch: 0, forgotten: [] });
  expect(numbers(first.changed)).toEqual([0, 1]);
  session.handleResponse(Errors.NONE, 77);
  const second = request(session, item(0, 5), item(1), item(2));
  expect(second).toMatchObject({ sessionId: 77, sessionEpoch: 1, forgotten: [] });
  expect(numbers(second.changed)).toEqual([0, 2]);
  session.handleResponse(Errors.NONE, 77);
  const third = request(session, item(0, 5));
  expect(third).toMatchObject({ sessionEpoch: 2, changed: [] });
  expect(numbers(third.forgotten)).toEqual([1, 2]);
});

test('after the leader evicted the session, a full request opens a new one', () => {
  const session = opened(item(0), item(1));
  request(session, item(0), item(1));
  expect(session.handleResponse(Errors.FETCH_SESSION_ID_NOT_FOUND, 0)).toBe(false);
  const next = request(session, item(0), item(1));
  expect(next).toMatchObject({ sessionId: 0, sessionEpoch: 0 });
  expect(numbers(next.changed)).toEqual([0, 1]);
});

test('after a wrong epoch, the next request closes the session and opens a new one', () => {
  const session = opened(item(0));
  request(session, item(0));
  expect(session.handleResponse(Errors.INVALID_FETCH_SESSION_EPOCH, 0)).toBe(false);
  expect(request(session, item(0))).toMatchObject({ sessionId: 77, sessionEpoch: 0 });
  expect(session.handleResponse(Errors.NONE, 78)).toBe(true);
  expect(request(session, item(0))).toMatchObject({ sessionId: 78, sessionEpoch: 1 });
});

test('after a request without a response, the next request opens a new session', () => {
  const session = opened(item(0));
  request(session, item(0, 3));
  session.handleError();
  const next = request(session, item(0, 3));
  expect(next).toMatchObject({ sessionId: 77, sessionEpoch: 0 });
  expect(numbers(next.changed)).toEqual([0]);
});

test('if the leader opens no session, each request is a full one', () => {
  const session = new FetchSessionHandler();
  for (let round = 0; round < 3; round++) {
    const step = request(session, item(0), item(1));
    expect(step).toMatchObject({ sessionId: 0, sessionEpoch: 0 });
    expect(numbers(step.changed)).toEqual([0, 1]);
    expect(session.handleResponse(Errors.NONE, 0)).toBe(true);
  }
});

test.each(['fetchOffset', 'leaderEpoch', 'lastFetchedEpoch', 'startOffset'])(
  'a partition is sent again if only its %s rises or falls',
  (field) => {
    const session = opened(item(0));
    const raised = { ...item(0), position: { ...item(0).position, [field]: 9 } };
    expect(request(session, raised).changed).toEqual([raised]);
    expect(request(session, item(0)).changed).toEqual([item(0)]);
  },
);

test('a partition is sent again with a new high watermark', () => {
  const session = opened({ ...item(0), highWatermark: 1 });
  expect(request(session, { ...item(0), highWatermark: 2 }).changed).toHaveLength(1);
});

test('a request has only the last change of each partition, and the next one has none', () => {
  const session = opened(item(0), item(1));
  session.forget('0');
  session.set('1', item(1, 5));
  expect(request(session, item(0))).toMatchObject({ changed: [item(0)], forgotten: [item(1, 5)] });
  expect(session.nextRequest()).toMatchObject({ changed: [], forgotten: [] });
});

test.each([0, 76, 78])('a response with the other session id %i ends the session', (sessionId) => {
  const session = opened(item(0), item(1));
  session.handleResponse(Errors.NONE, sessionId);
  session.forget('1');
  session.moveLast('1');
  expect(session.nextRequest()).toEqual({
    sessionId: 0,
    sessionEpoch: 0,
    changed: [item(0)],
    forgotten: [],
  });
});
