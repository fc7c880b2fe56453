import { api } from '../api';
import { array, int16, int32, string } from '../schema';

/** Lists the groups that this broker coordinates (KIP-518, KIP-848). */
export const ListGroups = api({
  key: 16,
  name: 'ListGroups',
  versions: [0, 5],
  flexible: 3,
  served: [0, 5],
  listeners: ['broker'],
  request: () => ({
    statesFilter: array(string).atMost(20).since(4),
    typesFilter: array(string).atMost(20).since(5),
  }),
  response: () => ({
    throttleTimeMs: int32.since(1).default(0).ignorable(),
    errorCode: int16,
    groups: array({
      groupId: string,
      protocolType: string,
      groupState: string.since(4).ignorable(),
      groupType: string.since(5).ignorable(),
    }),
  }),
  errorResponse: (_request, errorCode) => ({ errorCode, groups: [] }),
});
