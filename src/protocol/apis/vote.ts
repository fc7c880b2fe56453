import { api } from '../api';
import { array, bool, int16, int32, int64, string, uuid } from '../schema';
import { nodeEndpoints } from './shared/quorum';

/** A candidate requests a vote, or asks in a pre-vote if it would get one (KIP-595, KIP-996). */
export const Vote = api({
  key: 52,
  name: 'Vote',
  versions: [0, 2],
  flexible: 0,
  served: [0, 2],
  listeners: ['controller'],
  isClusterAction: true,
  request: () => ({
    clusterId: string.nullable().default(null),
    voterId: int32.since(1).default(-1).ignorable(),
    topics: array({
      topicName: string,
      partitions: array({
        partitionIndex: int32,
        /** The epoch for which the candidate wants to be elected. */
        replicaEpoch: int32,
        replicaId: int32,
        replicaDirectoryId: uuid.since(1).ignorable(),
        voterDirectoryId: uuid.since(1).ignorable(),
        lastOffsetEpoch: int32,
        lastOffset: int64,
        preVote: bool.since(2),
      }),
    }),
  }),
  response: () => ({
    errorCode: int16,
    topics: array({
      topicName: string,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
        leaderId: int32,
        leaderEpoch: int32,
        voteGranted: bool,
      }),
    }),
    nodeEndpoints,
  }),
  errorResponse: (_request, errorCode) => ({ errorCode, topics: [] }),
});
