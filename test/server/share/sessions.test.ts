/** The limits of share sessions, and how users and connections divide them. */
import { ZERO_UUID } from '../../../src/base/ids';
import { silentLogger } from '../../../src/platform/logging/logger';
import type { RequestContext } from '../../../src/server/context';
import { type ShareSession, ShareSessions } from '../../../src/server/share/sessions';
import { MAX_SESSIONS, SessionClients } from './session-clients';

const connections = (user: string, from: number) =>
  Array.from({ length: MAX_SESSIONS }, (_, index) => `${user} ${from + index}`);

test('a user alone gets all sessions, and a further member closes none of them', () => {
  const clients = new SessionClients();
  for (const client of connections('anonymous', 10)) clients.open(client);
  expect(clients.open('anonymous 99')).toBeUndefined();
  expect(clients.counts('anonymous')).toEqual([MAX_SESSIONS]);
});

test('users get equal shares, whoever came first and however many connections they have', () => {
  const clients = new SessionClients();
  for (const client of connections('mallory', 10)) clients.open(client);
  clients.flood('alice 1', 'bob 2', ...connections('mallory', 30));
  expect(clients.counts('mallory', 'alice', 'bob')).toEqual([4, 4, 4]);
});

test("the connections of a user get equal shares of that user's share", () => {
  const clients = new SessionClients();
  clients.flood('alice 1', 'bob 2', 'alice 3', 'alice 4', 'alice 1');
  expect(clients.counts('alice 1', 'alice 3', 'alice 4', 'bob')).toEqual([2, 2, 2, 6]);
});

test('a difference of one session evicts nothing', () => {
  const clients = new SessionClients();
  clients.flood('alice 1');
  clients.open('bob 2');
  clients.flood('carol 3');
  expect(clients.counts('alice', 'bob', 'carol')).toEqual([6, 1, 5]);
});

test('a session with too many partitions is closed, but forgotten ones do not count', () => {
  const clients = new SessionClients();
  const { sessions } = clients;
  const session = clients.open('alice 1') as ShareSession;
  const add = (partition: number) => sessions.add(session, { topicId: ZERO_UUID, partition }, 2);
  for (const partition of [0, 1, 1]) add(partition);
  sessions.forget(session, { topicId: ZERO_UUID, partition: 0 });
  add(2);
  expect(() => add(3)).toThrow('too many partitions');
  expect(sessions.isOpen(session)).toBe(false);
});

test('a member can open its session again at the limit, and its epoch wraps around to 1', () => {
  const clients = new SessionClients();
  const { sessions } = clients;
  const session = clients.open('alice 1') as ShareSession;
  clients.flood('alice 1');
  expect(clients.open('alice 2', session.memberId)).toBe(session);
  expect([sessions.size, session.owner.connectionId]).toEqual([MAX_SESSIONS, 2]);
  session.epoch = 0x7fffffff;
  expect(sessions.continue('g', session.memberId, 0x7fffffff).epoch).toBe(1);
  expect(() => sessions.continue('other', session.memberId, 1)).toThrow();
});

test('each pair of ids has its own session, and only the right epoch is used up', () => {
  const sessions = new ShareSessions(silentLogger);
  const listeners = new Set<() => void>();
  const context = {
    session: { principal: { type: 'User', name: 'alice' }, connectionId: 1 },
    onClosed: (listener: () => void) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  } as unknown as RequestContext;
  const [first, second] = [
    sessions.open('bc', 'a', context, 9),
    sessions.open('c', 'ab', context, 9),
  ];
  expect([sessions.size, listeners.size]).toEqual([2, 2]);
  for (const epoch of [0, 2, -2]) expect(() => sessions.continue('bc', 'a', epoch)).toThrow();
  expect(sessions.continue('bc', 'a', 1)).toBe(first);
  expect(() => sessions.continue('bc', 'a', 1)).toThrow();
  expect([first?.epoch, second?.epoch]).toEqual([2, 1]);
  sessions.closeAll();
  expect([sessions.size, listeners.size]).toEqual([0, 0]);
});

test('a reopened session starts empty, and a closed one cannot close its successor', () => {
  const clients = new SessionClients();
  const { sessions } = clients;
  const session = clients.open('alice 1', 'a') as ShareSession;
  sessions.add(session, { topicId: ZERO_UUID, partition: 0 }, 2);
  sessions.continue('g', 'a', 1);
  clients.open('alice 1', 'a');
  expect([session.epoch, session.partitions.size]).toEqual([1, 0]);
  sessions.close(session);
  const successor = clients.open('alice 1', 'a') as ShareSession;
  sessions.close(session);
  expect([sessions.isOpen(session), sessions.isOpen(successor)]).toEqual([false, true]);
});
