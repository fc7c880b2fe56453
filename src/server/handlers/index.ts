/** All APIs that ottla serves. ApiVersions reports exactly these. */

import type { AnyHandler } from '../handler';
import { Registry } from '../registry';
import { createAcls } from './acls/create-acls';
import { deleteAcls } from './acls/delete-acls';
import { describeAcls } from './acls/describe-acls';
import { apiVersions } from './cluster/api-versions';
import { describeCluster } from './cluster/describe-cluster';
import { describeLogDirs } from './cluster/describe-log-dirs';
import { describeTopicPartitions } from './cluster/describe-topic-partitions';
import { findCoordinator } from './cluster/find-coordinator';
import { metadata } from './cluster/metadata';
import { alterConfigs } from './configs/alter-configs';
import { describeClientQuotas } from './configs/describe-client-quotas';
import { describeConfigs } from './configs/describe-configs';
import { incrementalAlterConfigs } from './configs/incremental-alter-configs';
import { listConfigResources } from './configs/list-config-resources';
import { addRaftVoter } from './controller/add-raft-voter';
import { beginQuorumEpoch } from './controller/begin-quorum-epoch';
import { brokerHeartbeat } from './controller/broker-heartbeat';
import { describeQuorum } from './controller/describe-quorum';
import { endQuorumEpoch } from './controller/end-quorum-epoch';
import { envelope } from './controller/envelope';
import { quorumFetch } from './controller/fetch';
import { fetchSnapshot } from './controller/fetch-snapshot';
import { removeRaftVoter } from './controller/remove-raft-voter';
import { updateRaftVoter } from './controller/update-raft-voter';
import { vote } from './controller/vote';
import { forwarded } from './forwarded';
import { consumerGroupDescribe } from './groups/consumer-group-describe';
import { consumerGroupHeartbeat } from './groups/consumer-group-heartbeat';
import { deleteGroups } from './groups/delete-groups';
import { describeGroups } from './groups/describe-groups';
import { heartbeat } from './groups/heartbeat';
import { joinGroup } from './groups/join-group';
import { leaveGroup } from './groups/leave-group';
import { listGroups } from './groups/list-groups';
import { offsetCommit } from './groups/offset-commit';
import { offsetDelete } from './groups/offset-delete';
import { offsetFetch } from './groups/offset-fetch';
import { syncGroup } from './groups/sync-group';
import { alterReplicaLogDirs } from './records/alter-replica-log-dirs';
import { deleteRecords } from './records/delete-records';
import { describeProducers } from './records/describe-producers';
import { fetch } from './records/fetch';
import { listOffsets } from './records/list-offsets';
import { offsetForLeaderEpoch } from './records/offset-for-leader-epoch';
import { produce } from './records/produce';
import { delegationTokens } from './security/delegation-tokens';
import { describeUserScramCredentials } from './security/describe-user-scram-credentials';
import { saslAuthenticate } from './security/sasl-authenticate';
import { saslHandshake } from './security/sasl-handshake';
import { shareDeliveryApis } from './share/delivery-apis';
import { shareGroupApis } from './share/group-apis';
import { shareStateApis } from './share/state-apis';
import { streamsApis } from './streams/apis';
import { getTelemetrySubscriptions } from './telemetry/get-telemetry-subscriptions';
import { pushTelemetry } from './telemetry/push-telemetry';
import { createPartitions } from './topics/create-partitions';
import { createTopics } from './topics/create-topics';
import { deleteTopics } from './topics/delete-topics';
import { addOffsetsToTxn } from './transactions/add-offsets-to-txn';
import { addPartitionsToTxn } from './transactions/add-partitions-to-txn';
import { describeTransactions } from './transactions/describe-transactions';
import { endTxn } from './transactions/end-txn';
import { initProducerId } from './transactions/init-producer-id';
import { listTransactions } from './transactions/list-transactions';
import { txnOffsetCommit } from './transactions/txn-offset-commit';
import { writeTxnMarkers } from './transactions/write-txn-markers';

export const handlers: readonly AnyHandler[] = [
  apiVersions,
  metadata,
  describeCluster,
  describeTopicPartitions,
  describeLogDirs,
  alterReplicaLogDirs,
  findCoordinator,

  createTopics,
  deleteTopics,
  createPartitions,

  saslHandshake,
  saslAuthenticate,
  describeUserScramCredentials,

  produce,
  fetch,
  listOffsets,
  offsetForLeaderEpoch,
  deleteRecords,
  describeProducers,

  joinGroup,
  syncGroup,
  heartbeat,
  leaveGroup,
  offsetCommit,
  offsetFetch,
  offsetDelete,
  consumerGroupHeartbeat,
  consumerGroupDescribe,
  describeGroups,
  listGroups,
  deleteGroups,

  ...shareGroupApis,
  ...shareDeliveryApis,
  ...shareStateApis,
  ...streamsApis,

  initProducerId,
  addPartitionsToTxn,
  addOffsetsToTxn,
  txnOffsetCommit,
  endTxn,
  writeTxnMarkers,
  describeTransactions,
  listTransactions,

  describeConfigs,
  alterConfigs,
  incrementalAlterConfigs,
  listConfigResources,

  createAcls,
  deleteAcls,
  describeAcls,

  describeClientQuotas,

  getTelemetrySubscriptions,
  pushTelemetry,

  vote,
  beginQuorumEpoch,
  endQuorumEpoch,
  quorumFetch,
  fetchSnapshot,
  describeQuorum,
  addRaftVoter,
  removeRaftVoter,
  updateRaftVoter,
  brokerHeartbeat,
  envelope,

  ...delegationTokens,
  ...forwarded,
];

export const REGISTRY = new Registry(handlers);
