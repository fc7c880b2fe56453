/**
 * Answers questions about groups from the memory of the running coordinators. `GroupReads` asks
 * them while it handles a request, so it cannot send requests of its own and wait.
 */
import type { Offset, Uuid } from '../../base/ids';
import type { TestableNode } from '../../broker/testable-node';
import type { Coordinators } from '../../tools/observer/group-reads';
import type { GroupCoordinator } from '../state/running-nodes';

/** A read-only view of the group coordinators on all running nodes. */
export class ClusterView implements Coordinators {
  constructor(private readonly listRunningNodes: () => readonly TestableNode[]) {}

  /** Returns false only if the group's coordinator is known not to have the member. */
  mayHaveMember(groupId: string, memberId: string): boolean {
    const coordinators = findCoordinators(this.listRunningNodes(), groupId);
    if (coordinators.length === 0) return true;
    return coordinators.some(
      ({ runner, decider }) =>
        runner.phase !== 'leading' || decider.live.find(groupId)?.members.has(memberId),
    );
  }

  /**
   * Whether the share group has not initialized any partition of the topic yet. Returns false if
   * the group has another type, or if no coordinator has loaded it.
   */
  isNewToShareGroup(groupId: string, topicId: Uuid): boolean {
    const [coordinator] = findCoordinators(this.listRunningNodes(), groupId);
    if (coordinator?.runner.phase !== 'leading') return false;

    const { state, share } = coordinator.decider;
    const group = share.find(groupId);
    if (group === undefined) return !state.has(groupId);
    const topic = group.topics.get(topicId);
    return topic === undefined || topic.initialized.length === 0;
  }

  /**
   * Returns the group's offset, or undefined if it has none or its coordinator is not running.
   * A coordinator that is still loading answers from what it has replayed, which can be outdated.
   * An offset above 2^53, which no log reaches, is rounded.
   */
  getCommittedOffset(groupId: string, topic: string, partition: number): Offset | undefined {
    const [coordinator] = findCoordinators(this.listRunningNodes(), groupId);
    const commit = coordinator?.decider.state.offsets.get(groupId, topic, partition);
    return commit === undefined ? undefined : Number(commit.offset);
  }
}

/**
 * Finds the coordinators for a group id, newest first, whether or not the group exists. There can
 * be several, because a disconnected node does not know that it was replaced.
 */
export function findCoordinators(
  nodes: readonly TestableNode[],
  groupId: string,
): GroupCoordinator[] {
  const coordinators: GroupCoordinator[] = [];
  for (const { brokerRole } of nodes) {
    const partition = brokerRole.ensureGroups().partitionFor(groupId);
    if (partition === undefined) continue;
    const coordinator = brokerRole.ensureGroups().terms.get(partition);
    if (coordinator !== undefined) coordinators.push(coordinator);
  }
  return coordinators.sort((left, right) => right.leaderEpoch - left.leaderEpoch);
}
