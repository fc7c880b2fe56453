/** ShareAcknowledge 1–2: accepts, releases, rejects or renews records (KIP-932, KIP-1222). */
import type { ShareAcknowledge } from '../../../protocol/apis/share-acknowledge';
import { ApiError, Errors } from '../../../protocol/errors';
import type { Handler } from '../../handler';
import { CLOSING_EPOCH, OPENING_EPOCH } from '../../share/sessions';
import { byTopic, DeliveryRequest } from './delivery-request';

export const shareAcknowledge: Handler<typeof ShareAcknowledge>['handle'] = async (
  request,
  context,
  services,
) => {
  const delivery = new DeliveryRequest(request, context, services);
  const epoch = request.shareSessionEpoch;
  if (epoch === OPENING_EPOCH) throw new ApiError(Errors.INVALID_SHARE_SESSION_EPOCH);
  const { sessions } = services.share.leader;
  const session = sessions.continue(delivery.groupId, delivery.memberId, epoch);
  const acknowledged = delivery.acknowledge();
  const done = epoch === CLOSING_EPOCH ? sessions.closeAfter(session, acknowledged) : acknowledged;
  const responses = await byTopic(await done, services.clock, (result) => ({
    partitionIndex: result.partition,
    errorCode: result.errorCode,
    errorMessage: result.errorMessage,
    currentLeader: delivery.currentLeader(result, result.errorCode),
  }));
  return {
    errorCode: Errors.NONE,
    acquisitionLockTimeoutMs: delivery.rules.lockDurationMs,
    responses,
    nodeEndpoints: delivery.endpoints.list(),
  };
};
