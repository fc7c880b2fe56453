/** Which clients may commit and fetch the offsets of a consumer group. */
import { type ErrorCode, Errors } from '../../protocol/errors';
import { partitionKey } from '../epochs/partitions';
import type { CommitRequest, FetchRequest } from '../offsets';
import type { ConsumerGroup } from './group';

/** The first versions that know STALE_MEMBER_EPOCH. */
const FIRST_COMMIT_WITH_EPOCH = 9;
const FIRST_TRANSACTIONAL_COMMIT_WITH_EPOCH = 6;

/**
 * A commit can cross the heartbeat that raises the member's epoch. So an older epoch is accepted
 * for partitions that the member has owned ever since that epoch (KIP-1251).
 */
export function commitError(
  group: ConsumerGroup,
  request: CommitRequest,
  apiVersion: number,
  isTransactional: boolean,
): ErrorCode {
  const { memberId, groupInstanceId, generationIdOrMemberEpoch: epoch } = request;
  if (epoch < 0 && group.members.size === 0) return Errors.NONE;
  // Producers need not say for which member they commit.
  const isAnonymous = epoch === -1 && memberId === '' && groupInstanceId === null;
  if (isTransactional && isAnonymous) return Errors.NONE;
  const member = group.members.get(memberId);
  if (member === undefined) return Errors.UNKNOWN_MEMBER_ID;
  const isClassic = member.classicMemberMetadata !== null;
  const knowsEpochs =
    apiVersion >=
    (isTransactional ? FIRST_TRANSACTIONAL_COMMIT_WITH_EPOCH : FIRST_COMMIT_WITH_EPOCH);
  if (!isClassic && !isTransactional && !knowsEpochs) return Errors.UNSUPPORTED_VERSION;

  const { memberEpoch, assigned, revoking } = group.assignmentOf(memberId);
  if (epoch === memberEpoch) return Errors.NONE;
  const hasOwnedAll = request.topics.every(({ topicId, partitions }) =>
    partitions.every(({ partitionIndex }) => {
      const key = partitionKey(topicId, partitionIndex);
      const sinceEpoch = assigned.get(key) ?? revoking.get(key);
      return sinceEpoch !== undefined && sinceEpoch <= epoch;
    }),
  );
  if (epoch < memberEpoch && hasOwnedAll) return Errors.NONE;
  return knowsEpochs && !isClassic ? Errors.STALE_MEMBER_EPOCH : Errors.ILLEGAL_GENERATION;
}

/** Administrators and classic members send neither a member id nor an epoch. */
export function fetchError(
  group: ConsumerGroup,
  { memberId, memberEpoch }: FetchRequest,
): ErrorCode {
  if (memberId === null && memberEpoch < 0) return Errors.NONE;
  const member = group.members.get(memberId ?? '');
  if (member === undefined) return Errors.UNKNOWN_MEMBER_ID;
  if (memberEpoch === group.assignmentOf(member.memberId).memberEpoch) return Errors.NONE;
  return member.classicMemberMetadata ? Errors.ILLEGAL_GENERATION : Errors.STALE_MEMBER_EPOCH;
}
