/** Validation and acknowledgements, shared by ShareFetch and ShareAcknowledge. */
import type { Uuid } from '../../../base/ids';
import { whenReady } from '../../../base/when-ready';
import { ApiError, type ErrorCode, Errors } from '../../../protocol/errors';
import {
  type Acknowledgement,
  type AcknowledgementBatch,
  readAcknowledgements,
  sizeOf,
} from '../../../share/acknowledgements';
import type { ShareRules } from '../../../share/rules';
import { ACL_ERRORS } from '../../acl-errors';
import type { RequestContext } from '../../context';
import type { Services } from '../../services';
import { MAX_BATCHES_IN_SAME_TURN } from '../../share/leader-share-partition';
import type { TopicIdPartition } from '../../share/sessions';
import { mapInTurns, yieldToOtherClients } from '../../turns';
import { currentLeader, NodeEndpoints } from '../records/current-leader';
import { checkMemberId } from './member-id';

/** Kafka sends this whenever the request reached the leader. */
const NO_OTHER_LEADER = { leaderId: 0, leaderEpoch: 0 };

interface Request {
  readonly groupId: string | null;
  readonly memberId: string | null;
  readonly isRenewAck: boolean;
  readonly topics: readonly {
    readonly topicId: Uuid;
    readonly partitions: readonly {
      readonly partitionIndex: number;
      readonly acknowledgementBatches: readonly AcknowledgementBatch[];
    }[];
  }[];
}

interface ListedPartition extends TopicIdPartition {
  /** Undefined if they are invalid. */
  readonly acknowledgements: readonly Acknowledgement[] | undefined;
}

export interface AcknowledgeResult extends TopicIdPartition {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
}

export class DeliveryRequest {
  readonly groupId: string;
  readonly memberId: string;
  /** The partitions that the request names, in its order. */
  readonly listed: ListedPartition[] = [];
  readonly endpoints: NodeEndpoints;
  readonly #allowedTopics = new Map<string, boolean>();

  /** Throws an ApiError if an id is invalid, or if the client may not read the group. */
  constructor(
    request: Request,
    readonly context: RequestContext,
    readonly services: Services,
  ) {
    const { groupId, memberId } = request;
    if (groupId === null) {
      throw new ApiError(Errors.INVALID_REQUEST, 'Invalid group id in the request.');
    }
    if (!context.session.isAllowed('read', { type: 'group', name: groupId })) {
      throw new ApiError(ACL_ERRORS.group.errorCode, ACL_ERRORS.group.errorMessage);
    }
    checkMemberId(memberId);
    this.groupId = groupId;
    this.memberId = memberId;
    this.endpoints = new NodeEndpoints(services, context);
    for (const { topicId, partitions } of request.topics) {
      for (const { partitionIndex: partition, acknowledgementBatches: batches } of partitions) {
        const acknowledgements = readAcknowledgements(batches, request.isRenewAck);
        this.listed.push({ topicId, partition, acknowledgements });
      }
    }
  }

  get hasAcknowledgements(): boolean {
    return this.listed.some(({ acknowledgements }) => acknowledgements?.length !== 0);
  }

  get rules(): ShareRules {
    return this.services.share.leader.rulesOf(this.groupId);
  }

  /** The name of the topic, or an error code if the client cannot access the partition. */
  topicOf({ topicId, partition }: TopicIdPartition): string | ErrorCode {
    const topic = this.services.image().topicById(topicId);
    if (topic === undefined) return Errors.UNKNOWN_TOPIC_ID;
    const { name } = topic;
    const isAllowed =
      this.#allowedTopics.get(name) ??
      this.context.session.isAllowed('read', { type: 'topic', name });
    this.#allowedTopics.set(name, isAllowed);
    if (!isAllowed) return Errors.TOPIC_AUTHORIZATION_FAILED;
    return topic.partitions.get(partition) === undefined ? Errors.UNKNOWN_TOPIC_OR_PARTITION : name;
  }

  /** The result for each listed partition, when its acknowledgements are stored. */
  acknowledge(): readonly AcknowledgeResult[] | Promise<readonly AcknowledgeResult[]> {
    const isLarge = this.listed.some(
      ({ acknowledgements = [] }) => acknowledgements.length > MAX_BATCHES_IN_SAME_TURN,
    );
    if (!isLarge) return this.#acknowledgeAll();
    return yieldToOtherClients(this.services.clock).then(() => this.#acknowledgeAll());
  }

  #acknowledgeAll(): readonly AcknowledgeResult[] | Promise<readonly AcknowledgeResult[]> {
    const { rules } = this;
    return mapInTurns(this.listed, this.services.clock, (listed) => {
      const { topicId, partition } = listed;
      try {
        return whenReady(this.#acknowledge(listed, rules), (errorCode): AcknowledgeResult => {
          return { topicId, partition, errorCode, errorMessage: null };
        });
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        return { topicId, partition, errorCode: error.code, errorMessage: error.message };
      }
    });
  }

  #acknowledge(listed: ListedPartition, rules: ShareRules): ErrorCode | Promise<ErrorCode> {
    const topic = this.topicOf(listed);
    if (topic === Errors.UNKNOWN_TOPIC_ID) return topic;
    const { acknowledgements } = listed;
    if (acknowledgements === undefined) return Errors.INVALID_REQUEST;
    if (typeof topic !== 'string') return topic;
    if (acknowledgements.length === 0) return Errors.NONE;
    const { topicId, partition } = listed;
    const sharePartition = this.services.share.leader.find({
      groupId: this.groupId,
      topicId,
      partition,
    });
    if (sharePartition === undefined) return Errors.UNKNOWN_TOPIC_OR_PARTITION;
    const startOffset = sharePartition.records?.startOffset ?? 0;
    return whenReady(
      sharePartition.acknowledge(this.memberId, acknowledgements, rules),
      (errorCode) => {
        if (errorCode !== Errors.NONE) return errorCode;
        const { acknowledged } = this.services.counters.deliveries;
        acknowledgements.forEach(({ firstOffset, lastOffset, type }) => {
          // Offsets below the start offset succeed, but nothing has happened to them.
          const count = sizeOf({ firstOffset: Math.max(firstOffset, startOffset), lastOffset });
          acknowledged[type] += Math.max(0, count);
        });
        return errorCode;
      },
    );
  }

  /** The leader, if the error means that the request reached the wrong broker (KIP-951). */
  currentLeader({ topicId, partition }: TopicIdPartition, ...errorCodes: readonly number[]) {
    if (!errorCodes.includes(Errors.NOT_LEADER_OR_FOLLOWER)) return NO_OTHER_LEADER;
    const topic = this.services.image().topicById(topicId)?.name ?? '';
    const leader = currentLeader(this.services, topic, partition);
    this.endpoints.add(leader.leaderId);
    return leader;
  }
}

/** Groups the responses of partitions by their topics, in the order in which those first appear. */
export async function byTopic<Item extends TopicIdPartition, Response>(
  items: readonly Item[],
  clock: Services['clock'],
  respond: (item: Item) => Response,
): Promise<{ topicId: Uuid; partitions: Response[] }[]> {
  const topics = new Map<Uuid, { topicId: Uuid; partitions: Response[] }>();
  await mapInTurns(items, clock, (item) => {
    const topic = topics.get(item.topicId) ?? { topicId: item.topicId, partitions: [] };
    topics.set(item.topicId, topic);
    topic.partitions.push(respond(item));
  });
  return [...topics.values()];
}
