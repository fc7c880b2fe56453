/** All endpoints of the console. */
import { CLIENTS } from './clients';
import { CLUSTER } from './cluster';
import { CONTROLS } from './controls';
import type { Endpoint } from './endpoint';
import { EXPLAIN } from './explain';
import { GROUPS } from './groups';
import { info } from './info';
import { MESSAGES } from './messages';
import { SCHEMAS } from './schemas';
import { TOPICS } from './topics';

export const ENDPOINTS: readonly Endpoint[] = [
  // The test of all routes walks through this list.
  info,
  ...TOPICS,
  ...GROUPS,
  ...CLIENTS,
  ...EXPLAIN,
  ...CLUSTER,
  ...CONTROLS,
  ...MESSAGES,
  ...SCHEMAS,
];
