/** Describes pending work and suggests remedies, for the errors and warnings of waits for idle. */

import type { IdleHelper, Language, Text } from '../../base/language';
import { toPartitionName } from '../../tools/admin/cluster-client';
import { formatList } from '../helpers/wait';
import type { PendingRecords, PendingWork } from './pending-work';
import { REJOIN_TIMEOUT_MS, type WatchedGroup } from './watched-groups';

/** Describes pending work, as in `group billing has not committed orders-0 at offset 4`. */
export function describeWork(work: readonly PendingWork[]): string {
  return formatList([...new Set(work.map(describeItem))], '; ');
}

/** Returns the warning, if any, for records still uncommitted after `SLOW_ROUND_MS` (a second). */
export function describeSlowCommit(records: PendingRecords): Text | undefined {
  const { groupId, isConnected } = records.group;
  if (!isConnected) {
    return (language) =>
      `ottla: ${describeRecords(records)}. It has ${REJOIN_TIMEOUT_MS / 1000} s to rejoin. If it ` +
      `was stopped on purpose, add '${groupId}' to the option ` +
      `${language.formatName('ignoreGroups')}.`;
  }

  const advice = suggestFasterCommits(records.group);
  if (advice === undefined) return undefined;
  return `ottla: waiting for the commits of ${groupId} took more than a second. ${advice}`;
}

/** Returns advice, as sentences, for a call that has timed out with this work still pending. */
export function suggestRemedies(
  work: readonly PendingWork[],
  helper: IdleHelper,
  language: Language,
): string[] {
  const itemRemedies = new Set(work.map((item) => suggestItemRemedy(item, language)));
  return [
    ...[...itemRemedies].filter((remedy) => remedy !== undefined),
    'If this is your service, look for an error in its log.',
    'If this is not your service, add its group to ' +
      `${language.formatIdleOption(helper, 'ignoreGroups')}.`,
    'If the test has paused it or keeps a transaction open, pass ' +
      `${language.formatNoGroups(helper)}.`,
  ];
}

function describeItem(item: PendingWork): string {
  switch (item.kind) {
    case 'write':
      return `a write to ${item.topic} is still in progress`;
    case 'transaction':
      return `the transaction of ${item.transactionalId} in ${item.topic} is still open`;
    case 'join':
      return `a member is still joining group ${item.group.groupId}`;
    case 'skipped':
    case 'uncommitted':
      return describeRecords(item);
  }
}

function describeRecords(records: PendingRecords): string {
  const { groupId, isConnected, coordinated } = records.group;
  const position = `${toPartitionName(records)} at offset ${records.from}`;
  if (records.kind === 'skipped') return `group ${groupId} has skipped ${position}`;

  const verb = coordinated?.type === 'share' ? 'acknowledged' : 'committed';
  return isConnected
    ? `group ${groupId} has not ${verb} ${position}`
    : `group ${groupId} has no running member, and has not ${verb} ${position}`;
}

function suggestItemRemedy(item: PendingWork, language: Language): string | undefined {
  if (item.kind === 'skipped') {
    return `Call ${language.formatName('waitForGroup')}() before you produce.`;
  }
  return item.kind === 'uncommitted' ? suggestFasterCommits(item.group) : undefined;
}

/**
 * Gives no advice to a disconnected group, nor to share groups and KafkaJS, which by default have
 * no commit interval. Only Kafka Streams gets a setting, because a shorter interval makes some
 * clients commit during their handler.
 */
function suggestFasterCommits({ coordinated, isConnected }: WatchedGroup): string | undefined {
  if (!isConnected || coordinated?.type === 'share' || coordinated?.isKafkaJs) return undefined;
  const advice = coordinated?.isKafkaStreams
    ? 'Kafka Streams commits every 30 s by default: set commit.interval.ms=100 in tests.'
    : 'A service must commit soon after its handler has finished, and never earlier.';
  return `${advice} See ottla's docs/guides/clients.md for each client.`;
}
