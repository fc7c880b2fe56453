/** AddRaftVoter 0–1: adds a controller to the voters of the quorum (KIP-853). */
import { singleNodeOnlyReason } from '../../../metadata/features';
import { AddRaftVoter } from '../../../protocol/apis/add-raft-voter';
import { Errors } from '../../../protocol/errors';
import { addVoterRequest, voterChangeResponse } from '../../../raft/wire/inbound';
import { serve } from '../../handler';

export const addRaftVoter = serve({
  api: AddRaftVoter,
  requires: { cluster: 'alter' },
  needsRequestBytes: true,
  async handle(request, context, services) {
    const isElsewhere = services.quorum.status() === undefined;
    if (isElsewhere && context.session.listenerType === 'broker') {
      return services.controller.forward(AddRaftVoter, request, context, services);
    }
    const errorMessage = singleNodeOnlyReason(services.image().features);
    if (errorMessage !== undefined) return { errorCode: Errors.INVALID_REQUEST, errorMessage };
    return voterChangeResponse(await services.quorum.request(addVoterRequest(request)));
  },
});
