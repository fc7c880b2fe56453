/** Explains why the members of a streams group get no tasks (KIP-1071). */
import { Errors } from '../../protocol/errors';
import { missingTopic } from './client-errors';
import type { Facts } from './facts';
import * as fmt from './sentence';
import { type Finding, msg, newFinding } from './sentence';

const MAX_TOPICS = 200;

// The codes of statuses in StreamsGroupHeartbeat.
const INCORRECTLY_PARTITIONED_TOPICS = 2;
const MISSING_INTERNAL_TOPICS = 3;
const SHUTDOWN_APPLICATION = 4;
const ASSIGNMENT_DELAYED = 5;

/** Missing source topics have a check of their own. The other statuses do not block tasks. */
const STATUSES: Readonly<Record<number, { isProblem: boolean; remedy: string }>> = {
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

/** Also for a group without members, because an application exits if a source topic is missing. */
export async function explainTopology(facts: Facts): Promise<Finding | undefined> {
  const { client, connections } = facts;
  const { group, state, topology } = facts.description;
  const subject = msg`The streams group ${fmt.group(group)}`;
  const sources = new Set(topology?.subtopologies.flatMap((one) => one.sources));
  const { topics } = await client.metadata([...sources].slice(0, MAX_TOPICS));
  const missing = topics.find(({ errorCode }) => errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION);
  if (missing?.name) return missingTopic(client, msg`${subject} reads from`, missing.name);
  // Open connections come first, and then the newest. A status of an earlier run may be outdated.
  const latest = connections.all.find((one) => one.group === group && one.memberId !== null);
  for (const { code, detail } of state === 'Stable' ? [] : (latest?.statuses ?? [])) {
    const { isProblem = false, remedy } = STATUSES[code] ?? {};
    if (remedy === undefined || (state === 'Empty' && code !== INCORRECTLY_PARTITIONED_TOPICS))
      continue;
    const status = detail.replace(/\.$/, '');
    const has = state === 'Empty' ? 'exited without' : 'has no';
    return newFinding('not-ready', isProblem, msg`${subject} ${has} tasks (${status}): ${remedy}.`);
  }
  if (state !== 'NotReady') return undefined;
  return newFinding(
    'not-ready',
    true,
    msg`${subject} has no tasks, because its topics are not ready: an internal topic may be missing,
      or the partition counts may not match. See the application's log for the reason.`,
  );
}
