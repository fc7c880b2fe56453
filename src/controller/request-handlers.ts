/** The APIs of the active controller, and the function for each. To add an API, add a row. */
import type { AnyApi, RequestOf, ResponseDraft } from '../protocol/api';
import { AllocateProducerIds } from '../protocol/apis/allocate-producer-ids';
import { AlterClientQuotas } from '../protocol/apis/alter-client-quotas';
import { AlterConfigs } from '../protocol/apis/alter-configs';
import { AlterPartition } from '../protocol/apis/alter-partition';
import { AlterPartitionReassignments } from '../protocol/apis/alter-partition-reassignments';
import { AlterUserScramCredentials } from '../protocol/apis/alter-user-scram-credentials';
import { AssignReplicasToDirs } from '../protocol/apis/assign-replicas-to-dirs';
import { BrokerHeartbeat } from '../protocol/apis/broker-heartbeat';
import { BrokerRegistration } from '../protocol/apis/broker-registration';
import { ControllerRegistration } from '../protocol/apis/controller-registration';
import { CreateAcls } from '../protocol/apis/create-acls';
import { CreateDelegationToken } from '../protocol/apis/create-delegation-token';
import { CreatePartitions } from '../protocol/apis/create-partitions';
import { CreateTopics } from '../protocol/apis/create-topics';
import { DeleteAcls } from '../protocol/apis/delete-acls';
import { DeleteTopics } from '../protocol/apis/delete-topics';
import { ElectLeaders } from '../protocol/apis/elect-leaders';
import { ExpireDelegationToken } from '../protocol/apis/expire-delegation-token';
import { IncrementalAlterConfigs } from '../protocol/apis/incremental-alter-configs';
import { ListPartitionReassignments } from '../protocol/apis/list-partition-reassignments';
import { RenewDelegationToken } from '../protocol/apis/renew-delegation-token';
import { UnregisterBroker } from '../protocol/apis/unregister-broker';
import { UnregisterController } from '../protocol/apis/unregister-controller';
import { UpdateFeatures } from '../protocol/apis/update-features';
import { Errors } from '../protocol/errors';
import type { ControllerContext, ControllerResult, RequestEnv } from './context';
import { createAcls, deleteAcls } from './requests/acls';
import { allocateProducerIds } from './requests/allocate-producer-ids';
import { alterClientQuotas } from './requests/alter-client-quotas';
import { alterConfigs, incrementalAlterConfigs } from './requests/alter-configs';
import { alterPartition } from './requests/alter-partition';
import { alterUserScramCredentials } from './requests/alter-user-scram-credentials';
import { assignReplicasToDirectories } from './requests/assign-replicas-to-dirs';
import { heartbeat, registerBroker, unregisterBroker } from './requests/broker-lifecycle';
import { registerController, unregisterController } from './requests/controller-registration';
import { createPartitions } from './requests/create-partitions';
import { createTopics } from './requests/create-topics';
import {
  createDelegationToken,
  expireDelegationToken,
  renewDelegationToken,
} from './requests/delegation-tokens';
import { deleteTopics } from './requests/delete-topics';
import { electLeaders } from './requests/elect-leaders';
import { alterReassignments, listReassignments } from './requests/partition-reassignments';
import { updateFeatures } from './requests/update-features';

type Handler<A extends AnyApi> = (
  context: ControllerContext,
  request: RequestOf<A>,
  env: RequestEnv,
) => ControllerResult<ResponseDraft<A>>;

type AnyHandler = (
  context: ControllerContext,
  request: unknown,
  env: RequestEnv,
) => ControllerResult<unknown>;

interface Entry {
  readonly handle: AnyHandler;
  /** The response waits until all unfenced brokers have applied the change. */
  readonly waitsForBrokers: boolean;
}

const HANDLERS: ReadonlyMap<number, Entry> = new Map([
  fromClients(CreateTopics, createTopics),
  fromClients(DeleteTopics, deleteTopics),
  fromClients(CreatePartitions, createPartitions),
  fromClients(AlterConfigs, alterConfigs),
  fromClients(IncrementalAlterConfigs, incrementalAlterConfigs),
  fromClients(AlterClientQuotas, alterClientQuotas),
  fromClients(ElectLeaders, electLeaders),
  forReassignments(AlterPartitionReassignments, alterReassignments),
  forReassignments(ListPartitionReassignments, listReassignments),
  fromClients(CreateDelegationToken, createDelegationToken),
  fromClients(RenewDelegationToken, renewDelegationToken),
  fromClients(ExpireDelegationToken, expireDelegationToken),
  fromClients(UpdateFeatures, updateFeatures),
  fromClients(AlterUserScramCredentials, alterUserScramCredentials),
  fromClients(UnregisterBroker, unregisterBroker),
  fromClients(UnregisterController, unregisterController),
  fromClients(CreateAcls, createAcls),
  fromClients(DeleteAcls, deleteAcls),
  fromNodes(BrokerRegistration, registerBroker),
  fromNodes(BrokerHeartbeat, heartbeat),
  fromNodes(ControllerRegistration, registerController),
  fromNodes(AlterPartition, alterPartition),
  fromNodes(AssignReplicasToDirs, assignReplicasToDirectories),
  fromNodes(AllocateProducerIds, allocateProducerIds),
]);

/** `undefined` if the controller does not handle the API. */
export const handlerOf = (api: AnyApi): AnyHandler | undefined => HANDLERS.get(api.key)?.handle;

export const waitsForBrokers = (api: AnyApi): boolean =>
  HANDLERS.get(api.key)?.waitsForBrokers ?? false;

/** Whether a heartbeat response tells a broker that wants to shut down to wait. */
export function mustDelayShutdown(api: AnyApi, request: unknown, response: unknown): boolean {
  if (api.key !== BrokerHeartbeat.key) return false;
  const { wantShutDown } = request as RequestOf<typeof BrokerHeartbeat>;
  const { errorCode, shouldShutDown } = response as ResponseDraft<typeof BrokerHeartbeat>;
  return wantShutDown && errorCode === Errors.NONE && shouldShutDown !== true;
}

function fromClients<A extends AnyApi>(api: A, handle: Handler<A>): [number, Entry] {
  return [api.key, { handle: handle as AnyHandler, waitsForBrokers: true }];
}

/**
 * As in Kafka, clients see reassignments while they are in progress. If the response waited for the
 * brokers, short ones would already be complete.
 */
function forReassignments<A extends AnyApi>(api: A, handle: Handler<A>): [number, Entry] {
  return [api.key, { handle: handle as AnyHandler, waitsForBrokers: false }];
}

function fromNodes<A extends AnyApi>(api: A, handle: Handler<A>): [number, Entry] {
  return [api.key, { handle: handle as AnyHandler, waitsForBrokers: false }];
}
