/** Calls a handler without a node, for tests that script the services on which it depends. */
import type { AnyApi, ApiListener, RequestDraft, ResponseDraft } from '../../../src/protocol/api';
import { withDefaults } from '../../../src/protocol/codec/codec';
import type { RequestContext } from '../../../src/server/context';
import type { AnyHandler } from '../../../src/server/handler';
import type { Services } from '../../../src/server/services';
import { Session } from '../../../src/server/session';

export function contextOn(listenerType: ApiListener, apiVersion = 0): RequestContext {
  const session = new Session({
    connectionId: 1,
    listener: listenerType === 'broker' ? 'PLAINTEXT' : 'CONTROLLER',
    listenerType,
    securityProtocol: 'PLAINTEXT',
    clientHost: '10.0.0.1',
    clientPort: 5000,
  });
  return { apiVersion, session, clientId: 'client' } as RequestContext;
}

/** `services` need only the parts that the handler uses for this request. */
export async function callHandler<A extends AnyApi>(
  handler: AnyHandler,
  api: A,
  draft: Partial<RequestDraft<A>>,
  services: object,
  context = contextOn('broker', api.servedVersions[1]),
): Promise<ResponseDraft<A>> {
  const request = withDefaults(api.request, draft as never);
  return (await handler.handle(request, context, services as Services)) as ResponseDraft<A>;
}
