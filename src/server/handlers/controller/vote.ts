/**
 * Vote 0–2: a candidate requests this node's vote, or asks whether it would get it (KIP-595,
 * KIP-853, KIP-996).
 */
import { Vote } from '../../../protocol/apis/vote';
import { Errors } from '../../../protocol/errors';
import { voteRequest, voteResponse } from '../../../raft/wire/inbound';
import { serve } from '../../handler';

export const vote = serve({
  api: Vote,
  requires: { cluster: 'clusterAction' },
  async handle(request, context, services) {
    const raftRequest = voteRequest(request);
    if (raftRequest === undefined) return { errorCode: Errors.INVALID_REQUEST, topics: [] };
    return voteResponse(await services.quorum.request(raftRequest), context);
  },
});
