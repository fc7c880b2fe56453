/** The tests of the data path again, with every slice sent without a copy. */
import { zeroCopy } from '../support/zero-copy';

zeroCopy.minBytes = 1;

describe.each([
  './handlers/records.test',
  './handlers/delayed-fetch.test',
  './handlers/transactional-records.test',
  './handlers/share-delivery.test',
  './quotas/client-quotas.test',
  '../replication/replication.slow.test',
])('%s', (file) => {
  require(file);
});
