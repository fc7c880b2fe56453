/** The endpoints of the Cluster view. */
import { aclCreation, aclDeletion, acls, quotaChange, quotas } from './access';
import { overview, partitionDetail } from './overview';
import { brokerSettings } from './settings';
import { transactionAbort, transactions } from './transactions';

export const CLUSTER_ENDPOINTS = [
  overview,
  partitionDetail,
  brokerSettings,
  transactions,
  transactionAbort,
  acls,
  aclCreation,
  aclDeletion,
  quotas,
  quotaChange,
];
