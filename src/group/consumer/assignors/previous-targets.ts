/**
 * Computes which previous targets are still valid. It counts the partitions of each topic, and
 * checks individual ones only if the sum is wrong, for example because the topic has grown.
 */
import type { Uuid } from '../../../base/ids';
import type { PartitionList } from '../../epochs/partitions';
import type {
  AssignorInput,
  AssignorMember,
  AssignorTopic,
  ChargeSteps,
  PreviousTargets,
  RetainedTarget,
} from './input';

interface Tally {
  readonly topic: AssignorTopic;
  /** NaN if the topic has shrunk, which only the restore of a snapshot does. */
  count: number;
}

type Entry = PartitionList[number];

export function previousOf(
  { topics, members, vacated }: AssignorInput,
  chargeSteps: ChargeSteps,
): PreviousTargets {
  const tallies = new Map<Uuid, Tally>(topics.map((topic) => [topic.id, { topic, count: 0 }]));
  const kept = new Map<AssignorMember, RetainedTarget>();
  const free = vacated.filter((entry) => count(tallies, entry) !== undefined);
  for (const member of members) {
    const target = member.target ?? [];
    let size = 0;
    const wanted = target.filter((entry) => {
      const topic = count(tallies, entry);
      if (topic === undefined) return false;
      const isWanted = member.topics.has(topic.name);
      if (isWanted) size += entry.partitions.length;
      else free.push(entry);
      return isWanted;
    });
    kept.set(member, { target: wanted.length === target.length ? target : wanted, size });
  }
  const unclear = topics.filter((one) => tallies.get(one.id)?.count !== one.partitionCount);
  return unclear.length === 0 ? { kept, free } : search(unclear, { kept, free }, chargeSteps);
}

/** Returns the topic of the entry, if it still exists. */
function count(tallies: ReadonlyMap<Uuid, Tally>, { topicId, partitions }: Entry) {
  const tally = tallies.get(topicId);
  if (tally === undefined) return undefined;
  const fits = (partitions[partitions.length - 1] ?? 0) < tally.topic.partitionCount;
  tally.count += fits ? partitions.length : Number.NaN;
  return tally.topic;
}

/** Finds the owner of each partition of these topics. */
function search(
  topics: readonly AssignorTopic[],
  known: PreviousTargets,
  chargeSteps: ChargeSteps,
): PreviousTargets {
  chargeSteps(topics.reduce((sum, { partitionCount }) => sum + partitionCount, 0));
  const unseen = new Map(
    topics.map(({ id, partitionCount }) => [id, new Set(new Array(partitionCount).keys())]),
  );
  const check = (entry: Entry): Entry => {
    const ofTopic = unseen.get(entry.topicId);
    if (ofTopic === undefined) return entry;
    const partitions = entry.partitions.filter((one) => ofTopic.delete(one));
    return partitions.length === entry.partitions.length ? entry : { ...entry, partitions };
  };
  const kept = new Map(known.kept);
  for (const [member, { target }] of known.kept) {
    const checked = target.map(check);
    if (checked.every((entry, at) => entry === target[at])) continue;
    const size = checked.reduce((sum, { partitions }) => sum + partitions.length, 0);
    kept.set(member, { target: checked.filter((one) => one.partitions.length > 0), size });
  }
  const found = Array.from(unseen, ([topicId, rest]) => ({ topicId, partitions: [...rest] }));
  return { kept, free: known.free.filter(({ topicId }) => !unseen.has(topicId)).concat(found) };
}
