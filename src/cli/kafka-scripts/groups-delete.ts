/** `--delete` and `--delete-offsets` of the tools for groups. */
import type { TopicPartition } from '../../base/ids';
import { Errors } from '../../protocol/errors';
import { type ClusterClient, ResponseError } from '../../tools/admin/cluster-client';
import { deleteGroup } from '../../tools/admin/groups';
import { deleteOffsets } from '../../tools/admin/offsets';
import { partitionsOf } from '../../tools/admin/partitions';
import type { topicSelections } from '../shared/values';
import {
  AUTO_WIDTH,
  asResponseError,
  columns,
  errorLine,
  groupsOfType,
  type Kind,
} from './groups-shared';
import { errorIn, javaException, javaMessage } from './java-errors';
import { byCodeUnits, inHashOrder } from './java-order';
import type { ToolContext } from './tool';

const ERRORS = 'org.apache.kafka.common.errors';

/**
 * Why some of the groups must not be deleted, by group. DeleteGroups would also delete a group of
 * another type.
 */
export async function deletionErrors(
  client: ClusterClient,
  kind: 'share' | 'streams',
  groups: readonly string[],
): Promise<Map<string, string>> {
  const states = new Map(
    (await groupsOfType(client, kind)).map(({ group, state }) => [group, state]),
  );
  const errorOf = (group: string): string => {
    if (states.has(group)) {
      const name = kind === 'share' ? 'Share' : 'Streams';
      return `${ERRORS}.GroupNotEmptyException: ${name} group '${group}' is not EMPTY.`;
    }
    return kind === 'share'
      ? `${ERRORS}.GroupIdNotFoundException: Group '${group}' is not a share group.`
      : `java.lang.IllegalArgumentException: Group '${group}' does not exist ` +
          'or is not a streams group.';
  };
  const undeletable = groups.filter((group) => states.get(group) !== 'Empty');
  return new Map(undeletable.map((group) => [group, errorOf(group)]));
}

/** Deletes the groups that are not in `errors`, prints the result, and returns the deleted ones. */
export async function deleteGroups(
  client: ClusterClient,
  kind: Kind,
  groups: readonly string[],
  print: ToolContext['print'],
  errors = new Map<string, string>(),
): Promise<string[]> {
  const deleted: string[] = [];
  const failures: string[] = [];
  for (const group of inHashOrder(groups)) {
    const reason = errors.get(group) ?? (await failureToDelete(client, group));
    if (reason === undefined) deleted.push(group);
    else failures.push(`* Group '${group}' could not be deleted due to: ${reason}`);
  }
  const names = deleted.length === 0 && kind !== 'streams' ? '' : `'${deleted.join("', '")}'`;
  if (failures.length === 0) {
    await print(`Deletion of requested ${kind} groups (${names}) was successful.`);
    return deleted;
  }
  await print(errorLine(`Deletion of some ${kind} groups failed:`), ...failures);
  if (deleted.length > 0) {
    const end = kind === 'streams' ? '.' : '';
    await print('', `These ${kind} groups were deleted successfully: ${names}${end}`);
  }
  return deleted;
}

async function failureToDelete(client: ClusterClient, group: string): Promise<string | undefined> {
  const error = await client
    .retry(() => deleteGroup(client, group))
    .then(
      (isDeleted) => (isDeleted ? undefined : errorIn({ errorCode: Errors.NON_EMPTY_GROUP })),
      asResponseError,
    );
  return error && javaException(error, 'deleteConsumerGroups');
}

/** For a consumer group or a streams group. It prints the result. */
export async function deleteCommittedOffsets(
  client: ClusterClient,
  group: string,
  selections: ReturnType<typeof topicSelections>,
  print: ToolContext['print'],
): Promise<void> {
  const partitions: TopicPartition[] = [];
  const rows: { topic: string; partition?: number; error: ResponseError | undefined }[] = [];
  for (const { topic, only } of selections) {
    const found =
      only === undefined
        ? await client.retry(() => partitionsOf(client, topic)).catch(asResponseError)
        : [{ topic, partition: only }];
    if (found instanceof ResponseError) rows.push({ topic, error: found });
    else partitions.push(...found);
  }
  const results = await client
    .retry(() => deleteOffsets(client, group, partitions))
    .catch(asResponseError);
  let summary = `Request succeeded for deleting offsets from group ${group}.`;
  if (results instanceof ResponseError) {
    summary = errorLine(javaMessage(results, 'deleteConsumerGroupOffsets'));
    rows.push(...partitions.map((one) => ({ ...one, error: results })));
  } else {
    if (results.some(({ errorCode }) => errorCode !== Errors.NONE)) {
      summary = errorLine('Encountered some partition-level error, see the follow-up details.');
    }
    rows.push(...results.map((one) => ({ ...one, error: errorIn(one) })));
  }
  const keyOf = ({ topic, partition = -1 }: (typeof rows)[0]) => `${topic}${partition}`;
  rows.sort((one, other) => byCodeUnits(keyOf(one), keyOf(other)));
  await print(
    summary,
    '',
    ...columns(rows, [
      ['TOPIC', AUTO_WIDTH, ({ topic }) => topic],
      ['PARTITION', 10, ({ partition }) => partition],
      ['STATUS', 15, ({ error }) => (error ? `Error: ${javaException(error, '')}` : 'Successful')],
    ]),
  );
}
