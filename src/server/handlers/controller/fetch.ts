/**
 * Fetch 12–18 on controller listeners: voters and brokers read the metadata log (KIP-595, KIP-630,
 * KIP-853). As in Kafka, there are no fetch sessions.
 */
import { Fetch } from '../../../protocol/apis/fetch';
import { Errors } from '../../../protocol/errors';
import { fetchRequest, fetchResponse } from '../../../raft/wire/inbound';
import { serve } from '../../handler';

export const quorumFetch = serve({
  api: Fetch,
  versions: [12, 18],
  listeners: ['controller'],
  requires: { cluster: 'clusterAction' },
  async handle(request, context, services) {
    const raftRequest = fetchRequest(request, context.apiVersion);
    if (raftRequest === undefined) {
      return { errorCode: Errors.INVALID_REQUEST, sessionId: 0, responses: [] };
    }
    return fetchResponse(await services.quorum.request(raftRequest), context);
  },
});
