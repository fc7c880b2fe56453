/**
 * The first step of a check. The phases attribute every effect to their own input, so the service
 * must have finished all earlier work, and nothing else may write to its sinks.
 */
import { ArgumentError } from '../../../base/argument-error';
import { describeGroupTopics } from '../../helpers/group-topics';
import type { Group } from '../../helpers/types';
import { formatList, summarizeGroup } from '../../helpers/wait';
import { detectClient } from './clients';
import type { CheckDriver } from './driver';

/**
 * Waits until the service is idle, and detects its input topics and its client library. Throws
 * ArgumentError if the options do not fit the group, and an inconclusive verdict if the service is
 * busy or its sinks have effects without input.
 */
export async function checkPreconditions(
  driver: CheckDriver,
  startingGroup: Promise<Group>,
): Promise<void> {
  const { group: groupId, outputs } = driver.settings;
  await driver.waitForGroup(startingGroup);
  if (driver.group.type === 'share') {
    throw new ArgumentError(
      (language) =>
        `${language.formatName('checkGuarantee')}: ${groupId} is a share group, ` +
        'which has no commits.',
    );
  }

  await waitForEarlierInput(driver);
  const inputTopic = driver.inputTopics.names.find((topic) => outputs.includes(topic));
  if (inputTopic !== undefined) {
    throw new ArgumentError(
      (language) =>
        `${language.formatName('checkGuarantee')}: ${groupId} reads ${inputTopic}, ` +
        'so it is not an output.',
    );
  }

  await requireQuietOutputs(driver);
  await requireEmptyUserSink(driver);
  driver.baseline.client = detectClient(driver.environment.cluster, groupId);
}

/** Also sets the names of the input topics, from the latest description of the group. */
async function waitForEarlierInput(driver: CheckDriver): Promise<void> {
  const hasCaughtUp = await driver.waitUntil(async () => {
    const group = await driver.refreshGroup();
    const partitions = await driver.inputTopics.updateFromGroup(group);
    return partitions.length > 0 && partitions.every(({ unread }) => unread === 0);
  });
  if (hasCaughtUp) return;
  const reason = `it has not committed its earlier input: ${summarizeGroup(driver.group)}`;
  const topicLines = describeGroupTopics(driver.environment.cluster, [driver.settings.group]);
  throw driver.createInconclusiveError([reason, ...topicLines].join('\n'));
}

async function requireQuietOutputs(driver: CheckDriver): Promise<void> {
  const isQuiet = await driver.waitUntilQuiet();
  if (isQuiet) return;
  throw driver.createInconclusiveError(
    (language) =>
      `${formatList(driver.settings.outputs)} received messages without any input. If another ` +
      `client writes them, set the option ${language.formatName('clientId')} to that of the ` +
      "service's producer",
  );
}

async function requireEmptyUserSink(driver: CheckDriver): Promise<void> {
  if (driver.settings.sink === undefined) return;
  const effectsOfFirstInput = await driver.callbacks.count(1);
  if (effectsOfFirstInput === 0) return;
  throw driver.createInconclusiveError(
    'sink.count(1) finds an effect before input 1 exists. Empty the sink before the check, ' +
      'and count only the effects of the given input',
  );
}
