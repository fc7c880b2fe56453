/** Collects the endpoints of the console's views. */
import { CLIENT_ENDPOINTS } from './clients';
import { CLUSTER_ENDPOINTS } from './cluster';
import { CONTROL_ENDPOINTS } from './controls';
import type { Endpoint } from './endpoint';
import { EXPLAIN_ENDPOINTS } from './explain';
import { GROUP_ENDPOINTS } from './groups';
import { info } from './info';
import { MESSAGE_ENDPOINTS } from './messages';
import { SCHEMA_ENDPOINTS } from './schemas';
import { TOPIC_ENDPOINTS } from './topics';

/** Everything that the console serves below `/api`. A test sends invalid input to each entry. */
export const ENDPOINTS: readonly Endpoint[] = [
  info,
  ...TOPIC_ENDPOINTS,
  ...GROUP_ENDPOINTS,
  ...CLIENT_ENDPOINTS,
  ...EXPLAIN_ENDPOINTS,
  ...CLUSTER_ENDPOINTS,
  ...CONTROL_ENDPOINTS,
  ...MESSAGE_ENDPOINTS,
  ...SCHEMA_ENDPOINTS,
];
