/** SaslAuthenticate 0–2 (KIP-152, KIP-368): the messages of the SASL mechanism. */
import { SaslAuthenticate } from '../../../protocol/apis/sasl-authenticate';
import { ApiError, Errors } from '../../../protocol/errors';
import { serve } from '../../handler';

export const saslAuthenticate = serve({
  api: SaslAuthenticate,
  handle({ authBytes }, context) {
    const { authenticator } = context.session;
    if (authenticator?.isAuthenticating === true) {
      return authenticator.authenticate(authBytes, context);
    }
    const message = 'No SASL authentication is in progress on this connection.';
    throw new ApiError(Errors.ILLEGAL_SASL_STATE, message);
  },
});
