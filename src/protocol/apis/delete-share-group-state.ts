import { api } from '../api';
import { array, int32, string, uuid } from '../schema';
import { StateChangeResponse, stateChangeError } from './shared/share-group-state';

/** Deletes the persistent state of share partitions (KIP-932). */
export const DeleteShareGroupState = api({
  key: 86,
  name: 'DeleteShareGroupState',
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
      }),
    }),
  }),
  response: () => StateChangeResponse,
  errorResponse: stateChangeError,
});
