/**
 * Envelope 0: a client's request that a broker has forwarded, with the client's principal and
 * address (KIP-590). Responses are ordered, so brokers use separate connections for slow requests.
 */
import { Envelope } from '../../../protocol/apis/envelope';
import { serve } from '../../handler';

export const envelope = serve({
  api: Envelope,
  requires: { cluster: 'clusterAction' },
  handle: (request, context, services) =>
    services.forwardedRequests.handleEnvelope(request, context, services),
});
