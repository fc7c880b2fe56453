/** Errors: `rejected` is the error of one item in a request, `reject` rejects the whole request. */
import { ApiError, type ErrorCode, type ErrorName, Errors } from '../protocol/errors';

/** The error of one item in a request. */
export interface Rejected {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
}

export const rejected = (name: ErrorName, errorMessage: string | null = null): Rejected => ({
  errorCode: Errors[name],
  errorMessage,
});

/** The error for topics and partitions that would exceed the quota of the client. */
export const overQuota = (): Rejected => rejected('THROTTLING_QUOTA_EXCEEDED');

/** Rejects the whole request. `state-machine.ts` creates the response. */
export function reject(name: ErrorName, message: string): never {
  throw new ApiError(Errors[name], message);
}

export const isRejected = (value: unknown): value is Rejected =>
  typeof value === 'object' && value !== null && 'errorCode' in value;

/** The maximum number of records for one request (Kafka's MAX_RECORDS_PER_USER_OP). */
export const MAX_RECORDS_PER_REQUEST = 10_000;

/** Rejects the whole request if it needs too many records. */
export function checkRecordCount(records: number): void {
  if (records <= MAX_RECORDS_PER_REQUEST) return;
  const limit = `One request can write at most ${MAX_RECORDS_PER_REQUEST} metadata records.`;
  reject('POLICY_VIOLATION', `${limit} Split it into smaller requests.`);
}
