/** All endpoints of the console. */
import type { Endpoint } from './endpoint';
import { GROUPS } from './groups';
import { info } from './info';

export const ENDPOINTS: readonly Endpoint[] = [
  // The test of all routes walks through this list.
  info,
  ...GROUPS,
];
