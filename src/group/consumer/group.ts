/** A consumer group (KIP-848) as its records describe it. */

import { CONSUMER_PROTOCOL_TYPE } from '../../protocol/consumer-protocol';
import type { Committer } from '../epochs/offset-fencing';
import { OverlayCounts, OverlayMap } from '../epochs/overlay-map';
import { keysOf, type PartitionList } from '../epochs/partitions';
import { RevokingGroup } from '../epochs/revoking-group';
import { type Assignment, FIRST_ASSIGNMENT, type Member, MemberState } from './member';
import { epochOf, type OwnedPartitions, without } from './owned-partitions';
import { assignmentFromRecord, type ConsumerRecord } from './record';

/** Targets that were removed, the newest first. */
interface VacatedTarget {
  readonly target: PartitionList;
  readonly earlier: VacatedTarget | undefined;
}

export class ConsumerGroup extends RevokingGroup<Member, PartitionList, Assignment> {
  readonly type = 'consumer';
  readonly protocolType = CONSUMER_PROTOCOL_TYPE;

  /** The names of the topics that match each regular expression. */
  readonly regexTopics: OverlayMap<readonly string[]>;

  /** How many members use each regular expression, assignor, rack and group protocol. */
  readonly regexes: OverlayCounts;
  readonly assignors: OverlayCounts;
  readonly racks: OverlayCounts;
  readonly protocols: OverlayCounts;

  /** Any new target clears this list, so no member has these partitions. */
  #vacated: VacatedTarget | undefined;

  constructor(groupId: string, base?: ConsumerGroup) {
    super(groupId, base);
    this.regexTopics = new OverlayMap(base?.regexTopics);
    this.regexes = new OverlayCounts(base?.regexes);
    this.assignors = new OverlayCounts(base?.assignors);
    this.racks = new OverlayCounts(base?.racks);
    this.protocols = new OverlayCounts(base?.protocols);
    this.#vacated = base === undefined ? base : base.#vacated;
  }

  draft(): ConsumerGroup {
    return new ConsumerGroup(this.groupId, this);
  }

  isRevoking(memberId: string): boolean {
    return this.assignmentOf(memberId).revoking.length > 0;
  }

  assignmentOf(memberId: string): Assignment {
    return this.assignments.get(memberId) ?? FIRST_ASSIGNMENT;
  }

  committer(memberId: string): Committer | undefined {
    const member = this.members.get(memberId);
    if (member === undefined) return undefined;
    const { memberEpoch, assigned, revoking } = this.assignmentOf(memberId);
    return {
      memberEpoch,
      isClassic: member.classicMemberMetadata !== null,
      ownedSince: ({ topicId }, partition) =>
        epochOf(assigned, topicId, partition) ?? epochOf(revoking, topicId, partition),
    };
  }

  targetOf(memberId: string): PartitionList {
    return this.targets.get(memberId) ?? [];
  }

  /** The partitions of the members that have left since the last change of a target. */
  vacated(): PartitionList {
    const targets: PartitionList[] = [];
    for (let one = this.#vacated; one !== undefined; one = one.earlier) targets.push(one.target);
    return targets.flat();
  }

  /** The names of the topics that the member subscribes to. They need not exist. */
  topicsOf({ subscribedTopicNames, subscribedTopicRegex }: Member): ReadonlySet<string> {
    const matching = this.regexTopics.get(subscribedTopicRegex ?? '') ?? [];
    return new Set([...subscribedTopicNames, ...matching]);
  }

  replay({ type, key, value }: ConsumerRecord): void {
    switch (type) {
      case 'ConsumerGroupMetadata':
        this.setEpoch(value);
        break;
      case 'ConsumerGroupTargetAssignmentMetadata':
        this.setAssignmentEpoch(value);
        this.#vacated = undefined;
        break;
      case 'ConsumerGroupMemberMetadata': {
        const { memberId } = key;
        this.#count(this.members.get(memberId), -1);
        this.setMember(memberId, value === null ? undefined : { ...value, memberId });
        this.#count(this.members.get(memberId), 1);
        break;
      }
      case 'ConsumerGroupTargetAssignmentMember':
        this.#setTarget(key.memberId, value?.topicPartitions);
        break;
      case 'ConsumerGroupCurrentMemberAssignment': {
        const previous = this.assignmentOf(key.memberId);
        this.setAssignment(key.memberId, value ? assignmentFromRecord(value, previous) : undefined);
        break;
      }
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

  protected isSettled({ state }: Assignment): boolean {
    return state === MemberState.stable;
  }

  protected ownedBy({ assigned, revoking }: Assignment, other = FIRST_ASSIGNMENT): string[] {
    const onlyIn = (owned: OwnedPartitions) =>
      keysOf(without(without(owned, other.assigned), other.revoking));
    return onlyIn(assigned).concat(onlyIn(revoking));
  }

  #setTarget(memberId: string, target: PartitionList | undefined): void {
    const before = this.targets.get(memberId);
    if (target !== undefined) this.#vacated = undefined;
    else if (before !== undefined) this.#vacated = { target: before, earlier: this.#vacated };
    this.targets.set(memberId, target);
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
