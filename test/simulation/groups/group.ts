/**
 * A group with the consumer protocol or both protocols. It is idle once each partition has exactly
 * one owner whose commits are accepted.
 */
import { ChurningGroup, type GroupContext } from './churning-group';
import { GroupMember } from './member';
import type { Ownership } from './ownership';
import type { GroupPlan } from './plan';

export class SimulatedGroup extends ChurningGroup {
  constructor(
    private readonly plan: GroupPlan,
    private readonly ownership: Ownership,
    context: GroupContext,
  ) {
    super('group', plan.meanFaultGapMs, context);
  }

  async run(): Promise<void> {
    const members = await Promise.all(this.plan.slots.map((slot) => this.#runMembers(slot)));
    const calmSince = this.ownership.now();
    const isSettled = (): boolean => {
      const holds = members.flatMap((member) => [...member.holds.values()]);
      const working = holds.filter((hold) => this.ownership.isConfirmedAfter(hold, calmSince));
      const owned = new Set(working.map(({ partition }) => partition));
      return holds.length === this.plan.partitions && owned.size === this.plan.partitions;
    };
    while (!isSettled()) await this.sleep(1000);
    for (const member of members) member.isLeaving = true;
    this.rest();
  }

  #runMembers({ name, isStatic }: GroupPlan['slots'][number]): Promise<GroupMember> {
    const { kinds, partitions } = this.plan;
    return this.runSlot(name, (process) => {
      const kind = kinds[this.supervisor.platform.random.below(kinds.length)] ?? 'consumer';
      return new GroupMember(process, kind, isStatic ? name : null, partitions, this.ownership);
    });
  }
}
