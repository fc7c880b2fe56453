/** Reads commits and joins from requests, for all API versions and group protocols. */
import type { Offset, TopicPartition } from '../../base/ids';
import type { RequestOf } from '../../protocol/api';
import type { OffsetCommit } from '../../protocol/apis/offset-commit';
import { findErrors } from '../../server/response-errors';
import { topicName } from '../../tools/observer/request-names';
import type { ClientRequest } from '../traffic/traffic';

export interface Position extends TopicPartition {
  readonly offset: Offset;
}

/** The offsets in an OffsetCommit or a TxnOffsetCommit. */
export const offsetsOf = ({ request, services }: ClientRequest): Position[] =>
  (request.body as RequestOf<typeof OffsetCommit>).topics.flatMap((named) =>
    named.partitions.map(({ partitionIndex, committedOffset }) => ({
      topic: topicName(named, services.image()),
      partition: partitionIndex,
      offset: Number(committedOffset),
    })),
  );

export const hasSucceeded = ({ request }: ClientRequest, response: unknown): boolean =>
  findErrors(request.handler.api, request.apiVersion, response) === undefined;

/** KIP-848 has no JoinGroup. A member joins with a heartbeat in epoch 0. */
export const isJoin = ({ entry, request }: ClientRequest): boolean =>
  entry.api === 'JoinGroup' ||
  (entry.api.endsWith('GroupHeartbeat') &&
    Reflect.get(request.body as object, 'memberEpoch') === 0);
