/**
 * The assignor `range`: each subscriber of a topic gets consecutive partitions. Of topics with the
 * same size and the same subscribers, a member gets the same partitions, so it can join them.
 */
import type { Assignor, AssignorMember } from './input';

export const assignRanges: Assignor = ({ topics, members }, owners) => {
  const sorted = [...members].sort((a, b) => (orderOf(a) < orderOf(b) ? -1 : 1));
  for (const { id, name, partitionCount } of topics) {
    const subscribers = sorted.filter((member) => member.topics.has(name));
    const share = Math.floor(partitionCount / subscribers.length);
    const extras = partitionCount % subscribers.length;
    let start = 0;
    subscribers.forEach((member, index) => {
      const end = start + share + (index < extras ? 1 : 0);
      owners.get(id)?.fill(member, start, end);
      start = end;
    });
  }
};

/** Static members come first, by instance id. So they keep their ranges when they restart. */
const orderOf = ({ instanceId, memberId }: AssignorMember): string =>
  instanceId === null ? `1${memberId}` : `0${instanceId}`;
