/** Classifies connection errors for clients that wait for a broker to start. */
import { errorMessage, systemErrorCode } from '../../base/system-error';
import { ChannelError } from '../../client/channel';
import { isTemporary } from './cluster-client';

const codeOf = (error: unknown): string =>
  (error instanceof ChannelError && systemErrorCode(error.cause)) || '';

/** A broker may still start, but retrying does not fix an untrusted certificate. */
export const isRetriableConnectError = (error: unknown): boolean =>
  isTemporary(error) && !/CERT|SIGNATURE/.test(codeOf(error));

/** Shown while retrying, so that the user sees a configuration error long before the timeout. */
export function describeConnectError(error: unknown): string {
  const code = codeOf(error);
  const reason = code === '' ? errorMessage(error) : `${errorMessage(error)} (${code})`;
  const isClosed = error instanceof ChannelError && error.failure === 'closed';
  if (!isClosed && !/SSL|ECONNRESET/.test(code)) return reason;
  return `${reason}. If the broker is running, check that security.protocol matches its listener.`;
}
