/** How users and connections divide the limited number of share sessions. */
import { ZERO_UUID } from '../../../src/base/ids';
import { silentLogger } from '../../../src/platform/logging/logger';
import type { RequestContext } from '../../../src/server/context';
import { type ShareSession, ShareSessions } from '../../../src/server/share/sessions';

const MAX_SESSIONS = 12;

class Broker {
  readonly sessions = new ShareSessions(silentLogger);
  readonly #opened: { client: string; session: ShareSession }[] = [];
  #members = 0;

  /** A client such as `alice 1` is a user and a connection. */
  open(client: string): ShareSession | undefined {
    const [name, connectionId] = client.split(' ');
    const context = {
      session: { principal: { type: 'User', name }, connectionId: Number(connectionId) },
      onClosed: () => () => undefined,
    } as unknown as RequestContext;
    const session = this.sessions.open('g', `${this.#members++}`, context, MAX_SESSIONS);
    if (session !== undefined) this.#opened.push({ client, session });
    return session;
  }

  /** Each client asks for all sessions. */
  flood(...clients: string[]): void {
    for (const client of clients) for (let n = 0; n < MAX_SESSIONS; n++) this.open(client);
  }

  /** Opens a session with this many partitions. */
  fetch(client: string, count: number): void {
    const session = this.open(client) as ShareSession;
    for (let partition = 0; partition < count; partition++) {
      this.sessions.add(session, { topicId: ZERO_UUID, partition }, Infinity);
    }
  }

  /** The open sessions of each user or connection. */
  counts(...owners: string[]): number[] {
    const open = this.#opened.filter(({ session }) => this.sessions.isOpen(session));
    return owners.map((owner) => open.filter(({ client }) => client.startsWith(owner)).length);
  }
}

const connections = (user: string, from: number) =>
  Array.from({ length: MAX_SESSIONS }, (_, index) => `${user} ${from + index}`);

test('a user alone gets all sessions, and a further member closes none of them', () => {
  const broker = new Broker();
  for (const client of connections('anonymous', 10)) broker.open(client);
  expect(broker.open('anonymous 99')).toBeUndefined();
  expect(broker.counts('anonymous')).toEqual([MAX_SESSIONS]);
});

test('users get equal shares, whoever came first and however many connections they have', () => {
  const broker = new Broker();
  for (const client of connections('mallory', 10)) broker.open(client);
  broker.flood('alice 1', 'bob 2', ...connections('mallory', 30));
  expect(broker.counts('mallory', 'alice', 'bob')).toEqual([4, 4, 4]);
});

test("the connections of a user get equal shares of that user's share", () => {
  const broker = new Broker();
  broker.flood('alice 1', 'bob 2', 'alice 3', 'alice 4', 'alice 1');
  expect(broker.counts('alice 1', 'alice 3', 'alice 4', 'bob')).toEqual([2, 2, 2, 6]);
});

test('a difference of one session evicts nothing', () => {
  const broker = new Broker();
  broker.flood('alice 1');
  broker.open('bob 2');
  broker.flood('carol 3');
  expect(broker.counts('alice', 'bob', 'carol')).toEqual([6, 1, 5]);
});

test('sessions that hold all partitions make room for a smaller one, but not for an equal', () => {
  const broker = new Broker();
  broker.fetch('anonymous 1', 10);
  broker.fetch('anonymous 2', 249_990);
  broker.fetch('anonymous 3', 250_000);
  broker.fetch('anonymous 4', 10);
  expect(broker.counts(...[1, 2, 3, 4].map((id) => `anonymous ${id}`))).toEqual([1, 1, 0, 1]);
  expect(() => broker.fetch('anonymous 3', 250_000)).toThrow('too many partitions');
});
