/** Kafka's numbers in ACLs. 0 means unknown everywhere, and 1 matches all in a filter. */

export const UNKNOWN = 0;
export const ANY = 1;

/** Numbers of Kafka's ResourceType. */
export const RESOURCES = {
  topic: 2,
  group: 3,
  cluster: 4,
  transactionalId: 5,
  delegationToken: 6,
  user: 7,
} as const;

/** Numbers of Kafka's PatternType. Only filters can `match`: all patterns that apply to a name. */
export const PATTERN_TYPES = { match: 2, literal: 3, prefixed: 4 } as const;

/** Numbers of Kafka's AclOperation. */
export const OPERATIONS = {
  all: 2,
  read: 3,
  write: 4,
  create: 5,
  delete: 6,
  alter: 7,
  describe: 8,
  clusterAction: 9,
  describeConfigs: 10,
  alterConfigs: 11,
  idempotentWrite: 12,
  createTokens: 13,
  describeTokens: 14,
  twoPhaseCommit: 15,
} as const;

/** Numbers of Kafka's AclPermissionType. */
export const PERMISSIONS = { deny: 2, allow: 3 } as const;

/** The name of a literal pattern that applies to all resources of its type. */
export const WILDCARD = '*';

/** The name of the only resource of type `cluster`. */
export const CLUSTER_NAME = 'kafka-cluster';

/** Whether one of the tables contains the number. */
export const isKnownCode = (table: Readonly<Record<string, number>>, code: number): boolean =>
  Object.values(table).includes(code);
