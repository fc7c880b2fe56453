/**
 * Notices when the messages of a test reach no group, for example because of a mistyped topic.
 * Groups that have received nothing are idle, so `waitForIdle()` would pass and prove nothing.
 */
import { isTypo } from '../../base/closest';
import type { Text } from '../../base/language';
import { printWarning } from '../../platform/process/host-process';
import { formatList } from '../helpers/wait';
import type { Progress } from './progress';
import type { WatchedGroup } from './watched-groups';

/** Describes the problem if the test has produced messages, but no group has had any input. */
export function describeMissingInput({ state, scope }: Progress): Text | undefined {
  const { groups, producedTopics, writtenTopics } = state;
  const inputTopics = listActiveInputTopics(groups);
  if (inputTopics.some((topic) => producedTopics.has(topic) || writtenTopics.has(topic))) {
    return undefined;
  }

  // A client may be a service that writes without any input, so only its likely typos count.
  const mistypedTopics = [...writtenTopics].filter((topic) => looksMistyped(topic, inputTopics));
  const unreadTopics = [...producedTopics, ...mistypedTopics].filter(
    (topic) => !scope.ignoresTopic(topic),
  );
  if (unreadTopics.length === 0) return undefined;

  const names = formatList(unreadTopics);
  const problem =
    inputTopics.length === 0
      ? `the test has produced to ${names}, but no running group reads it`
      : `the test has produced to ${names}, but nothing was written to ${formatList(inputTopics)}`;
  return (language) =>
    `${problem}. If a group should read such a topic, check its name, and create it before the ` +
    'consumer starts. Otherwise pass this call ' +
    language.formatIdleOption('waitForIdle', 'allowNoInput');
}

/**
 * Warns about each topic of the test that resembles an input topic. This is no error, because the
 * groups had other input, so the similar name may well be intended.
 */
export function warnAboutSimilarTopics({ state, scope }: Progress): void {
  const { groups, producedTopics } = state;
  const inputTopics = listActiveInputTopics(groups);
  const groupIds = groups.map(({ groupId }) => groupId);
  for (const topic of producedTopics) {
    if (scope.ignoresTopic(topic) || !looksMistyped(topic, inputTopics)) continue;
    printWarning(
      `ottla: the test has produced to ${topic}, but ${formatList(groupIds)} reads ` +
        `${formatList(inputTopics)}.`,
    );
  }
}

function listActiveInputTopics(groups: readonly WatchedGroup[]): string[] {
  const activeGroups = groups.filter(({ hasStopped }) => !hasStopped);
  return [...new Set(activeGroups.flatMap(({ topics }) => topics))];
}

function looksMistyped(topic: string, inputTopics: readonly string[]): boolean {
  return !inputTopics.includes(topic) && inputTopics.some((input) => isTypo(topic, input));
}
