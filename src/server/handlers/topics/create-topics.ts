/** CreateTopics 0–7: the active controller creates topics in `controller/requests/`. */
import { METADATA_TOPIC } from '../../../base/ids';
import { nextTurn } from '../../../base/next-turn';
import { MAX_RECORDS_PER_REQUEST } from '../../../controller/rejections';
import { splitDuplicates } from '../../../controller/requests/duplicates';
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import { CreateTopics } from '../../../protocol/apis/create-topics';
import { Errors } from '../../../protocol/errors';
import { CLUSTER } from '../../../security/authorizer/operations';
import { serve } from '../../handler';
import type { Session } from '../../session';

type Topics = RequestOf<typeof CreateTopics>['topics'];
type Result = ResponseDraft<typeof CreateTopics>['topics'][number];

const TOPICS_PER_PART = 250;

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
    const results: Result[] = [];
    let throttleTimeMs = 0;
    for (const topics of topicsInParts(allowed, services.settings.get('num.partitions'))) {
      if (results.length > 0) await nextTurn(services.clock);
      const response = await controller.handleLocally(
        CreateTopics,
        { ...request, topics },
        context,
      );
      throttleTimeMs = response.throttleTimeMs ?? 0;
      for (const topic of response.topics) results.push(withoutHiddenConfigs(topic, session));
    }
    return {
      throttleTimeMs,
      topics: [...results, ...Array.from(denied, ({ name }) => ({ name, ...DENIED }))],
    };
  },
});

/**
 * The controller handles a request in one turn, so it gets many topics in parts. A request that it
 * will reject as too large is not split, because then no topic may be created.
 */
function topicsInParts(topics: Topics, defaultPartitions: number): readonly Topics[] {
  let records = 0;
  for (const { numPartitions, assignments, configs } of topics) {
    const partitions =
      assignments.length || (numPartitions < 0 ? defaultPartitions : numPartitions);
    records += 1 + configs.length + partitions;
  }
  if (topics.length <= TOPICS_PER_PART || records > MAX_RECORDS_PER_REQUEST) return [topics];
  const { unique } = splitDuplicates(topics, ({ name }) => name);
  const parts: Topics[] = [];
  for (let at = 0; at < unique.length; at += TOPICS_PER_PART) {
    parts.push(unique.slice(at, at + TOPICS_PER_PART));
  }
  // The controller recognizes duplicates only if they are in the same part.
  const isUnique = new Set(unique);
  const duplicates = topics.filter((topic) => !isUnique.has(topic));
  return duplicates.length > 0 ? [...parts, duplicates] : parts;
}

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
