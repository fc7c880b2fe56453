/** Runs an assignor, on the main thread or on the worker thread. */

import type { Uuid } from '../../../base/ids';
import { invariant } from '../../../base/invariant';
import type { PartitionList } from '../../epochs/partitions';
import type { NewTargets } from '../../epochs/soft-state';
import type { AssignorInput, AssignorMember, ChargeSteps, PreviousTargets, Targets } from './input';
import { previousOf } from './previous-targets';
import { assignRanges } from './range';
import { assignUniformly } from './uniform';

export function computeTargets(
  input: AssignorInput,
  chargeSteps: ChargeSteps = () => {},
): NewTargets<PartitionList> {
  const assign = input.assignor === 'range' ? assignRanges : assignUniformly;
  const previous = previousOf(input, chargeSteps);
  const changed = assign(input, previous, chargeSteps);
  checkTargets(input, previous, changed);
  const targets: NewTargets<PartitionList>[number][] = [];
  for (const [member, kept] of previous.kept) {
    const { memberId, instanceId } = member;
    const target = changed.get(member) ?? kept.target;
    if (target !== member.target) targets.push({ memberId, instanceId, target });
  }
  return targets;
}

/** Copying a member to another thread takes longer than this many steps. */
const FREE_STEPS_PER_MEMBER = 10;

class StepBudgetError extends Error {}

/** Undefined if it exceeds the step budget, which depends on what moves and is unpredictable. */
export function computeWithin(
  input: AssignorInput,
  maxSteps: number,
): NewTargets<PartitionList> | undefined {
  let left = maxSteps + FREE_STEPS_PER_MEMBER * input.members.length;
  try {
    return computeTargets(input, (steps) => {
      left -= steps;
      if (left < 0) throw new StepBudgetError();
    });
  } catch (error) {
    if (error instanceof StepBudgetError) return undefined;
    throw error;
  }
}

/**
 * The input for another thread. Targets can have an object for each partition, and copying those
 * takes much longer than copying their JSON.
 */
interface PackedInput extends Omit<AssignorInput, 'members'> {
  readonly members: readonly (Omit<AssignorMember, 'target'> & { readonly target: string })[];
}

export const packInput = (input: AssignorInput): PackedInput => ({
  ...input,
  members: input.members.map((one) => ({ ...one, target: JSON.stringify(one.target ?? null) })),
});

export const computeTargetsTask = {
  name: 'compute-targets',
  work: (input: PackedInput) =>
    computeTargets({
      ...input,
      members: input.members.map((one) => ({
        ...one,
        target: JSON.parse(one.target) ?? undefined,
      })),
    }),
};

/** Nobody would ever read a partition that has no owner, or whose owner is not subscribed to it. */
function checkTargets(
  { topics, members }: AssignorInput,
  previous: PreviousTargets,
  changed: Targets,
) {
  const tallies = new Map<Uuid, { readonly name: string; left: number; sum: number }>(
    topics.map(({ id, name }) => [id, { name, left: 0, sum: 0 }]),
  );
  const add = (list: PartitionList, sign: 1 | -1, owner?: AssignorMember): void => {
    for (const { topicId, partitions } of list) {
      const tally = tallies.get(topicId);
      if (tally === undefined || owner?.topics.has(tally.name) === false) continue;
      tally.left += sign * partitions.length;
      // The count alone would not notice if one partition took the place of another.
      for (const partition of partitions) tally.sum += sign * partition;
    }
  };
  add(previous.free, 1);
  for (const [member, target] of changed) {
    add(previous.kept.get(member)?.target ?? [], 1);
    add(target, -1, member);
  }
  for (const { name, left, sum } of tallies.values()) {
    invariant(
      (left === 0 && sum === 0) || !members.some((member) => member.topics.has(name)),
      'each partition of a subscribed topic is in the target of one of its subscribers',
    );
  }
}
