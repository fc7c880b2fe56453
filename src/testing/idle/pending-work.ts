/**
 * The definition of idle: the services are idle when `findPendingWork` finds no unfinished record,
 * joining member, write or transaction. docs/decisions/idle.md has the reasons.
 */
import { isSystemTopic, OFFSETS_TOPIC, type Offset } from '../../base/ids';
import { toPartitionName } from '../../tools/admin/cluster-client';
import { computeUnread } from '../../tools/admin/lag';
import type { LogRange } from '../../tools/admin/range-counter';
import { EMPTINESS_CHECK_BUDGET, RecordCounter } from '../../tools/admin/record-counter';
import { ENDING_STATES } from '../../tools/admin/transactions';
import type { PartitionReads } from '../../tools/observer/group-reads';
import type { TestCluster } from '../cluster';
import { mustReadAborted } from '../helpers/groups';
import { Nodes } from '../helpers/nodes';
import { NotReadyError } from '../helpers/wait';
import { RunningNodes } from '../state/running-nodes';
import { type InputPartition, isChangelog, listPartitions } from './inputs';
import type { Scope } from './scope';
import { findWatchedGroups, type PollContext, type WatchedGroup } from './watched-groups';

/** Something that keeps a service busy. Its `id` stays the same for as long as it is pending. */
export type PendingWork = PendingRecords | PendingJoin | PendingTransaction | PendingWrite;

/** Records of one partition that a group has not committed, or has passed without reading them. */
export interface PendingRecords extends LogRange {
  readonly kind: 'uncommitted' | 'skipped';
  readonly id: string;
  readonly logEnd: Offset;
  readonly group: WatchedGroup;
}

interface PendingJoin {
  readonly kind: 'join';
  readonly id: string;
  readonly group: WatchedGroup;
}

interface PendingTransaction {
  readonly kind: 'transaction';
  readonly id: string;
  readonly transactionalId: string;
  readonly topic: string;
}

interface PendingWrite {
  readonly kind: 'write';
  /** A write has no name, so its entry in `Traffic.pendingWrites` identifies it. */
  readonly id: { readonly topics: readonly string[] };
  readonly topic: string;
}

interface PollResult {
  readonly groups: readonly WatchedGroup[];
  readonly work: readonly PendingWork[];
}

/**
 * Finds the groups in the scope, and all work that is pending now. `previousGroups` comes from the
 * same wait's last call. Throws NotReadyError if a leader, a coordinator or a named group is
 * unavailable.
 */
export function findPendingWork(
  cluster: TestCluster,
  scope: Scope,
  previousGroups: readonly WatchedGroup[],
): Promise<PollResult> {
  const nodes = new Nodes(cluster);
  return nodes.attempt(async (client) => {
    const coordinators = requireCoordinators(cluster, nodes);
    const context = { cluster, nodes, client, scope, coordinators };
    const groups = await findWatchedGroups(context, previousGroups);

    // There must be no `await` between these lines. Otherwise a record could move from a stage of
    // a pipeline that has not been checked yet to one that has.
    const ranges = groups.flatMap((group) => findGroupRanges(context, group));
    const joins = findJoins(groups);
    const writes = findWrites(context);
    const transactions = findTransactions(context);

    const records = await dropEmptyRanges(context, ranges);
    return { groups, work: [...records, ...joins, ...writes, ...transactions] };
  });
}

/** Lists the ids of the groups that have some of this work. An id can occur several times. */
export function listBusyGroups(work: readonly PendingWork[]): string[] {
  return work.filter((item) => 'group' in item).map(({ group }) => group.groupId);
}

/**
 * Returns the unfenced nodes. Throws NotReadyError while a coordinator is unavailable, because its
 * groups would be missing, and so would look idle.
 */
function requireCoordinators(cluster: TestCluster, nodes: Nodes): RunningNodes {
  const { image } = nodes;
  // This throws NotReadyError unless each partition of the topic has a running leader.
  if (image.topicByName(OFFSETS_TOPIC) !== undefined) nodes.getLeaders(OFFSETS_TOPIC);

  // A node that is disconnected from the others may still have the groups that it has lost.
  const unfencedNodes = cluster.runningBrokers.filter(
    ({ nodeId }) => image.broker(nodeId)?.isFenced === false,
  );
  const areLoaded = unfencedNodes.every(
    ({ brokerRole }) =>
      brokerRole.ensureGroups().isLoaded && brokerRole.ensureTransactions().coordinator.isLoaded,
  );
  if (unfencedNodes.length === 0 || !areLoaded) {
    throw new NotReadyError('a coordinator is still loading');
  }
  return new RunningNodes(() => unfencedNodes, nodes.clock);
}

/** Finds a group's unfinished ranges. They may hold only markers and aborted records. */
function findGroupRanges(context: PollContext, group: WatchedGroup): PendingRecords[] {
  const { cluster, nodes, scope } = context;
  const { image } = nodes;
  const groupReads = cluster.traffic.reads.listPartitionReads(group.groupId, image);
  const readsByPartition = new Map(groupReads.map((reads) => [toPartitionName(reads), reads]));
  const inputs = group.manualAssignment ?? listPartitions(group.topics, image);
  // A manual assignment can still name the partitions of a deleted topic.
  const exists = ({ topic, partition }: InputPartition) =>
    image.topicByName(topic)?.partitions.get(partition) !== undefined;
  return inputs
    .filter((input) => !scope.ignoresTopic(input.topic) && exists(input))
    .flatMap((input) =>
      findPartitionRanges(context, group, input, readsByPartition.get(toPartitionName(input))),
    );
}

/** Finds the range after the group's position, and the ranges before it that were never read. */
function findPartitionRanges(
  { cluster, nodes, scope }: PollContext,
  group: WatchedGroup,
  input: InputPartition,
  reads: PartitionReads | undefined,
): PendingRecords[] {
  const { traffic } = cluster;
  const { offset: firstReadOffset, receivedUpTo = 0, skipped = [] } = reads ?? {};
  const { topic, partition } = input;
  const { log, registration } = nodes.getLeader(topic, partition);
  if (log === undefined || registration === undefined) return [];
  const committedOffset = findCommittedOffset(group, input);
  if (isChangelog(traffic, group.groupId, log, committedOffset)) return [];

  const name = toPartitionName(input);
  const { leader } = registration;
  const { startOffset, endOffset: logEnd } = log;
  const ranges: PendingRecords[] = [];
  const addRange = (kind: PendingRecords['kind'], firstOffset: Offset, to: Offset) => {
    const from = Math.max(firstOffset, startOffset);
    if (from >= to) return;
    const id = `${kind} ${name} ${group.groupId}`;
    ranges.push({ kind, id, group, topic, partition, leader, from, to, logEnd });
  };

  // A commit beyond the end says nothing about the records that are there.
  const hasValidCommit = committedOffset !== undefined && committedOffset <= logEnd;
  const initialOffset = input.firstFetchOffset ?? firstReadOffset ?? startOffset;
  const position = hasValidCommit ? committedOffset : initialOffset;
  // A stopped group fetches no more, so it only has to commit what it has received.
  const targetOffset = group.hasStopped ? Math.min(receivedUpTo, logEnd) : logEnd;
  addRange('uncommitted', position, targetOffset);

  // A consumer that only watches an output may well begin at its end. A service must not miss the
  // input of the test.
  const isServiceInput = scope.groups !== undefined || traffic.producedTopics.has(topic);
  if (isServiceInput && !scope.isReset && !group.hasStopped) {
    const firstOffsetOfTest = traffic.endOffsetsBeforeTest.get(name) ?? 0;
    for (const { from, to } of skipped) {
      addRange('skipped', Math.max(from, firstOffsetOfTest), Math.min(to, position));
    }
  }
  return ranges;
}

function findCommittedOffset(group: WatchedGroup, input: InputPartition): Offset | undefined {
  const shareOffset = group.shareOffsets?.get(toPartitionName(input))?.committed;
  const offset = shareOffset ?? group.coordinated?.getCommittedOffset(input.topic, input.partition);
  // An offset so large that this rounds it is beyond the end of the log either way.
  return offset === undefined ? undefined : Number(offset);
}

/** Keeps the ranges that may have a record which their group would receive. */
async function dropEmptyRanges(
  { client, nodes }: PollContext,
  ranges: PendingRecords[],
): Promise<PendingRecords[]> {
  // A new client learns the brokers' addresses from a Metadata request, which needs no topics.
  if (ranges.length > 0) await client.fetchMetadata([]);
  // One committed record makes a range pending, so `rangeBytes: 0` stops each read there.
  const counter = new RecordCounter(client, { ...EMPTINESS_CHECK_BUDGET, rangeBytes: 0 });
  const contents = await counter.count(ranges);
  if (counter.failure !== undefined) throw counter.failure;

  return ranges.filter(({ from, to, group }, index) => {
    const countsAbortedAndOpen = mustReadAborted(
      nodes.image,
      group.groupId,
      group.coordinated?.type,
    );
    const position = { committed: from, start: from, end: to };
    const unread = computeUnread(position, contents[index], { countsAbortedAndOpen });
    // If the count is unknown, the range stays pending.
    return unread?.count !== 0;
  });
}

/** A member's first JoinGroup only gets it an id, so its topics are not known yet (KIP-394). */
function findJoins(groups: readonly WatchedGroup[]): PendingJoin[] {
  return groups
    .filter(({ coordinated }) => coordinated?.hasPendingMember)
    .map((group) => ({ kind: 'join', id: `join ${group.groupId}`, group }));
}

/** Finds the writes of all clients, because any of them can be the output of a watched group. */
function findWrites({ cluster, scope }: PollContext): PendingWrite[] {
  const writes: PendingWrite[] = [];
  for (const write of cluster.traffic.pendingWrites) {
    const topic = findWatchedTopic(write.topics, scope);
    if (topic !== undefined) writes.push({ kind: 'write', id: write, topic });
  }
  return writes;
}

function findTransactions({ cluster, coordinators, scope }: PollContext): PendingTransaction[] {
  const transactions: PendingTransaction[] = [];
  for (const transaction of coordinators.unfinishedTransactions) {
    const { transactionalId, status, partitions, startedAtMs } = transaction;
    const topic = findWatchedTopic([...partitions.keys()], scope);
    // The open transaction of a producer that has exited can only abort.
    const mayCommit =
      ENDING_STATES.includes(status) || cluster.clients.isProducerRunning(transactionalId);
    if (topic === undefined || !mayCommit) continue;

    const id = `transaction ${startedAtMs} ${transactionalId}`;
    transactions.push({ kind: 'transaction', id, transactionalId, topic });
  }
  return transactions;
}

function findWatchedTopic(topics: readonly string[], scope: Scope): string | undefined {
  return topics.find((topic) => !isSystemTopic(topic) && !scope.ignoresTopic(topic));
}
