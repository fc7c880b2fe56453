/** FetchSnapshot 0–1: returns a part of a snapshot of the metadata log (KIP-630, KIP-853). */
import { FetchSnapshot } from '../../../protocol/apis/fetch-snapshot';
import { Errors } from '../../../protocol/errors';
import { fetchSnapshotRequest, fetchSnapshotResponse } from '../../../raft/wire/inbound';
import { serve } from '../../handler';

export const fetchSnapshot = serve({
  api: FetchSnapshot,
  requires: { cluster: 'clusterAction' },
  async handle(request, context, services) {
    const raftRequest = fetchSnapshotRequest(request);
    if (raftRequest === undefined) return { errorCode: Errors.INVALID_REQUEST, topics: [] };
    return fetchSnapshotResponse(await services.quorum.request(raftRequest), context);
  },
});
