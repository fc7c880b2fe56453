/** A client's authorized operations on the cluster, for Metadata and DescribeCluster. */
import { CLUSTER } from '../../../security/authorizer/operations';
import type { Session } from '../../session';

/** As bits. None for clients that may not describe the cluster. */
export const clusterOperations = (session: Session): number =>
  session.isAllowedSilently('describe', CLUSTER) ? session.authorizedOperations(CLUSTER) : 0;
