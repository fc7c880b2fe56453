import { api } from '../api';
import { array, int32, int64, string, uuid } from '../schema';
import { StateChangeResponse, stateChangeError } from './shared/share-group-state';

/** Creates the persistent state of share partitions (KIP-932). */
export const InitializeShareGroupState = api({
  key: 83,
  name: 'InitializeShareGroupState',
  versions: [0, 0],
  flexible: 0,
  served: [0, 0],
  listeners: ['broker'],
  isClusterAction: true,
  request: () => ({
    groupId: string,
    topics: array({
      topicId: uuid,
      partitions: array({
        partition: int32,
        stateEpoch: int32,
        startOffset: int64,
      }),
    }),
  }),
  response: () => StateChangeResponse,
  errorResponse: stateChangeError,
});
