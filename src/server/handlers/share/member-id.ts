/** The members of share groups choose their own ids, so each request checks them. */
import { ApiError, Errors } from '../../../protocol/errors';

/** The length of a UUID string. */
const MAX_LENGTH = 36;

/** Throws INVALID_REQUEST. */
export function checkMemberId(memberId: string | null): asserts memberId is string {
  if (memberId === null || memberId === '' || memberId.length > MAX_LENGTH) {
    throw new ApiError(Errors.INVALID_REQUEST, 'Invalid member id in the request.');
  }
}
