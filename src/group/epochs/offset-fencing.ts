/** Which clients may commit and fetch the offsets of a consumer group or a streams group. */
import type { Uuid } from '../../base/ids';
import { type ErrorCode, Errors } from '../../protocol/errors';
import type { CommitRequest, FetchRequest } from '../offsets';

/** What the checks need to know about a member. */
export interface Committer {
  readonly memberEpoch: number;
  readonly isClassic: boolean;
  /** The member epoch in which it got the partition; undefined if it does not own it. */
  ownedSince(topic: { name: string; topicId: Uuid }, partition: number): number | undefined;
}

/** The first versions that know STALE_MEMBER_EPOCH. */
const FIRST_COMMIT_WITH_EPOCH = 9;
const FIRST_TRANSACTIONAL_COMMIT_WITH_EPOCH = 6;

/**
 * A commit can race with the heartbeat that raises the member's epoch. So an older epoch is
 * accepted for partitions that the member has owned ever since that epoch (KIP-1251).
 */
export function commitError(
  member: Committer | undefined,
  request: CommitRequest,
  apiVersion: number,
  isTransactional: boolean,
): ErrorCode {
  const { memberId, groupInstanceId, generationIdOrMemberEpoch: epoch } = request;
  // Producers need not identify the member for which they commit.
  const isAnonymous = epoch === -1 && memberId === '' && groupInstanceId === null;
  if (isTransactional && isAnonymous) return Errors.NONE;
  if (member === undefined) return Errors.UNKNOWN_MEMBER_ID;
  const { memberEpoch, isClassic } = member;
  const knowsEpochs =
    apiVersion >=
    (isTransactional ? FIRST_TRANSACTIONAL_COMMIT_WITH_EPOCH : FIRST_COMMIT_WITH_EPOCH);
  if (!isClassic && !isTransactional && !knowsEpochs) return Errors.UNSUPPORTED_VERSION;

  if (epoch === memberEpoch) return Errors.NONE;
  const hasOwnedAll = request.topics.every((topic) =>
    topic.partitions.every(({ partitionIndex }) => {
      const sinceEpoch = member.ownedSince(topic, partitionIndex);
      return sinceEpoch !== undefined && sinceEpoch <= epoch;
    }),
  );
  if (epoch < memberEpoch && hasOwnedAll) return Errors.NONE;
  return knowsEpochs && !isClassic ? Errors.STALE_MEMBER_EPOCH : Errors.ILLEGAL_GENERATION;
}

/** Administrators and classic members send neither a member id nor an epoch. */
export function fetchError(
  member: Committer | undefined,
  { memberId, memberEpoch }: FetchRequest,
): ErrorCode {
  if (memberId === null && memberEpoch < 0) return Errors.NONE;
  if (member === undefined) return Errors.UNKNOWN_MEMBER_ID;
  if (memberEpoch === member.memberEpoch) return Errors.NONE;
  return member.isClassic ? Errors.ILLEGAL_GENERATION : Errors.STALE_MEMBER_EPOCH;
}
