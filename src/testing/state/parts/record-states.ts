/**
 * The part of the state that says which records each share group has delivered or acknowledged
 * (KIP-932). A snapshot has what the share coordinators have stored, so it has no locks.
 *
 * Brokers load the code of share groups on first use. This file must not load it earlier, so it
 * imports only types from `share/`, and calls `require` for the rest.
 */
import { type NodeId, SHARE_STATE_TOPIC } from '../../../base/ids';
import type { TestableNode } from '../../../broker/testable-node';
import { Errors } from '../../../protocol/errors';
import type * as Records from '../../../share/coordinator/records';
import type { StoredPartition } from '../../../share/coordinator/state';
import type * as Persister from '../../../share/persister';
import { recordCodec } from '../../../state-machine/record-codec';
import type { Log } from '../../../storage/log/log';
import type { TestCluster } from '../../cluster';
import { toPartitionKey } from '../broker-time';
import { listCoordinatedGroups } from '../coordinated-groups';
import type { StatePart } from '../part';
import type { Blocker, RunningNodes } from '../running-nodes';
import { buildSavedLog, replaceLogs, type SavedLog, type SavedLogs } from './logs';

/** The state of one group in one partition. */
type ShareState = Pick<StoredPartition, 'key' | 'value'>;

type ShareService = NonNullable<TestableNode['brokerRole']['loadedShare']>;

interface ShareNode {
  readonly nodeId: NodeId;
  readonly share: ShareService;
}

/** Which records of a partition a group has delivered or acknowledged. */
type Progress = Pick<ShareState['value'], 'startOffset' | 'stateBatches' | 'deliveryCompleteCount'>;

/** The start offset -1 lets the leader of the partition choose one. */
const NO_PROGRESS: Progress = { startOffset: -1, stateBatches: [], deliveryCompleteCount: 0 };

/** Restores the states by replacing the logs of `__share_group_state`, and lets locks expire. */
export class ShareStatePart implements StatePart<readonly ShareState[]> {
  readonly initial: readonly ShareState[] = [];

  constructor(
    private readonly nodes: RunningNodes,
    private readonly cluster: TestCluster,
  ) {}

  findBlocker(): Blocker {
    const node = this.#shareNodes.find(({ share }) => !share.coordinator.isLoaded);
    return node && `node ${node.nodeId} is loading the state of share groups`;
  }

  /** An in-flight write would change the restored state. */
  findRestoreBlocker(): Blocker {
    const node = this.#shareNodes.find(
      ({ share }) => !share.leader.isIdle || !share.persister.isIdle || !share.groupStates.isIdle,
    );
    return node && `node ${node.nodeId} is storing the state of share groups`;
  }

  save(): ShareState[] {
    return this.#storedStates;
  }

  restore(savedStates: readonly ShareState[]): void {
    if (savedStates.length === 0 && this.#shareNodes.length === 0) return;

    const runningGroups = listCoordinatedGroups(this.nodes, this.cluster).filter(
      (group) => group.hasRunningMembers,
    );
    const runningGroupIds = new Set(runningGroups.map(({ groupId }) => groupId));
    const emptyLogs = new Map(this.nodes.emptyLogs.map((log) => [toPartitionKey(log), log]));
    this.#closeSharePartitions(runningGroupIds, emptyLogs);

    const savedByKey = new Map(savedStates.map((state) => [toCoordinatorKey(state), state]));
    const chooseProgress = (state: ShareState): Progress => {
      const emptyLog = emptyLogs.get(toPartitionKey(state.key));
      // A leader that chose the latest offset later could skip the first records of the next test.
      if (emptyLog !== undefined) return { ...NO_PROGRESS, startOffset: emptyLog.startOffset };
      return savedByKey.get(toCoordinatorKey(state))?.value ?? NO_PROGRESS;
    };
    const runningStates = this.#storedStates
      .filter(({ key }) => runningGroupIds.has(key.groupId))
      .map((state) => replaceProgress(state, chooseProgress(state)));
    const otherStates = savedStates.filter(({ key }) => !runningGroupIds.has(key.groupId));

    const logs = this.#buildLogs([...runningStates, ...otherStates]);
    replaceLogs(this.nodes, ({ topic }) => topic === SHARE_STATE_TOPIC, logs);
  }

  /**
   * Ages the locks only once. If they aged in each step, a running consumer would lock a record
   * again and again, and use up its delivery attempts.
   */
  async advanceOnce(durationMs: number): Promise<void> {
    const tasks = this.#shareNodes.map(({ share }) => share.leader.ageLocks(durationMs));
    await this.nodes.waitForTasks(tasks);
  }

  /** The nodes on which something has used share groups. */
  get #shareNodes(): ShareNode[] {
    const shareNodes: ShareNode[] = [];
    for (const { nodeId, brokerRole } of this.nodes.brokers) {
      const share = brokerRole.loadedShare;
      if (share !== undefined) shareNodes.push({ nodeId, share });
    }
    return shareNodes;
  }

  get #storedStates(): ShareState[] {
    return this.#shareNodes
      .flatMap(({ share }) => [...share.coordinator.terms.values()])
      .flatMap(({ decider }) => [...decider.state.partitions()]);
  }

  /** Makes the leaders forget what they have in memory, so that they read the restored states. */
  #closeSharePartitions(
    runningGroupIds: ReadonlySet<string>,
    emptyLogs: ReadonlyMap<string, Log>,
  ): void {
    for (const { share } of this.#shareNodes) {
      share.leader.givenUp.clear();
      for (const partition of share.leader.partitions) {
        const { key } = partition;
        // If its log was emptied, a share partition moves to the log start by itself, and still
        // accepts old acknowledgements.
        const canContinue = runningGroupIds.has(key.groupId) && emptyLogs.has(toPartitionKey(key));
        if (!canContinue) partition.close(Errors.NONE);
      }
    }
  }

  /** Builds logs for `__share_group_state` that have only these states. */
  #buildLogs(states: readonly ShareState[]): SavedLogs {
    const { SHARE_RECORDS }: typeof Records = require('../../../share/coordinator/records');
    const codec = recordCodec(SHARE_RECORDS);
    // All brokers map a key to the same partition, so any of them will do.
    const { coordinator } = this.nodes.brokers[0].services.share;
    const nowMs = this.cluster.time.clock.wallMs();

    const logs = new Map<string, SavedLog>();
    for (const log of this.nodes.leaderLogs.filter(({ topic }) => topic === SHARE_STATE_TOPIC)) {
      const records = states
        .filter((state) => coordinator.partitionFor(toCoordinatorKey(state)) === log.partition)
        .map(({ key, value }) => codec.encode({ type: 'ShareSnapshot', key, value }));
      if (records.length > 0) logs.set(toPartitionKey(log), buildSavedLog(records, log, nowMs));
    }
    return logs;
  }
}

/** Keeps the epochs of a running group, because the leaders and its coordinator know them. */
function replaceProgress(
  { key, value }: ShareState,
  { startOffset, stateBatches, deliveryCompleteCount }: Progress,
): ShareState {
  return { key, value: { ...value, startOffset, stateBatches, deliveryCompleteCount } };
}

function toCoordinatorKey({ key }: ShareState): string {
  const { coordinatorKey }: typeof Persister = require('../../../share/persister');
  return coordinatorKey(key);
}
