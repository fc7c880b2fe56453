/**
 * `--delete` and `--delete-offsets` of the group tools. If a broker refuses one group or
 * partition, the others are still deleted, but a timeout ends the command. The result lines are
 * Kafka's, which differ slightly between the three tools.
 */
import type { TopicPartition } from '../../../base/ids';
import { Errors } from '../../../protocol/errors';
import {
  type ClusterClient,
  NotFoundError,
  ResponseError,
} from '../../../tools/admin/cluster-client';
import { deleteShareOffsets } from '../../../tools/admin/group-offsets';
import { deleteGroup } from '../../../tools/admin/groups';
import { deleteOffsets } from '../../../tools/admin/offsets';
import { fetchPartitionStates } from '../../../tools/admin/partitions';
import type { TopicSelection } from '../../shared/values';
import {
  ERRORS_PACKAGE,
  extractError,
  formatJavaException,
  formatJavaMessage,
} from '../java-errors';
import { compareStrings, sortNamesLikeHashMap } from '../java-order';
import { formatTable } from '../table';
import type { Print } from '../tool';
import { formatError, MIN_NAME_WIDTH, PARTITION_COLUMNS } from './format';
import { type GroupKind, listGroupsOfKind } from './lookup';

export interface GroupDeletion {
  readonly kind: GroupKind;
  readonly groups: readonly string[];
  /** The groups that are only reported as failed, each with the reason. */
  readonly undeletableGroups?: ReadonlyMap<string, string>;
}

interface OffsetDeletionResult {
  readonly topic: string;
  /** This is missing if the partitions of the topic could not be listed. */
  readonly partition?: number;
  readonly error: ResponseError | undefined;
}

/**
 * Finds the groups that are not empty or not of this kind, and maps each to the exception to
 * print. The tool must check this, because a DeleteGroups request deletes any kind of group.
 */
export async function findUndeletableGroups(
  client: ClusterClient,
  kind: 'share' | 'streams',
  groups: readonly string[],
): Promise<Map<string, string>> {
  const listings = await listGroupsOfKind(client, kind);
  const statesByGroup = new Map(listings.map(({ group, state }) => [group, state]));

  const reasonsByGroup = new Map<string, string>();
  for (const group of groups) {
    const state = statesByGroup.get(group);
    if (state === undefined) reasonsByGroup.set(group, formatNotFound(kind, group));
    else if (state !== 'Empty') reasonsByGroup.set(group, formatNotEmpty(kind, group));
  }
  return reasonsByGroup;
}

function formatNotFound(kind: 'share' | 'streams', group: string): string {
  if (kind === 'share') {
    return `${ERRORS_PACKAGE}.GroupIdNotFoundException: Group '${group}' is not a share group.`;
  }
  const message = `The streams group '${group}' does not exist. --list shows those that do.`;
  return `java.lang.IllegalArgumentException: ${message}`;
}

function formatNotEmpty(kind: 'share' | 'streams', group: string): string {
  const label = kind === 'share' ? 'Share' : 'Streams';
  return `${ERRORS_PACKAGE}.GroupNotEmptyException: ${label} group '${group}' is not EMPTY.`;
}

/** Deletes the groups, prints the outcome, and resolves with those that it has deleted. */
export async function deleteGroups(
  client: ClusterClient,
  { kind, groups, undeletableGroups }: GroupDeletion,
  print: Print,
): Promise<string[]> {
  const deletedGroups: string[] = [];
  const failureLines: string[] = [];
  for (const group of sortNamesLikeHashMap(groups)) {
    const reason = undeletableGroups?.get(group) ?? (await tryDeleteGroup(client, group));
    if (reason === undefined) deletedGroups.push(group);
    else failureLines.push(`* Group '${group}' could not be deleted due to: ${reason}`);
  }

  await print(...formatGroupDeletion(kind, deletedGroups, failureLines));
  return deletedGroups;
}

/** Resolves with the exception to print, or with undefined if it has deleted the group. */
async function tryDeleteGroup(client: ClusterClient, group: string): Promise<string | undefined> {
  try {
    const isDeleted = await client.retry(() => deleteGroup(client, group));
    if (isDeleted) return undefined;
    return formatJavaException(new ResponseError(Errors.NON_EMPTY_GROUP, group, undefined));
  } catch (error) {
    return formatJavaException(toResponseErrorOrThrow(error));
  }
}

function formatGroupDeletion(
  kind: GroupKind,
  deletedGroups: readonly string[],
  failureLines: readonly string[],
): string[] {
  // Only Kafka's tool for streams groups quotes an empty list.
  const emptyList = kind === 'streams' ? "''" : '';
  const names = deletedGroups.map((group) => `'${group}'`).join(', ') || emptyList;
  if (failureLines.length === 0) {
    return [`Deletion of requested ${kind} groups (${names}) was successful.`];
  }

  const lines = [formatError(`Deletion of some ${kind} groups failed:`), ...failureLines];
  if (deletedGroups.length > 0) {
    const summary = `These ${kind} groups were deleted successfully: ${names}`;
    // Only Kafka's tool for streams groups ends this sentence with a period.
    lines.push('', kind === 'streams' ? `${summary}.` : summary);
  }
  return lines;
}

/** Deletes offsets of a consumer group or streams group, and prints the outcome by partition. */
export async function deleteCommittedOffsets(
  client: ClusterClient,
  group: string,
  selections: readonly TopicSelection[],
  print: Print,
): Promise<void> {
  const { partitions, failedTopics } = await expandSelections(client, selections);
  const outcome = await client
    .retry(() => deleteOffsets(client, group, partitions))
    .catch(toResponseErrorOrThrow);

  let summary: string;
  let deletions: OffsetDeletionResult[];
  if (outcome instanceof ResponseError) {
    deletions = partitions.map((partition) => ({ ...partition, error: outcome }));
    summary = formatError(formatJavaMessage(outcome));
  } else {
    deletions = outcome.map((result) => ({ ...result, error: extractError(result) }));
    summary = deletions.some(({ error }) => error !== undefined)
      ? formatError('Not all offsets were deleted. The column STATUS has the reasons.')
      : `Request succeeded for deleting offsets from group ${group}.`;
  }
  await print(summary, '', ...formatOffsetDeletions([...failedTopics, ...deletions]));
}

/** Looks up the partitions of each topic that is selected as a whole. */
async function expandSelections(
  client: ClusterClient,
  selections: readonly TopicSelection[],
): Promise<{ partitions: TopicPartition[]; failedTopics: OffsetDeletionResult[] }> {
  const partitions: TopicPartition[] = [];
  const failedTopics: OffsetDeletionResult[] = [];
  for (const selection of selections) {
    const { topic } = selection;
    if (selection.partition !== undefined) {
      partitions.push({ topic, partition: selection.partition });
      continue;
    }
    const outcome = await client
      .retry(() => fetchPartitionStates(client, topic))
      .catch(toResponseErrorOrThrow);
    if (outcome instanceof ResponseError) failedTopics.push({ topic, error: outcome });
    else partitions.push(...outcome);
  }
  return { partitions, failedTopics };
}

function formatOffsetDeletions(deletions: readonly OffsetDeletionResult[]): string[] {
  // Kafka sorts by the concatenation of topic and partition, with -1 for an unknown partition.
  const toSortKey = ({ topic, partition = -1 }: OffsetDeletionResult): string =>
    `${topic}${partition}`;
  const rows = [...deletions].sort((left, right) =>
    compareStrings(toSortKey(left), toSortKey(right)),
  );
  return formatTable(rows, [
    ...PARTITION_COLUMNS,
    {
      heading: 'STATUS',
      width: 15,
      getValue: ({ error }) => (error ? `Error: ${formatJavaException(error)}` : 'Successful'),
    },
  ]);
}

/** Deletes the start offsets of a share group in whole topics, and prints the outcome by topic. */
export async function deleteStartOffsets(
  client: ClusterClient,
  group: string,
  topics: readonly string[],
  print: Print,
): Promise<void> {
  const sortedTopics = [...new Set(topics)].sort(compareStrings);
  const outcome = await client
    .retry(() => deleteShareOffsets(client, group, sortedTopics))
    .catch(toResponseErrorOrThrow);

  const formatStatus = (topic: string): string => {
    // Unless the whole request fails, the broker responds with a result for each topic.
    const error =
      outcome instanceof ResponseError
        ? outcome
        : extractError(outcome.find(({ topicName }) => topicName === topic));
    return error ? `Error: ${formatJavaMessage(error)}` : 'Successful';
  };
  const table = formatTable(sortedTopics, [
    { heading: 'TOPIC', minWidth: MIN_NAME_WIDTH, getValue: (topic) => topic },
    { heading: 'STATUS', getValue: formatStatus },
  ]);

  if (outcome instanceof ResponseError) await print(formatError(formatJavaMessage(outcome)));
  await print('', ...table);
}

/** Returns the error with which a broker refused an item. Rethrows others, such as a timeout. */
function toResponseErrorOrThrow(error: unknown): ResponseError {
  if (error instanceof ResponseError) return error;
  if (!(error instanceof NotFoundError)) throw error;
  // Without a message from the broker, the error gets the default message of Java's client.
  return new ResponseError(Errors.UNKNOWN_TOPIC_OR_PARTITION, error.message, undefined);
}
