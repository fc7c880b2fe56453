/** CreateTopics 0–7: the active controller creates topics in `controller/requests/`. */
import { METADATA_TOPIC } from '../../../base/ids';
import { splitDuplicates } from '../../../controller/requests/duplicates';
import type { ResponseDraft } from '../../../protocol/api';
import { CreateTopics } from '../../../protocol/apis/create-topics';
import { Errors } from '../../../protocol/errors';
import { CLUSTER } from '../../../security/authorizer/operations';
import { serve } from '../../handler';
import type { Session } from '../../session';

type Result = ResponseDraft<typeof CreateTopics>['topics'][number];

export const createTopics = serve({
  api: CreateTopics,
  checks: {
    'CREATE on the cluster or on the topic': 'TOPIC_AUTHORIZATION_FAILED for the topic',
    'DESCRIBE_CONFIGS on the topic':
      'the topic is created, but the response does not contain its settings',
  },
  needsRequestBytes: true,
  async handle(request, context, services) {
    const { controller } = services;
    const { session } = context;
    if (session.listenerType === 'broker') {
      return controller.forward(CreateTopics, request, context, services);
    }
    const { unique } = splitDuplicates(request.topics, ({ name }) => name);
    const mayCreateAll = session.isAllowedSilently('create', CLUSTER);
    const denied = new Set(
      unique.filter(
        ({ name }) =>
          !mayCreateAll &&
          name !== METADATA_TOPIC &&
          !session.isAllowed('create', { type: 'topic', name }),
      ),
    );
    const allowed = request.topics.filter((topic) => !denied.has(topic));
    const response = await controller.handleLocally(
      CreateTopics,
      { ...request, topics: allowed },
      context,
    );
    return {
      ...response,
      topics: [
        ...response.topics.map((topic) => withoutHiddenConfigs(topic, session)),
        ...Array.from(denied, ({ name }) => ({ name, ...DENIED })),
      ],
    };
  },
});

const DENIED = {
  errorCode: Errors.TOPIC_AUTHORIZATION_FAILED,
  errorMessage: 'Authorization failed.',
  configs: [],
};

/** The partitions, replicas and settings are hidden together. */
function withoutHiddenConfigs(created: Result, session: Session): Result {
  const { name, topicId, errorCode, errorMessage } = created;
  if (errorCode !== Errors.NONE) return created;
  if (session.isAllowedSilently('describeConfigs', { type: 'topic', name })) return created;
  const topicConfigErrorCode = Errors.TOPIC_AUTHORIZATION_FAILED;
  return { name, topicId, errorCode, errorMessage, topicConfigErrorCode, configs: [] };
}
