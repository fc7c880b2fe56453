/**
 * Hides lost commits from OffsetFetch. The coordinator has stored them, but a member that rejoins
 * gets the offsets from before them, and so reads the same records again.
 */
import type { TopicPartition } from '../../../base/ids';
import type { ResponseDraft } from '../../../protocol/api';
import type { OffsetFetch } from '../../../protocol/apis/offset-fetch';
import { NO_LEADER_EPOCH } from '../../../protocol/records/batch';
import { resolveTopicName } from '../../../tools/observer/request-names';
import type { Nodes } from '../../helpers/nodes';
import type { ClientRequest } from '../../traffic/traffic';
import { type LostRange, type LostRanges, UNKNOWN_MEMBER_ID, wasRejected } from './lost-ranges';

export type OffsetFetchResponse = ResponseDraft<typeof OffsetFetch>;
type GroupResult = NonNullable<OffsetFetchResponse['groups']>[number];
type TopicResult = NonNullable<GroupResult['topics']>[number];
type PartitionResult = TopicResult['partitions'][number];

interface GroupPartition extends TopicPartition {
  readonly groupId: string;
}

/** Rewrites OffsetFetch responses, and notes in each lost range that its offset was fetched. */
export class OffsetRewriter {
  constructor(
    private readonly nodes: Nodes,
    private readonly ranges: LostRanges,
  ) {}

  /** Returns the response as it would be if the lost commits had never arrived. */
  rewrite(call: ClientRequest, response: OffsetFetchResponse): OffsetFetchResponse {
    const affectedGroupId = call.entry.groups.find((groupId) => this.ranges.hasGroup(groupId));
    if (affectedGroupId === undefined) return response;

    // Before version 8, a request names only one group (KIP-709).
    if (!response.groups?.length) {
      return { ...response, topics: this.#rewriteTopics(call, affectedGroupId, response.topics) };
    }
    const groups = response.groups.map((group) => ({
      ...group,
      topics: this.#rewriteTopics(call, group.groupId, group.topics),
    }));
    return { ...response, groups };
  }

  #rewriteTopics<Topic extends TopicResult>(
    call: ClientRequest,
    groupId: string,
    topics: readonly Topic[] = [],
  ): Topic[] {
    return topics.map((topicResult) => {
      const topic = resolveTopicName(topicResult, call.services.image());
      const partitions = topicResult.partitions.map((result) =>
        this.#rewritePartition(call, { groupId, topic, partition: result.partitionIndex }, result),
      );
      return { ...topicResult, partitions };
    });
  }

  /** Also updates the partition's lost range with what the coordinator's result reveals. */
  #rewritePartition(
    call: ClientRequest,
    partition: GroupPartition,
    result: PartitionResult,
  ): PartitionResult {
    if (result.errorCode) return result;
    const { groupId } = partition;
    const hasStoredOffset = result.committedOffset >= 0;
    const range = this.ranges.find(groupId, partition);
    if (range === undefined) {
      const needsStartOffset = !hasStoredOffset && this.ranges.hasGroup(groupId);
      return needsStartOffset ? this.#addStartOffset(call, partition, result) : result;
    }

    const isTransactional = wasRejected(range);
    if (!isTransactional && !hasStoredOffset) {
      // The lost commit was stored, so the topic, the group or the offset has been deleted since.
      this.ranges.remove(groupId, range);
      return result;
    }
    // Only the coordinator knows how the transactions before the rejected one have ended.
    if (isTransactional && hasStoredOffset) range.from = Number(result.committedOffset);

    if (isFromNewSession(call, range)) {
      range.state = 'offsetFetched';
      range.skippedAtMs = undefined;
    }
    return {
      ...result,
      committedOffset: BigInt(range.from),
      committedLeaderEpoch: NO_LEADER_EPOCH,
    };
  }

  /**
   * Gives a partition without a commit the offset at which the group began to read it. Otherwise a
   * member that was made to rejoin might begin at the end, and skip records.
   */
  #addStartOffset(
    { traffic }: ClientRequest,
    { groupId, topic, partition }: GroupPartition,
    result: PartitionResult,
  ): PartitionResult {
    const startOffset = traffic.reads
      .listPartitionReads(groupId, this.nodes.image)
      .find((read) => read.topic === topic && read.partition === partition)?.offset;
    if (startOffset === undefined) return result;
    return { ...result, committedOffset: BigInt(startOffset) };
  }
}

/**
 * Whether the sender will read from the offset that it gets. The member that committed may only
 * look up its offset and continue from its position, as long as its session lasts.
 */
function isFromNewSession({ connection }: ClientRequest, range: LostRange): boolean {
  const memberId = connection.consumer?.membership.memberId;
  if (!memberId) return false;
  if (range.state === 'sessionEnded') return true;
  const isOtherMember = range.memberId !== UNKNOWN_MEMBER_ID && range.memberId !== memberId;
  return range.state === 'lost' && isOtherMember;
}
