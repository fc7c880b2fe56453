/** BeginQuorumEpoch 0–1: the new leader of the quorum announces itself (KIP-595, KIP-853). */
import { BeginQuorumEpoch } from '../../../protocol/apis/begin-quorum-epoch';
import { Errors } from '../../../protocol/errors';
import { beginQuorumEpochRequest, epochResponse } from '../../../raft/wire/inbound';
import { serve } from '../../handler';

export const beginQuorumEpoch = serve({
  api: BeginQuorumEpoch,
  requires: { cluster: 'clusterAction' },
  async handle(request, context, services) {
    const raftRequest = beginQuorumEpochRequest(request);
    if (raftRequest === undefined) return { errorCode: Errors.INVALID_REQUEST, topics: [] };
    return epochResponse(await services.quorum.request(raftRequest), context);
  },
});
