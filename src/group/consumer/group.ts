/**
 * A consumer group (KIP-848) as its records describe it. Each record replaces one entry, and all
 * else is counted from the entries. So the order of records with different keys does not matter,
 * and a compacted log gives the same group.
 */
import { CONSUMER_PROTOCOL_TYPE } from '../../protocol/consumer-protocol';
import type { Group } from '../group';
import { type Assignment, FIRST_ASSIGNMENT, type Member, MemberState, ownedKeys } from './member';
import type { PartitionList } from './partitions';
import { assignmentFromRecord, type ConsumerRecord } from './record';
import { Counts, Table } from './table';

/** The epoch of a new group, as in Kafka. Its first member raises it to 2. */
export const FIRST_EPOCH = 1;

/** Only `replay` may change the fields. */
export class ConsumerGroup implements Group {
  readonly type = 'consumer';
  readonly protocolType = CONSUMER_PROTOCOL_TYPE;
  readonly stateSinceMs = -1;

  /** Rises whenever the group needs a new target assignment. */
  epoch: number;
  /** A hash of the subscribed topics at that epoch. It shows when they change. */
  metadataHash: bigint;
  /** The group epoch for which the targets were computed. */
  assignmentEpoch: number;
  /** When they were computed, in wall time; 0 if the next computation need not wait. */
  assignmentTimestampMs: number;

  /** These three are by member id. */
  readonly members: Table<Member>;
  readonly targets: Table<PartitionList>;
  readonly #assignments: Table<Assignment>;
  /** The names of the topics that match each regular expression. */
  readonly regexTopics: Table<readonly string[]>;

  readonly #memberIdsByInstance: Table<string>;
  /** The partitions that have an owner. */
  readonly owned: Counts;
  /** The topics that members subscribe to, by name or by regular expression. */
  readonly subscribedTopics: Counts;
  /** How many members use each regular expression, assignor, rack and group protocol. */
  readonly regexes: Counts;
  readonly assignors: Counts;
  readonly racks: Counts;
  readonly protocols: Counts;

  /** With `base`, this is a draft: it starts equal to `base`, and never changes it. */
  constructor(
    readonly groupId: string,
    base?: ConsumerGroup,
  ) {
    this.epoch = base?.epoch ?? FIRST_EPOCH;
    this.metadataHash = base?.metadataHash ?? 0n;
    this.assignmentEpoch = base?.assignmentEpoch ?? FIRST_EPOCH;
    this.assignmentTimestampMs = base?.assignmentTimestampMs ?? 0;
    this.members = new Table(base?.members);
    this.targets = new Table(base?.targets);
    this.#assignments = new Table(base === undefined ? base : base.#assignments);
    this.regexTopics = new Table(base?.regexTopics);
    this.#memberIdsByInstance = new Table(base === undefined ? base : base.#memberIdsByInstance);
    this.owned = new Counts(base?.owned);
    this.subscribedTopics = new Counts(base?.subscribedTopics);
    this.regexes = new Counts(base?.regexes);
    this.assignors = new Counts(base?.assignors);
    this.racks = new Counts(base?.racks);
    this.protocols = new Counts(base?.protocols);
  }

  /** Looks at all members, so heartbeats do not use it. */
  get state(): 'Empty' | 'Assigning' | 'Reconciling' | 'Stable' {
    if (this.members.size === 0) return 'Empty';
    if (this.epoch > this.assignmentEpoch) return 'Assigning';
    return this.members.keys().every((id) => this.isReconciled(id)) ? 'Stable' : 'Reconciling';
  }

  /** Whether the member has reached its target. */
  isReconciled(memberId: string): boolean {
    const { state, memberEpoch } = this.assignmentOf(memberId);
    return state === MemberState.stable && memberEpoch === this.assignmentEpoch;
  }

  assignmentOf(memberId: string): Assignment {
    return this.#assignments.get(memberId) ?? FIRST_ASSIGNMENT;
  }

  targetOf(memberId: string): PartitionList {
    return this.targets.get(memberId) ?? [];
  }

  staticMember(instanceId: string | null): Member | undefined {
    const memberId = instanceId === null ? undefined : this.#memberIdsByInstance.get(instanceId);
    return memberId === undefined ? undefined : this.members.get(memberId);
  }

  /** The names of the topics that the member subscribes to. They need not exist. */
  topicsOf({ subscribedTopicNames, subscribedTopicRegex }: Member): ReadonlySet<string> {
    const matching = this.regexTopics.get(subscribedTopicRegex ?? '') ?? [];
    return new Set([...subscribedTopicNames, ...matching]);
  }

  replay({ type, key, value }: ConsumerRecord): void {
    switch (type) {
      case 'ConsumerGroupMetadata':
        this.epoch = value?.epoch ?? FIRST_EPOCH;
        this.metadataHash = value?.metadataHash ?? 0n;
        break;
      case 'ConsumerGroupTargetAssignmentMetadata':
        this.assignmentEpoch = value?.assignmentEpoch ?? FIRST_EPOCH;
        this.assignmentTimestampMs = value?.assignmentTimestamp ?? 0;
        break;
      case 'ConsumerGroupMemberMetadata': {
        const { memberId } = key;
        this.#count(this.members.get(memberId), -1);
        this.members.set(memberId, value === null ? undefined : { ...value, memberId });
        this.#count(this.members.get(memberId), 1);
        break;
      }
      case 'ConsumerGroupTargetAssignmentMember':
        this.targets.set(key.memberId, value?.topicPartitions);
        break;
      case 'ConsumerGroupCurrentMemberAssignment':
        this.owned.add(ownedKeys(this.assignmentOf(key.memberId)), -1);
        this.#assignments.set(key.memberId, value ? assignmentFromRecord(value) : undefined);
        this.owned.add(ownedKeys(this.assignmentOf(key.memberId)), 1);
        break;
      case 'ConsumerGroupRegularExpression':
        this.subscribedTopics.add(this.regexTopics.get(key.regularExpression) ?? [], -1);
        this.regexTopics.set(key.regularExpression, value?.topics);
        this.subscribedTopics.add(value?.topics ?? [], 1);
        break;
      case 'ConsumerGroupPartitionMetadata':
        // Kafka 4.1 replaced it with `metadataHash`.
        break;
    }
  }

  #count(member: Member | undefined, change: 1 | -1): void {
    if (member === undefined) return;
    const { memberId, instanceId, subscribedTopicRegex, serverAssignor, rackId } = member;
    this.subscribedTopics.add(member.subscribedTopicNames, change);
    if (subscribedTopicRegex) this.regexes.add([subscribedTopicRegex], change);
    if (serverAssignor) this.assignors.add([serverAssignor], change);
    if (rackId) this.racks.add([rackId], change);
    this.protocols.add([member.classicMemberMetadata === null ? 'consumer' : 'classic'], change);
    if (instanceId === null) return;
    if (change === 1) this.#memberIdsByInstance.set(instanceId, memberId);
    else if (this.#memberIdsByInstance.get(instanceId) === memberId) {
      this.#memberIdsByInstance.set(instanceId, undefined);
    }
  }
}
