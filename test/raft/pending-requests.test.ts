import type { QuorumResponse } from '../../src/raft/core/messages';
import type { MetadataLog } from '../../src/raft/log/metadata-log';
import { PendingRequests } from '../../src/raft/pending-requests';
import { TestWorld } from '../support/world';

function failRead(): never {
  throw new Error('the disk has failed');
}

const UNREADABLE_LOG = {
  log: { readBytes: failRead },
  hasSnapshotFile: () => true,
  openSnapshot: failRead,
} as unknown as MetadataLog;

test.each([
  { kind: 'fetch', outcome: { kind: 'read', from: 0, maxBytes: 100 } },
  { kind: 'fetch-snapshot', error: 'NONE' },
])('a $kind whose read throws gets the error with which the node closes', async (reply) => {
  const requests = new PendingRequests(UNREADABLE_LOG, new TestWorld(1).machine('one').log);
  const { ticket, response } = requests.add();
  expect(() => requests.respond(ticket, reply as QuorumResponse)).toThrow('the disk has failed');
  requests.close('KAFKA_STORAGE_ERROR');
  const outcome = await Promise.race([response, 'still pending']);
  expect(outcome).toEqual({ kind: 'failed', error: 'KAFKA_STORAGE_ERROR' });
});
