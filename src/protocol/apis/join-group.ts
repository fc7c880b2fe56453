import { api } from '../api';
import { array, bool, bytes, int16, int32, string } from '../schema';

/** Joins a classic group, or rejoins it in a rebalance. */
export const JoinGroup = api({
  key: 11,
  name: 'JoinGroup',
  versions: [0, 9],
  flexible: 6,
  served: [0, 9],
  listeners: ['broker'],
  request: () => ({
    /** Never empty. */
    groupId: string,
    sessionTimeoutMs: int32,
    /** -1 for the session timeout. */
    rebalanceTimeoutMs: int32.since(1).default(-1).ignorable(),
    /** Empty on the first request; the MEMBER_ID_REQUIRED response returns an id (KIP-394). */
    memberId: string,
    groupInstanceId: string.nullable().since(5).default(null),
    protocolType: string,
    /** In the member's order of preference, without duplicates. */
    protocols: array({
      name: string,
      metadata: bytes,
    }).atMost(100),
    reason: string.nullable().since(8).default(null).ignorable(),
  }),
  response: () => ({
    throttleTimeMs: int32.since(2).default(0).ignorable(),
    errorCode: int16,
    generationId: int32.default(-1),
    protocolType: string.nullable().since(7).default(null).ignorable(),
    protocolName: string.nullable(7),
    leader: string,
    skipAssignment: bool.since(9).default(false),
    memberId: string,
    /** Only the leader of the group gets the members. */
    members: array({
      memberId: string,
      groupInstanceId: string.nullable().since(5).default(null).ignorable(),
      metadata: bytes,
    }),
  }),
  errorResponse: (_request, errorCode, version) => ({
    errorCode,
    protocolName: version >= 7 ? null : '',
    leader: '',
    memberId: '',
    members: [],
  }),
});
