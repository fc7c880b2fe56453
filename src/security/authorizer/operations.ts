/** The operations and resource types of Kafka's ACLs. */

import { CLUSTER_NAME, OPERATIONS, type RESOURCES } from '../../protocol/acl-codes';

/** An operation that a request needs. ACLs can also contain `all`. */
export type AclOperation = Exclude<keyof typeof OPERATIONS, 'all'>;

/** As Kafka's tools write it, for example `ALTER_CONFIGS`. */
export const operationName = (operation: AclOperation): string =>
  operation.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase();

export type AclResourceType = keyof typeof RESOURCES;

/** A resource that ACLs can protect. The name of a user is its principal: `User:alice`. */
export interface Resource {
  readonly type: AclResourceType;
  readonly name: string;
}

/** The only resource of type `cluster`. */
export const CLUSTER: Resource = { type: 'cluster', name: CLUSTER_NAME };

export const SUPPORTED_OPERATIONS: Readonly<Record<AclResourceType, readonly AclOperation[]>> = {
  topic: [
    'read',
    'write',
    'create',
    'describe',
    'delete',
    'alter',
    'describeConfigs',
    'alterConfigs',
  ],
  group: ['read', 'describe', 'delete', 'describeConfigs', 'alterConfigs'],
  cluster: [
    'create',
    'clusterAction',
    'describeConfigs',
    'alterConfigs',
    'idempotentWrite',
    'alter',
    'describe',
  ],
  transactionalId: ['describe', 'write', 'twoPhaseCommit'],
  delegationToken: ['describe'],
  user: ['createTokens', 'describeTokens'],
};

/** One bit for each operation, as in the responses to DescribeGroups, Metadata and others. */
export const operationBits = (operations: readonly AclOperation[]): number =>
  operations.reduce((bits, operation) => bits | (1 << OPERATIONS[operation]), 0);
