/**
 * Implements `reset`, `snapshot`, `restore` and `advanceTime`, each as a loop over the parts of the
 * state in `parts/`. A reset restores the initial state of the parts, so read `#restore` first.
 */
import { ArgumentError } from '../../base/argument-error';
import { isSystemTopic, SCHEMAS_TOPIC } from '../../base/ids';
import { Mutex } from '../../base/mutex';
import { nextTurn } from '../../base/next-turn';
import { sum } from '../../base/sum';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import { printWarning } from '../../platform/process/host-process';
import type { TestCluster } from '../cluster';
import { BOOLEAN, checkFields } from '../helpers/arguments';
import type { IdleWaits } from '../idle/idle-waits';
import { advanceTime, parseDuration } from './advance-time';
import {
  type CoordinatedGroup,
  listCoordinatedGroups,
  removeReconnectingOnJoin,
  waitForOutdatedMembers,
} from './coordinated-groups';
import { ForcedRejoin } from './forced-rejoin';
import {
  changeAll,
  findBlocker,
  findRestoreBlocker,
  type StatePart,
  type TopicFilter,
} from './part';
import { createParts } from './parts';
import { formatReplica } from './parts/logs';
import { type Blocker, RunningNodes } from './running-nodes';
import { type SavedState, SnapshotStore } from './snapshot-store';
import type { AdvanceTimeOptions, ResetOptions, Snapshot, StateHelpers } from './types';

/** The turns of the event loop from `socket.end()` in this process until the broker has closed. */
const TURNS_TO_CLOSE = 4;
/** By default, librdkafka lets a Fetch wait for 500 ms. Brokers for tests shorten that to 50. */
const MAX_FETCH_WAIT_MS = 600;
const POLL_INTERVAL_MS = 1;
const SNAPSHOT_ID_BYTES = 8;

interface RestorePlan {
  /** A reset has no snapshot, and restores the initial state. */
  readonly snapshot?: SavedState;
  /** Selects the topics that stay although the restored state does not have them. */
  readonly shouldKeepTopic: TopicFilter;
  readonly quietPeriodMs?: number | undefined;
}

/** Runs the operations of `StateHelpers` one after another, and keeps the snapshots. */
export class ClusterState implements StateHelpers {
  readonly #nodes: RunningNodes;
  readonly #parts: readonly StatePart[];
  readonly #snapshots: SnapshotStore;
  #hasWarnedOfAcls = false;
  readonly #mutex = new Mutex();
  readonly #findBlocker = (): Blocker => findBlocker(this.#parts);

  constructor(
    private readonly cluster: TestCluster,
    private readonly idle: Pick<IdleWaits, 'beforeReset' | 'beforeSnapshot'>,
  ) {
    // A broker that is cut off cannot catch up with the metadata, so no helper waits for it.
    this.#nodes = new RunningNodes(() => cluster.connectedBrokers, cluster.platform.clock);
    this.#parts = createParts(this.#nodes, cluster);
    this.#snapshots = new SnapshotStore(cluster.memory);
  }

  /** `LazyHelpers` has validated the options, and calls this only for a broker that was used. */
  async reset(options: ResetOptions = {}): Promise<void> {
    const { ownRegistry, registryUrl, traffic } = this.cluster;
    if (options.deleteSubjects === true && ownRegistry === undefined && registryUrl !== undefined) {
      throw new ArgumentError(
        'reset: deleteSubjects does not change an external registry, because others may use it.',
      );
    }

    const { deleteTopics } = options;
    const shouldKeepTopic: TopicFilter = (name) =>
      deleteTopics === 'new' ? traffic.topicsBeforeTest.has(name) : !deleteTopics;
    await this.#enqueue(async () => {
      await this.#restore({ shouldKeepTopic, quietPeriodMs: options.quietPeriod });
      // An unused registry has no topic, and has not loaded its code.
      const isRegistryUsed = this.#nodes.image.topicByName(SCHEMAS_TOPIC) !== undefined;
      if (options.deleteSubjects && isRegistryUsed) await ownRegistry?.deleteSubjects();
    });
  }

  async snapshot(): Promise<Snapshot> {
    const id = this.cluster.platform.random.bytes(SNAPSHOT_ID_BYTES).toString('hex');
    const state = await this.#enqueue(async () => {
      // If it saved an output without its commit, each restore would repeat that output.
      await this.idle.beforeSnapshot();
      return this.#nodes.runWhenReady(this.#findBlocker, () => this.#save());
    });
    this.#snapshots.add(id, state);
    this.cluster.clients.hasSnapshot = true;
    this.cluster.traffic.setupWrites.onSnapshotOrReset();
    return { id };
  }

  async restore(snapshot: Snapshot): Promise<void> {
    // A caller without types can pass undefined.
    const state = this.#snapshots.use(snapshot?.id);
    await this.#enqueue(() => this.#restore({ snapshot: state, shouldKeepTopic: () => false }));
  }

  async advanceTime(duration: number | string, options: AdvanceTimeOptions = {}): Promise<void> {
    const durationMs = parseDuration(duration);
    checkFields('advanceTime', 'options', options, { sessions: BOOLEAN });
    const mode = { endsSessions: options.sessions === true };
    await this.#enqueue(() => advanceTime(this.#nodes, this.#parts, durationMs, mode));
  }

  async #restore(plan: RestorePlan): Promise<void> {
    const { clients, traffic } = this.cluster;
    await this.#waitForPendingCloses();
    // These members may rejoin with new ids after the repair, so their topics are noted first.
    clients.reconnectingTopicsAtReset = traffic.consumers.reconnectingTopicsByGroup;

    // All replicas get their new logs in the same turn, so every node must take part.
    await this.cluster.repair();
    // This removes the faults and holds, which could keep a service from finishing or rejoining.
    traffic.resetHelpers();
    await this.#nodes.waitUntilReady(() => describeFencedNode(this.#nodes) ?? this.#findBlocker());
    removeReconnectingOnJoin(this.#nodes, this.cluster);
    await this.idle.beforeReset(plan.quietPeriodMs);
    if (plan.snapshot !== undefined) {
      this.#snapshots.checkRoomToRestore(plan.snapshot, this.#countReplicatedBytes());
    }

    // This resets the helpers again, because the test may have called one during the waits.
    traffic.reset();
    traffic.setupWrites.onSnapshotOrReset();
    await this.#replaceStateDuringRejoin(plan);
    if (this.#nodes.brokers.length > 1) await waitForOutdatedMembers(this.#nodes, this.cluster);
    // The next test must not find the requests that clients have sent in the meantime.
    traffic.journal.clear();
  }

  /** A client that the test has just disconnected must not count as running. */
  async #waitForPendingCloses(): Promise<void> {
    const { traffic, platform } = this.cluster;
    const letBrokersReadSockets = async () => {
      for (let turn = 0; turn < TURNS_TO_CLOSE; turn++) await nextTurn(platform.clock);
    };
    await letBrokersReadSockets();

    // The broker does not read these sockets until their waiting Fetch has ended.
    let connections = traffic.consumers.possiblyClosedConnections;
    if (connections.length === 0) return;
    const maxPolls = MAX_FETCH_WAIT_MS / POLL_INTERVAL_MS;
    for (let poll = 0; poll < maxPolls && connections.length > 0; poll++) {
      await platform.clock.sleep(POLL_INTERVAL_MS);
      const unreadConnections = new Set(traffic.consumers.possiblyClosedConnections);
      connections = connections.filter((connection) => unreadConnections.has(connection));
    }
    await letBrokersReadSockets();
  }

  async #replaceStateDuringRejoin(plan: RestorePlan): Promise<void> {
    const { traffic, platform } = this.cluster;
    const rejoiningGroups = listCoordinatedGroups(this.#nodes, this.cluster).filter(
      (group) => group.hasRunningMembers && mustRejoin(group, plan),
    );
    const rejoin = new ForcedRejoin(rejoiningGroups, platform.clock, traffic.reads);
    if (rejoiningGroups.length > 0) traffic.addStage(rejoin);
    try {
      await rejoin.run(() => this.#replaceState(plan));
    } finally {
      traffic.removeStage(rejoin);
    }
  }

  async #replaceState({ snapshot, shouldKeepTopic }: RestorePlan): Promise<void> {
    const getSaved = (part: StatePart) => (snapshot ? snapshot.byPart.get(part) : part.initial);
    if (snapshot === undefined) this.#warnOfRemovedAcls();

    for (const part of this.#parts) await part.prepare?.(getSaved(part), shouldKeepTopic);
    await this.#nodes.runWhenReady(
      () => findRestoreBlocker(this.#parts) ?? describeLaggingReplica(this.#nodes),
      () => changeAll(this.#parts, (part) => part.restore(getSaved(part))),
    );
    // The coordinators still have to read their new logs.
    await this.#nodes.waitUntilReady(this.#findBlocker);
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

  #save(): SavedState {
    const sizeInBytes = sum(this.#nodes.usedTopicLogs.map((log) => log.sizeInBytes));
    this.#snapshots.checkRoomToSave(sizeInBytes);
    const byPart = new Map(this.#parts.map((part) => [part, part.save()]));
    return { byPart, sizeInBytes, replicatedBytes: this.#countReplicatedBytes() };
  }

  #countReplicatedBytes(): number {
    let bytes = 0;
    for (const { topic, log, isLeader, registration } of this.#nodes.replicas) {
      if (!isLeader || isSystemTopic(topic)) continue;
      bytes += (log?.sizeInBytes ?? 0) * (registration?.replicas.length ?? 1);
    }
    return bytes;
  }

  /** Starts `operation` when the calls before it have ended, whether they failed or not. */
  #enqueue<T>(operation: () => Promise<T>): Promise<T> {
    return keepProcessAlive(() => this.#mutex.run(operation));
  }
}

function mustRejoin(group: CoordinatedGroup, { snapshot }: RestorePlan): boolean {
  // In a reset, positions stay valid. Only Kafka Streams has to drop its state stores.
  if (snapshot === undefined) return group.isKafkaStreams;
  // Members must rewind to the restored offsets. The positions of a share group are in the broker.
  return group.type !== 'share';
}

function describeFencedNode({ brokers, image }: RunningNodes): Blocker {
  const node = brokers.find(({ nodeId }) => image.broker(nodeId)?.isFenced !== false);
  return node && `node ${node.nodeId} is fenced`;
}

function describeLaggingReplica(nodes: RunningNodes): Blocker {
  const replica = nodes.replicas.find(
    ({ registration }) => registration?.isr.length !== registration?.replicas.length,
  );
  return replica && `a replica of ${formatReplica(replica)} is not in sync`;
}
