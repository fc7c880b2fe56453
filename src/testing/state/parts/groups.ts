/** The groups. A snapshot has their committed offsets, but not their members. */
import { OFFSETS_TOPIC } from '../../../base/ids';
import { after, type WallMs } from '../../../base/times';
import { offsetRecord } from '../../../group/offset-record';
import { GROUP_RECORDS } from '../../../group/records';
import type { GroupState } from '../../../group/state';
import { EXPIRATION_TIMER } from '../../../group/timers';
import { recordCodec } from '../../../machine/record-codec';
import type { NamedTimers } from '../../../machine/timers';
import { buildBatch } from '../../../protocol/records/builder';
import type { TestCluster } from '../../cluster';
import { partitionKey } from '../broker-time';
import type { StatePart } from '../part';
import { finishSearch, type RunningNodes } from '../running-nodes';
import { replaceLogs, type SavedLog, type SavedLogs, segmentOf } from './logs';

export const groupsPart = (nodes: RunningNodes, { time }: TestCluster): StatePart<SavedLogs> => ({
  initial: new Map(),

  obstacle() {
    const loading = nodes.all.find(({ brokerRole }) => !brokerRole.groups.isLoaded);
    return loading && `node ${loading.nodeId} is loading its groups`;
  },

  save() {
    const saved = new Map<string, SavedLog>();
    for (const { brokerRole, replicas } of nodes.all) {
      for (const [index, { decider }] of brokerRole.groups.terms) {
        const log = replicas.get(OFFSETS_TOPIC, index)?.log;
        if (log === undefined || log.endOffset === 0) continue;
        const batches = offsetBatches(decider.state, time.clock.wallMs());
        saved.set(partitionKey(log), { startOffset: 0, segments: [segmentOf(batches, 0, log)] });
      }
    }
    return saved;
  },

  // A coordinator whose log is replaced forgets its groups, and reads the new log.
  restore: (saved) => replaceLogs(nodes, (topic) => topic === OFFSETS_TOPIC, saved),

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
      finishSearch(runner.timers, EXPIRATION_TIMER, () => decider.expiration);
    }
  },
});

/** The timers of sessions and rebalances, and when they expire. */
const memberTimers = (timers: NamedTimers) =>
  timers.deadlines().filter(([name]) => name !== EXPIRATION_TIMER);

/** One batch for each committed offset. */
function offsetBatches(state: GroupState, timestamp: WallMs): Buffer[] {
  const codec = recordCodec(GROUP_RECORDS);
  const batches: Buffer[] = [];
  for (const groupId of state.groupIds()) {
    for (const [topic, partitions] of state.offsets.ofGroup(groupId)) {
      for (const [partition, offset] of partitions) {
        const record = codec.encode(offsetRecord(groupId, topic, partition, offset));
        batches.push(buildBatch([{ timestamp, ...record }], {}));
      }
    }
  }
  return batches;
}
