/** The groups. A snapshot has their offsets and the topics of share groups, but no members. */
import { OFFSETS_TOPIC } from '../../../base/ids';
import { after } from '../../../base/times';
import { offsetRecord } from '../../../group/offset-record';
import { GROUP_RECORDS, type GroupRecord } from '../../../group/records';
import type { ShareGroup } from '../../../group/share/group';
import type * as ShareRecords from '../../../group/share/record';
import type { GroupState } from '../../../group/state';
import { EXPIRATION_TIMER } from '../../../group/timers';
import { recordCodec } from '../../../machine/record-codec';
import type { NamedTimers } from '../../../machine/timers';
import type { TestCluster } from '../../cluster';
import { partitionKey } from '../broker-time';
import type { StatePart } from '../part';
import { finishSearch, type RunningNodes } from '../running-nodes';
import { logOfRecords, replaceLogs, type SavedLog, type SavedLogs } from './logs';

export const groupsPart = (nodes: RunningNodes, { time }: TestCluster): StatePart<SavedLogs> => ({
  initial: new Map(),

  obstacle() {
    const loading = nodes.all.find(({ brokerRole }) => !brokerRole.groups.isLoaded);
    return loading && `node ${loading.nodeId} is loading its groups`;
  },

  save() {
    const codec = recordCodec(GROUP_RECORDS);
    const saved = new Map<string, SavedLog>();
    for (const { brokerRole, replicas } of nodes.all) {
      for (const [index, { decider }] of brokerRole.groups.terms) {
        const log = replicas.get(OFFSETS_TOPIC, index)?.log;
        if (log === undefined || log.endOffset === 0) continue;
        const records = Array.from(lastingRecords(decider.state), (one) => codec.encode(one));
        saved.set(partitionKey(log), logOfRecords(records, log, time.clock.wallMs()));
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

/** What remains of the groups without their members. */
function* lastingRecords(state: GroupState): Iterable<GroupRecord> {
  for (const groupId of state.groupIds()) {
    for (const [topic, partitions] of state.offsets.ofGroup(groupId)) {
      for (const [index, offset] of partitions) yield offsetRecord(groupId, topic, index, offset);
    }
    const group = state.epochGroup(groupId);
    if (group?.type !== 'share') continue;
    // Without these, the group would replace the restored states of its records with new ones.
    const { epoch, metadataHash, topics } = group as ShareGroup;
    const { topicsRecord }: typeof ShareRecords = require('../../../group/share/record');
    yield { type: 'ShareGroupMetadata', key: { groupId }, value: { epoch, metadataHash } };
    yield topicsRecord(groupId, topics);
  }
}
