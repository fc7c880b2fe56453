/** The requests and responses of the classic protocol. */
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { DescribeGroups } from '../../protocol/apis/describe-groups';
import type { Heartbeat } from '../../protocol/apis/heartbeat';
import type { JoinGroup } from '../../protocol/apis/join-group';
import type { LeaveGroup } from '../../protocol/apis/leave-group';
import type { SyncGroup } from '../../protocol/apis/sync-group';
import type { ErrorCode } from '../../protocol/errors';
import type { Element } from '../../protocol/schema';
import { NO_ASSIGNMENT } from './group';

export type JoinRequest = RequestOf<typeof JoinGroup>;
export type JoinResponse = ResponseDraft<typeof JoinGroup>;
export type SyncRequest = RequestOf<typeof SyncGroup>;
export type SyncResponse = ResponseDraft<typeof SyncGroup>;
export type HeartbeatRequest = RequestOf<typeof Heartbeat>;
export type HeartbeatResponse = ResponseDraft<typeof Heartbeat>;
export type LeaveRequest = RequestOf<typeof LeaveGroup>;
export type LeaveResponse = ResponseDraft<typeof LeaveGroup>;
export type DescribedGroup = Element<ResponseDraft<typeof DescribeGroups>['groups']>;

export const joinError = (memberId: string, errorCode: ErrorCode): JoinResponse => ({
  errorCode,
  protocolName: null,
  leader: '',
  memberId,
  members: [],
});

export const syncError = (errorCode: ErrorCode): SyncResponse => ({
  errorCode,
  assignment: NO_ASSIGNMENT,
});
