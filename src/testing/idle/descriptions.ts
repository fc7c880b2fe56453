/** Describes pending work and suggests remedies, for the errors and warnings of waits for idle. */

import { invariant } from '../../base/invariant';
import { type IdleHelper, type Language, type Text, toLiteral } from '../../base/language';
import { toPartitionName } from '../../tools/admin/cluster-client';
import type { IdleOptions } from '../helpers/types';
import { formatList } from '../helpers/wait';
import { listBusyGroups, type PendingRecords, type PendingWork } from './pending-work';
import { REJOIN_TIMEOUT_MS, type WatchedGroup } from './watched-groups';

/** The call that has timed out, and the language in which its error is shown. */
interface FailedCall {
  readonly helper: IdleHelper;
  readonly options: IdleOptions;
  readonly language: Language;
}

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
      'was stopped on purpose, name the services that still run in the option groups, or add ' +
      `'${groupId}' to the option ${language.formatName('ignoreGroups')}.`;
  }

  const advice = suggestFasterCommits(records.group);
  if (advice === undefined) return undefined;
  return `ottla: waiting for the commits of ${groupId} took more than a second. ${advice}`;
}

/** Returns advice, as sentences, for a call that has timed out with this work still pending. */
export function suggestRemedies(
  work: readonly PendingWork[],
  groups: readonly WatchedGroup[],
  call: FailedCall,
): string[] {
  invariant(work.length > 0, 'only pending work needs a remedy');
  const remedies = work.map((item) => suggestItemRemedy(item, call.language));
  remedies.push('If this is your service, look for an error in its log.');

  // It makes no sense to ignore a group that the call itself has named.
  const hasNamedGroups = call.options.groups !== undefined;
  const ignorableGroups = hasNamedGroups ? [] : listBusyGroups(work);
  const ignoreAdvice = suggestIgnoreOptions(
    ignorableGroups,
    listIgnorableTopics(work, groups),
    call,
  );
  // A call that names its groups is told to change them only if there is no other advice.
  if (!hasNamedGroups || ignoreAdvice === undefined) {
    remedies.push(suggestGroupsOption(work, groups, call));
  }
  remedies.push(ignoreAdvice);
  return [...new Set(remedies)].filter((remedy) => remedy !== undefined);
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

/** Shows the option `groups` with the connected groups that are idle, on a line of its own. */
function suggestGroupsOption(
  work: readonly PendingWork[],
  groups: readonly WatchedGroup[],
  { helper, language }: FailedCall,
): string {
  // A write or a transaction belongs to no group, so only an empty list ends the wait for it.
  const isBusy = ({ groupId }: WatchedGroup) =>
    work.some((item) => !('group' in item) || item.group.groupId === groupId);
  const idleGroupIds = groups
    .filter((group) => group.isConnected && !isBusy(group))
    .map(({ groupId }) => groupId);
  const advice =
    idleGroupIds.length > 0
      ? 'If the test should not wait for it, name all your services, for this call or once for ' +
        'the broker:'
      : 'If the test should not wait for it, turn the wait off for this call:';
  return [
    advice,
    `  ${language.formatGroupsLine(helper, idleGroupIds)}`,
    'The wait then ignores every group that is not listed, even if it crashes or writes later.',
  ].join('\n');
}

function suggestIgnoreOptions(
  groupIds: readonly string[],
  topics: readonly string[],
  { helper, language }: FailedCall,
): string | undefined {
  const groupsOption = language.formatIdleOption(helper, 'ignoreGroups');
  const topicsOption = language.formatIdleOption(helper, 'ignoreTopics');
  const choices: string[] = [];
  if (groupIds.length > 0) choices.push(`${formatLiterals(groupIds)} to ${groupsOption}`);
  if (topics.length > 0) choices.push(`${formatLiterals(topics)} to ${topicsOption}`);
  if (choices.length === 0) return undefined;
  return `To ignore only this work, and any crash in it, add ${choices.join(', or ')}.`;
}

/** Leaves out the topics of idle groups, because ignoring them would hide their work too. */
function listIgnorableTopics(
  work: readonly PendingWork[],
  groups: readonly WatchedGroup[],
): string[] {
  const busyGroupIds = listBusyGroups(work);
  const topicsOfIdleGroups = groups
    .filter(({ groupId }) => !busyGroupIds.includes(groupId))
    .flatMap(({ topics }) => topics);
  const busyTopics = work.filter((item) => item.kind !== 'join').map(({ topic }) => topic);
  return busyTopics.filter((topic) => !topicsOfIdleGroups.includes(topic));
}

function formatLiterals(names: readonly string[]): string {
  return formatList([...new Set(names)].map(toLiteral));
}
