/**
 * APIs that only the active controller handles, in `controller/requests/`. A broker forwards the
 * request to it and returns its response. To add an API, add a row with the operation on the
 * cluster that it requires. APIs that check ACLs for single resources have handlers of their own.
 */
import type { AnyApi } from '../../protocol/api';
import { AllocateProducerIds } from '../../protocol/apis/allocate-producer-ids';
import { AlterClientQuotas } from '../../protocol/apis/alter-client-quotas';
import { AlterPartition } from '../../protocol/apis/alter-partition';
import { AlterPartitionReassignments } from '../../protocol/apis/alter-partition-reassignments';
import { AlterUserScramCredentials } from '../../protocol/apis/alter-user-scram-credentials';
import { AssignReplicasToDirs } from '../../protocol/apis/assign-replicas-to-dirs';
import { BrokerRegistration } from '../../protocol/apis/broker-registration';
import { ControllerRegistration } from '../../protocol/apis/controller-registration';
import { ElectLeaders } from '../../protocol/apis/elect-leaders';
import { ListPartitionReassignments } from '../../protocol/apis/list-partition-reassignments';
import { UnregisterBroker } from '../../protocol/apis/unregister-broker';
import { UnregisterController } from '../../protocol/apis/unregister-controller';
import { UpdateFeatures } from '../../protocol/apis/update-features';
import type { AclOperation } from '../../security/authorizer/operations';
import { handleOnController } from '../forwarding/handle-on-controller';
import { type AnyHandler, serve } from '../handler';

const APIS: readonly (readonly [AnyApi, AclOperation])[] = [
  [ElectLeaders, 'alter'],
  [AlterPartitionReassignments, 'alter'],
  [ListPartitionReassignments, 'describe'],
  [AlterClientQuotas, 'alterConfigs'],
  [UpdateFeatures, 'alter'],
  [AlterUserScramCredentials, 'alter'],
  [UnregisterBroker, 'alter'],
  [UnregisterController, 'alter'],
  [BrokerRegistration, 'clusterAction'],
  [ControllerRegistration, 'clusterAction'],
  [AlterPartition, 'clusterAction'],
  [AssignReplicasToDirs, 'clusterAction'],
  [AllocateProducerIds, 'clusterAction'],
];

export const forwarded: readonly AnyHandler[] = APIS.map(([api, operation]) =>
  serve({
    api,
    requires: { cluster: operation },
    needsRequestBytes: true,
    handle: (request, context, services) => handleOnController(api, request, context, services),
  }),
);
