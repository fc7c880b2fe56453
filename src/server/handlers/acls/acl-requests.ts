/** Checks that the requests for ACLs have in common. */
import { UNKNOWN } from '../../../protocol/acl-codes';
import { ApiError, Errors } from '../../../protocol/errors';
import { CloseConnection } from '../../close-connection';
import type { Services } from '../../services';

/** Throws SECURITY_DISABLED if this node has no authorizer. */
export function checkAuthorizer({ authorizer }: Services, message: string): void {
  if (authorizer === undefined) throw new ApiError(Errors.SECURITY_DISABLED, message);
}

/** Like Kafka, closes the connection if a number in an ACL is 0, which means unknown. */
export function checkCodes(codes: readonly number[]): void {
  if (!codes.includes(UNKNOWN)) return;
  throw new CloseConnection('an ACL in the request has an unknown type, operation or permission');
}
