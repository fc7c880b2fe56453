/** Creates topics when a client needs them: regular ones for Metadata, and internal ones. */
import {
  isInternalTopic,
  METADATA_TOPIC,
  OFFSETS_TOPIC,
  TRANSACTIONS_TOPIC,
} from '../../../base/ids';
import { topicNameError } from '../../../controller/topic-names';
import type { Topic } from '../../../metadata/image/topics';
import type { RequestDraft, ResponseOf } from '../../../protocol/api';
import { CreateTopics } from '../../../protocol/apis/create-topics';
import { type ErrorCode, Errors, errorName } from '../../../protocol/errors';
import type { RequestContext } from '../../context';
import type { CoordinatorTopic } from '../../coordinators';
import type { Services } from '../../services';

/** How long to wait for a new topic to appear in this node's image. */
const TOPIC_TIMEOUT_MS = 1_000;
const TOPIC_CHECK_INTERVAL_MS = 10;
/** Metadata reports any further topics as unknown, so the client asks for them again. */
const MAX_TOPICS_PER_REQUEST = 1000;
/** In CreateTopics, this number lets the controller use its own setting (KIP-464). */
const DEFAULT_OF_CONTROLLER = -1;

/** For each topic that could not be created, the error code for a Metadata response. */
export type TopicCreationErrors = ReadonlyMap<string, ErrorCode>;

/**
 * Creates topics for a client. The controller's settings decide how many partitions and replicas
 * they have, unless the properties of this broker contain these settings.
 */
export function createMissingTopics(
  names: readonly string[],
  context: RequestContext,
  services: Services,
): Promise<TopicCreationErrors> {
  const version = CreateTopics.servedVersions[1];
  return createWith(names, services, (request) =>
    services.controller.send(CreateTopics, request, context, services, version),
  );
}

async function createWith(
  names: readonly string[],
  services: Services,
  send: (request: RequestDraft<typeof CreateTopics>) => Promise<ResponseOf<typeof CreateTopics>>,
): Promise<TopicCreationErrors> {
  const errors = new Map<string, ErrorCode>();
  const topics = [];
  for (const name of names) {
    const topic = newTopic(name, services);
    if (typeof topic === 'number') errors.set(name, topic);
    else if (topics.push(topic) === MAX_TOPICS_PER_REQUEST) break;
  }
  if (topics.length === 0) return errors;
  const timeoutMs = services.settings.get('request.timeout.ms');
  const response = await send({ topics, timeoutMs, validateOnly: false });
  for (const { name, errorCode } of response.topics) {
    const code = metadataError(errorCode);
    if (code !== Errors.NONE) errors.set(name, code);
  }
  return errors;
}

function newTopic(
  name: string,
  services: Services,
): (CoordinatorTopic & { readonly assignments: readonly never[] }) | ErrorCode {
  const { groups, transactions, settings } = services;
  if (topicNameError(name) !== undefined) return Errors.INVALID_TOPIC_EXCEPTION;
  const assignments: readonly never[] = [];
  const internal = (topic: CoordinatorTopic, kind: 'offsets.topic' | 'transaction.state.log') => {
    const mayShrink =
      settings.get('ottla.internal.topics.fit.cluster') &&
      !settings.isSet(`${kind}.replication.factor`);
    const most = mayShrink ? services.image().brokers.size : topic.replicationFactor;
    return { ...topic, replicationFactor: Math.min(topic.replicationFactor, most), assignments };
  };
  if (name === OFFSETS_TOPIC) return internal(groups.topic, 'offsets.topic');
  if (name === TRANSACTIONS_TOPIC) {
    return internal(transactions.coordinator.topic, 'transaction.state.log');
  }
  // Other internal topics need settings that only their own coordinators know.
  if (isInternalTopic(name) || name === METADATA_TOPIC) return Errors.UNKNOWN_TOPIC_OR_PARTITION;
  const ifSet = (setting: 'num.partitions' | 'default.replication.factor'): number =>
    settings.isSet(setting) ? settings.get(setting) : DEFAULT_OF_CONTROLLER;
  const numPartitions = ifSet('num.partitions');
  const replicationFactor = ifSet('default.replication.factor');
  return { name, assignments, numPartitions, replicationFactor, configs: [] };
}

/** Converts an error of CreateTopics to one that clients expect from Metadata. */
function metadataError(errorCode: number): ErrorCode {
  switch (errorCode) {
    case Errors.NONE:
    // Another request has created the topic.
    case Errors.TOPIC_ALREADY_EXISTS:
      return Errors.NONE;
    case Errors.INVALID_TOPIC_EXCEPTION:
      return Errors.INVALID_TOPIC_EXCEPTION;
    case Errors.INVALID_REPLICATION_FACTOR:
      return Errors.INVALID_REPLICATION_FACTOR;
    case Errors.NOT_CONTROLLER:
    case Errors.REQUEST_TIMED_OUT:
      return Errors.LEADER_NOT_AVAILABLE;
    case Errors.KAFKA_STORAGE_ERROR:
      return Errors.KAFKA_STORAGE_ERROR;
    default:
      return Errors.UNKNOWN_TOPIC_OR_PARTITION;
  }
}

/**
 * Returns an internal topic. If necessary, the broker creates it first, for itself and not for a
 * client: clients need no ACLs for that. Undefined if that fails.
 */
export async function coordinatorTopic(
  name: string,
  services: Services,
): Promise<Topic | undefined> {
  const { clock, logger } = services;
  const existing = services.image().topicByName(name);
  if (existing !== undefined) return existing;
  const createAsNode = () =>
    createWith([name], services, (request) =>
      services.controller.sendAsNode(CreateTopics, request, 'client'),
    );
  const errorCode = (await createAsNode()).get(name);
  if (errorCode !== undefined) {
    const fields = { topic: name, error: errorName(errorCode) };
    logger.recurring('warn', 'could not create internal topic', fields, `${name} ${errorCode}`);
    return undefined;
  }
  // If another request has created the topic, this node may not have the new image yet.
  const untilMs = clock.monotonicMs() + TOPIC_TIMEOUT_MS;
  for (;;) {
    const topic = services.image().topicByName(name);
    if (topic !== undefined || clock.monotonicMs() >= untilMs) return topic;
    await clock.sleep(TOPIC_CHECK_INTERVAL_MS);
  }
}
