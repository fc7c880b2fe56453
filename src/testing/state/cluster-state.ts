/**
 * `reset`, `snapshot`, `restore` and `advanceTime`. Each of them loops over the parts of the state
 * in `parts/`. A reset restores the state that the parts had at the start: read `#restore` first.
 */

import { ArgumentError } from '../../base/argument-error';
import { isSystemTopic, SCHEMAS_TOPIC } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { OperatorError } from '../../base/operator-error';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import { printWarning } from '../../platform/process/host-process';
import type { TestCluster } from '../cluster';
import { BOOLEAN, checkFields, MILLISECONDS, rule } from '../helpers/arguments';
import type { IdleWaits } from '../idle/idle-waits';
import { advanceTime, parseDuration } from './advance-time';
import { groupsOf, removeReconnectingOnJoin } from './coordinated-groups';
import { ForcedRejoin } from './forced-rejoin';
import { changeAll, findBlocker, type KeepsTopic, type StatePart } from './part';
import { createParts } from './parts';
import { type Blocker, RunningNodes } from './running-nodes';
import type { AdvanceTimeOptions, ResetOptions, Snapshot, StateHelpers } from './types';

const MAX_SNAPSHOTS = 100;
const MAX_SNAPSHOT_BYTES = 2 ** 30;
/** A reset keeps the snapshots, so they must leave most of the memory limit to the topics. */
const SNAPSHOT_MEMORY_SHARE = 1 / 4;
/** From `socket.end()` of a client in this process until the broker has closed the connection. */
const TURNS_TO_CLOSE = 4;
/** By default, librdkafka lets a Fetch wait for 500 ms. Brokers for tests shorten that to 50. */
const MAX_FETCH_WAIT_MS = 600;
const RESET_OPTIONS = {
  deleteTopics: rule("true, false or 'new'", (value) => value === 'new' || !BOOLEAN(value)),
  deleteSubjects: rule("true, false or 'own'", (value) => value === 'own' || !BOOLEAN(value)),
  quietPeriod: MILLISECONDS,
};

interface SavedState {
  readonly byPart: ReadonlyMap<StatePart, unknown>;
  /** The size of the records. */
  readonly sizeInBytes: number;
  /** Their size on all replicas together. */
  readonly replicatedBytes: number;
}

export class ClusterState implements StateHelpers {
  readonly #nodes: RunningNodes;
  readonly #parts: readonly StatePart[];
  /** The least recently used snapshot comes first. */
  readonly #snapshots = new Map<string, SavedState>();
  readonly #maxSnapshotBytes: number;
  #snapshotBytes = 0;
  #hasWarnedOfAcls = false;
  #previous: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly cluster: TestCluster,
    private readonly idle: Pick<IdleWaits, 'beforeReset'>,
  ) {
    this.#nodes = new RunningNodes(() => cluster.running, cluster.platform.clock);
    this.#parts = createParts(this.#nodes, cluster);
    const memoryBytes = SNAPSHOT_MEMORY_SHARE * (cluster.memory?.limitBytes ?? Infinity);
    this.#maxSnapshotBytes = Math.min(MAX_SNAPSHOT_BYTES, Math.floor(memoryBytes));
  }

  async reset(options: ResetOptions = {}): Promise<void> {
    checkFields('reset', 'options', options, RESET_OPTIONS);
    const { ownRegistry, registryUrl, traffic } = this.cluster;
    if (options.deleteSubjects === true && ownRegistry === undefined && registryUrl !== undefined) {
      throw new ArgumentError(
        'reset: deleteSubjects does not change an external registry, because others may use it.',
      );
    }
    const { deleteTopics } = options;
    const keepsTopic: KeepsTopic = (name) =>
      deleteTopics === 'new' ? traffic.topicsBeforeTest.has(name) : !deleteTopics;
    await this.#inOrder(async () => {
      await this.#restore(undefined, keepsTopic, options.quietPeriod);
      // An unused registry has no topic, and has not loaded its code.
      const isUsed = this.#nodes.image.topicByName(SCHEMAS_TOPIC) !== undefined;
      if (options.deleteSubjects && isUsed) await ownRegistry?.deleteSubjects();
    });
  }

  async snapshot(): Promise<Snapshot> {
    const id = this.cluster.platform.random.bytes(8).toString('hex');
    const save = () => this.#nodes.when(this.#blocker, () => this.#save());
    this.#keep(id, await this.#inOrder(save));
    return { id };
  }

  async restore(snapshot: Snapshot): Promise<void> {
    const saved = this.#snapshots.get(snapshot?.id);
    if (saved === undefined) {
      throw new ArgumentError(
        'This broker has no such snapshot: pass the result of `await snapshot()`. Only the last ' +
          `${MAX_SNAPSHOTS} snapshots are kept, up to ${this.#maxSnapshotBytes} bytes in all.`,
      );
    }
    this.#keep(snapshot.id, saved);
    await this.#inOrder(() => this.#restore(saved, () => false));
  }

  async advanceTime(duration: number | string, options: AdvanceTimeOptions = {}): Promise<void> {
    const durationMs = parseDuration(duration);
    checkFields('advanceTime', 'options', options, { sessions: BOOLEAN });
    const endsSessions = options.sessions === true;
    await this.#inOrder(() => advanceTime(this.#nodes, this.#parts, durationMs, endsSessions));
  }

  /** Without a snapshot, this is a reset. */
  async #restore(
    snapshot: SavedState | undefined,
    keepsTopic: KeepsTopic,
    quietPeriodMs?: number,
  ): Promise<void> {
    const { clients, traffic, platform } = this.cluster;
    await this.#waitForPendingCloses();
    clients.returning = traffic.consumers.reconnectingTopicsByGroup;
    // All replicas get their new logs in the same turn, so every node must take part.
    await this.cluster.repair();
    // This removes the faults and holds, which could keep a service from finishing or rejoining.
    traffic.onReset?.();
    await this.#nodes.until(() => fencedNode(this.#nodes) ?? this.#blocker());
    await this.idle.beforeReset(quietPeriodMs);
    if (snapshot) this.#assertRoom('restore', snapshot.replicatedBytes - this.#replicatedBytes());
    traffic.reset();
    const running = groupsOf(this.#nodes, this.cluster).filter((group) => group.running.length > 0);
    removeReconnectingOnJoin(running, this.cluster);
    // Kafka Streams must drop its stores. The broker itself has the positions of a share group.
    const rejoining = running.filter((group) =>
      snapshot ? group.type !== 'share' : group.isKafkaStreams,
    );
    const rejoin = new ForcedRejoin(rejoining, platform.clock, traffic.reads);
    if (rejoining.length > 0) traffic.addStage(rejoin);
    try {
      await rejoin.run(() => this.#replaceState(snapshot, keepsTopic));
    } finally {
      traffic.removeStage(rejoin);
    }
    // The next test must not find the requests that clients have sent in the meantime.
    traffic.journal.clear();
  }

  /** A client that the test has just disconnected must not count as running. */
  async #waitForPendingCloses(): Promise<void> {
    const { traffic, platform } = this.cluster;
    const readSockets = async () => {
      for (let turn = 0; turn < TURNS_TO_CLOSE; turn++) await nextTurn(platform.clock);
    };
    await readSockets();
    let uncertain = traffic.consumers.possiblyClosedConnections;
    if (uncertain.length === 0) return;
    for (let ms = 0; uncertain.length > 0 && ms < MAX_FETCH_WAIT_MS; ms++) {
      await platform.clock.sleep(1);
      uncertain = traffic.consumers.possiblyClosedConnections.filter((connection) =>
        uncertain.includes(connection),
      );
    }
    await readSockets();
  }

  async #replaceState(snapshot: SavedState | undefined, keepsTopic: KeepsTopic): Promise<void> {
    const nodes = this.#nodes;
    const parts = this.#parts;
    const savedOf = (part: StatePart) => (snapshot ? snapshot.byPart.get(part) : part.initial);
    if (snapshot === undefined) this.#warnOfRemovedAcls();
    for (const part of parts) await part.prepare?.(savedOf(part), keepsTopic);
    await nodes.when(
      () => findBlocker(parts, true) ?? laggingReplica(nodes),
      () => changeAll(parts, (part) => part.restore(savedOf(part))),
    );
    // The coordinators still have to read their new logs.
    await nodes.until(this.#blocker);
  }

  /** A suite that creates its ACLs once would lose them without notice. */
  #warnOfRemovedAcls(): void {
    if (this.#hasWarnedOfAcls) return;
    const initialAcls = this.cluster.initialMetadata.image.aclsById;
    const currentAcls = [...this.#nodes.image.aclsById.values()];
    if (currentAcls.every(({ id }) => initialAcls.has(id))) return;
    this.#hasWarnedOfAcls = true;
    printWarning(
      'ottla: a reset removes the ACLs that a client has created. To keep them, list them in the ' +
        'option acls, or take a snapshot() and restore() it instead of the reset.',
    );
  }

  readonly #blocker = (): Blocker => findBlocker(this.#parts);

  #save(): SavedState {
    const sizeInBytes = this.#nodes.usedTopicLogs.reduce((sum, log) => sum + log.sizeInBytes, 0);
    if (sizeInBytes > this.#maxSnapshotBytes) {
      const fix = sizeInBytes > MAX_SNAPSHOT_BYTES ? '' : ' With dataDir, it holds 1 GiB.';
      throw new OperatorError(
        `The topics have ${sizeInBytes} bytes. ` +
          `A snapshot holds at most ${this.#maxSnapshotBytes}.${fix}`,
      );
    }
    // Beyond the maximum, older snapshots make room.
    const remainingBytes = this.#maxSnapshotBytes - this.#snapshotBytes;
    this.#assertRoom('snapshot', Math.min(sizeInBytes, remainingBytes));
    const byPart = new Map(this.#parts.map((part) => [part, part.save()]));
    return { byPart, sizeInBytes, replicatedBytes: this.#replicatedBytes() };
  }

  #replicatedBytes(): number {
    let bytes = 0;
    for (const { topic, log, isLeader, registration } of this.#nodes.replicas) {
      if (!isLeader || isSystemTopic(topic)) continue;
      bytes += (log?.sizeInBytes ?? 0) * (registration?.replicas.length ?? 1);
    }
    return bytes;
  }

  #assertRoom(helper: string, addedBytes: number): void {
    const { memory } = this.cluster;
    if (memory === undefined || addedBytes <= 0 || memory.hasRoomFor(addedBytes)) return;
    throw new OperatorError(`${helper}: the records do not fit. ${memory.limitMessage}`);
  }

  /** Marks the snapshot as the most recently used, and drops old ones beyond the limits. */
  #keep(id: string, saved: SavedState): void {
    const snapshots = this.#snapshots;
    snapshots.delete(id);
    snapshots.set(id, saved);
    let bytes = [...snapshots.values()].reduce((sum, { sizeInBytes }) => sum + sizeInBytes, 0);
    for (const [oldest, { sizeInBytes }] of snapshots) {
      if (snapshots.size <= MAX_SNAPSHOTS && bytes <= this.#maxSnapshotBytes) break;
      snapshots.delete(oldest);
      bytes -= sizeInBytes;
    }
    this.cluster.memory?.add(bytes - this.#snapshotBytes);
    this.#snapshotBytes = bytes;
  }

  /** Starts `work` when the calls before it have ended, whether they failed or not. */
  #inOrder<T>(work: () => Promise<T>): Promise<T> {
    const result = keepProcessAlive(() => this.#previous.then(work, work));
    this.#previous = result;
    return result;
  }
}

function fencedNode({ all, image }: RunningNodes): Blocker {
  const fenced = all.find(({ nodeId }) => image.broker(nodeId)?.isFenced !== false);
  return fenced && `node ${fenced.nodeId} is fenced`;
}

function laggingReplica(nodes: RunningNodes): Blocker {
  const lagging = nodes.replicas.find(
    ({ registration }) => registration?.isr.length !== registration?.replicas.length,
  );
  return lagging && `a replica of ${lagging.topic}-${lagging.index} is not in sync`;
}
