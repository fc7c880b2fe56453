/** EndQuorumEpoch 0–1: the leader of the quorum resigns (KIP-595, KIP-853). */
import { EndQuorumEpoch } from '../../../protocol/apis/end-quorum-epoch';
import { Errors } from '../../../protocol/errors';
import { endQuorumEpochRequest, epochResponse } from '../../../raft/wire/inbound';
import { serve } from '../../handler';

export const endQuorumEpoch = serve({
  api: EndQuorumEpoch,
  requires: { cluster: 'clusterAction' },
  async handle(request, context, services) {
    const raftRequest = endQuorumEpochRequest(request);
    if (raftRequest === undefined) return { errorCode: Errors.INVALID_REQUEST, topics: [] };
    return epochResponse(await services.quorum.request(raftRequest), context);
  },
});
