/**
 * The states of records in share groups. A snapshot has what the share coordinators have stored, so
 * it has no locks. This part loads no code of share groups that the brokers have not loaded.
 */
import { SHARE_STATE_TOPIC } from '../../../base/ids';
import { recordCodec } from '../../../machine/record-codec';
import type * as Records from '../../../share/coordinator/records';
import type { TestCluster } from '../../cluster';
import { partitionKey } from '../broker-time';
import type { StatePart } from '../part';
import type { RunningNodes } from '../running-nodes';
import { logOfRecords, replaceLogs, type SavedLog, type SavedLogs } from './logs';

export function deliveriesPart(nodes: RunningNodes, { time }: TestCluster): StatePart<SavedLogs> {
  const inUse = () =>
    nodes.all.flatMap(({ nodeId, replicas, brokerRole: { loadedShare: share } }) =>
      share === undefined ? [] : { nodeId, replicas, share },
    );
  return {
    initial: new Map(),

    obstacle() {
      const loading = inUse().find(({ share }) => !share.coordinator.isLoaded);
      return loading && `node ${loading.nodeId} is loading the state of share groups`;
    },

    // A write that is on its way would change the restored state.
    obstacleToRestore() {
      const busy = inUse().find(
        ({ share: { leader, persister, groupStates } }) =>
          !leader.isIdle || !persister.isIdle || !groupStates.isIdle,
      );
      return busy && `node ${busy.nodeId} is storing the state of share groups`;
    },

    save() {
      const saved = new Map<string, SavedLog>();
      for (const { replicas, share } of inUse()) {
        const { SHARE_RECORDS }: typeof Records = require('../../../share/coordinator/records');
        const codec = recordCodec(SHARE_RECORDS);
        for (const [index, { decider }] of share.coordinator.terms) {
          const log = replicas.get(SHARE_STATE_TOPIC, index)?.log;
          const records = Array.from(decider.state.partitions(), ({ key, value }) =>
            codec.encode({ type: 'ShareSnapshot', key, value }),
          );
          if (log === undefined || records.length === 0) continue;
          saved.set(partitionKey(log), logOfRecords(records, log, time.clock.wallMs()));
        }
      }
      return saved;
    },

    restore(saved) {
      for (const { share } of inUse()) share.leader.forgetAll();
      replaceLogs(nodes, (topic) => topic === SHARE_STATE_TOPIC, saved);
    },

    // In each step, a running consumer would lock a record again, and so lose all its attempts.
    async advanceOnce(durationMs) {
      await nodes.finish(inUse().map(({ share }) => share.leader.ageLocks(durationMs)));
    },
  };
}
