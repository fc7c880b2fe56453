/** Creates topics when a client needs them: regular ones for Metadata, and internal ones. */
import {
  METADATA_TOPIC,
  OFFSETS_TOPIC,
  SCHEMAS_TOPIC,
  SHARE_STATE_TOPIC,
  TRANSACTIONS_TOPIC,
} from '../../../base/ids';
import { invariant } from '../../../base/invariant';
import { topicNameError } from '../../../controller/topic-names';
import type { Topic } from '../../../metadata/image/topics';
import type { RequestDraft } from '../../../protocol/api';
import { CreateTopics } from '../../../protocol/apis/create-topics';
import { type ErrorCode, Errors, errorName } from '../../../protocol/errors';
import type { BrokerSettingName } from '../../../settings/broker-settings';
import type { RequestContext } from '../../context';
import type { CoordinatorTopic } from '../../coordinators';
import type { Services } from '../../services';

/** How long to wait for a new topic to appear in this node's image. */
const TOPIC_TIMEOUT_MS = 1_000;
const TOPIC_CHECK_INTERVAL_MS = 10;
/** Metadata reports any further topics as unknown, so the client requests them again. */
const MAX_TOPICS_PER_REQUEST = 1000;
/** In CreateTopics, this number lets the controller use its own setting (KIP-464). */
const DEFAULT_OF_CONTROLLER = -1;

/** For each topic that could not be created, the error code for a Metadata response. */
export type TopicCreationErrors = ReadonlyMap<string, ErrorCode>;

/**
 * Creates topics for a client. The controller's settings decide how many partitions and replicas
 * they have, unless the properties of this broker contain these settings.
 */
export async function createMissingTopics(
  names: readonly string[],
  context: RequestContext,
  services: Services,
): Promise<TopicCreationErrors> {
  const errors = new Map<string, ErrorCode>();
  const topics = [];
  for (const name of names) {
    const topic = newTopic(name, services);
    if (typeof topic === 'number') errors.set(name, topic);
    else topics.push(topic);
    if (topics.length === MAX_TOPICS_PER_REQUEST) break;
  }
  if (topics.length === 0) return errors;
  const request = buildCreateTopicsRequest(topics, services);
  const version = CreateTopics.servedVersions[1];
  const response = await services.controller.send(
    CreateTopics,
    request,
    context,
    services,
    version,
  );
  const created: string[] = [];
  for (const { name, errorCode } of response.topics) {
    if (errorCode === Errors.NONE) created.push(name);
    const code = metadataError(errorCode);
    if (code !== Errors.NONE) errors.set(name, code);
  }
  services.observer?.onAutoCreation(context.session, created);
  return errors;
}

type TopicCreator = Pick<Services, 'clock' | 'logger' | 'settings' | 'image' | 'controller'>;

/** The settings with the replication factors of internal topics. */
const REPLICATION_FACTORS = new Map<string, BrokerSettingName>([
  [OFFSETS_TOPIC, 'offsets.topic.replication.factor'],
  [TRANSACTIONS_TOPIC, 'transaction.state.log.replication.factor'],
  [SHARE_STATE_TOPIC, 'share.coordinator.state.topic.replication.factor'],
]);

/**
 * Without a persister, Kafka's share groups work on any number of brokers, because they store
 * nothing. ottla stores their state anyway, so it must be able to create the topic.
 */
const isUnusedInKafka = ({ name }: CoordinatorTopic, settings: Services['settings']): boolean =>
  name === SHARE_STATE_TOPIC &&
  /^$|\.NoOpStatePersister$/.test(settings.get('group.share.persister.class.name'));

function buildCreateTopicsRequest(
  wanted: readonly CoordinatorTopic[],
  { settings, image }: TopicCreator,
): RequestDraft<typeof CreateTopics> {
  const topics = wanted.map((topic) => {
    const setting = REPLICATION_FACTORS.get(topic.name);
    const mayShrink =
      setting !== undefined &&
      (settings.get('ottla.internal.topics.fit.cluster') || isUnusedInKafka(topic, settings)) &&
      !settings.isSet(setting);
    const maxReplicas = mayShrink ? image().brokers.size : topic.replicationFactor;
    return {
      ...topic,
      replicationFactor: Math.min(topic.replicationFactor, maxReplicas),
      assignments: [],
    };
  });
  return { topics, timeoutMs: settings.get('request.timeout.ms'), validateOnly: false };
}

function newTopic(name: string, services: Services): CoordinatorTopic | ErrorCode {
  const { settings } = services;
  if (topicNameError(name) !== undefined) return Errors.INVALID_TOPIC_EXCEPTION;
  if (name === OFFSETS_TOPIC) return services.groups.topic;
  if (name === TRANSACTIONS_TOPIC) return services.transactions.coordinator.topic;
  if (name === SHARE_STATE_TOPIC) return services.share.coordinator.topic;
  if (name === METADATA_TOPIC) return Errors.UNKNOWN_TOPIC_OR_PARTITION;
  // The controller has other defaults for the topic of a schema registry.
  const ifSet = (setting: 'num.partitions' | 'default.replication.factor'): number =>
    settings.isSet(setting) && name !== SCHEMAS_TOPIC
      ? settings.get(setting)
      : DEFAULT_OF_CONTROLLER;
  const numPartitions = ifSet('num.partitions');
  const replicationFactor = ifSet('default.replication.factor');
  return { name, numPartitions, replicationFactor, configs: [] };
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
  const existing = services.image().topicByName(name);
  if (existing !== undefined) return existing;
  const topic = newTopic(name, services);
  invariant(typeof topic !== 'number', 'the topic of a coordinator can be created');
  return createCoordinatorTopic(topic, services);
}

/** Like `coordinatorTopic`, for a topic that this node has not seen yet. */
export async function createCoordinatorTopic(
  wanted: CoordinatorTopic,
  services: TopicCreator,
): Promise<Topic | undefined> {
  const { clock, logger, controller } = services;
  const { name } = wanted;
  const request = buildCreateTopicsRequest([wanted], services);
  const { topics } = await controller.sendAsNode(CreateTopics, request, 'client');
  const errorCode = metadataError(topics[0]?.errorCode ?? Errors.NONE);
  if (errorCode !== Errors.NONE) {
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
