/** Messages that are neither requests nor responses: control records, and embedded messages. */
import { message } from './api';
import { array, bytes, int16, int32, int64, string, struct, uint16, uuid } from './schema';

/** The assignment of a classic consumer, after its 2-byte version. */
export const ConsumerProtocolAssignment = message({
  name: 'ConsumerProtocolAssignment',
  isRequest: true,
  versions: [0, 3],
  flexible: 'never',
  fields: {
    assignedPartitions: array({
      topic: string,
      partitions: array(int32),
    }),
    userData: bytes.nullable().default(null),
  },
});

/** The subscription of a classic consumer, after its 2-byte version. */
export const ConsumerProtocolSubscription = message({
  name: 'ConsumerProtocolSubscription',
  isRequest: true,
  versions: [0, 3],
  flexible: 'never',
  fields: {
    topics: array(string),
    userData: bytes.nullable().default(null),
    ownedPartitions: array({
      topic: string,
      partitions: array(int32),
    })
      .since(1)
      .ignorable(),
    generationId: int32.since(2).default(-1).ignorable(),
    rackId: string.nullable().since(3).default(null).ignorable(),
  },
});

/** The value of a transaction marker, after its 2-byte version. */
export const EndTxnMarker = message({
  name: 'EndTxnMarker',
  versions: [0, 0],
  flexible: 'never',
  fields: {
    coordinatorEpoch: int32,
  },
});

/** The value of a KRAFT_VERSION control record. */
export const KRaftVersionRecord = message({
  name: 'KRaftVersionRecord',
  versions: [0, 0],
  flexible: 0,
  fields: {
    version: int16,
    kRaftVersion: int16,
  },
});

const Voter = {
  voterId: int32,
  voterDirectoryId: uuid.since(1),
};
/** The value of a LEADER_CHANGE control record. */
export const LeaderChangeMessage = message({
  name: 'LeaderChangeMessage',
  versions: [0, 1],
  flexible: 0,
  fields: {
    version: int16,
    leaderId: int32,
    voters: array(Voter),
    grantingVoters: array(Voter),
  },
});

/** The value of a SNAPSHOT_FOOTER control record. */
export const SnapshotFooterRecord = message({
  name: 'SnapshotFooterRecord',
  versions: [0, 0],
  flexible: 0,
  fields: {
    version: int16,
  },
});

/** The value of a SNAPSHOT_HEADER control record. */
export const SnapshotHeaderRecord = message({
  name: 'SnapshotHeaderRecord',
  versions: [0, 0],
  flexible: 0,
  fields: {
    version: int16,
    lastContainedLogTimestamp: int64,
  },
});

/** The value of a KRAFT_VOTERS control record. */
export const VotersRecord = message({
  name: 'VotersRecord',
  versions: [0, 0],
  flexible: 0,
  fields: {
    version: int16,
    voters: array({
      voterId: int32,
      voterDirectoryId: uuid,
      endpoints: array({
        name: string,
        host: string,
        port: uint16,
      }),
      kRaftVersionFeature: struct({
        minSupportedVersion: int16,
        maxSupportedVersion: int16,
      }),
    }),
  },
});
