/** Handles a client's request on the active controller, whichever node that is. */
import type { AnyApi, RequestOf, ResponseDraft } from '../../protocol/api';
import type { RequestContext } from '../context';
import type { Services } from '../services';
import type { EncodedResponse } from './encoded-response';

/** The handler must have `needsRequestBytes`. */
export function handleOnController<A extends AnyApi>(
  api: A,
  request: RequestOf<A>,
  context: RequestContext,
  services: Services,
): Promise<ResponseDraft<A> | EncodedResponse> {
  const { controller } = services;
  return context.session.listenerType === 'controller'
    ? controller.handleLocally(api, request, context)
    : controller.forward(api, request, context, services);
}
