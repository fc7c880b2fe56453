/** A streams group (KIP-1071) as its records describe it. */
import type { Committer } from '../epochs/offset-fencing';
import { RevokingGroup } from '../epochs/revoking-group';
import { type Assignment, FIRST_ASSIGNMENT, type Member, MemberState } from './member';
import { assignmentFromRecord, type EpochValue, type StreamsRecord } from './record';
import { NO_TASK_LISTS, type TaskLists, taskOf } from './tasks';
import { NO_TOPOLOGY, type Topology, topologyFrom } from './topology';

export class StreamsGroup extends RevokingGroup<Member, TaskLists, Assignment> {
  readonly type = 'streams';
  readonly protocolType = 'streams';

  /** The topology of the first member. It stays until the group is deleted. */
  topology: Topology;
  /** The newest record with the group epoch. */
  metadata: EpochValue | null;

  constructor(groupId: string, base?: StreamsGroup) {
    super(groupId, base);
    this.topology = base?.topology ?? NO_TOPOLOGY;
    this.metadata = base?.metadata ?? null;
  }

  draft(): StreamsGroup {
    return new StreamsGroup(this.groupId, this);
  }

  override get state(): string {
    const isReady = this.metadata?.validatedTopologyEpoch === this.topology.epoch;
    return isReady || this.members.size === 0 ? super.state : 'NotReady';
  }

  isRevoking(memberId: string): boolean {
    const { active, standby } = this.assignmentOf(memberId).revoking;
    return active.size + standby.size > 0;
  }

  assignmentOf(memberId: string): Assignment {
    return this.assignments.get(memberId) ?? FIRST_ASSIGNMENT;
  }

  /** A partition belongs to the member on which its task is active. */
  committer(memberId: string): Committer | undefined {
    if (!this.members.has(memberId)) return undefined;
    const { memberEpoch, assigned, revoking } = this.assignmentOf(memberId);
    const ownedSince: Committer['ownedSince'] = ({ name }, partition) => {
      const subtopologyId = this.topology.readers.get(name);
      if (subtopologyId === undefined) return undefined;
      const task = taskOf(subtopologyId, partition);
      return assigned.active.get(task) ?? revoking.active.get(task);
    };
    return { memberEpoch, isClassic: false, ownedSince };
  }

  targetOf(memberId: string): TaskLists {
    return this.targets.get(memberId) ?? NO_TASK_LISTS;
  }

  replay({ type, key, value }: StreamsRecord): void {
    const subscribed = this.#subscribed;
    switch (type) {
      case 'StreamsGroupMetadata':
        this.metadata = value;
        this.setEpoch(value);
        break;
      case 'StreamsGroupTopology':
        this.topology = value === null ? NO_TOPOLOGY : topologyFrom(value);
        break;
      case 'StreamsGroupTargetAssignmentMetadata':
        this.setAssignmentEpoch(value);
        break;
      case 'StreamsGroupMemberMetadata':
        this.setMember(key.memberId, value ? { ...value, memberId: key.memberId } : undefined);
        break;
      case 'StreamsGroupTargetAssignmentMember':
        this.targets.set(key.memberId, value ?? undefined);
        break;
      case 'StreamsGroupCurrentMemberAssignment':
        this.setAssignment(key.memberId, value ? assignmentFromRecord(value) : undefined);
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

  protected isSettled({ state }: Assignment): boolean {
    return state === MemberState.stable;
  }

  protected ownedBy({ assigned, revoking }: Assignment): readonly string[] {
    return [...assigned.active.keys(), ...revoking.active.keys()];
  }
}
