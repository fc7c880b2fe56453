/** The client of a request, as groups store and show it. */
import type { Caller } from '../../../group/group';
import type { RequestContext } from '../../context';

/** As in Kafka, a missing client id is an empty string, and addresses start with a slash. */
export function callerOf({ apiVersion, clientId, session }: RequestContext): Caller {
  return {
    apiVersion,
    clientId: clientId ?? '',
    clientHost: `/${session.clientHost}`,
    connectionId: session.connectionId,
    mayDescribeTopic: (name) => session.isAllowedSilently('describe', { type: 'topic', name }),
  };
}
