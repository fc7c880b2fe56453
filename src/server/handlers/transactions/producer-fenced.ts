/** Old versions of the APIs for transactions do not have the error PRODUCER_FENCED (KIP-588). */
import { type ErrorCode, Errors } from '../../../protocol/errors';

/** The error code that the client understands. */
export const compatibleError = (errorCode: ErrorCode, knowsFenced: boolean): ErrorCode =>
  errorCode === Errors.PRODUCER_FENCED && !knowsFenced ? Errors.INVALID_PRODUCER_EPOCH : errorCode;
