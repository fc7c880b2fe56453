import { api } from '../api';
import { array, int32, string, uuid } from '../schema';
import { EpochResponse, leaderEndpoints } from './shared/quorum';

/** A quorum leader announces to voters that it resigns (KIP-595, KIP-853). */
export const EndQuorumEpoch = api({
  key: 54,
  name: 'EndQuorumEpoch',
  versions: [0, 1],
  flexible: 1,
  served: [0, 1],
  listeners: ['controller'],
  isClusterAction: true,
  request: () => ({
    clusterId: string.nullable().default(null),
    topics: array({
      topicName: string,
      partitions: array({
        partitionIndex: int32,
        leaderId: int32,
        leaderEpoch: int32,
        preferredSuccessors: array(int32).until(0).ignorable(),
        preferredCandidates: array({
          candidateId: int32,
          candidateDirectoryId: uuid,
        })
          .since(1)
          .ignorable(),
      }),
    }),
    leaderEndpoints,
  }),
  response: () => EpochResponse,
  errorResponse: (_request, errorCode) => ({ errorCode, topics: [] }),
});
