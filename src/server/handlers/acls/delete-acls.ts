/** DeleteAcls 0–3 (KIP-140): the active controller deletes ACLs in `controller/requests/`. */
import { DeleteAcls } from '../../../protocol/apis/delete-acls';
import { handleOnController } from '../../forwarding/handle-on-controller';
import { serve } from '../../handler';
import { checkAuthorizer, checkCodes } from './acl-requests';

export const deleteAcls = serve({
  api: DeleteAcls,
  requires: { cluster: 'alter' },
  needsRequestBytes: true,
  handle(request, context, services) {
    const codes = request.filters.flatMap((each) => [
      each.resourceTypeFilter,
      each.patternTypeFilter,
      each.operation,
      each.permissionType,
    ]);
    checkCodes(codes);
    if (context.session.listenerType === 'controller') {
      checkAuthorizer(services, 'No Authorizer is configured.');
    }
    return handleOnController(DeleteAcls, request, context, services);
  },
});
