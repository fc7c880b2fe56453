/** Runs an assignor, on the main thread or on the worker thread. */

import type { Uuid } from '../../../base/ids';
import { invariant } from '../../../base/invariant';
import type { PartitionList } from '../../epochs/partitions';
import type { NewTargets } from '../../epochs/soft-state';
import type { AssignorInput, AssignorMember, Owners } from './input';
import { assignRanges } from './range';
import { assignUniformly } from './uniform';

export function computeTargets(input: AssignorInput): NewTargets<PartitionList> {
  const owners = previousOwners(input);
  const assign = input.assignor === 'range' ? assignRanges : assignUniformly;
  assign(input, owners);
  checkOwners(input, owners);
  const targets = targetsOf(owners);
  return input.members.flatMap((member) => {
    const { memberId, instanceId } = member;
    const target = targets.get(member) ?? [];
    const isSame =
      member.target !== undefined &&
      countOf(member.target) === countOf(target) &&
      member.target.every(({ topicId, partitions }) =>
        partitions.every((partition) => owners.get(topicId)?.[partition] === member),
      );
    return isSame ? [] : [{ memberId, instanceId, target }];
  });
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

/** Leaves out partitions that no longer exist, and owners that no longer subscribe to them. */
function previousOwners({ topics, members }: AssignorInput): Owners {
  const names = new Map(topics.map(({ id, name }) => [id, name]));
  const owners: Owners = new Map(
    topics.map(({ id, partitionCount }) => [id, new Array(partitionCount).fill(undefined)]),
  );
  for (const member of members) {
    for (const { topicId, partitions } of member.target ?? []) {
      const ofTopic = owners.get(topicId);
      if (ofTopic === undefined || !member.topics.has(names.get(topicId) ?? '')) continue;
      for (const partition of partitions) if (partition in ofTopic) ofTopic[partition] = member;
    }
  }
  return owners;
}

function targetsOf(owners: Owners): ReadonlyMap<AssignorMember, PartitionList> {
  const targets = new Map<AssignorMember, { topicId: Uuid; partitions: number[] }[]>();
  for (const [topicId, ofTopic] of owners) {
    ofTopic.forEach((member, partition) => {
      if (member === undefined) return;
      const target = targets.get(member) ?? [];
      const last = target.at(-1);
      if (last?.topicId === topicId) last.partitions.push(partition);
      else target.push({ topicId, partitions: [partition] });
      targets.set(member, target);
    });
  }
  return targets;
}

const countOf = (list: PartitionList): number =>
  list.reduce((count, { partitions }) => count + partitions.length, 0);
