import { api } from '../api';
import { int16, int32, string, struct, truncatedString } from '../schema';
import { TopologyDescription } from './shared/streams';

/** Stores a description of a streams group's topology. */
export const StreamsGroupTopologyDescriptionUpdate = api({
  key: 93,
  name: 'StreamsGroupTopologyDescriptionUpdate',
  versions: [0, 0],
  flexible: 0,
  served: [0, 0],
  listeners: ['broker'],
  request: () => ({
    groupId: string,
    memberId: string,
    topologyEpoch: int32,
    topologyDescription: struct(TopologyDescription),
  }),
  response: () => ({
    throttleTimeMs: int32.default(0),
    errorCode: int16,
    errorMessage: truncatedString.nullable().default(null),
  }),
  errorResponse: (_request, errorCode, _version, message) => ({ errorCode, errorMessage: message }),
});
