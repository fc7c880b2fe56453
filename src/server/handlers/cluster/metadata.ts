/**
 * Metadata 0–13: brokers, topics and the leaders of partitions. Clients name topics, or give their
 * ids from version 12 on. Missing topics are created if the client and `auto.create.topics.enable`
 * allow it. A response about all topics contains no errors for topics.
 */
import { isInternalTopic, type Uuid, ZERO_UUID } from '../../../base/ids';
import { eachInTurns } from '../../../base/steps';
import { whenReady } from '../../../base/when-ready';
import { topicNameError } from '../../../controller/topic-names';
import type { MetadataImage } from '../../../metadata/image/image';
import type { PartitionRegistration, Topic } from '../../../metadata/image/topics';
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import { Metadata } from '../../../protocol/apis/metadata';
import { ApiError, type ErrorCode, Errors } from '../../../protocol/errors';
import { CLUSTER } from '../../../security/authorizer/operations';
import type { RequestContext } from '../../context';
import { serve } from '../../handler';
import type { Services } from '../../services';
import type { Session } from '../../session';
import { mapInTurns } from '../../turns';
import { createMissingTopics, type TopicCreationErrors } from '../topics/auto-topic-creation';
import { clusterOperations } from './cluster-operations';
import { controllerFor, isAlive, partitionMetadata } from './partition-metadata';

type Request = RequestOf<typeof Metadata>;
type Response = ResponseDraft<typeof Metadata>;
type TopicResponse = Response['topics'][number];
type Described = TopicResponse | Promise<TopicResponse>;

/** A topic with more partitions is described in several turns. */
const PARTITIONS_AT_ONCE = 2000;

export const metadata = serve({
  api: Metadata,
  checks: {
    'DESCRIBE on each requested topic': 'TOPIC_AUTHORIZATION_FAILED, whether or not it exists',
    'DESCRIBE on each topic, if all are requested': 'the response does not contain the topic',
    'CREATE on the cluster or on the topic, before a missing topic is created':
      'TOPIC_AUTHORIZATION_FAILED for the topic',
    'DESCRIBE on the cluster, for the operations that the client may use on it':
      'the response contains no operations',
  },
  handle(request, context, services) {
    const requested = requestedTopics(request, context.apiVersion);
    const { session } = context;
    const wantsOperations = context.apiVersion >= 8 && request.includeTopicAuthorizedOperations;
    const respondFor = <Item>(items: readonly Item[], describe: (item: Item) => Described) =>
      whenReady(
        mapInTurns(items, services.clock, (item) =>
          whenReady(describe(item), (one) =>
            wantsOperations ? withOperations(one, session) : one,
          ),
        ),
        (topics) => respond(request, context, services, topics),
      );
    if (requested === 'all') {
      const image = services.image();
      const visible = [...image.topics()].filter(({ name }) =>
        session.isAllowedSilently('describe', { type: 'topic', name }),
      );
      return respondFor(visible, (topic) => topicResponse(topic, image, context, services));
    }
    const { names, ids } = requested;
    if (ids.length > 0) return respondFor(ids, (id) => topicById(id, context, services));
    const mayDescribe = (name: string) => session.isAllowed('describe', { type: 'topic', name });
    const denied = new Set<string>();
    const respondWith = (errors: TopicCreationErrors) =>
      respondFor(names, (name) =>
        mayDescribe(name) && !denied.has(name)
          ? topicByName(name, errors.get(name), context, services)
          : deniedTopic(name, denied.has(name) && isInternalTopic(name)),
      );
    const creates =
      request.allowAutoTopicCreation && services.settings.get('auto.create.topics.enable');
    const image = services.image();
    const missing = creates ? names.filter((name) => image.topicByName(name) === undefined) : [];
    if (missing.length === 0) return respondWith(NO_ERRORS);
    const creatable: string[] = [];
    const checked = mapInTurns(missing, services.clock, (name) => {
      if (!mayDescribe(name)) return;
      if (mayCreate(name, session)) creatable.push(name);
      else denied.add(name);
    });
    return Promise.resolve(checked)
      .then(() => createMissingTopics(creatable, context, services))
      .then((errors) => {
        const isAtOnce = isLikeKafkaJs(context) && services.settings.isLenient('new-topic-at-once');
        if (isAtOnce) {
          const topic = creatable.find((name) => !errors.has(name) && !isInternalTopic(name));
          if (topic !== undefined) {
            services.warnings.reportNewTopic(topic, context, services.logger);
          }
          return respondWith(errors);
        }
        const unknown = creatable.map((name) => [name, Errors.UNKNOWN_TOPIC_OR_PARTITION] as const);
        return respondWith(new Map([...unknown, ...errors]));
      });
  },
});
const NO_ERRORS: TopicCreationErrors = new Map();

/**
 * Other clients retry, or use this request to learn whether a topic exists. One of those,
 * kafka-go, also sends version 6, but after ApiVersions 0. See docs/decisions/new-topics.md.
 */
const isLikeKafkaJs = ({ apiVersion, session }: RequestContext): boolean =>
  apiVersion === 6 && session.mayBeKafkaJs;

const mayCreate = (name: string, session: Session): boolean =>
  session.isAllowedSilently('create', CLUSTER) ||
  session.isAllowed('create', { type: 'topic', name });

const deniedTopic = (name: string, isInternal: boolean): TopicResponse => ({
  errorCode: Errors.TOPIC_AUTHORIZATION_FAILED,
  name,
  topicId: ZERO_UUID,
  isInternal,
  partitions: [],
});

/** Each name or id once. */
function requestedTopics(
  { topics }: Request,
  apiVersion: number,
): 'all' | { readonly names: readonly string[]; readonly ids: readonly Uuid[] } {
  if (topics === null || (apiVersion === 0 && topics.length === 0)) return 'all';
  const names = new Set<string>();
  const ids = new Set<Uuid>();
  for (const { name, topicId } of topics) {
    if (apiVersion < 12 && name === null) {
      const message = `Version ${apiVersion} of this request needs the name of each topic.`;
      throw new ApiError(Errors.INVALID_REQUEST, message);
    }
    if (apiVersion < 12 && topicId !== ZERO_UUID) {
      const message = `A lookup by topic id needs version 12 of this request, not ${apiVersion}.`;
      throw new ApiError(Errors.INVALID_REQUEST, message);
    }
    if (topicId !== ZERO_UUID) ids.add(topicId);
    else if (name !== null) names.add(name);
  }
  // Like Kafka, ignore names if there are ids.
  return ids.size > 0 ? { names: [], ids: [...ids] } : { names: [...names], ids: [] };
}

function respond(
  request: Request,
  { apiVersion, session }: RequestContext,
  services: Services,
  topics: readonly TopicResponse[],
): Response {
  const image = services.image();
  const registered = [...image.brokers.values()];
  const unfenced = registered.filter(({ isFenced }) => !isFenced);
  // All brokers are fenced while the whole cluster stops. After an empty list, librdkafka forgets
  // them, and may never reconnect (confluentinc/librdkafka#5301).
  const brokers = (unfenced.length > 0 ? unfenced : registered).flatMap((broker) => {
    const endpoint = session.endpointOf(broker);
    if (endpoint === undefined) return [];
    return [{ nodeId: broker.id, host: endpoint.host, port: endpoint.port, rack: broker.rack }];
  });
  const wantsClusterOperations = apiVersion >= 8 && request.includeClusterAuthorizedOperations;
  return {
    brokers,
    clusterId: services.clusterId,
    controllerId: controllerFor(image, services.nodeId),
    topics,
    ...(wantsClusterOperations ? { clusterAuthorizedOperations: clusterOperations(session) } : {}),
    errorCode: Errors.NONE,
  };
}

/** Adds the authorized operations, unless the topic id is unknown or access is denied. */
function withOperations(topic: TopicResponse, session: Session): TopicResponse {
  const { name = null, errorCode } = topic;
  if (name === null || errorCode === Errors.TOPIC_AUTHORIZATION_FAILED) return topic;
  const topicAuthorizedOperations = session.authorizedOperations({ type: 'topic', name });
  return { ...topic, topicAuthorizedOperations };
}

function topicById(id: Uuid, context: RequestContext, services: Services): Described {
  const image = services.image();
  const topic = image.topicById(id);
  if (topic !== undefined) {
    const { name } = topic;
    if (context.session.isAllowed('describe', { type: 'topic', name })) {
      return topicResponse(topic, image, context, services);
    }
    const errorCode = Errors.TOPIC_AUTHORIZATION_FAILED;
    return { errorCode, name: null, topicId: id, partitions: [] };
  }
  return { errorCode: Errors.UNKNOWN_TOPIC_ID, name: null, topicId: id, partitions: [] };
}

function topicByName(
  name: string,
  creationError: ErrorCode | undefined,
  context: RequestContext,
  services: Services,
): Described {
  const image = services.image();
  const topic = image.topicByName(name);
  if (topic !== undefined && creationError === undefined) {
    return topicResponse(topic, image, context, services);
  }
  const isValid = topicNameError(name) === undefined;
  const missing = isValid ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.INVALID_TOPIC_EXCEPTION;
  const errorCode = creationError ?? missing;
  const isInternal = isInternalTopic(name);
  return { errorCode, name, topicId: ZERO_UUID, isInternal, partitions: [] };
}

function topicResponse(
  { name, id, partitions }: Topic,
  image: MetadataImage,
  context: RequestContext,
  { clock }: Services,
): Described {
  const describe = ([index, partition]: readonly [number, PartitionRegistration]) =>
    partitionResponse(index, partition, image, context);
  const responses =
    partitions.length <= PARTITIONS_AT_ONCE
      ? Array.from(partitions.entries(), describe)
      : eachInTurns(clock, partitions.entries(), describe);
  const isInternal = isInternalTopic(name);
  return whenReady(responses, (partitions) => ({
    errorCode: Errors.NONE,
    name,
    topicId: id,
    isInternal,
    partitions,
  }));
}

function partitionResponse(
  partitionIndex: number,
  partition: PartitionRegistration,
  image: MetadataImage,
  { apiVersion, session }: RequestContext,
): TopicResponse['partitions'][number] {
  const response = partitionMetadata(image, partition, session.listener);
  if (response.leaderId < 0) {
    // Before version 6, a leader without this listener is the same as no leader.
    const lacksListener = apiVersion >= 6 && image.broker(partition.leader) !== undefined;
    const errorCode = lacksListener ? Errors.LISTENER_NOT_FOUND : Errors.LEADER_NOT_AVAILABLE;
    return { errorCode, partitionIndex, ...response };
  }
  if (apiVersion > 0) return { errorCode: Errors.NONE, partitionIndex, ...response };
  // Version 0 omits the replicas that are not available.
  const available = (ids: readonly number[]): readonly number[] =>
    ids.filter((id) => isAlive(image.broker(id), session.listener));
  const replicaNodes = available(partition.replicas);
  const isrNodes = available(partition.isr);
  const isComplete =
    replicaNodes.length === partition.replicas.length && isrNodes.length === partition.isr.length;
  const errorCode = isComplete ? Errors.NONE : Errors.REPLICA_NOT_AVAILABLE;
  return { errorCode, partitionIndex, ...response, replicaNodes, isrNodes };
}
