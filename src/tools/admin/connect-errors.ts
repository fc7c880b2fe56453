/** For clients that wait for a broker which may not have started yet. */
import { errorMessage, systemErrorCode } from '../../base/system-error';
import { ChannelError } from '../../client/channel';
import { isTemporary } from './cluster-client';

const codeOf = (error: unknown): string =>
  (error instanceof ChannelError && systemErrorCode(error.cause)) || '';

/** A broker can still start, but a certificate that is not trusted stays so. */
export const isRetriableConnectError = (error: unknown): boolean =>
  isTemporary(error) && !/CERT|SIGNATURE/.test(codeOf(error));

/** A line for the user, so that a mistake shows long before the timeout. */
export function describeConnectError(error: unknown): string {
  const code = codeOf(error);
  const reason = code === '' ? errorMessage(error) : `${errorMessage(error)} (${code})`;
  const isClosed = error instanceof ChannelError && error.failure === 'closed';
  if (!isClosed && !/SSL|ECONNRESET/.test(code)) return reason;
  return `${reason}. If the broker runs, check that security.protocol is that of its listener.`;
}
