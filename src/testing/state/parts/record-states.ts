/**
 * The states of records in share groups. A snapshot has what the share coordinators have stored, so
 * it has no locks. This part loads no code of share groups that the brokers have not loaded.
 */
import { SHARE_STATE_TOPIC } from '../../../base/ids';
import type { WallMs } from '../../../base/times';
import { Errors } from '../../../protocol/errors';
import type * as Records from '../../../share/coordinator/records';
import type { StoredPartition } from '../../../share/coordinator/state';
import type * as Persister from '../../../share/persister';
import { recordCodec } from '../../../state-machine/record-codec';
import type { TestCluster } from '../../cluster';
import { partitionKey } from '../broker-time';
import { groupsOf } from '../coordinated-groups';
import type { StatePart } from '../part';
import type { RunningNodes } from '../running-nodes';
import { logOfRecords, replaceLogs, type SavedLog, type SavedLogs } from './logs';

type Stored = readonly Pick<StoredPartition, 'key' | 'value'>[];

const coordinatorKey: typeof Persister.coordinatorKey = (key) =>
  (require('../../../share/persister') as typeof Persister).coordinatorKey(key);

export function shareStatePart(nodes: RunningNodes, cluster: TestCluster): StatePart<Stored> {
  const inUse = () =>
    nodes.all.flatMap(({ nodeId, replicas, brokerRole: { loadedShare: share } }) =>
      share === undefined ? [] : { nodeId, replicas, share },
    );
  const stored = (): Stored =>
    inUse().flatMap(({ share }) =>
      [...share.coordinator.terms.values()].flatMap(({ decider }) => [
        ...decider.state.partitions(),
      ]),
    );
  return {
    initial: [],

    blocker() {
      const loading = inUse().find(({ share }) => !share.coordinator.isLoaded);
      return loading && `node ${loading.nodeId} is loading the state of share groups`;
    },

    // An in-flight write would change the restored state.
    restoreBlocker() {
      const busy = inUse().find(
        ({ share: { leader, persister, groupStates } }) =>
          !leader.isIdle || !persister.isIdle || !groupStates.isIdle,
      );
      return busy && `node ${busy.nodeId} is storing the state of share groups`;
    },

    save: stored,

    restore(saved) {
      if (saved.length === 0 && inUse().length === 0) return;
      const running = new Set(
        groupsOf(nodes, cluster).flatMap((group) =>
          group.running.length > 0 ? group.groupId : [],
        ),
      );
      const emptyLogs = new Map(
        nodes.leaderLogs.flatMap((log) =>
          log.startOffset === log.endOffset ? [[partitionKey(log), log]] : [],
        ),
      );
      for (const { share } of inUse()) {
        share.leader.givenUp.clear();
        for (const led of share.leader.partitions) {
          // If its log was emptied, a share partition moves to the log start by itself, and still
          // accepts old acknowledgements.
          const continues = running.has(led.key.groupId) && emptyLogs.has(partitionKey(led.key));
          if (!continues) led.close(Errors.NONE);
        }
      }
      const savedValues = new Map(saved.map(({ key, value }) => [coordinatorKey(key), value]));
      // A running group keeps its epochs, which the leaders and its coordinator know.
      const kept = stored()
        .filter(({ key }) => running.has(key.groupId))
        .map(({ key, value }) => {
          const start = emptyLogs.get(partitionKey(key))?.startOffset;
          const restored = start === undefined ? savedValues.get(coordinatorKey(key)) : undefined;
          const {
            startOffset = start ?? -1,
            stateBatches = [],
            deliveryCompleteCount = 0,
          } = restored ?? {};
          return { key, value: { ...value, startOffset, stateBatches, deliveryCompleteCount } };
        });
      const all = [...kept, ...saved.filter(({ key }) => !running.has(key.groupId))];
      replaceLogs(
        nodes,
        ({ topic }) => topic === SHARE_STATE_TOPIC,
        logsOf(nodes, all, cluster.time.clock.wallMs()),
      );
    },

    // In each step, a running consumer would lock a record again, and use up its delivery attempts.
    async advanceOnce(durationMs) {
      await nodes.finish(inUse().map(({ share }) => share.leader.ageLocks(durationMs)));
    },
  };
}

/** The logs of `__share_group_state` that have only these states. */
function logsOf(nodes: RunningNodes, all: Stored, nowMs: WallMs): SavedLogs {
  const { SHARE_RECORDS }: typeof Records = require('../../../share/coordinator/records');
  const codec = recordCodec(SHARE_RECORDS);
  const { coordinator } = nodes.all[0].services.share;
  const logs = new Map<string, SavedLog>();
  for (const log of nodes.leaderLogs.filter(({ topic }) => topic === SHARE_STATE_TOPIC)) {
    const records = all
      .filter(({ key }) => coordinator.partitionFor(coordinatorKey(key)) === log.partition)
      .map(({ key, value }) => codec.encode({ type: 'ShareSnapshot', key, value }));
    if (records.length > 0) logs.set(partitionKey(log), logOfRecords(records, log, nowMs));
  }
  return logs;
}
