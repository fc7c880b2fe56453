/** The groups. A snapshot has their offsets and the topics of share groups, but no members. */
import { OFFSETS_TOPIC, ZERO_UUID } from '../../../base/ids';
import { OperatorError } from '../../../base/operator-error';
import { after, type WallMs } from '../../../base/times';
import { removeAllOffsets } from '../../../group/expiration';
import type { GroupDecision } from '../../../group/group';
import { offsetRecord } from '../../../group/offset-record';
import type { GroupRecord } from '../../../group/records';
import type { ShareGroup } from '../../../group/share/group';
import type * as ShareRecords from '../../../group/share/record';
import type { GroupState } from '../../../group/state';
import { EXPIRATION_TIMER } from '../../../group/timers';
import { combine } from '../../../group/update';
import { emptyDecision, respond } from '../../../state-machine/machine';
import type { NamedTimers } from '../../../state-machine/timers';
import type { Log } from '../../../storage/log/log';
import type { TestCluster } from '../../cluster';
import {
  type CoordinatedGroup,
  type Coordinator,
  groupsOf,
  removeMember,
} from '../coordinated-groups';
import type { StatePart } from '../part';
import { finishExpiry, type RunningNodes } from '../running-nodes';
import { isInTransaction } from './logs';

/** Keeps each batch far below `max.message.bytes`. */
const MAX_RECORDS_PER_WRITE = 100;

/** The records of each group, by its id. */
type SavedGroups = ReadonlyMap<string, readonly GroupRecord[]>;

export const groupsPart = (nodes: RunningNodes, cluster: TestCluster): StatePart<SavedGroups> => ({
  initial: new Map(),

  blocker() {
    const loading = nodes.all.find(({ brokerRole }) => !brokerRole.groups.isLoaded);
    return loading && `node ${loading.nodeId} is loading its groups`;
  },

  save() {
    const saved = new Map<string, readonly GroupRecord[]>();
    for (const { state } of nodes.groupCoordinators.map(({ decider }) => decider)) {
      for (const groupId of state.groupIds())
        saved.set(groupId, [...persistentRecords(state, groupId)]);
    }
    return saved;
  },

  /** The coordinators keep running, because a new one would return errors to the members. */
  async restore(saved) {
    const nowMs = cluster.time.clock.wallMs();
    const groups = groupsOf(nodes, cluster);
    const writes = abortTransactions(nodes);
    for (const group of groups) writes.push(...clear(group));
    const running = groups.filter((group) => group.running.length > 0);
    const sharing = new Set(
      running.flatMap(({ type, groupId }) => (type === 'share' ? groupId : [])),
    );
    const isRunning = new Set(running.map(({ groupId }) => groupId));
    const emptyLogs = nodes.leaderLogs.filter((log) => log.startOffset === log.endOffset);
    const reading = [
      ...cluster.clients.returning,
      ...running.map(({ groupId, subscribed }) => [groupId, new Set(subscribed)] as const),
    ];
    // Without a commit, a member that looks up the latest offset too late would skip records.
    const commits = reading.map(([groupId, topics]) => {
      const logs = emptyLogs.filter(({ topic }) => topics.has(topic));
      return [groupId, logs.map((log) => commitAtStart(groupId, log, nowMs))] as const;
    });
    for (const [groupId, records] of [...commits, ...saved]) {
      const fitting = records.filter(({ type }) =>
        type === 'OffsetCommit' ? !sharing.has(groupId) : !isRunning.has(groupId),
      );
      for (const { groups } of nodes.all.map(({ brokerRole }) => brokerRole)) {
        const coordinator = groups.terms.get(groups.partitionFor(groupId) ?? -1);
        if (coordinator !== undefined) writes.push(...write(coordinator, fitting));
      }
    }
    await nodes.finish(writes);
  },

  *deadlines(endsSessions) {
    if (!endsSessions) return;
    for (const { runner, nowMs } of nodes.groupCoordinators) {
      for (const [, atMs] of memberTimers(runner.timers)) yield atMs - nowMs;
    }
  },

  advance(stepMs, endsSessions) {
    if (!endsSessions) return;
    for (const { runner, nowMs } of nodes.groupCoordinators) {
      const { timers } = runner;
      for (const [name, atMs] of memberTimers(timers)) timers.set(name, after(atMs, -stepMs));
      for (const [name, atMs] of memberTimers(timers)) if (atMs <= nowMs) timers.expireNow(name);
    }
  },

  runDueTasks() {
    for (const { decider, runner } of nodes.groupCoordinators) {
      finishExpiry(runner.timers, EXPIRATION_TIMER, () => decider.expiration);
    }
  },
});

/** The timers of sessions and rebalances, and when they expire. */
const memberTimers = (timers: NamedTimers) =>
  timers.deadlines().filter(([name]) => name !== EXPIRATION_TIMER);

/** The offsets of open transactions are removed, so these must not block the log. */
function abortTransactions(nodes: RunningNodes): Promise<unknown>[] {
  return nodes.all.flatMap(({ brokerRole: { groups }, replicas }) =>
    groups
      .partitions()
      .flatMap((index) =>
        (replicas.get(OFFSETS_TOPIC, index)?.log?.activeProducers() ?? [])
          .filter(isInTransaction)
          .map((producer) => groups.completeTransaction(index, { ...producer, outcome: 'abort' })),
      ),
  );
}

/** Removes the offsets and the members that are gone, and the group if no member is running. */
function clear({ coordinator, groupId, running, gone }: CoordinatedGroup): Promise<unknown>[] {
  const { decider } = coordinator;
  for (const memberId of gone) removeMember(coordinator, { groupId, memberId });
  const writes = write(coordinator, removeAllOffsets(decider.state.offsets, groupId));
  if (running.length === 0) {
    const removal = decider.handlerOf(groupId).remove(groupId, 'a test reset the group', {});
    writes.push(applyDecision(coordinator, removal));
  } else if (decider.live.find(groupId)?.state === 'Stable')
    decider.live.rebalances.remove(groupId);
  return writes;
}

function write(coordinator: Coordinator, all: readonly GroupRecord[]): Promise<unknown>[] {
  const writes = [];
  for (let at = 0; at < all.length; at += MAX_RECORDS_PER_WRITE) {
    const records = all.slice(at, at + MAX_RECORDS_PER_WRITE);
    writes.push(applyDecision(coordinator, { ...emptyDecision, records }));
  }
  return writes;
}

/** Changes the state immediately, and resolves when the records are committed. */
async function applyDecision({ runner }: Coordinator, decision: GroupDecision): Promise<void> {
  const result = await runner.request((ticket) => combine([decision, respond(ticket, undefined)]));
  if (result.kind === 'response') return;
  throw new OperatorError(`A group coordinator cannot write: ${result.rejection}.`);
}

const commitAtStart = (groupId: string, log: Log, commitTimestampMs: WallMs): GroupRecord =>
  offsetRecord(groupId, log.topic, log.partition, {
    offset: BigInt(log.startOffset),
    topicId: log.topicId ?? ZERO_UUID,
    commitTimestampMs,
    ...{ leaderEpoch: -1, metadata: '', expireTimestampMs: -1n },
  });

/** What remains of a group without its members. */
function* persistentRecords(state: GroupState, groupId: string): Iterable<GroupRecord> {
  for (const [topic, partitions] of state.offsets.ofGroup(groupId)) {
    for (const [index, offset] of partitions) yield offsetRecord(groupId, topic, index, offset);
  }
  const group = state.epochGroup(groupId);
  if (group?.type !== 'share') return;
  // Without these, the group would replace the restored states of its records with new ones.
  const { epoch, metadataHash, topics } = group as ShareGroup;
  const { topicsRecord }: typeof ShareRecords = require('../../../group/share/record');
  yield { type: 'ShareGroupMetadata', key: { groupId }, value: { epoch, metadataHash } };
  yield topicsRecord(groupId, topics);
}
