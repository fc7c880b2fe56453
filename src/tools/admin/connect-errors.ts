/** Classifies connection errors for clients that wait for a broker to start. */
import { errorMessage, systemErrorCode } from '../../base/system-error';
import { ChannelError } from '../../client/channel';
import { isRetriableError } from './cluster-client';

/** Matches Node's codes such as CERT_HAS_EXPIRED and UNABLE_TO_VERIFY_LEAF_SIGNATURE. */
const CERTIFICATE_ERROR_CODE = /CERT|SIGNATURE/;
/** Matches the codes that result if only one side uses TLS, such as ERR_SSL_*. */
const PROTOCOL_MISMATCH_CODE = /SSL|ECONNRESET/;

/** Returns whether waiting can help: a broker may still start, but a bad certificate stays bad. */
export function isRetriableConnectError(error: unknown): boolean {
  return isRetriableError(error) && !CERTIFICATE_ERROR_CODE.test(getSocketErrorCode(error));
}

/**
 * Describes why a connection failed. Callers show this while they retry, so that the user sees a
 * configuration error long before the timeout.
 */
export function describeConnectError(error: unknown): string {
  const code = getSocketErrorCode(error);
  const reason = code === '' ? errorMessage(error) : `${errorMessage(error)} (${code})`;

  const wasClosed = error instanceof ChannelError && error.failure === 'closed';
  const mayBeProtocolMismatch = wasClosed || PROTOCOL_MISMATCH_CODE.test(code);
  if (!mayBeProtocolMismatch) return reason;
  return `${reason}. If the broker is running, check that security.protocol matches its listener.`;
}

/** Returns the code of the underlying socket error, or an empty string if there is none. */
function getSocketErrorCode(error: unknown): string {
  if (!(error instanceof ChannelError)) return '';
  return systemErrorCode(error.cause) ?? '';
}
