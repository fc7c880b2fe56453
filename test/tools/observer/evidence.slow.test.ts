import type { Session } from '../../../src/server/session';
import { startObservedNode } from './support';

test('the evidence drops a rejection once a client with a long id has reconnected', async () => {
  const { observer, admin } = await startObservedNode();
  const query = { kind: 'evidence', group: null, topics: [] } as const;
  const session = {
    listener: 'SASL',
    clientHost: '10.0.0.1',
    clientId: 'x'.repeat(400),
  } as Session;
  observer.onRejected(session, { kind: 'login', reason: 'wrong password' });
  expect((await admin.inspect(query)).rejections).toHaveLength(1);

  observer.onOpened(session);
  expect((await admin.inspect(query)).rejections).toEqual([]);
});
