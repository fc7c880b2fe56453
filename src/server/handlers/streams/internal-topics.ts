/** Creates the internal topics of streams groups, with the client's permissions. */
import { BoundedMap } from '../../../base/bounded-map';
import { summarizeList } from '../../../group/streams/status';
import type { InternalTopic } from '../../../group/streams/topology';
import { CreateTopics } from '../../../protocol/apis/create-topics';
import { Errors, errorCodeOf, errorName } from '../../../protocol/errors';
import { CLUSTER } from '../../../security/authorizer/operations';
import { groupNumber } from '../../../settings/group-values';
import type { RequestContext } from '../../context';
import type { Services } from '../../services';

export interface Creation {
  /** Never rejects. */
  done: Promise<void> | undefined;
  /** Why the topics were not created, for the status of the heartbeat. */
  problem?: string;
}

type Attempt = Creation & { retryMs: number };

/** A join may wait this long. Clients give a request 30 s. */
const TIMEOUT_MS = 5_000;
/** Beyond this number, the oldest attempt is evicted, and its group may retry sooner. */
const MAX_ATTEMPTS = 1_000;
const MAX_REASON_LENGTH = 1_000;
/** The controller handles a request in one turn. Later heartbeats create the other topics. */
const MAX_TOPICS_PER_ATTEMPT = 500;

/** For each broker and group, the attempt that runs or has failed, and when the next may start. */
const attemptsOf = new WeakMap<Services['groups'], BoundedMap<string, Attempt>>();

/**
 * Starts to create the topics, unless an attempt for the group is running, or has failed within two
 * heartbeat intervals. Otherwise each heartbeat of each member would reach the controller.
 */
export function createInternalTopics(
  groupId: string,
  missing: readonly InternalTopic[],
  context: RequestContext,
  services: Services,
): Creation {
  const topics = missing.slice(0, MAX_TOPICS_PER_ATTEMPT);
  const denied = deniedTopics(topics, context);
  if (denied.length > 0) {
    // Kafka's AuthorizerIntegrationTest compares this text.
    const problem = `Unauthorized to CREATE on topics ${denied.slice(0, 100).join(', ')}.`;
    return { done: undefined, problem };
  }
  const { clock, groups, logger, settings } = services;
  const attempts = attemptsOf.get(groups) ?? new BoundedMap<string, Attempt>(MAX_ATTEMPTS);
  attemptsOf.set(groups, attempts);
  const previous = attempts.get(groupId);
  if (previous !== undefined && clock.monotonicMs() < previous.retryMs) return previous;

  // The status keeps the last reason while the next attempt runs.
  const attempt = { ...previous, done: undefined as Creation['done'], retryMs: Infinity };
  attempts.setNewest(groupId, attempt);
  attempt.done = failuresOf(topics, context, services).then((failures) => {
    if (failures.length === 0) return void attempts.delete(groupId);
    const own = services.image().configOf({ type: 'group', name: groupId });
    const intervalMs = groupNumber(own, 'streams.heartbeat.interval.ms', settings);
    attempt.retryMs = clock.monotonicMs() + 2 * intervalMs;
    attempt.problem = `Creation failed: ${summarizeList(failures, 'more')}.`;
    const fields = { group: groupId, reason: attempt.problem };
    logger.warnOncePerMinute('could not create the internal topics of a group', fields, groupId);
  });
  return attempt;
}

function deniedTopics(topics: readonly InternalTopic[], { session }: RequestContext): string[] {
  if (session.isAllowedSilently('create', CLUSTER)) return [];
  const names = topics.map(({ name }) => name);
  return names.filter((name) => !session.isAllowed('create', { type: 'topic', name }));
}

/** Each topic that could not be created, with the reason in parentheses. */
async function failuresOf(
  missing: readonly InternalTopic[],
  context: RequestContext,
  services: Services,
): Promise<string[]> {
  const topics = missing.map(({ name, partitions, replicationFactor, topicConfigs }) => ({
    name,
    numPartitions: partitions,
    // In CreateTopics, -1 asks for the default.
    replicationFactor: replicationFactor || -1,
    assignments: [],
    configs: topicConfigs.map(({ key, value }) => ({ name: key, value })),
  }));
  const request = { topics, timeoutMs: TIMEOUT_MS, validateOnly: false };
  const failure = (name: string, reason: string) =>
    `${name} (${reason.slice(0, MAX_REASON_LENGTH)})`;
  const version = CreateTopics.servedVersions[1];
  try {
    const response = await services.controller.send(
      CreateTopics,
      request,
      context,
      services,
      version,
    );
    return response.topics
      .filter(({ errorCode: code }) => code !== Errors.NONE && code !== Errors.TOPIC_ALREADY_EXISTS)
      .map((one) => failure(one.name, one.errorMessage || errorName(one.errorCode)));
  } catch (error) {
    return topics.map(({ name }) => failure(name, errorName(errorCodeOf(error))));
  }
}
