/** The endpoints of the Cluster view. */
import { acls, createAcl, deleteAcl, quotas, setQuota } from './access';
import { onePartition, picture } from './overview';
import { brokerSettings } from './settings';
import { abort, transactions } from './transactions';

export const CLUSTER = [
  ...[picture, onePartition, brokerSettings, transactions, abort],
  ...[acls, createAcl, deleteAcl, quotas, setQuota],
];
