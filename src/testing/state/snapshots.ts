/** Saves the state of all nodes, and returns to it. A reset returns to the state at the start. */
import { isInternalTopic, OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import type { Clock } from '../../platform/platform';
import { NO_PARTITIONS, type Transaction } from '../../transaction/transaction';
import { type BrokerTime, partitionKey, type TimeState } from './broker-time';
import type { LiveClients } from './live-clients';
import type { Obstacle, RunningNodes } from './running-nodes';
import { fillLog, type SavedLog, saveOffsets, saveRecords } from './saved-log';
import { deletionRecords, restoringRecords, type SavedMetadata } from './saved-metadata';

export interface SavedState extends SavedMetadata {
  /** By `partitionKey`. Empty logs are missing. */
  readonly logs: ReadonlyMap<string, SavedLog>;
  readonly sizeInBytes: number;
  readonly time: TimeState;
}

export interface StateParts {
  readonly nodes: RunningNodes;
  readonly time: BrokerTime;
  readonly clients: LiveClients;
}

/** Rejects if the records take more than `maxBytes`. */
export function save({ nodes, time }: StateParts, maxBytes: number): Promise<SavedState> {
  return nodes.when(
    () => nodes.unsettled(),
    () => copyState(nodes, time, maxBytes),
  );
}

function copyState(nodes: RunningNodes, time: BrokerTime, maxBytes: number): SavedState {
  const nowMs = time.clock.wallMs();
  const used = nodes.leaderLogs.filter((log) => log.endOffset > 0 && !isInternalTopic(log.topic));
  const sizeInBytes = used.reduce((sum, log) => sum + log.sizeInBytes, 0);
  if (sizeInBytes > maxBytes) {
    throw new Error(`The topics have ${sizeInBytes} bytes. A snapshot holds at most ${maxBytes}.`);
  }
  const logs = new Map(used.map((log) => [partitionKey(log), saveRecords(log, nowMs)]));
  for (const { brokerRole, replicas } of nodes.all) {
    for (const [index, { decider }] of brokerRole.groups.terms) {
      const log = replicas.get(OFFSETS_TOPIC, index)?.log;
      if (log === undefined || log.endOffset === 0) continue;
      logs.set(partitionKey(log), saveOffsets(log, decider.state, nowMs));
    }
  }
  const { image } = nodes;
  const topics = [...image.topics()].filter(({ name }) => !isInternalTopic(name));
  return { image, topics, logs, sizeInBytes, time: time.state };
}

/** All nodes must be running. Calls `onReplaced` at the moment at which the old state ends. */
export async function restore(
  parts: StateParts,
  saved: SavedState,
  onReplaced: () => void,
): Promise<void> {
  const { nodes, time } = parts;
  await nodes.until(() => fencedNode(nodes));
  const kept = new Set(saved.topics.map(({ id }) => id));
  for (const { topic, topicId, log } of nodes.replicas) {
    if (kept.has(topicId) || isInternalTopic(topic)) continue;
    // Otherwise the records of all tests of the last minute would stay in memory.
    log?.updateSettings({ ...log.settings, fileDeleteDelayMs: 0 });
  }
  await nodes.changeMetadata((image) => deletionRecords(image, saved));
  await nodes.changeMetadata((image) => restoringRecords(image, saved));
  await nodes.when(
    () => nodes.unsettled() ?? laggingReplica(nodes),
    () => {
      onReplaced();
      return replaceState(parts, saved);
    },
  );
  if ([...saved.logs.values()].some(({ startOffset }) => startOffset > 0)) {
    // A start offset survives a kill only if it is in a checkpoint.
    const folders = nodes.all.flatMap(({ logs }) => logs.folders);
    await nodes.finish(folders.map((folder) => folder.checkpointsCleaned()));
  }
  await answerEarlierFetches(time.clock);
  // Coordinators load the saved offsets.
  if (saved.logs.size > 0) await nodes.until(() => nodes.unsettled());
}

/** Changes everything in one turn, so that no request sees a part of it. */
function replaceState({ nodes, time, clients }: StateParts, saved: SavedState): Promise<void> {
  time.state = saved.time;
  replaceLogs(nodes, saved);
  const isOpen = ({ status }: Transaction): boolean => status === 'Ongoing';
  clients.afterReset(
    nodes.all,
    nodes.transactions.filter(isOpen).map(({ transactionalId }) => transactionalId),
  );
  // Producers keep their ids and epochs. Their records are gone, so no markers are needed.
  const updatedAtMs = time.clock.wallMs();
  const aborted = { status: 'CompleteAbort', partitions: NO_PARTITIONS, clientVersion: 0 } as const;
  return nodes.changeTransactions(
    (transaction) => isOpen(transaction) || transaction.updatedAtMs > updatedAtMs,
    (update, before) => {
      const next = { ...before, ...(isOpen(before) && aborted), updatedAtMs };
      update.transition(before, next, 'a test has reset the broker');
    },
  );
}

function replaceLogs(nodes: RunningNodes, { logs }: SavedState): void {
  // A follower whose log is still empty may be about to receive records.
  const used = new Set(nodes.leaderLogs.filter(({ endOffset }) => endOffset > 0).map(partitionKey));
  for (const { replicas } of nodes.all) {
    for (const replica of [...replicas.all()]) {
      if (replica.topic === TRANSACTIONS_TOPIC) continue;
      const key = partitionKey({ topicId: replica.topicId, partition: replica.index });
      const saved = logs.get(key);
      if (saved === undefined && !used.has(key)) continue;
      replicas.recreate(replica, (log) => saved && fillLog(log, saved));
    }
  }
}

/** If new records came first, a leader would take a follower's old offset for a confirmation. */
async function answerEarlierFetches(clock: Clock): Promise<void> {
  // Only the second turn is sure to follow a poll for data.
  await nextTurn(clock);
  await nextTurn(clock);
}

function fencedNode({ all, image }: RunningNodes): Obstacle {
  const fenced = all.find(({ nodeId }) => image.broker(nodeId)?.isFenced !== false);
  return fenced && `node ${fenced.nodeId} is fenced`;
}

function laggingReplica(nodes: RunningNodes): Obstacle {
  const lagging = nodes.replicas.find(
    ({ registration }) => registration?.isr.length !== registration?.replicas.length,
  );
  return lagging && `a replica of ${lagging.topic}-${lagging.index} is not in sync`;
}
