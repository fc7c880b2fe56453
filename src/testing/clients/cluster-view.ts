/** What the running coordinators know about groups, without sending a request. */
import type { Offset, Uuid } from '../../base/ids';
import type { TestableNode } from '../../broker/testable-node';

export class ClusterView {
  constructor(private readonly running: () => readonly TestableNode[]) {}

  /** False if the group's coordinator has no such member, or no such group. */
  mayHaveMember(groupId: string, memberId: string): boolean {
    const terms = this.#termsOf(groupId);
    if (terms.length === 0) return true;
    return terms.some(
      ({ runner, decider }) =>
        runner.phase !== 'leading' || decider.live.find(groupId)?.members.has(memberId),
    );
  }

  /** False also if no coordinator has loaded the group's partition of `__consumer_offsets`. */
  isNewToShareGroup(groupId: string, topicId: Uuid): boolean {
    const [term] = this.#termsOf(groupId);
    if (term?.runner.phase !== 'leading') return false;
    const { state, share } = term.decider;
    const group = share.find(groupId);
    if (group === undefined) return !state.has(groupId);
    return !group.topics.get(topicId)?.initialized.length;
  }

  committedOffset(groupId: string, topic: string, index: number): Offset | undefined {
    const [term] = this.#termsOf(groupId);
    const committed = term?.decider.state.offsets.get(groupId, topic, index);
    return committed && Number(committed.offset);
  }

  /** There can be several, because a disconnected node does not know that it was replaced. */
  #termsOf(groupId: string) {
    return this.running()
      .map(({ brokerRole: { groups } }) => groups.terms.get(groups.partitionFor(groupId) ?? -1))
      .filter((term) => term !== undefined);
  }
}
