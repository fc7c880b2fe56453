/** The tests of the data path again, with every slice sent without a copy. */

import { sampleVariants } from '../support/variants';
import { zeroCopy } from '../support/zero-copy';

zeroCopy.minBytes = 1;

const OTHER_FILES = [
  './handlers/delayed-fetch.test',
  './handlers/transactional-records.test',
  './handlers/share-delivery.test',
  './quotas/client-quotas.test',
  '../replication/replication.slow.test',
];

describe.each(['./handlers/records.test', ...sampleVariants(OTHER_FILES, 1)])('%s', (file) => {
  require(file);
});
