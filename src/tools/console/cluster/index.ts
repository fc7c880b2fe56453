/** The endpoints of the Cluster view. */
import { acls, createAcl, deleteAcl, quotas, setQuota } from './access';
import { onePartition, overview } from './overview';
import { brokerSettings } from './settings';
import { abort, transactions } from './transactions';

export const CLUSTER = [
  ...[overview, onePartition, brokerSettings, transactions, abort],
  ...[acls, createAcl, deleteAcl, quotas, setQuota],
];
