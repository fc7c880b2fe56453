/**
 * The cases for APIs whose only rules are in `requires`. The dispatcher checks these before it
 * calls the handler, so any well-formed request will do.
 */
import { ANY, OPERATIONS, PATTERN_TYPES, PERMISSIONS } from '../../../src/protocol/acl-codes';
import type { AnyApi, ApiListener } from '../../../src/protocol/api';
import * as apis from '../../../src/protocol/apis';
import { request, VALID, VALID_FOR, type Values } from '../support/plain-requests';
import { type Case, NONE } from './case';

/** The requests for ACLs close the connection if one of these numbers is 0. */
const ACL_FIELDS = {
  resourcePatternType: PATTERN_TYPES.literal,
  resourceTypeFilter: ANY,
  patternTypeFilter: ANY,
  operation: OPERATIONS.read,
  permissionType: PERMISSIONS.allow,
};

export const plainRequest = (api: AnyApi, version: number, values: Values = {}) =>
  request(api.request.shape, version, {
    ...VALID,
    ...ACL_FIELDS,
    ...VALID_FOR[api.name],
    ...values,
  });

function plainCase(api: AnyApi, rules: readonly string[], listener?: ApiListener): Case {
  return {
    api,
    rules: Object.fromEntries(rules.map((rule) => [rule, NONE])),
    ...(listener && { listener }),
    async run(scene, ask) {
      const names = {
        groupId: scene.name('group'),
        transactionalId: scene.name('transactionalId'),
      };
      await ask(plainRequest(api, scene.version, names));
      return undefined;
    },
  };
}

const APIS_BY_RULE: Readonly<Record<string, readonly AnyApi[]>> = {
  'READ on the group': [
    apis.JoinGroup,
    apis.SyncGroup,
    apis.Heartbeat,
    apis.LeaveGroup,
    apis.StreamsGroupTopologyDescriptionUpdate,
  ],
  'WRITE on the transactional id': [apis.EndTxn],
  'DESCRIBE on the cluster': [
    apis.DescribeAcls,
    apis.DescribeLogDirs,
    apis.DescribeQuorum,
    apis.DescribeUserScramCredentials,
    apis.ListPartitionReassignments,
  ],
  'DESCRIBE_CONFIGS on the cluster': [apis.DescribeClientQuotas, apis.ListConfigResources],
  'ALTER_CONFIGS on the cluster': [apis.AlterClientQuotas],
  'ALTER on the cluster': [
    apis.AddRaftVoter,
    apis.AlterPartitionReassignments,
    apis.AlterReplicaLogDirs,
    apis.AlterUserScramCredentials,
    apis.CreateAcls,
    apis.DeleteAcls,
    apis.ElectLeaders,
    apis.RemoveRaftVoter,
    apis.UnregisterBroker,
    apis.UnregisterController,
    apis.UpdateFeatures,
  ],
  'CLUSTER_ACTION on the cluster': [
    apis.AllocateProducerIds,
    apis.AlterPartition,
    apis.AssignReplicasToDirs,
    apis.BeginQuorumEpoch,
    apis.BrokerHeartbeat,
    apis.BrokerRegistration,
    apis.ControllerRegistration,
    apis.DeleteShareGroupState,
    apis.EndQuorumEpoch,
    apis.Envelope,
    apis.FetchSnapshot,
    apis.InitializeShareGroupState,
    apis.ReadShareGroupState,
    apis.ReadShareGroupStateSummary,
    apis.UpdateRaftVoter,
    apis.Vote,
    apis.WriteShareGroupState,
  ],
};

export const PLAIN_CASES: readonly Case[] = [
  ...Object.entries(APIS_BY_RULE).flatMap(([rule, all]) =>
    all.map((api) => plainCase(api, [rule])),
  ),
  plainCase(apis.AddOffsetsToTxn, ['WRITE on the transactional id', 'READ on the group']),
  plainCase(apis.Fetch, ['CLUSTER_ACTION on the cluster'], 'controller'),
];
