import { api } from '../api';
import { bytes, int16, int64, NO_BYTES, truncatedString } from '../schema';

/** Carries the messages of SASL authentication (KIP-152, KIP-368). */
export const SaslAuthenticate = api({
  key: 36,
  name: 'SaslAuthenticate',
  versions: [0, 2],
  flexible: 2,
  served: [0, 2],
  listeners: ['broker', 'controller'],
  request: () => ({
    authBytes: bytes,
  }),
  response: () => ({
    errorCode: int16,
    errorMessage: truncatedString.nullable(),
    authBytes: bytes,
    sessionLifetimeMs: int64.since(1).default(0).ignorable(),
  }),
  errorResponse: (_request, errorCode, _version, message) => ({
    errorCode,
    errorMessage: message,
    authBytes: NO_BYTES,
  }),
});
