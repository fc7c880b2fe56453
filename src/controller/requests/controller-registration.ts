/** Registration and unregistration of controllers (KIP-919, KIP-1312). */
import { supports } from '../../metadata/features';
import { metadataRecord } from '../../metadata/records/metadata-record';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { ControllerRegistration } from '../../protocol/apis/controller-registration';
import type { UnregisterController } from '../../protocol/apis/unregister-controller';
import { Errors } from '../../protocol/errors';
import { SECURITY_PROTOCOLS } from '../../settings/listeners';
import type { ControllerContext, ControllerResult } from '../context';
import { reject } from '../rejections';

export function registerController(
  context: ControllerContext,
  request: RequestOf<typeof ControllerRegistration>,
): ControllerResult<ResponseDraft<typeof ControllerRegistration>> {
  if (!supports.controllerRegistration(context.metadataVersion)) {
    reject(
      'UNSUPPORTED_VERSION',
      'To register a controller, upgrade metadata.version to 3.7-IV0 or later.',
    );
  }
  for (const { name, securityProtocol } of request.listeners) {
    if (SECURITY_PROTOCOLS[securityProtocol] !== undefined) continue;
    const message = `Unknown security protocol ${securityProtocol} in listener ${name}`;
    reject('INVALID_REGISTRATION', message);
  }
  const { controllerId, incarnationId, listeners: endPoints, features } = request;
  const record = metadataRecord('RegisterControllerRecord', 0, {
    controllerId,
    incarnationId,
    zkMigrationReady: false,
    endPoints,
    features,
  });
  return { records: [record], response: { errorCode: Errors.NONE, errorMessage: null } };
}

export function unregisterController(
  context: ControllerContext,
  { controllerId }: RequestOf<typeof UnregisterController>,
): ControllerResult<ResponseDraft<typeof UnregisterController>> {
  if (controllerId === context.settings.nodeId) {
    reject('INVALID_REQUEST', 'The active controller cannot unregister itself. Stop it first.');
  }
  if (!supports.controllerUnregistration(context.metadataVersion)) {
    reject(
      'UNSUPPORTED_VERSION',
      'To unregister a controller, upgrade metadata.version to 4.4-IV2 or later.',
    );
  }
  if (!context.image.controllers.has(controllerId)) {
    reject(
      'CONTROLLER_ID_NOT_REGISTERED',
      `Controller ID ${controllerId} is not currently registered.`,
    );
  }
  return {
    records: [metadataRecord('UnregisterControllerRecord', 0, { controllerId })],
    response: { errorCode: Errors.NONE, errorMessage: null },
  };
}
