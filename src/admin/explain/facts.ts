/** Collects what is known about a group with members, and about the partitions that it reads. */
import type { Offset } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import type { Trace } from '../../protocol/consumer-traces';
import { Errors } from '../../protocol/errors';
import { type ClusterClient, partitionName } from '../cluster-client';
import type { GroupDescription, Member } from '../groups';
import { committedOffsets } from '../offsets';
import { listOffsets, offsetRanges, type PartitionState, partitionsIn } from '../partitions';
import { Connections, type Read } from './connections';

/** These limits keep one explanation cheap. The sentence says when they have left something out. */
const MAX_TOPICS = 200;
const MAX_PARTITIONS = 1000;
const MAX_CLIENT_IDS = 200;
const MEMBERS_PER_TURN = 20;
const LATEST = -1;

export interface GroupFacts {
  readonly client: ClusterClient;
  readonly description: GroupDescription;
  readonly connections: Connections;
  /** The subscribed or assigned topics, and those of them that do not exist. */
  readonly topics: readonly string[];
  readonly missingTopics: readonly string[];
  readonly states: readonly PartitionState[];
  /** Whether the group has partitions that are not in `states`. */
  readonly isPartial: boolean;
}

export interface PartitionFacts extends PartitionState {
  readonly member: Member | undefined;
  /** The member's connection to its coordinator. */
  readonly own: Trace | undefined;
  /** Undefined if the member does not fetch it, or if that is unknown. */
  readonly read: Read | undefined;
  readonly committed: Offset | undefined;
  readonly start: Offset;
  /** The last stable offset, and the high watermark. */
  readonly stable: Offset;
  readonly end: Offset;
}

export async function groupFacts(
  client: ClusterClient,
  description: GroupDescription,
): Promise<GroupFacts> {
  const { group, members } = description;
  const all = new Set<string>();
  for (const { subscribedTopics, assignment } of members) {
    for (const topic of subscribedTopics) all.add(topic);
    for (const { topic } of assignment) all.add(topic);
  }
  const topics = [...all].slice(0, MAX_TOPICS);
  const clientIds = [...new Set(members.map(({ clientId }) => clientId))];
  const query = { group, topics, clientIds: clientIds.slice(0, MAX_CLIENT_IDS) };
  const connections = await Connections.ask(client, query);
  const metadata = await client.metadata(topics);
  const missing: number[] = [Errors.UNKNOWN_TOPIC_OR_PARTITION, Errors.INVALID_TOPIC_EXCEPTION];
  const missingTopics = metadata.topics.flatMap(({ name, errorCode }) =>
    missing.includes(errorCode) ? (name ?? []) : [],
  );
  const states = partitionsIn(metadata);
  const isPartial =
    all.size > MAX_TOPICS ||
    states.length > MAX_PARTITIONS ||
    metadata.topics.some(({ errorCode }) => errorCode === Errors.TOPIC_AUTHORIZATION_FAILED);
  return {
    client,
    description,
    connections: clientIds.length > MAX_CLIENT_IDS ? connections.withGap() : connections,
    topics,
    missingTopics,
    states: states.slice(0, MAX_PARTITIONS),
    isPartial,
  };
}

/**
 * All partitions must have a leader. The order matters on a busy cluster: each offset is read after
 * those that it cannot be below.
 */
export async function partitionFacts(facts: GroupFacts): Promise<PartitionFacts[]> {
  const { client, description, connections, states } = facts;
  const offsets = await committedOffsets(client, description.group);
  const stable = await offsetRanges(client, states, true);
  const ends = await listOffsets(client, states, LATEST, 'uncommitted');
  const owners = new Map<string, Pick<PartitionFacts, 'member' | 'own' | 'read'>>();
  for (const [index, member] of description.members.entries()) {
    if (index % MEMBERS_PER_TURN === 0) await nextTurn(client.platform.clock);
    const own = connections.of(member);
    const around = own === undefined ? [] : connections.around(own);
    for (const one of member.assignment) {
      const name = partitionName(one);
      if (!stable.has(name)) continue;
      owners.set(name, { member, own, read: connections.readOf(around, one, offsets.has(name)) });
    }
  }
  return states.map((state) => {
    const name = partitionName(state);
    const { member, own, read } = owners.get(name) ?? {};
    const { start = 0, end = 0 } = stable.get(name) ?? {};
    const committed = offsets.get(name)?.offset;
    return { ...state, member, own, read, committed, start, stable: end, end: ends.get(name) ?? 0 };
  });
}
