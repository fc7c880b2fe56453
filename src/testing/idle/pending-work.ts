/** The definition of idle: `findPendingWork` finds nothing. See docs/decisions/idle.md. */
import { isSystemTopic, OFFSETS_TOPIC, type Offset } from '../../base/ids';
import type { Log } from '../../storage/log/log';
import { type ClusterClient, partitionName } from '../../tools/admin/cluster-client';
import { type GroupOffset, offsetsOfGroup } from '../../tools/admin/group-offsets';
import { unreadIn } from '../../tools/admin/lag';
import { EXACT_ZERO_BUDGET, type LogRange, RecordCounter } from '../../tools/admin/record-counter';
import { ENDING_STATES } from '../../tools/admin/transactions';
import { matchingTopics } from '../../tools/admin/unread-messages';
import type { TestCluster } from '../cluster';
import { readsAborted } from '../helpers/groups';
import { Nodes } from '../helpers/nodes';
import { formatList, NotReadyError } from '../helpers/wait';
import { type CoordinatedGroup, groupsOf, groupsWithMembers } from '../state/coordinated-groups';
import { RunningNodes } from '../state/running-nodes';
import {
  type InputPartition,
  manualAssignments,
  partitionsOf,
  REJOIN_TIMEOUT_MS,
  topicsOf,
} from './inputs';

export interface Scope {
  /** Exactly these groups, even if they are not running. By default, all running groups. */
  readonly groups: readonly string[] | undefined;
  /**
   * A reset only waits for work that can still produce output. That leaves out skipped records, and
   * groups that are not connected, even if they are named.
   */
  readonly isReset: boolean;
  ignoresGroup(groupId: string): boolean;
  ignoresTopic(topic: string): boolean;
}

/** A group in the scope. */
export interface WatchedGroup {
  readonly groupId: string;
  /** A group that only uses `assign()` does not exist until its first commit. */
  readonly state: CoordinatedGroup | undefined;
  readonly isConnected: boolean;
  /** Its time to rejoin has ended during the wait. It only has to commit what it has received. */
  readonly hasStopped: boolean;
  /** They need not exist. */
  readonly topics: readonly string[];
  /** Undefined unless it uses `assign()`. */
  readonly manualAssignment: readonly InputPartition[] | undefined;
  /** The start offsets of a share group, by `partitionName`. */
  readonly shareOffsets: ReadonlyMap<string, GroupOffset> | undefined;
}

/** Records of one partition that a group has not finished. */
export interface PendingRecords extends LogRange {
  readonly kind: 'uncommitted' | 'skipped';
  readonly group: WatchedGroup;
}

/** `id` stays the same for as long as the work is pending. */
export type PendingWork = { readonly id: string | object } & (
  | PendingRecords
  | { readonly kind: 'join'; readonly group: WatchedGroup }
  | { readonly kind: 'transaction'; readonly transactionalId: string; readonly topic: string }
  | { readonly kind: 'write'; readonly topic: string }
);

/**
 * `previous` has the groups of the same wait's last call. Throws NotReadyError if a leader, a
 * coordinator or a named group is unavailable.
 */
export function findPendingWork(
  cluster: TestCluster,
  scope: Scope,
  previous: readonly WatchedGroup[],
) {
  const nodes = new Nodes(cluster);
  return nodes.attempt(async (client) => {
    const coordinators = currentCoordinators(cluster, nodes);
    const groups = await watchedGroups(cluster, client, coordinators, scope, previous);
    // There must be no `await` between these lines. Otherwise a record could move from a stage that
    // has not been checked yet to one that has.
    const ranges = groups.flatMap((group) => unfinishedRanges(cluster, nodes, group, scope));
    const joins = groups.filter(isJoining);
    const writes = pendingWrites(cluster, coordinators, scope);

    const records = await withRecords(client, nodes, ranges);
    const work: PendingWork[] = [
      ...records.map((one) => ({ ...one, id: idOf(one) })),
      ...joins.map((group) => ({ kind: 'join', id: `join ${group.groupId}`, group }) as const),
      ...writes,
    ];
    return { groups, work };
  });
}

const idOf = (one: PendingRecords) => `${one.kind} ${partitionName(one)} ${one.group.groupId}`;

/** A group without a loaded coordinator would be missing, and so would look idle. */
function currentCoordinators(cluster: TestCluster, nodes: Nodes): RunningNodes {
  const { image } = nodes;
  if (image.topicByName(OFFSETS_TOPIC) !== undefined) nodes.leaders(OFFSETS_TOPIC);
  // A node that is disconnected from the others may still have the groups that it has lost.
  const current = cluster.running.filter(({ nodeId }) => image.broker(nodeId)?.isFenced === false);
  const isLoaded = current.every(
    ({ brokerRole }) => brokerRole.groups.isLoaded && brokerRole.transactions.coordinator.isLoaded,
  );
  if (current.length === 0 || !isLoaded) throw new NotReadyError('a coordinator is still loading');
  return new RunningNodes(() => current, nodes.clock);
}

async function watchedGroups(
  cluster: TestCluster,
  client: ClusterClient,
  coordinators: RunningNodes,
  scope: Scope,
  previous: readonly WatchedGroup[],
): Promise<WatchedGroup[]> {
  const { traffic } = cluster;
  const manual = manualAssignments(traffic);
  const previousIds = new Set(previous.map(({ groupId }) => groupId));
  const required = scope.isReset ? undefined : scope.groups;
  // A required group has no time limit for its return.
  const mayRejoin = new Set(required ?? groupsThatMayRejoin(cluster, scope));
  const candidates =
    scope.groups ??
    [
      ...new Set([
        ...groupsWithMembers(coordinators),
        ...manual.keys(),
        ...mayRejoin,
        ...previousIds,
      ]),
    ]
      .filter((groupId) => !scope.ignoresGroup(groupId))
      .sort();
  const states = new Map(
    groupsOf(coordinators, cluster, candidates).map((state) => [state.groupId, state]),
  );
  const exists = (groupId: string) => states.has(groupId) || manual.has(groupId);
  const missing = required?.find((groupId) => !exists(groupId));
  if (missing !== undefined) {
    const stored = coordinators.groupCoordinators.flatMap(({ decider }) => [
      ...decider.state.groupIds(),
    ]);
    const others = formatList([...new Set([...stored, ...manual.keys()])].sort()) || 'none';
    throw new NotReadyError(
      `group ${missing} does not exist (existing groups: ${others}). Check its name, and that ` +
        'it has started. If this test does not need it, pass the option groups without it',
    );
  }
  const groups: WatchedGroup[] = [];
  for (const groupId of candidates.filter(exists)) {
    const state = states.get(groupId);
    const hasMembers = state !== undefined && state.running.length > 0;
    const manualAssignment = hasMembers ? undefined : manual.get(groupId);
    const isConnected = hasMembers || manualAssignment !== undefined;
    const hasStopped = !isConnected && !mayRejoin.has(groupId);
    if (hasStopped && (scope.isReset || !previousIds.has(groupId))) continue;
    const topics = manualAssignment?.map(({ topic }) => topic) ?? [
      ...(state ? topicsOf(state, traffic, coordinators.image) : []),
      ...(await matchingTopics(client, state?.patterns ?? [])),
    ];
    if (required !== undefined && !topics.some((one) => coordinators.image.topicByName(one))) {
      const names = formatList(topics) || 'none';
      throw new NotReadyError(`group ${groupId} reads no topic that exists (its topics: ${names})`);
    }
    const shareOffsets =
      state?.type === 'share'
        ? await offsetsOfGroup(client, { group: groupId, type: 'share' })
        : undefined;
    groups.push({
      groupId,
      state,
      isConnected,
      hasStopped,
      topics,
      manualAssignment,
      shareOffsets,
    });
  }
  return groups;
}

function* groupsThatMayRejoin({ traffic, platform }: TestCluster, scope: Scope): Iterable<string> {
  const nowMs = platform.clock.monotonicMs();
  for (const [groupId, { timeMs, connection }] of traffic.lastMemberRequests) {
    if (nowMs - timeMs < REJOIN_TIMEOUT_MS && (!scope.isReset || connection.isOpen)) yield groupId;
  }
}

/** A member's first JoinGroup only gets it an id, so its topics are not known yet (KIP-394). */
const isJoining = ({ state }: WatchedGroup): boolean => state?.hasPendingMember === true;

/** The ranges may hold nothing but transaction markers and aborted records. */
function unfinishedRanges(cluster: TestCluster, nodes: Nodes, group: WatchedGroup, scope: Scope) {
  const { traffic } = cluster;
  const { image } = nodes;
  const { groupId, state, shareOffsets } = group;
  const inputs = group.manualAssignment ?? partitionsOf(group.topics, image);
  const reads = new Map(traffic.reads.of(groupId, image).map((one) => [partitionName(one), one]));
  const ranges: PendingRecords[] = [];
  for (const { topic, partition, firstFetchOffset } of inputs) {
    if (scope.ignoresTopic(topic) || !image.topicByName(topic)?.partitions.get(partition)) continue;
    const { log, registration } = nodes.readable(topic, partition);
    if (log === undefined || registration === undefined) continue;
    const name = partitionName(log);
    const stored = shareOffsets?.get(name)?.committed ?? state?.committedOffset(topic, partition);
    const committed = stored === undefined ? undefined : Number(stored);
    if (isChangelog(cluster, group, log, committed)) continue;

    const { startOffset, endOffset: logEnd } = log;
    const add = (kind: PendingRecords['kind'], first: Offset, to: Offset) => {
      const from = Math.max(first, startOffset);
      const { leader } = registration;
      if (from < to) ranges.push({ kind, group, topic, partition, leader, from, to, logEnd });
    };
    // A commit beyond the end says nothing about the records that are there.
    const isValid = committed !== undefined && committed <= logEnd;
    const { offset: firstRead, skipped = [], receivedUpTo = 0 } = reads.get(name) ?? {};
    const position = isValid ? committed : (firstFetchOffset ?? firstRead ?? startOffset);
    add('uncommitted', position, group.hasStopped ? Math.min(receivedUpTo, logEnd) : logEnd);
    // A consumer that only watches an output may well begin at its end. A service must not miss the
    // input of the test.
    const isInput = scope.groups !== undefined || traffic.producedTopics.has(topic);
    if (!isInput || scope.isReset || group.hasStopped) continue;
    const firstOfTest = traffic.endsBeforeTest.get(name) ?? 0;
    for (const { from, to } of skipped) {
      add('skipped', Math.max(from, firstOfTest), Math.min(to, position));
    }
  }
  return ranges;
}

/** A stateful service may subscribe to its changelog, but fetch it only to restore its state. */
export function isChangelog(
  { traffic }: TestCluster,
  { groupId }: Pick<WatchedGroup, 'groupId'>,
  { topic, partition, settings, startOffset }: Log,
  committed: Offset | undefined,
): boolean {
  // A reset commits the start offset on behalf of each running group.
  const hasCommitted = committed !== undefined && committed > startOffset;
  if (!settings.isCompacting || hasCommitted || traffic.producedTopics.has(topic)) return false;
  const fetched = traffic.reads.fetchedPartitions(groupId);
  const isFetched = fetched.some((one) => one.topic === topic && one.partition === partition);
  // A member that fetches no other topic may not have started yet.
  return !isFetched && fetched.some((one) => one.topic !== topic);
}

/** Keeps the ranges that have a record for their group. */
async function withRecords(client: ClusterClient, nodes: Nodes, ranges: PendingRecords[]) {
  // A new client does not know the brokers yet.
  if (ranges.length > 0) await client.metadata([]);
  const counter = new RecordCounter(client, { ...EXACT_ZERO_BUDGET, rangeBytes: 0 });
  const contents = await counter.count(ranges);
  if (counter.failure !== undefined) throw counter.failure;
  return ranges.filter(({ from, to, group: { groupId, state } }, index) => {
    const countsAborted = readsAborted(nodes.image, groupId, state?.type);
    const position = { committed: from, start: from, end: to };
    return unreadIn(position, contents[index], countsAborted)?.count !== 0;
  });
}

/** The writes and transactions in flight. Any of them can be the output of a named group. */
function pendingWrites(
  { traffic, clients }: TestCluster,
  coordinators: RunningNodes,
  scope: Scope,
): PendingWork[] {
  const counts = (topic: string) => !isSystemTopic(topic) && !scope.ignoresTopic(topic);
  const work: PendingWork[] = [];
  for (const write of traffic.pendingWrites) {
    const topic = write.topics.find(counts);
    if (topic !== undefined) work.push({ kind: 'write', id: write, topic });
  }
  for (const {
    transactionalId,
    status,
    partitions,
    startedAtMs,
  } of coordinators.unfinishedTransactions) {
    const topic = [...partitions.keys()].find(counts);
    // The transaction of a producer that has exited can only abort.
    const mayCommit = ENDING_STATES.includes(status) || clients.isProducerRunning(transactionalId);
    if (topic === undefined || !mayCommit) continue;
    const id = `transaction ${startedAtMs} ${transactionalId}`;
    work.push({ kind: 'transaction', id, transactionalId, topic });
  }
  return work;
}
