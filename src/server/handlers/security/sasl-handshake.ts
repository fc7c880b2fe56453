/** SaslHandshake 0–1 (KIP-43, KIP-152): the client chooses a SASL mechanism. */
import { SaslHandshake } from '../../../protocol/apis/sasl-handshake';
import { Errors } from '../../../protocol/errors';
import { serve } from '../../handler';

export const saslHandshake = serve({
  api: SaslHandshake,
  handle({ mechanism }, context, { logger }) {
    const { authenticator, logFields, listener, securityProtocol } = context.session;
    if (authenticator !== undefined) return authenticator.handshake(mechanism, context);
    const fix =
      `set security.protocol=${securityProtocol} in the client and remove its SASL settings, ` +
      'or give the broker users (docs/guides/security.md)';
    const fields = { ...logFields, clientId: context.clientId, mechanism, fix };
    logger.warnOncePerMinute('client uses SASL, but this listener does not', fields, listener);
    return { errorCode: Errors.ILLEGAL_SASL_STATE, mechanisms: [] };
  },
});
