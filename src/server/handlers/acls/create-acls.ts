/** CreateAcls 0–3 (KIP-140): the active controller creates ACLs in `controller/requests/`. */
import { CreateAcls } from '../../../protocol/apis/create-acls';
import { handleOnController } from '../../forwarding/handle-on-controller';
import { serve } from '../../handler';
import { checkAuthorizer, checkCodes } from './acl-requests';

export const createAcls = serve({
  api: CreateAcls,
  requires: { cluster: 'alter' },
  needsRequestBytes: true,
  handle(request, context, services) {
    const codes = request.creations.flatMap((each) => [
      each.resourceType,
      each.resourcePatternType,
      each.operation,
      each.permissionType,
    ]);
    checkCodes(codes);
    if (context.session.listenerType === 'controller') {
      checkAuthorizer(services, 'No Authorizer is configured.');
    }
    return handleOnController(CreateAcls, request, context, services);
  },
});
