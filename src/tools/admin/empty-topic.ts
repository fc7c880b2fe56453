/** Deletes all records of a topic, and keeps the topic. */
import { groupBy } from '../../base/group-by';
import { errorMessage } from '../../base/system-error';
import { DeleteRecords } from '../../protocol/apis/delete-records';
import { ApiError, Errors } from '../../protocol/errors';
import { byTopic, type ClusterClient, checked, isTemporary, orError } from './cluster-client';
import { alterConfigs, describeConfigs } from './configs';
import { partitionsOf } from './partitions';

/** With these settings, Kafka accepts DeleteRecords, but still deletes nothing by itself. */
const WITH_DELETE = new Map([
  ['cleanup.policy', 'compact,delete'],
  ['retention.ms', '-1'],
  ['retention.bytes', '-1'],
]);
const HIGH_WATERMARK = -1n;

/**
 * Empties all partitions, or `only` this one (KIP-107). Waits for leaders.
 *
 * Only ottla's own console may empty a compacted topic directly. For other callers, three settings
 * change temporarily, all in one request. If they are never restored, the topic still behaves as
 * before. `beforeChange` gets the commands that restore them, and an error names them too.
 */
export async function emptyTopic(
  client: ClusterClient,
  topic: string,
  only?: number,
  beforeChange?: (undo: string) => void,
): Promise<void> {
  const attempt = () => deleteRecords(client, topic, only);
  const rejection = await orError(() => client.retry(attempt));
  if (rejection === undefined) return;
  if (!isRejection(rejection)) throw rejection;
  const resource = { type: 'topic', name: topic } as const;
  const settings = await client.retry(() => describeConfigs(client, resource));
  const before = new Map(
    settings
      .filter(({ name }) => WITH_DELETE.has(name))
      .map(({ name, value, source }) => [name, source === 'topic' ? value : null]),
  );
  if (settings.find(({ name }) => name === 'cleanup.policy')?.value !== 'compact') throw rejection;
  const undo = undoCommand(topic, before);
  beforeChange?.(undo);
  const failure = await orError(() => alterConfigs(client, resource, WITH_DELETE));
  // Unless the broker rejected the request, the settings may have changed.
  if (failure instanceof ApiError && !isTemporary(failure)) throw failure;
  try {
    if (failure !== undefined) throw failure;
    // The leaders learn of the new settings a moment later.
    await client.retry(attempt, isRejection);
  } finally {
    await client
      .retry(() => alterConfigs(client, resource, before))
      .catch((error: unknown) => {
        const problem = `The settings of ${topic} were not restored (${errorMessage(error)})`;
        throw new ApiError(Errors.INVALID_CONFIG, `${problem}. Run: ${undo}`);
      });
  }
}

const isRejection = (error: unknown): boolean =>
  error instanceof ApiError && error.code === Errors.POLICY_VIOLATION;

async function deleteRecords(client: ClusterClient, topic: string, only: number | undefined) {
  const byLeader = groupBy(await partitionsOf(client, topic, only), ({ leader }) => leader);
  // A partition without a leader comes first, so that it fails before anything is deleted.
  for (const [leader, led] of [...byLeader].sort(([id], [other]) => id - other)) {
    const topics = byTopic(led, ({ partition }) => ({
      partitionIndex: partition,
      offset: HIGH_WATERMARK,
    }));
    const request = { topics, timeoutMs: client.timeoutMs };
    const response = await client.toBroker(leader, DeleteRecords, request);
    for (const result of response.topics.flatMap(({ partitions }) => partitions)) {
      checked(result, `partition ${topic}-${result.partitionIndex}`);
    }
  }
}

/** Restores the policy first. Otherwise the old retention could delete records meanwhile. */
function undoCommand(topic: string, before: ReadonlyMap<string, string | null>): string {
  const commands = Array.from(WITH_DELETE.keys(), (name) => {
    const value = before.get(name) ?? null;
    const [verb, setting] = value === null ? ['delete', name] : ['set', `${name}=${value}`];
    return `ottla configs ${verb} topic ${topic} ${setting}`;
  });
  return commands.join(' && ');
}
