/** The checks that explain why the members of a streams group get no tasks (KIP-1071). */
import { Errors } from '../../protocol/errors';
import { type Facts, listTopicsWithError, MAX_TOPICS } from './facts';
import type { Finding } from './finding';
import { suggestTopicRemedy } from './missing-access';
import { formatCode, formatGroup, msg, removeFinalPeriod } from './sentence';

// The codes of statuses in StreamsGroupHeartbeat.
const INCORRECTLY_PARTITIONED_TOPICS = 2;
const MISSING_INTERNAL_TOPICS = 3;
const SHUTDOWN_APPLICATION = 4;
const ASSIGNMENT_DELAYED = 5;

interface StatusAdvice {
  readonly isProblem: boolean;
  readonly remedy: string;
}

/** The statuses that block tasks, except missing source topics, which have their own check. */
const BLOCKING_STATUSES: Readonly<Partial<Record<number, StatusAdvice>>> = {
  [INCORRECTLY_PARTITIONED_TOPICS]: {
    isProblem: true,
    remedy:
      'give joined topics the same number of partitions, and if an input has grown, stop the ' +
      'application and delete its internal topics',
  },
  [MISSING_INTERNAL_TOPICS]: {
    isProblem: true,
    remedy:
      'if this persists, check the replication factor, and that the application may create topics',
  },
  [SHUTDOWN_APPLICATION]: {
    isProblem: true,
    remedy: 'stop all its instances, fix the error in its log, and start it',
  },
  [ASSIGNMENT_DELAYED]: {
    isProblem: false,
    remedy: 'group.streams.initial.rebalance.delay.ms sets the delay',
  },
};

/**
 * Reports why the topology of a streams group cannot run. This also applies to a group without
 * members, because an application exits if a source topic is missing.
 */
export async function checkTopology(facts: Facts): Promise<Finding | undefined> {
  return (await checkSourceTopics(facts)) ?? checkStatuses(facts) ?? checkNotReady(facts);
}

/** Reports a missing source topic. To stay cheap, it checks only the first `MAX_TOPICS`. */
async function checkSourceTopics({ client, description }: Facts): Promise<Finding | undefined> {
  const { group, topology } = description;
  const sourceTopics = new Set(topology?.subtopologies.flatMap(({ sources }) => sources));
  const metadata = await client.fetchMetadata([...sourceTopics].slice(0, MAX_TOPICS));
  const [missingTopic] = listTopicsWithError(metadata, [Errors.UNKNOWN_TOPIC_OR_PARTITION]);
  if (missingTopic === undefined) return undefined;

  const remedy = await suggestTopicRemedy(client, missingTopic);
  const parts = msg`The streams group ${formatGroup(group)} reads from the topic
    ${formatCode(missingTopic)}, which does not exist: ${remedy}.`;
  return { cause: 'missing-topic', isProblem: true, parts };
}

/** Reports a blocking status that the coordinator has sent to a member. */
function checkStatuses({ connections, description }: Facts): Finding | undefined {
  const { group, state } = description;
  if (state === 'Stable') return undefined;

  // A status of an earlier run may be outdated, so only the first member counts: the list starts
  // with the open connections, and then the newest.
  const memberTrace = connections.listGroupTraces(group).find(({ memberId }) => memberId !== null);
  const hasExited = state === 'Empty';
  for (const { code, detail } of memberTrace?.streamsStatuses ?? []) {
    const advice = BLOCKING_STATUSES[code];
    if (advice === undefined) continue;
    // Only wrong partition counts are sure to block the next run too.
    if (hasExited && code !== INCORRECTLY_PARTITIONED_TOPICS) continue;

    const { isProblem, remedy } = advice;
    const reason = removeFinalPeriod(detail);
    const parts = hasExited
      ? msg`The streams group ${formatGroup(group)} exited without tasks (${reason}): ${remedy}.`
      : msg`The streams group ${formatGroup(group)} has no tasks (${reason}): ${remedy}.`;
    return { cause: 'not-ready', isProblem, parts };
  }
  return undefined;
}

/** Falls back on the state of the group, because only ottla reports the statuses of members. */
function checkNotReady({ description }: Facts): Finding | undefined {
  if (description.state !== 'NotReady') return undefined;
  const parts = msg`The streams group ${formatGroup(description.group)} has no tasks, because its
    topics are not ready: an internal topic may be missing, or the partition counts may not match.
    See the application's log for the reason.`;
  return { cause: 'not-ready', isProblem: true, parts };
}
