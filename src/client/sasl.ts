/** Authenticates this node to another one with SASL. */
import type { AnyApi, RequestDraft, ResponseOf } from '../protocol/api';
import { SaslAuthenticate } from '../protocol/apis/sasl-authenticate';
import { SaslHandshake } from '../protocol/apis/sasl-handshake';
import { Errors, errorName } from '../protocol/errors';
import { NO_BYTES } from '../protocol/schema';
import type { SaslClient } from '../security/sasl/sasl-client';

type SendRequest = <A extends AnyApi>(
  api: A,
  version: number,
  request: RequestDraft<A>,
) => Promise<ResponseOf<A>>;

/**
 * Returns the session lifetime in milliseconds, or 0 if the session never expires. Rejects
 * with an Error that says why authentication failed.
 */
export async function authenticate(
  createClient: () => SaslClient,
  send: SendRequest,
): Promise<number> {
  const client = createClient();
  const { mechanism } = client;
  const handshake = await send(SaslHandshake, 1, { mechanism });
  if (handshake.errorCode !== Errors.NONE) {
    const reason = errorName(handshake.errorCode);
    const enabled = handshake.mechanisms.join(', ');
    const problem = enabled
      ? `does not accept ${mechanism}, but ${enabled}`
      : 'does not expect authentication';
    throw new Error(`${reason}: it ${problem}`);
  }
  let sessionLifetimeMs = 0;
  let message = await client.respond(NO_BYTES);
  while (message !== undefined) {
    const response = await send(SaslAuthenticate, 1, { authBytes: message });
    if (response.errorCode !== Errors.NONE) {
      throw new Error(response.errorMessage ?? errorName(response.errorCode));
    }
    ({ sessionLifetimeMs } = response);
    message = await client.respond(response.authBytes);
  }
  return sessionLifetimeMs;
}
