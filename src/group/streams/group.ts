/** A streams group (KIP-1071) as its records describe it. */
import { EpochGroup, FIRST_EPOCH } from '../epochs/group';
import { Counts, Table } from '../epochs/table';
import { type Assignment, FIRST_ASSIGNMENT, type Member, MemberState } from './member';
import { assignmentFromRecord, type EpochValue, type StreamsRecord } from './record';
import { NO_TASK_LISTS, type TaskLists } from './tasks';
import { NO_TOPOLOGY, Topology } from './topology';

export class StreamsGroup extends EpochGroup<Member, TaskLists> {
  readonly type = 'streams';
  readonly protocolType = 'streams';

  /** That of the first member. It stays until the group is deleted. */
  topology: Topology;
  /** The newest record with the group epoch. */
  metadata: EpochValue | null;

  /** By member id. */
  readonly #assignments: Table<Assignment>;
  /** The tasks that are active on a member, also if it must revoke them. */
  readonly running: Counts;
  /** How many members have all tasks of their epoch, by that epoch. */
  readonly #settled: Counts;

  constructor(groupId: string, base?: StreamsGroup) {
    super(groupId, base);
    this.topology = base?.topology ?? NO_TOPOLOGY;
    this.metadata = base?.metadata ?? null;
    this.#assignments = new Table(base === undefined ? base : base.#assignments);
    this.running = new Counts(base?.running);
    this.#settled = new Counts(base === undefined ? base : base.#settled);
  }

  draft(): StreamsGroup {
    return new StreamsGroup(this.groupId, this);
  }

  get state(): 'Empty' | 'NotReady' | 'Assigning' | 'Reconciling' | 'Stable' {
    if (this.members.size === 0) return 'Empty';
    if (this.metadata?.validatedTopologyEpoch !== this.topology.epoch) return 'NotReady';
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
    const { active, standby } = this.assignmentOf(memberId).revoking;
    return active.size + standby.size > 0;
  }

  assignmentOf(memberId: string): Assignment {
    return this.#assignments.get(memberId) ?? FIRST_ASSIGNMENT;
  }

  targetOf(memberId: string): TaskLists {
    return this.targets.get(memberId) ?? NO_TASK_LISTS;
  }

  replay({ type, key, value }: StreamsRecord): void {
    const subscribed = this.#subscribed;
    switch (type) {
      case 'StreamsGroupMetadata':
        this.metadata = value;
        this.epoch = value?.epoch ?? FIRST_EPOCH;
        this.metadataHash = value?.metadataHash ?? 0n;
        break;
      case 'StreamsGroupTopology':
        this.topology = value === null ? NO_TOPOLOGY : new Topology(value);
        break;
      case 'StreamsGroupTargetAssignmentMetadata':
        this.assignmentEpoch = value?.assignmentEpoch ?? FIRST_EPOCH;
        this.assignmentTimestampMs = value?.assignmentTimestamp ?? 0;
        break;
      case 'StreamsGroupMemberMetadata':
        this.setMember(key.memberId, value ? { ...value, memberId: key.memberId } : undefined);
        break;
      case 'StreamsGroupTargetAssignmentMember':
        this.targets.set(key.memberId, value ?? undefined);
        break;
      case 'StreamsGroupCurrentMemberAssignment':
        this.#countAssignment(key.memberId, -1);
        this.#assignments.set(key.memberId, value ? assignmentFromRecord(value) : undefined);
        this.#countAssignment(key.memberId, 1);
        break;
    }
    if (subscribed === this.#subscribed) return;
    this.subscribedTopics.add(subscribed.readers.keys(), -1);
    this.subscribedTopics.add(this.#subscribed.readers.keys(), 1);
  }

  /** A group without members reads no topics, so its offsets can expire. */
  get #subscribed(): Topology {
    return this.members.size === 0 ? NO_TOPOLOGY : this.topology;
  }

  #countAssignment(memberId: string, change: 1 | -1): void {
    const assignment = this.#assignments.get(memberId);
    if (assignment === undefined) return;
    const { assigned, revoking, state, memberEpoch } = assignment;
    for (const { active } of [assigned, revoking]) this.running.add(active.keys(), change);
    if (state === MemberState.stable) this.#settled.add([String(memberEpoch)], change);
  }
}
