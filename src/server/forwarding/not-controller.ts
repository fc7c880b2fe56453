/** Whether a response says that this node is not the active controller. */
import type { AnyApi } from '../../protocol/api';
import { AddRaftVoter } from '../../protocol/apis/add-raft-voter';
import { DescribeQuorum } from '../../protocol/apis/describe-quorum';
import { RemoveRaftVoter } from '../../protocol/apis/remove-raft-voter';
import { Errors } from '../../protocol/errors';

/** The quorum's leader handles these. It is always the active controller. */
const QUORUM_APIS: ReadonlySet<AnyApi> = new Set<AnyApi>([
  DescribeQuorum,
  AddRaftVoter,
  RemoveRaftVoter,
]);

/** Finds the error code at the top of the response, or in the results for its items. */
export function isNotController(api: AnyApi, response: unknown): boolean {
  if (hasErrorCode(response, Errors.NOT_CONTROLLER)) return true;
  return QUORUM_APIS.has(api) && hasErrorCode(response, Errors.NOT_LEADER_OR_FOLLOWER);
}

function hasErrorCode(value: unknown, code: number, isTop = true): boolean {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return false;
  if (Array.isArray(value)) return value.some((each) => hasErrorCode(each, code, false));
  // What is inside a result, such as the settings of a new topic, can be large.
  if ('errorCode' in value && (value.errorCode === code || !isTop)) return value.errorCode === code;
  return Object.values(value).some((each) => hasErrorCode(each, code, false));
}
