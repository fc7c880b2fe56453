/**
 * The assignor `range`: each subscriber of a topic gets consecutive partitions. Of topics with the
 * same size and the same subscribers, a member gets the same partitions, so it can join them.
 */
import type { Uuid } from '../../../base/ids';
import type { PartitionList } from '../../epochs/partitions';
import type { Assignor, AssignorMember, Targets } from './input';

interface Range {
  readonly topicId: Uuid;
  readonly start: number;
  readonly length: number;
}

export const assignRanges: Assignor = ({ topics, members }, { kept }, chargeSteps) => {
  chargeSteps(topics.length * members.length);
  const sorted = [...members].sort((a, b) => (orderOf(a) < orderOf(b) ? -1 : 1));
  const ranges = new Map(members.map((member) => [member, [] as Range[]]));
  for (const { id: topicId, name, partitionCount } of topics) {
    const subscribers = sorted.filter((member) => member.topics.has(name));
    const share = Math.floor(partitionCount / subscribers.length);
    const extras = partitionCount % subscribers.length;
    subscribers.slice(0, partitionCount).forEach((member, index) => {
      const start = index * share + Math.min(index, extras);
      ranges.get(member)?.push({ topicId, start, length: share + (index < extras ? 1 : 0) });
    });
  }
  const targets: Targets = new Map();
  const expand = ({ topicId, start, length }: Range) => {
    chargeSteps(length);
    const partitions = new Array<number>(length);
    for (let at = 0; at < length; at++) partitions[at] = start + at;
    return { topicId, partitions };
  };
  for (const [member, ofMember] of ranges) {
    if (!isSame(kept.get(member)?.target ?? [], ofMember))
      targets.set(member, ofMember.map(expand));
  }
  return targets;
};

/** Static members come first, by instance id. So they keep their ranges when they restart. */
const orderOf = ({ instanceId, memberId }: AssignorMember): string =>
  instanceId === null ? `1${memberId}` : `0${instanceId}`;

/** Checks every element, because Kafka writes the partitions of a range in any order. */
const isSame = (target: PartitionList, ranges: readonly Range[]): boolean =>
  target.length === ranges.length &&
  target.every(({ topicId, partitions }, index) => {
    const range = ranges[index] as Range;
    const isAsLong = topicId === range.topicId && partitions.length === range.length;
    return isAsLong && partitions.every((partition, at) => partition === range.start + at);
  });
