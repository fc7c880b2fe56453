import { PasswordQueue } from '../../../src/security/sasl/password-queue';

/** All checks that a test adds in one turn wait behind the first one. */
function newQueue() {
  const queue = new PasswordQueue();
  const ran: string[] = [];
  const add = (id: string, user: string, clientHost: string, left = new AbortController()) =>
    queue.add(id, { user, clientHost, signal: left.signal }, async () => void ran.push(id));
  return { queue, ran, add };
}

test.each([
  ['another user from the same address', () => 'bob', () => 'home', 32],
  ['another user from many addresses', () => 'bob', String, 32],
  ['the same user from another address', () => 'alice', () => 'away', 31],
  ['many users from another address', String, () => 'away', 255],
])('a flood for %s is bounded, and another login goes first', async (_, userOf, hostOf, kept) => {
  const { ran, add } = newQueue();
  const results = Array.from({ length: 1000 }, (_, at) =>
    at === 500 ? add('login', 'alice', 'home') : add(`${at}`, userOf(at), hostOf(at)),
  );
  const hasRun = await Promise.all(results);
  expect(ran.slice(0, 2)).toEqual(['0', 'login']);
  expect([ran.length, hasRun.filter(Boolean).length]).toEqual([kept + 2, kept + 2]);
});

test('clients with the same password share a check, which is dropped when all have disconnected', async () => {
  const { ran, add } = newQueue();
  const left = new AbortController();
  const results = [
    add('first', 'bob', 'a'),
    add('abandoned', 'bob', 'a', left),
    add('shared', 'bob', 'a', left),
    ...Array.from({ length: 500 }, () => add('shared', 'bob', 'b')),
  ];
  left.abort();
  expect(await Promise.all(results)).toEqual([true, false, ...Array(501).fill(true)]);
  expect(ran).toEqual(['first', 'shared']);
});

test('after a check, other users go first, and then other addresses', async () => {
  const { ran, add } = newQueue();
  const attempts = ['bob a first', 'bob a second', 'bob b', 'alice a', 'carol c'];
  await Promise.all(
    attempts.map((id) => {
      const [user = '', host = ''] = id.split(' ');
      return add(id, user, host);
    }),
  );
  expect(ran).toEqual(['bob a first', 'carol c', 'alice a', 'bob b', 'bob a second']);
});

test('a check that fails does not stop the queue', async () => {
  const { queue, add } = newQueue();
  const attempt = { user: 'bob', clientHost: 'a', signal: new AbortController().signal };
  const failed = queue.add('failed', attempt, () => Promise.reject(new Error('no thread')));
  expect(await add('next', 'bob', 'a')).toBe(true);
  await expect(failed).rejects.toThrow('no thread');
});
