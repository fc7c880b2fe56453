/**
 * BrokerHeartbeat 0–2: a broker reports to the active controller
 * (`controller/requests/broker-lifecycle.ts`). If the connection closes, the broker may have
 * crashed, so this node tries to reach it.
 */
import { BrokerHeartbeat } from '../../../protocol/apis/broker-heartbeat';
import { Errors } from '../../../protocol/errors';
import { serve } from '../../handler';

export const brokerHeartbeat = serve({
  api: BrokerHeartbeat,
  requires: { cluster: 'clusterAction' },
  async handle(request, context, services) {
    const response = await services.controller.handleLocally(BrokerHeartbeat, request, context);
    const { brokerId, brokerEpoch } = request;
    if (response.errorCode === Errors.NONE)
      services.heartbeats?.onHeartbeat(brokerId, brokerEpoch, context);
    return response;
  },
});
