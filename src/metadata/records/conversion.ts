/** Converts between the objects of the metadata image and metadata records. */
import type { Uuid } from '../../base/ids';
import { invariant } from '../../base/invariant';
import type { UnknownTag } from '../../protocol/schema';
import { SECURITY_PROTOCOLS } from '../../settings/listeners';
import { recordVersion, supports } from '../features';
import type { Acl, DelegationToken, ScramCredential } from '../image/access';
import type { Broker, Controller, Endpoint, FeatureRange } from '../image/brokers';
import { DIRECTORY_MIGRATING, type PartitionRegistration } from '../image/topics';
import {
  metadataRecord,
  type RecordDraft,
  type RecordOf,
  type RecordValue,
} from './metadata-record';

export function brokerFromRecord(record: RecordValue<'RegisterBrokerRecord'>): Broker {
  return {
    id: record.brokerId,
    epoch: record.brokerEpoch,
    incarnationId: record.incarnationId,
    endpoints: record.endPoints.map(endpointFromRecord),
    features: featuresFromRecord(record.features),
    rack: record.rack,
    isFenced: record.fenced,
    isInControlledShutdown: record.inControlledShutdown,
    isMigratingFromZooKeeper: record.isMigratingZkBroker,
    directories: record.logDirs,
    cordonedDirectories: record.cordonedLogDirs,
    ...unknownTagsOf(record),
  };
}

/** `level` is the metadata.version. Fields that it does not support are omitted. */
export function brokerRecord(broker: Broker, level: number): RecordOf<'RegisterBrokerRecord'> {
  return metadataRecord('RegisterBrokerRecord', recordVersion.registerBroker(level), {
    brokerId: broker.id,
    incarnationId: broker.incarnationId,
    brokerEpoch: broker.epoch,
    endPoints: endpointsOf(broker),
    features: featuresOf(broker.features),
    rack: broker.rack,
    fenced: broker.isFenced,
    inControlledShutdown: broker.isInControlledShutdown,
    isMigratingZkBroker: supports.zooKeeperMigration(level) && broker.isMigratingFromZooKeeper,
    logDirs: supports.directories(level) ? broker.directories : [],
    cordonedLogDirs: supports.cordonedDirectories(level) ? broker.cordonedDirectories : null,
    ...unknownTagsOf(broker),
  });
}

export function controllerFromRecord(record: RecordValue<'RegisterControllerRecord'>): Controller {
  return {
    id: record.controllerId,
    incarnationId: record.incarnationId,
    isZooKeeperMigrationReady: record.zkMigrationReady,
    endpoints: record.endPoints.map(endpointFromRecord),
    features: featuresFromRecord(record.features),
    ...unknownTagsOf(record),
  };
}

export function controllerRecord(controller: Controller): RecordOf<'RegisterControllerRecord'> {
  return metadataRecord('RegisterControllerRecord', 0, {
    controllerId: controller.id,
    incarnationId: controller.incarnationId,
    zkMigrationReady: controller.isZooKeeperMigrationReady,
    endPoints: endpointsOf(controller),
    features: featuresOf(controller.features),
    ...unknownTagsOf(controller),
  });
}

export function partitionFromRecord(record: RecordValue<'PartitionRecord'>): PartitionRegistration {
  const { replicas, directories } = record;
  invariant(
    directories.length === 0 || directories.length === replicas.length,
    `partition ${record.topicId}:${record.partitionId} has ${replicas.length} replicas ` +
      `but ${directories.length} log directories`,
  );
  return {
    replicas,
    directories: directories.length === 0 ? replicas.map(() => DIRECTORY_MIGRATING) : directories,
    isr: record.isr,
    removingReplicas: record.removingReplicas,
    addingReplicas: record.addingReplicas,
    elr: record.eligibleLeaderReplicas ?? [],
    lastKnownElr: record.lastKnownElr ?? [],
    leader: record.leader,
    isRecovering: isRecovering(record.leaderRecoveryState),
    leaderEpoch: record.leaderEpoch,
    partitionEpoch: record.partitionEpoch,
    ...unknownTagsOf(record),
  };
}

export function partitionRecord(
  topicId: Uuid,
  partitionId: number,
  partition: PartitionRegistration,
  level: number,
): RecordOf<'PartitionRecord'> {
  const hasElr = supports.eligibleLeaderReplicas(level);
  return metadataRecord('PartitionRecord', recordVersion.partition(level), {
    partitionId,
    topicId,
    replicas: partition.replicas,
    isr: partition.isr,
    removingReplicas: partition.removingReplicas,
    addingReplicas: partition.addingReplicas,
    leader: partition.leader,
    leaderRecoveryState: partition.isRecovering ? 1 : 0,
    leaderEpoch: partition.leaderEpoch,
    partitionEpoch: partition.partitionEpoch,
    directories: supports.directories(level) ? partition.directories : [],
    eligibleLeaderReplicas: hasElr && partition.elr.length > 0 ? partition.elr : null,
    lastKnownElr: hasElr && partition.lastKnownElr.length > 0 ? partition.lastKnownElr : null,
    ...unknownTagsOf(partition),
  });
}

/** The registration after a PartitionChange record. Every change raises the partition epoch. */
export function applyPartitionChange(
  partition: PartitionRegistration,
  record: RecordValue<'PartitionChangeRecord'>,
): PartitionRegistration {
  const namesLeader = record.leader !== NO_LEADER_CHANGE;
  const replicas = record.replicas ?? partition.replicas;
  // Without `...partition`, which is slow: a restart of a broker changes all its partitions twice.
  return {
    replicas,
    directories: directoriesFor(replicas.length, record.directories ?? partition.directories),
    isr: record.isr ?? partition.isr,
    removingReplicas: record.removingReplicas ?? partition.removingReplicas,
    addingReplicas: record.addingReplicas ?? partition.addingReplicas,
    elr: record.eligibleLeaderReplicas ?? partition.elr,
    lastKnownElr: record.lastKnownElr ?? partition.lastKnownElr,
    leader: namesLeader ? record.leader : partition.leader,
    isRecovering:
      record.leaderRecoveryState === NO_RECOVERY_CHANGE
        ? partition.isRecovering
        : isRecovering(record.leaderRecoveryState),
    leaderEpoch: partition.leaderEpoch + (namesLeader ? 1 : 0),
    partitionEpoch: partition.partitionEpoch + 1,
    ...unknownTagsOf(partition),
  };
}

export function aclFromRecord(record: RecordValue<'AccessControlEntryRecord'>): Acl {
  return {
    id: record.id,
    resourceType: record.resourceType,
    resourceName: record.resourceName,
    patternType: record.patternType,
    principal: record.principal,
    host: record.host,
    operation: record.operation,
    permissionType: record.permissionType,
    ...unknownTagsOf(record),
  };
}

export function aclRecord(acl: Acl): RecordOf<'AccessControlEntryRecord'> {
  return metadataRecord('AccessControlEntryRecord', 0, { ...acl });
}

export function scramFromRecord(record: RecordValue<'UserScramCredentialRecord'>): ScramCredential {
  return {
    user: record.name,
    mechanism: record.mechanism,
    salt: record.salt,
    storedKey: record.storedKey,
    serverKey: record.serverKey,
    iterations: record.iterations,
    ...unknownTagsOf(record),
  };
}

export function scramRecord(credential: ScramCredential): RecordOf<'UserScramCredentialRecord'> {
  const { user: name, ...rest } = credential;
  return metadataRecord('UserScramCredentialRecord', 0, { name, ...rest });
}

export function tokenFromRecord(record: RecordValue<'DelegationTokenRecord'>): DelegationToken {
  return {
    tokenId: record.tokenId,
    owner: record.owner,
    requester: record.requester,
    renewers: record.renewers,
    issueTimestampMs: record.issueTimestamp,
    maxTimestampMs: record.maxTimestamp,
    expirationTimestampMs: record.expirationTimestamp,
    ...unknownTagsOf(record),
  };
}

export function tokenRecord(token: DelegationToken): RecordOf<'DelegationTokenRecord'> {
  return metadataRecord('DelegationTokenRecord', 0, {
    tokenId: token.tokenId,
    owner: token.owner,
    requester: token.requester,
    renewers: token.renewers,
    issueTimestamp: token.issueTimestampMs,
    maxTimestamp: token.maxTimestampMs,
    expirationTimestamp: token.expirationTimestampMs,
    ...unknownTagsOf(token),
  });
}

/** The value of `leader` in a PartitionChange record that does not change the leader. */
const NO_LEADER_CHANGE = -2;
const NO_RECOVERY_CHANGE = -1;

/** Tagged fields of a newer release, which are written back unchanged. */
function unknownTagsOf({ unknownTags = [] }: { readonly unknownTags?: readonly UnknownTag[] }): {
  readonly unknownTags?: readonly UnknownTag[];
} {
  return unknownTags.length === 0 ? {} : { unknownTags };
}

function endpointFromRecord(
  endpoint: RecordValue<'RegisterBrokerRecord'>['endPoints'][number],
): Endpoint {
  const securityProtocol = SECURITY_PROTOCOLS[endpoint.securityProtocol];
  invariant(
    securityProtocol !== undefined,
    `unknown security protocol ${endpoint.securityProtocol} of listener ${endpoint.name}`,
  );
  const { name, host, port } = endpoint;
  return { name, host, port, securityProtocol };
}

function endpointsOf(node: Broker | Controller): RecordDraft<'RegisterBrokerRecord'>['endPoints'] {
  return node.endpoints.map(({ name, host, port, securityProtocol }) => ({
    name,
    host,
    port,
    securityProtocol: SECURITY_PROTOCOLS.indexOf(securityProtocol),
  }));
}

function featuresFromRecord(
  features: RecordValue<'RegisterBrokerRecord'>['features'],
): ReadonlyMap<string, FeatureRange> {
  return new Map(
    features.map((feature) => [
      feature.name,
      { min: feature.minSupportedVersion, max: feature.maxSupportedVersion },
    ]),
  );
}

function featuresOf(
  features: ReadonlyMap<string, FeatureRange>,
): RecordDraft<'RegisterBrokerRecord'>['features'] {
  return [...features].map(([name, { min, max }]) => ({
    name,
    minSupportedVersion: min,
    maxSupportedVersion: max,
  }));
}

function directoriesFor(replicas: number, directories: readonly string[]): readonly string[] {
  if (directories.some((directory) => directory !== DIRECTORY_MIGRATING)) {
    invariant(
      directories.length === replicas,
      `a partition has ${replicas} replicas but ${directories.length} log directories`,
    );
    return directories;
  }
  return Array.from({ length: replicas }, () => DIRECTORY_MIGRATING);
}

function isRecovering(state: number): boolean {
  invariant(state === 0 || state === 1, `unknown leader recovery state ${state}`);
  return state === 1;
}
