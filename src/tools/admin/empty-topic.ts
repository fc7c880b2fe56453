/** Deletes all records of a topic, and keeps the topic. */
import { groupBy } from '../../base/group-by';
import { errorMessage } from '../../base/system-error';
import { DeleteRecords } from '../../protocol/apis/delete-records';
import { ApiError, Errors } from '../../protocol/errors';
import {
  type ClusterClient,
  catchRequestError,
  checkPartitionResults,
  isRetriableError,
  nestByTopic,
} from './cluster-client';
import { alterConfigs, type ConfigEntry, describeConfigs } from './configs';
import { fetchPartitionStates } from './partitions';

/** Topic settings by name. Null means that the topic has no value of its own. */
type TopicOverrides = ReadonlyMap<string, string | null>;

/** With these settings, Kafka accepts DeleteRecords, but still deletes nothing by itself. */
const TEMPORARY_OVERRIDES: TopicOverrides = new Map([
  // The undo command must restore this first, or the old retention could delete records.
  ['cleanup.policy', 'compact,delete'],
  ['retention.ms', '-1'],
  ['retention.bytes', '-1'],
]);
/** In DeleteRecords, this offset stands for the high watermark. */
const HIGH_WATERMARK = -1n;

/**
 * Empties all partitions of a topic, or only `partition` (KIP-107). Waits for leaders.
 *
 * If the brokers refuse because the topic is compacted, this applies `TEMPORARY_OVERRIDES`, deletes
 * the records, and restores the settings. An interruption leaves the overrides, which are harmless.
 * `onBeforeChange` gets the shell command that undoes them.
 */
export async function emptyTopic(
  client: ClusterClient,
  topic: string,
  partition: number | undefined,
  onBeforeChange?: (undoCommand: string) => void,
): Promise<void> {
  const tryDelete = () => deleteRecords(client, topic, partition);
  const deleteError = await catchRequestError(() => client.retry(tryDelete));
  if (deleteError === undefined) return;
  if (!isPolicyViolation(deleteError)) throw deleteError;

  const resource = { type: 'topic', name: topic } as const;
  const settings = await client.retry(() => describeConfigs(client, resource));
  const cleanupPolicy = settings.find(({ name }) => name === 'cleanup.policy')?.value;
  if (cleanupPolicy !== 'compact') throw deleteError;

  const originalOverrides = selectAffectedOverrides(settings);
  onBeforeChange?.(formatUndoCommand(topic, originalOverrides));
  const alterError = await catchRequestError(() =>
    alterConfigs(client, resource, TEMPORARY_OVERRIDES),
  );
  const wasRefused = alterError instanceof ApiError && !isRetriableError(alterError);
  if (wasRefused) throw alterError;

  try {
    // After any other error, such as a timeout, the settings may have changed and need restoring.
    if (alterError !== undefined) throw alterError;
    // The leaders get the new settings a moment later, and refuse until then.
    await client.retry(tryDelete, isPolicyViolation);
  } finally {
    // If this fails too, its error wins, because it tells the user how to restore the settings.
    await restoreOverrides(client, topic, originalOverrides);
  }
}

function isPolicyViolation(error: unknown): boolean {
  return error instanceof ApiError && error.code === Errors.POLICY_VIOLATION;
}

async function deleteRecords(
  client: ClusterClient,
  topic: string,
  onlyPartition: number | undefined,
): Promise<void> {
  const states = await fetchPartitionStates(client, topic, onlyPartition);
  // A partition without a leader (-1) comes first, so that it fails before anything is deleted.
  states.sort((left, right) => left.leader - right.leader);

  for (const [leader, leaderPartitions] of groupBy(states, (state) => state.leader)) {
    const topics = nestByTopic(leaderPartitions, ({ partition }) => ({
      partitionIndex: partition,
      offset: HIGH_WATERMARK,
    }));
    const request = { topics, timeoutMs: client.timeoutMs };
    const response = await client.sendToBroker(leader, DeleteRecords, request);
    for (const { partitions } of response.topics) checkPartitionResults(topic, partitions);
  }
}

function selectAffectedOverrides(settings: readonly ConfigEntry[]): TopicOverrides {
  const overrides = new Map<string, string | null>();
  for (const { name, value, source } of settings) {
    if (TEMPORARY_OVERRIDES.has(name)) overrides.set(name, source === 'topic' ? value : null);
  }
  return overrides;
}

async function restoreOverrides(
  client: ClusterClient,
  topic: string,
  overrides: TopicOverrides,
): Promise<void> {
  try {
    await client.retry(() => alterConfigs(client, { type: 'topic', name: topic }, overrides));
  } catch (error) {
    const command = formatUndoCommand(topic, overrides);
    throw new ApiError(
      Errors.INVALID_CONFIG,
      `The settings of ${topic} were not restored (${errorMessage(error)}). Run: ${command}`,
    );
  }
}

function formatUndoCommand(topic: string, overrides: TopicOverrides): string {
  const commands = Array.from(TEMPORARY_OVERRIDES.keys(), (name) => {
    const value = overrides.get(name) ?? null;
    if (value === null) return `ottla configs delete topic ${topic} ${name}`;
    return `ottla configs set topic ${topic} ${name}=${value}`;
  });
  return commands.join(' && ');
}
