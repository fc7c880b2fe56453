/** The groups as their coordinators know them, and which of their members are running. */

import type { ClassicGroup } from '../../group/classic/group';
import type { ConsumerGroup } from '../../group/consumer/group';
import type { Group } from '../../group/group';
import type { StreamsGroup } from '../../group/streams/group';
import { sessionTimer } from '../../group/timers';
import { CONSUMER_PROTOCOL_TYPE, decodeSubscribedTopics } from '../../protocol/consumer-protocol';
import { MalformedFrameError } from '../../protocol/errors';
import { type MemberIds, memberKey } from '../../tools/observer/consumer-connection';
import type { TestCluster } from '../cluster';
import { RunningNodes } from './running-nodes';

export type Coordinator = Omit<RunningNodes['groupCoordinators'][number], 'nowMs'>;

/** The name of the assignor of Kafka Streams in the classic protocol. */
const STREAMS_ASSIGNOR = 'stream';
/** Only KafkaJS has an assignor with this name. It does not report its own name (KIP-511). */
const KAFKAJS_ASSIGNOR = 'RoundRobinAssigner';

/** All groups, also those without running members, or only those of `groupIds` that exist. */
export function groupsOf(
  nodes: RunningNodes,
  { traffic }: TestCluster,
  groupIds?: readonly string[],
): CoordinatedGroup[] {
  const { connected, reconnecting } = traffic.consumers.members;
  const keys = new Set([...connected, ...reconnecting]);
  return nodes.groupCoordinators.flatMap((term) => {
    const { state } = term.decider;
    const existing = groupIds?.filter((groupId) => state.has(groupId)) ?? state.groupIds();
    return Array.from(existing, (groupId) => new CoordinatedGroup(term, groupId, keys));
  });
}

/** The ids of the groups that have a member, even if it is pending or its client has exited. */
export function* groupsWithMembers(nodes: RunningNodes): Iterable<string> {
  for (const { state, live } of nodes.groupCoordinators.map(({ decider }) => decider)) {
    for (const groupId of state.groupIds()) {
      const group = live.find(groupId);
      const pending = group?.type === 'classic' ? (group as ClassicGroup).pendingMembers.size : 0;
      if (pending > 0 || group?.members.size) yield groupId;
    }
  }
}

/** Undefined if the group does not exist, or if its coordinator is not running. */
export function findGroup(cluster: TestCluster, groupId: string): CoordinatedGroup | undefined {
  if (cluster.running.length === 0) return undefined;
  const nodes = new RunningNodes(() => cluster.running, cluster.platform.clock);
  return groupsOf(nodes, cluster, [groupId])[0];
}

/**
 * The topics in which a running client has a position, or is about to get one. Each has the names
 * of its readers, like `client "shop"` and `group "billing"`.
 */
export function topicsInUse(nodes: RunningNodes, cluster: TestCluster): Map<string, Set<string>> {
  const readers = new Map<string, Set<string>>();
  const add = (kind: string, id: string, topics: Iterable<string>): void => {
    const name = `${kind} ${JSON.stringify(id)}`;
    for (const topic of topics) readers.set(topic, new Set(readers.get(topic)).add(name));
  };
  for (const { clientId, topics } of cluster.traffic.consumers.listClientTopics()) {
    add('client', clientId, topics);
  }
  for (const [id, topics] of cluster.clients.returning) add('group', id, topics);
  for (const { groupId, topics } of groupsOf(nodes, cluster)) add('group', groupId, topics);
  return readers;
}

/**
 * A client may have exited during an outage, and its member would delay the next test. So the first
 * join after the reset removes the group's members that have not reconnected.
 */
export function removeReconnectingOnJoin(
  groups: readonly CoordinatedGroup[],
  cluster: TestCluster,
): void {
  const { clients, traffic } = cluster;
  const byId = new Map(groups.map((group) => [group.groupId, group]));
  clients.onJoin = (groupId) => {
    const group = byId.get(groupId);
    if (group === undefined) return;
    byId.delete(groupId);
    // The next test may have killed the node. Its coordinator cannot write any more.
    if (findGroup(cluster, groupId)?.coordinator.runner !== group.coordinator.runner) return;
    const { connected, reconnecting } = traffic.consumers.members;
    for (const memberId of group.running) {
      const key = memberKey({ groupId, memberId });
      if (reconnecting.has(key) && !connected.has(key))
        removeMember(group.coordinator, { groupId, memberId });
    }
  };
}

export class CoordinatedGroup {
  readonly groupId: string;
  readonly type: Group['type'];
  /** The ids of its members, including pending members (KIP-394). */
  readonly running: string[] = [];
  readonly gone: string[] = [];
  /** The topics that the running members subscribe to. They need not exist. */
  readonly subscribed: string[] = [];
  /** The same, with the changelogs of a streams group. */
  readonly topics: readonly string[];
  /** The regular expressions that its members subscribe to (KIP-848). */
  readonly patterns: readonly string[];
  /** Whether a running member has received its id, but has not joined with it yet. */
  readonly hasPendingMember: boolean;
  readonly isKafkaStreams: boolean;
  readonly isKafkaJs: boolean;

  /** `runningKeys` has the `memberKey` of each member whose client is running. */
  constructor(
    readonly coordinator: Coordinator,
    groupId: string,
    runningKeys: ReadonlySet<string>,
  ) {
    const { state, live } = coordinator.decider;
    const classic = live.classicGroup(groupId);
    const withEpochs = state.epochGroup(groupId);
    this.groupId = groupId;
    this.type = withEpochs?.type ?? 'classic';
    const members = [...(classic?.members.values() ?? [])];
    const memberIds = classic && [...classic.members.keys(), ...classic.pendingMembers.keys()];
    for (const memberId of memberIds ?? withEpochs?.members.keys() ?? []) {
      // A client may learn its id only from the response to its first join.
      const isNew = classic?.members.get(memberId)?.isNew === true;
      const isRunning = isNew || runningKeys.has(memberKey({ groupId, memberId }));
      (isRunning ? this.running : this.gone).push(memberId);
    }
    if (this.running.length > 0) {
      const names = classic ? topicsOf(classic, this.running) : withEpochs?.subscribedTopics.keys();
      this.subscribed = [...new Set(names)];
    }
    const isStreams = this.type === 'streams' && this.running.length > 0;
    this.topics = isStreams ? (withEpochs as StreamsGroup).topology.topics : this.subscribed;
    this.isKafkaStreams =
      isStreams || members.some(({ protocols }) => protocols[0]?.name === STREAMS_ASSIGNOR);
    this.isKafkaJs = classic?.protocolName === KAFKAJS_ASSIGNOR;
    this.patterns = this.type === 'consumer' ? (withEpochs as ConsumerGroup).regexes.keys() : [];
    this.hasPendingMember = this.running.some((id) => classic?.pendingMembers.has(id));
  }

  get committedTopics(): string[] {
    const { offsets } = this.coordinator.decider.state;
    return Array.from(offsets.ofGroup(this.groupId), ([topic]) => topic);
  }

  /** An offset in an open transaction does not count. */
  committedOffset(topic: string, partition: number): bigint | undefined {
    return this.coordinator.decider.state.offsets.get(this.groupId, topic, partition)?.offset;
  }
}

function topicsOf({ protocolType, members }: ClassicGroup, memberIds: readonly string[]) {
  if (protocolType !== CONSUMER_PROTOCOL_TYPE) return [];
  return memberIds.flatMap((memberId) => {
    const [protocol] = members.get(memberId)?.protocols ?? [];
    try {
      return protocol === undefined ? [] : decodeSubscribedTopics(protocol.metadata);
    } catch (error) {
      // Only the members must be able to read their metadata.
      if (error instanceof MalformedFrameError) return [];
      throw error;
    }
  });
}

/** Expires the member's session, if the group still has it. */
export function removeMember({ decider, runner }: Coordinator, ids: MemberIds): unknown {
  const { groupId, memberId } = ids;
  if (decider.live.classicGroup(groupId) === undefined) {
    return runner.timers.expireNow(sessionTimer(groupId, memberId));
  }
  // A session does not expire while its JoinGroup is pending.
  const members = [{ memberId, groupInstanceId: null, reason: 'a test expired its session' }];
  return runner.request((ticket, now) => decider.classic.leave(groupId, members, ticket, now));
}
