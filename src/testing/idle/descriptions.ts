/** What the errors and warnings of the waits for idle say about pending work. */
import { partitionName } from '../../tools/admin/cluster-client';
import { formatList } from '../helpers/wait';
import { REJOIN_TIMEOUT_MS } from './inputs';
import type { PendingWork, WatchedGroup } from './pending-work';

/** For example `group billing has not committed orders-0 at offset 4`. */
export const describeWork = (work: readonly PendingWork[]): string =>
  formatList([...new Set(work.map(describeOne))], '; ');

function describeOne(work: PendingWork): string {
  if (work.kind === 'write') return `a write to ${work.topic} is still in progress`;
  if (work.kind === 'transaction') {
    return `the transaction of ${work.transactionalId} in ${work.topic} is still open`;
  }
  const { groupId, isConnected, state } = work.group;
  if (work.kind === 'join') return `a member is still joining group ${groupId}`;
  const record = `${partitionName(work)} at offset ${work.from}`;
  if (work.kind === 'skipped') return `group ${groupId} has skipped ${record}`;
  const verb = state?.type === 'share' ? 'acknowledged' : 'committed';
  const absence = isConnected ? '' : 'has no running member, and ';
  return `group ${groupId} ${absence}has not ${verb} ${record}`;
}

/** Sentences that say what the user can do about it. `isNamed`: the call has named the groups. */
export function remediesFor(
  work: readonly PendingWork[],
  watched: readonly WatchedGroup[],
  isNamed: boolean,
): string[] {
  const remedies = work.flatMap((one) => {
    if (one.kind === 'skipped') return 'Call waitForGroup() before you produce.';
    return one.kind === 'uncommitted' ? (commitAdvice(one.group) ?? []) : [];
  });
  const busyGroups = work.flatMap((item) => ('group' in item ? item.group.groupId : []));
  const groups = isNamed ? [] : busyGroups;
  // Ignoring a topic of another group would hide that group's work too.
  const otherTopics = watched
    .filter(({ groupId }) => !busyGroups.includes(groupId))
    .flatMap((group) => group.topics);
  const topics = work
    .flatMap((item) => ('topic' in item ? item.topic : []))
    .filter((topic) => !otherTopics.includes(topic));
  const options = [
    ...(groups.length > 0 ? [`${quoted(groups)} to the option ignoreGroups`] : []),
    ...(topics.length > 0 ? [`${quoted(topics)} to the option ignoreTopics`] : []),
  ];
  if (work.length > 0) remedies.push('If this is your service, look for an error in its log.');
  if (work.length > 0 && (!isNamed || options.length === 0))
    remedies.push(suggestGroups(work, watched));
  if (options.length > 0) {
    remedies.push(`To ignore only this work, and any crash in it, add ${options.join(', or ')}.`);
  }
  return [...new Set(remedies)];
}

/**
 * Shows the option `groups` with the connected groups that are idle. It has a line of its own,
 * which the packages for Python and Java translate.
 */
function suggestGroups(work: readonly PendingWork[], watched: readonly WatchedGroup[]): string {
  // A write or a transaction belongs to no group, so only an empty list ends the wait for it.
  const isBusy = ({ groupId }: WatchedGroup) =>
    work.some((item) => !('group' in item) || item.group.groupId === groupId);
  const idleGroups = watched.filter((group) => group.isConnected && !isBusy(group));
  const action =
    idleGroups.length > 0
      ? 'name all your services, for this call or once for the broker'
      : 'turn the wait off for this call';
  return [
    `If the test should not wait for it, ${action}:`,
    `  groups: [${idleGroups.map(({ groupId }) => toLiteral(groupId)).join(', ')}]`,
    'The wait then ignores every group that is not listed, even if it crashes or writes later.',
  ].join('\n');
}

/** Its escape sequences are valid in JavaScript, Python and Java. */
const toLiteral = (name: string) => `'${JSON.stringify(name).slice(1, -1).replaceAll("'", "\\'")}'`;

const quoted = (names: readonly string[]) => formatList([...new Set(names)].map(toLiteral));

/**
 * Undefined for groups that have no commit interval, or none by default. Only Kafka Streams gets a
 * setting, because a shorter interval makes some clients commit during their handler.
 */
function commitAdvice({ state, isConnected }: WatchedGroup): string | undefined {
  if (!isConnected || state?.type === 'share' || state?.isKafkaJs) return undefined;
  const advice = state?.isKafkaStreams
    ? 'Kafka Streams commits every 30 s by default: set commit.interval.ms=100 in tests.'
    : 'A service must commit soon after its handler has finished, and never earlier.';
  return `${advice} See ottla's docs/guides/clients.md for each client.`;
}

/** The line to print when a record has been uncommitted for a second, if there is any advice. */
export function slowWaitWarning(work: PendingWork & { readonly group: WatchedGroup }) {
  const { groupId, isConnected } = work.group;
  if (!isConnected) {
    return (
      `ottla: ${describeOne(work)}. It has ${REJOIN_TIMEOUT_MS / 1000} s to rejoin. If it was ` +
      'stopped on purpose, name the services that still run in the option groups, or add ' +
      `'${groupId}' to the option ignoreGroups.`
    );
  }
  const advice = commitAdvice(work.group);
  return (
    advice && `ottla: waiting for the commits of ${groupId} took more than a second. ${advice}`
  );
}
