/** Runs an assignor, on the main thread or on the worker thread. */

import type { Uuid } from '../../../base/ids';
import { invariant } from '../../../base/invariant';
import type { PartitionList } from '../../epochs/partitions';
import type { NewTargets } from '../../epochs/soft-state';
import type { AssignorInput, AssignorMember, Owners } from './input';
import { assignRanges } from './range';
import { assignUniformly } from './uniform';

export function computeTargets(input: AssignorInput): NewTargets<PartitionList> {
  const owners = new Map(Array.from(input.previous, ([id, ofTopic]) => [id, ofTopic.slice()]));
  const assign = input.assignor === 'range' ? assignRanges : assignUniformly;
  assign(input, owners);
  checkOwners(input, owners);
  return targetsOf(changedMembers(input, owners), owners);
}

export const computeTargetsTask = { name: 'compute-targets', work: computeTargets };

/** Nobody would ever read a partition that has no owner, or whose owner does not want it. */
function checkOwners({ topics, members }: AssignorInput, owners: Owners): void {
  for (const { id, name } of topics) {
    const wants = (member: AssignorMember | undefined) => member?.topics.has(name);
    invariant(
      owners.get(id)?.every(wants) || !members.some(wants),
      'each partition of a subscribed topic is in the target of one of its subscribers',
    );
  }
}

/** A target stays the same if the member gets no new partition and keeps as many as it had. */
function changedMembers({ members, previous }: AssignorInput, owners: Owners): AssignorMember[] {
  const kept = new Map<AssignorMember, number>();
  const gaining = new Set<AssignorMember>();
  for (const [topicId, ofTopic] of owners) {
    const before = previous.get(topicId);
    ofTopic.forEach((member, partition) => {
      if (member === undefined) return;
      if (member === before?.[partition]) kept.set(member, (kept.get(member) ?? 0) + 1);
      else gaining.add(member);
    });
  }
  return members.filter((one) => gaining.has(one) || one.targetSize !== (kept.get(one) ?? 0));
}

function targetsOf(members: readonly AssignorMember[], owners: Owners): NewTargets<PartitionList> {
  const targets = new Map<AssignorMember, { topicId: Uuid; partitions: number[] }[]>(
    members.map((member) => [member, []]),
  );
  for (const [topicId, ofTopic] of owners) {
    ofTopic.forEach((member, partition) => {
      const target = member && targets.get(member);
      if (target === undefined) return;
      const last = target.at(-1);
      if (last?.topicId === topicId) last.partitions.push(partition);
      else target.push({ topicId, partitions: [partition] });
    });
  }
  return Array.from(targets, ([{ memberId, instanceId }, target]) => ({
    memberId,
    instanceId,
    target,
  }));
}
