/**
 * All claims of docs/reference/differences.md. A test in `test/settings/` finds rows without any.
 */
import { BROKER_CLAIMS } from './broker';
import { CLUSTER_CLAIMS } from './cluster';
import { FETCH_CLAIMS } from './fetch';
import { GROUP_CLAIMS } from './groups';
import type { Claim } from './probe';
import { SHARE_CLAIMS } from './share';
import { STREAMS_CLAIMS } from './streams';

export const CLAIMS: readonly Claim[] = [
  ...BROKER_CLAIMS,
  ...FETCH_CLAIMS,
  ...GROUP_CLAIMS,
  ...SHARE_CLAIMS,
  ...STREAMS_CLAIMS,
  ...CLUSTER_CLAIMS,
];
