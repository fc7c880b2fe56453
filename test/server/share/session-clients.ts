/** Share sessions of several users and connections, without a node. */
import { ZERO_UUID } from '../../../src/base/ids';
import { silentLogger } from '../../../src/platform/logging/logger';
import type { RequestContext } from '../../../src/server/context';
import { type ShareSession, ShareSessions } from '../../../src/server/share/sessions';

export const MAX_SESSIONS = 12;

export class SessionClients {
  readonly sessions = new ShareSessions(silentLogger);
  readonly #opened: { client: string; session: ShareSession }[] = [];
  #members = 0;

  /** A client such as `alice 1` is a user and a connection. */
  open(client: string, memberId = `${this.#members++}`): ShareSession | undefined {
    const [name, connectionId] = client.split(' ');
    const context = {
      session: { principal: { type: 'User', name }, connectionId: Number(connectionId) },
      onClosed: () => () => undefined,
    } as unknown as RequestContext;
    const session = this.sessions.open('g', memberId, context, MAX_SESSIONS);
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
