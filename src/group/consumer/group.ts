/** A consumer group (KIP-848) as its records describe it. */

import { CONSUMER_PROTOCOL_TYPE } from '../../protocol/consumer-protocol';
import { EpochGroup, FIRST_EPOCH } from '../epochs/group';
import type { PartitionList } from '../epochs/partitions';
import { Counts, Table } from '../epochs/table';
import { type Assignment, FIRST_ASSIGNMENT, type Member, MemberState, ownedKeys } from './member';
import { assignmentFromRecord, type ConsumerRecord } from './record';

export class ConsumerGroup extends EpochGroup<Member, PartitionList> {
  readonly type = 'consumer';
  readonly protocolType = CONSUMER_PROTOCOL_TYPE;

  /** By member id. */
  readonly #assignments: Table<Assignment>;
  /** The names of the topics that match each regular expression. */
  readonly regexTopics: Table<readonly string[]>;

  /** The partitions that have an owner. */
  readonly owned: Counts;
  /** How many members use each regular expression, assignor, rack and group protocol. */
  readonly regexes: Counts;
  readonly assignors: Counts;
  readonly racks: Counts;
  readonly protocols: Counts;
  /** How many members have all partitions of their epoch, by that epoch. */
  readonly #settled: Counts;

  constructor(groupId: string, base?: ConsumerGroup) {
    super(groupId, base);
    this.#assignments = new Table(base === undefined ? base : base.#assignments);
    this.regexTopics = new Table(base?.regexTopics);
    this.owned = new Counts(base?.owned);
    this.regexes = new Counts(base?.regexes);
    this.assignors = new Counts(base?.assignors);
    this.racks = new Counts(base?.racks);
    this.protocols = new Counts(base?.protocols);
    this.#settled = new Counts(base === undefined ? base : base.#settled);
  }

  draft(): ConsumerGroup {
    return new ConsumerGroup(this.groupId, this);
  }

  get state(): 'Empty' | 'Assigning' | 'Reconciling' | 'Stable' {
    if (this.members.size === 0) return 'Empty';
    if (this.epoch > this.assignmentEpoch) return 'Assigning';
    return this.#settled.get(String(this.assignmentEpoch)) === this.members.size
      ? 'Stable'
      : 'Reconciling';
  }

  /** Whether the member has reached its target. */
  isReconciled(memberId: string): boolean {
    const { state, memberEpoch } = this.assignmentOf(memberId);
    return state === MemberState.stable && memberEpoch === this.assignmentEpoch;
  }

  isRevoking(memberId: string): boolean {
    return this.assignmentOf(memberId).revoking.size > 0;
  }

  assignmentOf(memberId: string): Assignment {
    return this.#assignments.get(memberId) ?? FIRST_ASSIGNMENT;
  }

  targetOf(memberId: string): PartitionList {
    return this.targets.get(memberId) ?? [];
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
        this.setMember(memberId, value === null ? undefined : { ...value, memberId });
        this.#count(this.members.get(memberId), 1);
        break;
      }
      case 'ConsumerGroupTargetAssignmentMember':
        this.targets.set(key.memberId, value?.topicPartitions);
        break;
      case 'ConsumerGroupCurrentMemberAssignment':
        this.#countAssignment(key.memberId, -1);
        this.#assignments.set(key.memberId, value ? assignmentFromRecord(value) : undefined);
        this.#countAssignment(key.memberId, 1);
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

  #countAssignment(memberId: string, change: 1 | -1): void {
    const assignment = this.#assignments.get(memberId);
    if (assignment === undefined) return;
    this.owned.add(ownedKeys(assignment), change);
    if (assignment.state === MemberState.stable)
      this.#settled.add([String(assignment.memberEpoch)], change);
  }

  #count(member: Member | undefined, change: 1 | -1): void {
    if (member === undefined) return;
    const { subscribedTopicRegex, serverAssignor, rackId } = member;
    this.subscribedTopics.add(member.subscribedTopicNames, change);
    if (subscribedTopicRegex) this.regexes.add([subscribedTopicRegex], change);
    if (serverAssignor) this.assignors.add([serverAssignor], change);
    if (rackId) this.racks.add([rackId], change);
    this.protocols.add([member.classicMemberMetadata === null ? 'consumer' : 'classic'], change);
  }
}
