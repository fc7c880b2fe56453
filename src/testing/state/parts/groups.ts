/**
 * The part of the state that the group coordinators have. A snapshot has the committed offsets and
 * the topics of share groups, but no members: running members stay, and the others are removed.
 */
import { chunksOf } from '../../../base/chunks-of';
import { OFFSETS_TOPIC, ZERO_UUID } from '../../../base/ids';
import { OperatorError } from '../../../base/operator-error';
import { after, type MonotonicMs, type WallMs } from '../../../base/times';
import { removeAllOffsets } from '../../../group/expiration';
import type { GroupDecision } from '../../../group/group';
import { offsetRecord } from '../../../group/offset-record';
import type { GroupRecord } from '../../../group/records';
import type { ShareGroup } from '../../../group/share/group';
import type * as ShareRecords from '../../../group/share/record';
import type { GroupState } from '../../../group/state';
import { EXPIRATION_TIMER } from '../../../group/timers';
import { combine } from '../../../group/update';
import { NO_LEADER_EPOCH } from '../../../protocol/records/batch';
import { emptyDecision, respond } from '../../../state-machine/machine';
import type { NamedTimers } from '../../../state-machine/timers';
import type { Log } from '../../../storage/log/log';
import { findCoordinators } from '../../clients/cluster-view';
import type { TestCluster } from '../../cluster';
import { type CoordinatedGroup, listCoordinatedGroups, removeMember } from '../coordinated-groups';
import type { AdvanceMode, StatePart } from '../part';
import {
  type Blocker,
  finishExpiry,
  type GroupCoordinator,
  type RunningNodes,
} from '../running-nodes';
import { isInTransaction } from './logs';

/** Keeps each batch far below `max.message.bytes`. */
const MAX_RECORDS_PER_WRITE = 100;
/** The `expireTimestampMs` of an offset that has no retention time of its own. */
const NO_EXPIRY = -1n;

/** The records of each group, by its id. */
type SavedGroups = ReadonlyMap<string, readonly GroupRecord[]>;

/**
 * Restores the groups by writing records through their coordinators. The coordinators keep running,
 * because a new one would return errors to the members.
 */
export class GroupsPart implements StatePart<SavedGroups> {
  readonly initial: SavedGroups = new Map();

  constructor(
    private readonly nodes: RunningNodes,
    private readonly cluster: TestCluster,
  ) {}

  findBlocker(): Blocker {
    const node = this.nodes.brokers.find(({ brokerRole }) => !brokerRole.ensureGroups().isLoaded);
    return node && `node ${node.nodeId} is loading its groups`;
  }

  save(): SavedGroups {
    const savedGroups = new Map<string, readonly GroupRecord[]>();
    for (const { decider } of this.nodes.groupCoordinators) {
      for (const groupId of decider.state.groupIds()) {
        savedGroups.set(groupId, [...saveGroup(decider.state, groupId)]);
      }
    }
    return savedGroups;
  }

  async restore(savedGroups: SavedGroups): Promise<void> {
    const groups = listCoordinatedGroups(this.nodes, this.cluster);
    // Each write changes the state at once. Its promise only reports the commit.
    const writes = abortOffsetTransactions(this.nodes);
    for (const group of groups) writes.push(...clearGroup(group));

    const runningGroups = groups.filter((group) => group.hasRunningMembers);
    const runningGroupsById = new Map(runningGroups.map((group) => [group.groupId, group]));
    const startCommits = this.#buildStartCommits(runningGroups);
    // The saved offsets come last, so that they replace those of `startCommits`.
    for (const [groupId, records] of [...startCommits, ...savedGroups]) {
      const runningGroup = runningGroupsById.get(groupId);
      const restorableRecords = records.filter((record) => canRestore(record, runningGroup));
      for (const coordinator of findCoordinators(this.nodes.brokers, groupId)) {
        writes.push(...writeRecords(coordinator, restorableRecords));
      }
    }
    await this.nodes.waitForTasks(writes);
  }

  *listDeadlines({ endsSessions }: AdvanceMode): Iterable<number> {
    if (!endsSessions) return;
    for (const { runner, nowMs } of this.nodes.groupCoordinators) {
      for (const { deadlineMs } of listMemberTimers(runner.timers)) yield deadlineMs - nowMs;
    }
  }

  advance(stepMs: number, { endsSessions }: AdvanceMode): void {
    if (!endsSessions) return;
    for (const { runner, nowMs } of this.nodes.groupCoordinators) {
      const { timers } = runner;
      // The monotonic clock does not jump, so the deadlines move closer instead.
      for (const { name, deadlineMs } of listMemberTimers(timers)) {
        timers.set(name, after(deadlineMs, -stepMs));
      }
      // A timer that fires can set or cancel others, so none fires before all have moved.
      for (const { name, deadlineMs } of listMemberTimers(timers)) {
        if (deadlineMs <= nowMs) timers.expireNow(name);
      }
    }
  }

  runDueTasks(): void {
    for (const { decider, runner } of this.nodes.groupCoordinators) {
      finishExpiry(runner.timers, EXPIRATION_TIMER, () => decider.expiration);
    }
  }

  /**
   * Builds a commit at the start of each empty log that a group reads. Without it, a member that
   * looks up the latest offset too late would skip the first records of the next test.
   */
  #buildStartCommits(runningGroups: readonly CoordinatedGroup[]): SavedGroups {
    const topicsByGroup = new Map(this.cluster.clients.reconnectingTopicsAtReset);
    for (const group of runningGroups) {
      const reconnectingTopics = topicsByGroup.get(group.groupId) ?? [];
      topicsByGroup.set(group.groupId, new Set([...reconnectingTopics, ...group.subscribedTopics]));
    }

    const nowMs = this.cluster.time.clock.wallMs();
    const { emptyLogs } = this.nodes;
    const commitsByGroup = new Map<string, GroupRecord[]>();
    for (const [groupId, topics] of topicsByGroup) {
      const logs = emptyLogs.filter(({ topic }) => topics.has(topic));
      const commits = logs.map((log) => buildStartCommit(groupId, log, nowMs));
      commitsByGroup.set(groupId, commits);
    }
    return commitsByGroup;
  }
}

/** A running group keeps its metadata and takes only offsets, of which a share group has none. */
function canRestore(record: GroupRecord, runningGroup: CoordinatedGroup | undefined): boolean {
  if (runningGroup === undefined) return true;
  return record.type === 'OffsetCommit' && runningGroup.type !== 'share';
}

/** Lists the timers of sessions and rebalances. */
function listMemberTimers(timers: NamedTimers): { name: string; deadlineMs: MonotonicMs }[] {
  return timers
    .deadlines()
    .map(([name, deadlineMs]) => ({ name, deadlineMs }))
    .filter(({ name }) => name !== EXPIRATION_TIMER);
}

/** A reset removes the offsets of open transactions, so these must not keep blocking the log. */
function abortOffsetTransactions(nodes: RunningNodes): Promise<unknown>[] {
  const writes: Promise<unknown>[] = [];
  for (const { brokerRole, replicas } of nodes.brokers) {
    const groups = brokerRole.ensureGroups();
    for (const index of groups.partitions()) {
      const producers = replicas.get(OFFSETS_TOPIC, index)?.log?.activeProducers() ?? [];
      for (const producer of producers.filter(isInTransaction)) {
        writes.push(groups.completeTransaction(index, { ...producer, outcome: 'abort' }));
      }
    }
  }
  return writes;
}

/** Removes the offsets and the disconnected members, and the group if no member is running. */
function clearGroup(group: CoordinatedGroup): Promise<void>[] {
  const { coordinator, groupId } = group;
  const { decider } = coordinator;
  for (const memberId of group.disconnectedMemberIds) {
    // `StatePart` requires all changes in one turn, so this cannot wait for the commit.
    void removeMember(coordinator, { groupId, memberId });
  }

  const writes = writeRecords(coordinator, removeAllOffsets(decider.state.offsets, groupId));
  if (!group.hasRunningMembers) {
    const removal = decider.handlerOf(groupId).remove(groupId, 'a test reset the group', {});
    writes.push(applyDecision(coordinator, removal));
  } else if (decider.live.find(groupId)?.state === 'Stable') {
    // The next test must not see the rebalances of this one in the group's history.
    decider.live.rebalances.remove(groupId);
  }
  return writes;
}

function writeRecords(
  coordinator: GroupCoordinator,
  records: readonly GroupRecord[],
): Promise<void>[] {
  return chunksOf(records, MAX_RECORDS_PER_WRITE).map((chunk) =>
    applyDecision(coordinator, { ...emptyDecision, records: chunk }),
  );
}

/** Changes the state immediately, and resolves when the records are committed. */
async function applyDecision({ runner }: GroupCoordinator, decision: GroupDecision): Promise<void> {
  // The runner holds a response until the records are committed, so an empty one signals that.
  const result = await runner.request((ticket) => combine([decision, respond(ticket, undefined)]));
  if (result.kind === 'response') return;
  throw new OperatorError(`A group coordinator cannot write: ${result.rejection}.`);
}

function buildStartCommit(groupId: string, log: Log, commitTimestampMs: WallMs): GroupRecord {
  return offsetRecord(groupId, log.topic, log.partition, {
    offset: BigInt(log.startOffset),
    topicId: log.topicId ?? ZERO_UUID,
    commitTimestampMs,
    leaderEpoch: NO_LEADER_EPOCH,
    metadata: '',
    expireTimestampMs: NO_EXPIRY,
  });
}

/** Yields the records that describe a group without its members. */
function* saveGroup(state: GroupState, groupId: string): Iterable<GroupRecord> {
  for (const [topic, partitions] of state.offsets.ofGroup(groupId)) {
    for (const [index, offset] of partitions) yield offsetRecord(groupId, topic, index, offset);
  }

  const group = state.epochGroup(groupId);
  if (group?.type !== 'share') return;
  // Without its epoch and topics, the group would initialize its restored partitions again.
  const { epoch, metadataHash, topics } = group as ShareGroup;
  // The code of share groups loads only when one exists.
  const { topicsRecord }: typeof ShareRecords = require('../../../group/share/record');
  yield { type: 'ShareGroupMetadata', key: { groupId }, value: { epoch, metadataHash } };
  yield topicsRecord(groupId, topics);
}
