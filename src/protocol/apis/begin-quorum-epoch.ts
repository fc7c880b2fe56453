import { api } from '../api';
import { array, int32, string, uuid } from '../schema';
import { EpochResponse, leaderEndpoints } from './shared/quorum';

/** A new quorum leader announces itself to a voter (KIP-595, KIP-853). */
export const BeginQuorumEpoch = api({
  key: 53,
  name: 'BeginQuorumEpoch',
  versions: [0, 1],
  flexible: 1,
  served: [0, 1],
  listeners: ['controller'],
  isClusterAction: true,
  request: () => ({
    clusterId: string.nullable().default(null),
    voterId: int32.since(1).default(-1).ignorable(),
    topics: array({
      topicName: string,
      partitions: array({
        partitionIndex: int32,
        voterDirectoryId: uuid.since(1).ignorable(),
        leaderId: int32,
        leaderEpoch: int32,
      }),
    }),
    leaderEndpoints,
  }),
  response: () => EpochResponse,
  errorResponse: (_request, errorCode) => ({ errorCode, topics: [] }),
});
