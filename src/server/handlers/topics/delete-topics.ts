/**
 * DeleteTopics 0–6: the active controller deletes topics in `controller/requests/`. Clients must
 * not learn from a response whether a topic exists that they may not describe.
 */
import { type Uuid, ZERO_UUID } from '../../../base/ids';
import { splitDuplicates } from '../../../controller/requests/duplicates';
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import { DeleteTopics } from '../../../protocol/apis/delete-topics';
import { Errors } from '../../../protocol/errors';
import { CLUSTER } from '../../../security/authorizer/operations';
import { ACL_ERRORS } from '../../acl-errors';
import type { RequestContext } from '../../context';
import { serve } from '../../handler';
import type { Services } from '../../services';

type Request = RequestOf<typeof DeleteTopics>;
type Result = ResponseDraft<typeof DeleteTopics>['responses'][number];

export const deleteTopics = serve({
  api: DeleteTopics,
  checks: {
    'DELETE on the cluster or on the topic': 'TOPIC_AUTHORIZATION_FAILED for the topic',
    'DESCRIBE on the topic': 'TOPIC_AUTHORIZATION_FAILED, whether or not the topic exists',
  },
  needsRequestBytes: true,
  async handle(request, context, services) {
    const { controller } = services;
    if (context.session.listenerType === 'broker') {
      return controller.forward(DeleteTopics, request, context, services);
    }
    const denied = deniedTopics(request, context, services);
    const allowed = {
      ...request,
      topicNames: request.topicNames.filter((name) => !denied.has(name)),
      topics: request.topics.filter(({ name, topicId }) => !denied.has(name ?? topicId)),
    };
    const response = await controller.handleLocally(DeleteTopics, allowed, context);
    return { ...response, responses: [...response.responses, ...denied.values()] };
  },
});

/** The responses for topics that the client may not delete, by their name or id in the request. */
function deniedTopics(
  { topicNames, topics }: Request,
  { session }: RequestContext,
  services: Services,
): ReadonlyMap<string | Uuid, Result> {
  const denied = new Map<string | Uuid, Result>();
  const isEnabled = services.settings.get('delete.topic.enable');
  if (!isEnabled || session.isAllowedSilently('delete', CLUSTER)) return denied;
  const image = services.image();
  const may = (operation: 'describe' | 'delete', name: string) =>
    session.isAllowed(operation, { type: 'topic', name });
  const ids = topics.filter(({ name }) => name === null).map(({ topicId }) => topicId);
  for (const topicId of splitDuplicates(ids, (id) => id).unique) {
    const name = image.topicById(topicId)?.name;
    if (name === undefined && topicId !== ZERO_UUID) {
      denied.set(topicId, { name: null, topicId, errorCode: Errors.UNKNOWN_TOPIC_ID });
    }
    if (name === undefined || may('delete', name)) continue;
    const shownName = may('describe', name) ? name : null;
    denied.set(topicId, { name: shownName, topicId, ...ACL_ERRORS.topic });
  }
  const named = topics.flatMap(({ name, topicId }) =>
    name === null || topicId !== ZERO_UUID ? [] : [name],
  );
  for (const name of splitDuplicates([...topicNames, ...named], (each) => each).unique) {
    const mayDescribe = may('describe', name);
    if (mayDescribe && may('delete', name)) continue;
    // The controller must not get even a missing topic, because it may be creating it right now.
    const isMissing = mayDescribe && image.topicByName(name) === undefined;
    const error = isMissing ? { errorCode: Errors.UNKNOWN_TOPIC_OR_PARTITION } : ACL_ERRORS.topic;
    denied.set(name, { name, topicId: ZERO_UUID, ...error });
  }
  return denied;
}
