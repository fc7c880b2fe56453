import { api } from '../api';
import { array, bigint64, bool, int16, int32, string, uuid } from '../schema';

/** Returns the committed offsets of a group; of several groups since version 8. */
export const OffsetFetch = api({
  key: 9,
  name: 'OffsetFetch',
  versions: [0, 10],
  flexible: 6,
  served: [1, 10],
  listeners: ['broker'],
  request: () => ({
    groupId: string.until(7),
    topics: array({
      name: string,
      partitionIndexes: array(int32),
    })
      .nullable(2)
      .until(7),
    groups: array({
      groupId: string,
      memberId: string.nullable().since(9).default(null).ignorable(),
      /** -1 if the client is not a member of a group. */
      memberEpoch: int32.since(9).default(-1).ignorable(),
      topics: array({
        name: string.until(9).ignorable(),
        topicId: uuid.since(10).ignorable(),
        partitionIndexes: array(int32),
      }).nullable(),
    }).since(8),
    /** Return UNSTABLE_OFFSET_COMMIT if a transaction with a new offset is pending (KIP-447). */
    requireStable: bool.since(7).default(false),
  }),
  response: () => ({
    throttleTimeMs: int32.since(3).default(0).ignorable(),
    topics: array({
      name: string,
      partitions: array({
        partitionIndex: int32,
        committedOffset: bigint64,
        committedLeaderEpoch: int32.since(5).default(-1).ignorable(),
        metadata: string.nullable(),
        errorCode: int16,
      }),
    }).until(7),
    errorCode: int16.since(2).until(7).default(0).ignorable(),
    groups: array({
      groupId: string,
      topics: array({
        name: string.until(9).ignorable(),
        topicId: uuid.since(10).ignorable(),
        partitions: array({
          partitionIndex: int32,
          committedOffset: bigint64,
          committedLeaderEpoch: int32.default(-1).ignorable(),
          metadata: string.nullable(),
          errorCode: int16,
        }),
      }),
      errorCode: int16.default(0),
    }).since(8),
  }),
  errorResponse: (request, errorCode, version) => {
    if (version >= 8) {
      return { groups: request.groups.map(({ groupId }) => ({ groupId, topics: [], errorCode })) };
    }
    if (version >= 2) return { errorCode };
    return {
      topics: (request.topics ?? []).map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({
          partitionIndex,
          committedOffset: -1n,
          metadata: '',
          errorCode,
        })),
      })),
    };
  },
});
