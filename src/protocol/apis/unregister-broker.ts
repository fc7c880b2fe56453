import { api } from '../api';
import { int16, int32, truncatedString } from '../schema';

/** Removes the registration of a broker (KIP-631). */
export const UnregisterBroker = api({
  key: 64,
  name: 'UnregisterBroker',
  versions: [0, 0],
  flexible: 0,
  served: [0, 0],
  listeners: ['broker', 'controller'],
  isForwardable: true,
  request: () => ({
    brokerId: int32,
  }),
  response: () => ({
    throttleTimeMs: int32.default(0),
    errorCode: int16,
    errorMessage: truncatedString.nullable(),
  }),
  errorResponse: (_request, errorCode, _version, message) => ({ errorCode, errorMessage: message }),
});
