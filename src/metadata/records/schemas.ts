/** The schemas of all records of the metadata log. */
import { message } from '../../protocol/api';
import {
  array,
  bigint64,
  bool,
  bytes,
  float64,
  int8,
  int16,
  int32,
  int64,
  type Shape,
  string,
  uint16,
  uuid,
} from '../../protocol/schema';

/** All records of `__cluster_metadata`. The ids are their record types in Kafka. */
export const METADATA_RECORDS = recordTable({
  /** Registers a broker, or replaces its registration. */
  RegisterBrokerRecord: {
    id: 0,
    lastVersion: 4,
    fields: {
      brokerId: int32,
      isMigratingZkBroker: bool.since(2).default(false),
      incarnationId: uuid,
      brokerEpoch: int64,
      endPoints: array({
        name: string,
        host: string,
        port: uint16,
        securityProtocol: int16,
      }),
      features: array({
        name: string,
        minSupportedVersion: int16,
        maxSupportedVersion: int16,
      }),
      rack: string.nullable(),
      fenced: bool.default(true),
      inControlledShutdown: bool.since(1).default(false),
      logDirs: array(uuid).since(3).tag(0),
      cordonedLogDirs: array(uuid).nullable().since(4).tag(1).default(null),
    },
  },

  /** Removes the registration of a broker. */
  UnregisterBrokerRecord: {
    id: 1,
    fields: {
      brokerId: int32,
      brokerEpoch: int64,
    },
  },

  /** Creates a topic. */
  TopicRecord: {
    id: 2,
    fields: {
      name: string,
      topicId: uuid,
    },
  },

  /** Creates a partition, or replaces its whole registration. */
  PartitionRecord: {
    id: 3,
    lastVersion: 2,
    fields: {
      partitionId: int32.default(-1),
      topicId: uuid,
      replicas: array(int32),
      isr: array(int32),
      removingReplicas: array(int32),
      addingReplicas: array(int32),
      leader: int32.default(-1),
      leaderRecoveryState: int8.tag(0).default(0),
      leaderEpoch: int32.default(-1),
      partitionEpoch: int32.default(-1),
      directories: array(uuid).since(1),
      eligibleLeaderReplicas: array(int32).nullable().since(2).tag(1).default(null),
      lastKnownElr: array(int32).nullable().since(2).tag(2).default(null),
    },
  },

  /** Sets a config of a resource; a null value deletes it. */
  ConfigRecord: {
    id: 4,
    fields: {
      resourceType: int8,
      resourceName: string,
      name: string,
      value: string.nullable(),
    },
  },

  /** Changes a partition. Null fields (for `leader`: -2) are not changed. */
  PartitionChangeRecord: {
    id: 5,
    lastVersion: 2,
    fields: {
      partitionId: int32.default(-1),
      topicId: uuid,
      isr: array(int32).nullable().tag(0).default(null),
      leader: int32.tag(1).default(-2),
      replicas: array(int32).nullable().tag(2).default(null),
      removingReplicas: array(int32).nullable().tag(3).default(null),
      addingReplicas: array(int32).nullable().tag(4).default(null),
      leaderRecoveryState: int8.tag(5).default(-1),
      directories: array(uuid).nullable().since(1).tag(8).default(null),
      eligibleLeaderReplicas: array(int32).nullable().since(2).tag(6).default(null),
      lastKnownElr: array(int32).nullable().since(2).tag(7).default(null),
    },
  },

  /** Fences a broker; only old releases of Kafka write it. */
  FenceBrokerRecord: {
    id: 7,
    fields: {
      id: int32,
      epoch: int64,
    },
  },

  /** Unfences a broker; only old releases of Kafka write it. */
  UnfenceBrokerRecord: {
    id: 8,
    fields: {
      id: int32,
      epoch: int64,
    },
  },

  /** Deletes a topic and its configs. */
  RemoveTopicRecord: {
    id: 9,
    fields: {
      topicId: uuid,
    },
  },

  /** Creates or changes a delegation token. */
  DelegationTokenRecord: {
    id: 10,
    fields: {
      owner: string,
      requester: string,
      renewers: array(string),
      issueTimestamp: bigint64,
      maxTimestamp: bigint64,
      expirationTimestamp: bigint64,
      tokenId: string,
    },
  },

  /** Sets the SCRAM credential of a user. */
  UserScramCredentialRecord: {
    id: 11,
    fields: {
      name: string,
      mechanism: int8,
      salt: bytes,
      storedKey: bytes,
      serverKey: bytes,
      iterations: int32,
    },
  },

  /** Finalizes the level of a feature. */
  FeatureLevelRecord: {
    id: 12,
    fields: {
      name: string,
      featureLevel: int16,
    },
  },

  /** Sets or removes a client quota. */
  ClientQuotaRecord: {
    id: 14,
    fields: {
      entity: array({
        entityType: string,
        entityName: string.nullable(),
      }),
      key: string,
      value: float64,
      remove: bool,
    },
  },

  /** Allocates a block of producer ids; `nextProducerId` is the first id after it. */
  ProducerIdsRecord: {
    id: 15,
    fields: {
      brokerId: int32,
      brokerEpoch: int64.default(-1),
      nextProducerId: int64,
    },
  },

  /** Changes a broker's registration. Flags: 1 sets, -1 clears, 0 leaves unchanged. */
  BrokerRegistrationChangeRecord: {
    id: 17,
    lastVersion: 3,
    fields: {
      brokerId: int32,
      brokerEpoch: int64,
      fenced: int8.tag(0),
      inControlledShutdown: int8.since(1).tag(1),
      logDirs: array(uuid).since(2).tag(2),
      cordonedLogDirs: array(uuid).nullable().since(3).tag(3).default(null),
    },
  },

  /** Creates an access control entry. */
  AccessControlEntryRecord: {
    id: 18,
    fields: {
      id: uuid,
      resourceType: int8,
      resourceName: string,
      patternType: int8,
      principal: string,
      host: string,
      operation: int8,
      permissionType: int8,
    },
  },

  /** Deletes an access control entry. */
  RemoveAccessControlEntryRecord: {
    id: 19,
    fields: {
      id: uuid,
    },
  },

  /** Has no effect except that it advances the log. */
  NoOpRecord: {
    id: 20,
    fields: {},
  },

  /** The progress of a migration from ZooKeeper; 0 if there was none. */
  ZkMigrationStateRecord: {
    id: 21,
    fields: {
      zkMigrationState: int8,
    },
  },

  /** Deletes the SCRAM credential of a user. */
  RemoveUserScramCredentialRecord: {
    id: 22,
    fields: {
      name: string,
      mechanism: int8,
    },
  },

  /** Starts a metadata transaction: the following records take effect when it ends. */
  BeginTransactionRecord: {
    id: 23,
    fields: {
      name: string.nullable().tag(0).default(null),
    },
  },

  /** Ends a metadata transaction, so that its records take effect. */
  EndTransactionRecord: {
    id: 24,
    fields: {},
  },

  /** Aborts a metadata transaction, so that its records have no effect. */
  AbortTransactionRecord: {
    id: 25,
    fields: {
      reason: string.nullable().tag(0).default(null),
    },
  },

  /** Deletes a delegation token. */
  RemoveDelegationTokenRecord: {
    id: 26,
    fields: {
      tokenId: string,
    },
  },

  /** Registers a controller, or replaces its registration. */
  RegisterControllerRecord: {
    id: 27,
    fields: {
      controllerId: int32,
      incarnationId: uuid,
      zkMigrationReady: bool,
      endPoints: array({
        name: string,
        host: string,
        port: uint16,
        securityProtocol: int16,
      }),
      features: array({
        name: string,
        minSupportedVersion: int16,
        maxSupportedVersion: int16,
      }),
    },
  },

  /** Clears the eligible leader replicas of a topic, or of all topics if the name is empty. */
  ClearElrRecord: {
    id: 28,
    fields: {
      topicName: string,
    },
  },

  /** Removes the registration of a controller. */
  UnregisterControllerRecord: {
    id: 29,
    fields: {
      controllerId: int32,
    },
  },
});

interface RecordDefinition {
  readonly id: number;
  /** 0 by default. All versions are flexible. */
  readonly lastVersion?: number;
  readonly fields: Shape;
}

type RecordTable<Definitions extends Record<string, RecordDefinition>> = {
  readonly [Name in keyof Definitions]: {
    readonly id: number;
    readonly message: ReturnType<typeof message<Definitions[Name]['fields']>>;
  };
};

function recordTable<const Definitions extends Record<string, RecordDefinition>>(
  definitions: Definitions,
): RecordTable<Definitions> {
  const entries = Object.entries(definitions).map(([name, { id, lastVersion = 0, fields }]) => [
    name,
    { id, message: message({ name, versions: [0, lastVersion], flexible: 0, fields }) },
  ]);
  return Object.fromEntries(entries);
}
