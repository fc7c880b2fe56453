/**
 * Reads the commits, joins and fetches of groups from requests, for all API versions and group
 * protocols. The stages of checks and of redeliveries share these functions.
 */
import type { Offset, TopicPartition } from '../../base/ids';
import type { RequestOf } from '../../protocol/api';
import type { OffsetCommit } from '../../protocol/apis/offset-commit';
import { findErrors } from '../../server/response-errors';
import { toPartitionName } from '../../tools/admin/cluster-client';
import { resolveTopicName } from '../../tools/observer/request-names';
import { formatList } from '../helpers/wait';
import type { ClientRequest } from '../traffic/traffic';

/** The offset of the next record that a consumer will read in a partition. */
export interface Position extends TopicPartition {
  readonly offset: Offset;
}

interface FetchedPartition extends Position {
  /** The groups that may have sent the Fetch. The request itself names no group. */
  readonly groupIds: readonly string[];
}

/** Reads the offsets of an OffsetCommit or a TxnOffsetCommit. Those above 2^53 are rounded. */
export function readPositions({ request, services }: ClientRequest): Position[] {
  const { topics } = request.body as RequestOf<typeof OffsetCommit>;
  return topics.flatMap((topic) =>
    topic.partitions.map(({ partitionIndex, committedOffset }) => ({
      topic: resolveTopicName(topic, services.image()),
      partition: partitionIndex,
      offset: Number(committedOffset),
    })),
  );
}

/** Formats positions as in `offset 3 of orders-0, offset 1 of orders-1`. */
export function formatPositions(positions: readonly Position[]): string {
  return formatList(
    positions.map((position) => `offset ${position.offset} of ${toPartitionName(position)}`),
  );
}

/** Lists the partitions of a Fetch, including those that only its session names (KIP-227). */
export function listFetchedPartitions({ connection, traffic }: ClientRequest): FetchedPartition[] {
  if (connection.consumer === undefined) return [];
  return Array.from(
    connection.consumer.listFetchedPartitions(),
    ({ topic, partition, progress, position }) => ({
      topic,
      partition,
      offset: position.offset,
      groupIds: traffic.reads.getPossibleGroups(progress),
    }),
  );
}

/** Whether a Fetch certainly comes from the group, given the groups that may have sent it. */
export function isOnlyGroup(groupIds: readonly string[], groupId: string): boolean {
  return groupIds.length === 1 && groupIds[0] === groupId;
}

/** Whether the response has no error, neither as a whole nor for any partition. */
export function hasSucceeded({ request }: ClientRequest, response: unknown): boolean {
  return findErrors(request.handler.api, request.apiVersion, response) === undefined;
}

/** Whether a member joins with this request. With KIP-848, that is a heartbeat in epoch 0. */
export function isJoin({ entry, request }: ClientRequest): boolean {
  if (entry.api === 'JoinGroup') return true;
  if (!entry.api.endsWith('GroupHeartbeat')) return false;
  const { memberEpoch } = request.body as { readonly memberEpoch: number };
  return memberEpoch === 0;
}
