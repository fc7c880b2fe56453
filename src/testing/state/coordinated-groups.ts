/**
 * Combines what the coordinators know about groups with which clients are still running. A
 * coordinator alone cannot tell, because it keeps an exited member until its session times out.
 */
import type { ClassicGroup } from '../../group/classic/group';
import type { ConsumerGroup } from '../../group/consumer/group';
import type { EpochGroup } from '../../group/epochs/group';
import type { Group } from '../../group/group';
import type { StreamsGroup } from '../../group/streams/group';
import { sessionTimer } from '../../group/timers';
import { printWarning } from '../../platform/process/host-process';
import { CONSUMER_PROTOCOL_TYPE, decodeSubscribedTopics } from '../../protocol/consumer-protocol';
import { MalformedFrameError } from '../../protocol/errors';
import { type MemberIds, toMemberKey } from '../../tools/observer/consumer-connection';
import { findCoordinators } from '../clients/cluster-view';
import type { TestCluster } from '../cluster';
import { pollUntil } from '../poll-until';
import { type GroupCoordinator, RunningNodes } from './running-nodes';

/** The name of the assignor of Kafka Streams in the classic protocol. */
const STREAMS_ASSIGNOR = 'stream';
/** Only KafkaJS has an assignor with this name. It does not report its own name (KIP-511). */
const KAFKAJS_ASSIGNOR = 'RoundRobinAssigner';
/** KafkaJS looks for its coordinator after a heartbeat and a Fetch, which take 3 s and 5 s. */
const COORDINATOR_WAIT = { timeoutMs: 15_000, intervalMs: 10 };

/** A group as it was when this object was created. Only its committed offsets stay up to date. */
export class CoordinatedGroup {
  readonly type: Group['type'];
  /** The ids of the members whose clients are running, including pending members (KIP-394). */
  readonly runningMemberIds: readonly string[];
  /** The ids of the members whose clients have disconnected without leaving the group. */
  readonly disconnectedMemberIds: readonly string[];
  /**
   * The topics that the members subscribe to, which need not exist. Empty if no member is running.
   * Otherwise, only a classic group leaves out the topics of its disconnected members.
   */
  readonly subscribedTopics: readonly string[];
  /** The subscribed topics, and the changelogs of a streams group. */
  readonly topicsInUse: readonly string[];
  /** The regular expressions that its members subscribe to (KIP-848), even if none is running. */
  readonly patterns: readonly string[];
  /** Whether a running member has received its id, but has not joined with it yet. */
  readonly hasPendingMember: boolean;
  readonly isKafkaStreams: boolean;
  readonly isKafkaJs: boolean;

  /** `runningMemberKeys` has the `toMemberKey` of each member whose client is running. */
  constructor(
    readonly coordinator: GroupCoordinator,
    readonly groupId: string,
    runningMemberKeys: ReadonlySet<string>,
  ) {
    // The classic protocol has generations. All newer ones have epochs (KIP-848).
    const classicGroup = coordinator.decider.live.classicGroup(groupId);
    const epochGroup = coordinator.decider.state.epochGroup(groupId);
    this.type = epochGroup?.type ?? 'classic';

    const isRunning = (memberId: string): boolean => {
      // A client may learn its id only from the response to its first join.
      const isNew = classicGroup?.members.get(memberId)?.isNew === true;
      return isNew || runningMemberKeys.has(toMemberKey({ groupId, memberId }));
    };
    const memberIds = listMemberIds(classicGroup ?? epochGroup);
    this.runningMemberIds = memberIds.filter(isRunning);
    this.disconnectedMemberIds = memberIds.filter((memberId) => !isRunning(memberId));

    const runningEpochGroup = this.hasRunningMembers ? epochGroup : undefined;
    this.subscribedTopics = classicGroup
      ? listClassicTopics(classicGroup, this.runningMemberIds)
      : [...(runningEpochGroup?.subscribedTopics.keys() ?? [])];
    this.patterns = isConsumerGroup(epochGroup) ? epochGroup.regexes.keys() : [];

    // Kafka Streams uses either a streams group or a classic one.
    const runsTopology = isStreamsGroup(runningEpochGroup);
    this.topicsInUse = runsTopology ? runningEpochGroup.topology.topics : this.subscribedTopics;
    this.isKafkaStreams = runsTopology || hasStreamsAssignor(classicGroup);

    // These apply only to classic groups.
    this.hasPendingMember = this.runningMemberIds.some((id) =>
      classicGroup?.pendingMembers.has(id),
    );
    this.isKafkaJs = classicGroup?.protocolName === KAFKAJS_ASSIGNOR;
  }

  get hasRunningMembers(): boolean {
    return this.runningMemberIds.length > 0;
  }

  /** The topics in which the group has a committed offset now. */
  get committedTopics(): string[] {
    const { offsets } = this.coordinator.decider.state;
    return Array.from(offsets.ofGroup(this.groupId), ([topic]) => topic);
  }

  /** Returns undefined if the group has no offset. An open transaction does not count. */
  getCommittedOffset(topic: string, partition: number): bigint | undefined {
    return this.coordinator.decider.state.offsets.get(this.groupId, topic, partition)?.offset;
  }
}

/** Lists all groups, even those without running members, or only those of `groupIds` that exist. */
export function listCoordinatedGroups(
  nodes: RunningNodes,
  { traffic }: TestCluster,
  groupIds?: readonly string[],
): CoordinatedGroup[] {
  const { connected, reconnecting } = traffic.consumers.members;
  const runningMemberKeys = new Set([...connected, ...reconnecting]);
  return nodes.groupCoordinators.flatMap((coordinator) => {
    const { state } = coordinator.decider;
    const existingIds = groupIds?.filter((groupId) => state.has(groupId)) ?? state.groupIds();
    return Array.from(
      existingIds,
      (id) => new CoordinatedGroup(coordinator, id, runningMemberKeys),
    );
  });
}

/** Yields the ids of the groups with a member, even if it is pending or its client has exited. */
export function* listGroupsWithMembers(nodes: RunningNodes): Iterable<string> {
  for (const { decider } of nodes.groupCoordinators) {
    for (const groupId of decider.state.groupIds()) {
      const group = decider.live.find(groupId);
      if (group !== undefined && hasMembers(group)) yield groupId;
    }
  }
}

/** Returns the group, or undefined if it does not exist or its coordinator is not running. */
export function findGroup(cluster: TestCluster, groupId: string): CoordinatedGroup | undefined {
  if (cluster.runningBrokers.length === 0) return undefined;
  const nodes = new RunningNodes(() => cluster.runningBrokers, cluster.platform.clock);
  return listCoordinatedGroups(nodes, cluster, [groupId])[0];
}

/**
 * Finds the topics in which a running client has a position, or is about to get one. Maps each to
 * the names of its readers, such as `client "shop"` and `group "billing"`.
 */
export function findReadersByTopic(
  nodes: RunningNodes,
  cluster: TestCluster,
): Map<string, Set<string>> {
  const readersByTopic = new Map<string, Set<string>>();
  const addReader = (kind: 'client' | 'group', id: string, topics: Iterable<string>): void => {
    for (const topic of topics) {
      const readers = readersByTopic.get(topic) ?? new Set<string>();
      readers.add(`${kind} ${JSON.stringify(id)}`);
      readersByTopic.set(topic, readers);
    }
  };

  for (const { clientId, topics } of cluster.traffic.consumers.listClientTopics()) {
    addReader('client', clientId, topics);
  }
  for (const [groupId, topics] of cluster.clients.reconnectingTopicsAtReset) {
    addReader('group', groupId, topics);
  }
  for (const { groupId, topicsInUse } of listCoordinatedGroups(nodes, cluster)) {
    addReader('group', groupId, topicsInUse);
  }
  return readersByTopic;
}

/**
 * Makes the next join of each group remove its members that have not reconnected by then. Their
 * clients may have exited during an outage, and would delay the test after a reset. A cluster has
 * only one `onJoin`, so each call cancels what is left of the previous one.
 */
export function removeReconnectingOnJoin(nodes: RunningNodes, cluster: TestCluster): void {
  const groups = listCoordinatedGroups(nodes, cluster).filter((group) => group.hasRunningMembers);
  const remainingGroups = new Map(groups.map((group) => [group.groupId, group]));
  cluster.clients.onJoin = (groupId) => {
    const group = remainingGroups.get(groupId);
    if (group === undefined) return;
    remainingGroups.delete(groupId);
    // The next test may have killed the node. Its coordinator cannot write any more.
    if (findGroup(cluster, groupId)?.coordinator.runner !== group.coordinator.runner) return;

    const { connected, reconnecting } = cluster.traffic.consumers.members;
    for (const memberId of group.runningMemberIds) {
      const key = toMemberKey({ groupId, memberId });
      if (reconnecting.has(key) && !connected.has(key)) {
        // The join need not wait until the removal is committed.
        void removeMember(group.coordinator, { groupId, memberId });
      }
    }
  };

  // A KafkaJS consumer that has crashed may already be waiting for its own former member.
  for (const { groupId, coordinator } of groups) {
    const state = coordinator.decider.live.classicGroup(groupId)?.state;
    if (state === 'PreparingRebalance') cluster.clients.onJoin(groupId);
  }
}

/**
 * Waits until the running members that may be KafkaJS have noticed that their coordinators have
 * moved. Their next commit would fail, and KafkaJS would then process those records again.
 */
export async function waitForOutdatedMembers(
  nodes: RunningNodes,
  cluster: TestCluster,
): Promise<void> {
  const { lastNodeByMember } = cluster.clients;
  const isOutdated = (member: MemberIds): boolean => {
    const nodeId = lastNodeByMember.get(toMemberKey(member));
    const node = nodes.brokers.find((broker) => broker.nodeId === nodeId);
    return node !== undefined && findCoordinators([node], member.groupId).length === 0;
  };
  const listOutdatedOf = (group: CoordinatedGroup): MemberIds[] => {
    const { groupId, runningMemberIds } = group;
    const members = runningMemberIds.map((memberId) => ({ groupId, memberId })).filter(isOutdated);
    // Most resets follow no move, and need not search the connections.
    if (members.length === 0) return [];
    return group.isKafkaJs || mayHaveKafkaJsMember(group, cluster) ? members : [];
  };
  const listOutdated = () => listCoordinatedGroups(nodes, cluster).flatMap(listOutdatedOf);

  await pollUntil(cluster.platform.clock, () => listOutdated().length === 0, COORDINATOR_WAIT);
  const members = listOutdated();
  // A client that has exited during an outage must delay only one reset.
  for (const member of members) lastNodeByMember.delete(toMemberKey(member));
  for (const groupId of new Set(members.map((member) => member.groupId))) {
    printWarning(
      (language) =>
        `ottla: the group ${JSON.stringify(groupId)} has not found its new coordinator, and may ` +
        `repeat records. End a failover test with ${language.formatName('waitForIdle')}(), and ` +
        'give that wait a minute.',
    );
  }
}

/**
 * Whether a member's client is connected, and looks like KafkaJS on all its connections. Nothing
 * else shows a KafkaJS consumer that has its own assigner.
 */
function mayHaveKafkaJsMember(
  { coordinator, groupId }: CoordinatedGroup,
  { traffic }: TestCluster,
): boolean {
  const members = coordinator.decider.live.classicGroup(groupId)?.members.values() ?? [];
  return [...members].some(({ clientId }) => {
    const sessions = [...traffic.connections.keys()].filter((other) => other.clientId === clientId);
    return sessions.length > 0 && sessions.every((other) => other.mayBeKafkaJs);
  });
}

/**
 * Ends the member's session now, if the group still has it. The removal begins synchronously. Only
 * for a classic group does the promise wait for the coordinator's response.
 */
export function removeMember(
  { decider, runner }: GroupCoordinator,
  { groupId, memberId }: MemberIds,
): Promise<unknown> {
  if (decider.live.classicGroup(groupId) === undefined) {
    runner.timers.expireNow(sessionTimer(groupId, memberId));
    return Promise.resolve();
  }
  // A classic session does not expire while its JoinGroup is pending, so the member leaves instead.
  const members = [{ memberId, groupInstanceId: null, reason: 'a test expired its session' }];
  return Promise.resolve(
    runner.request((ticket, time) => decider.classic.leave(groupId, members, ticket, time)),
  );
}

// `instanceof` would load the code of each group type, which must wait until its first use.
const isClassicGroup = (group?: Group): group is ClassicGroup => group?.type === 'classic';
const isConsumerGroup = (group?: Group): group is ConsumerGroup => group?.type === 'consumer';
const isStreamsGroup = (group?: Group): group is StreamsGroup => group?.type === 'streams';

function listMemberIds(group: ClassicGroup | EpochGroup | undefined): string[] {
  if (group === undefined) return [];
  const pendingIds = isClassicGroup(group) ? group.pendingMembers.keys() : [];
  return [...group.members.keys(), ...pendingIds];
}

function hasMembers(group: Group): boolean {
  if (group.members.size > 0) return true;
  return isClassicGroup(group) && group.pendingMembers.size > 0;
}

/** Kafka Streams offers only one assignor, so the first protocol of a member is enough. */
function hasStreamsAssignor(group: ClassicGroup | undefined): boolean {
  if (group === undefined) return false;
  return [...group.members.values()].some(
    ({ protocols }) => protocols[0]?.name === STREAMS_ASSIGNOR,
  );
}

function listClassicTopics(group: ClassicGroup, memberIds: readonly string[]): string[] {
  return [...new Set(memberIds.flatMap((memberId) => readSubscription(group, memberId)))];
}

function readSubscription(group: ClassicGroup, memberId: string): readonly string[] {
  // A consumer sends the same topics with each of its assignors.
  const protocol = group.members.get(memberId)?.protocols[0];
  if (group.protocolType !== CONSUMER_PROTOCOL_TYPE || protocol === undefined) return [];
  try {
    return decodeSubscribedTopics(protocol.metadata);
  } catch (error) {
    // The broker accepts any metadata, because only the members must be able to read it.
    if (error instanceof MalformedFrameError) return [];
    throw error;
  }
}
