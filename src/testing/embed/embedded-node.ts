/**
 * A node of an `EmbeddedCluster`, which a test can kill, pause, disconnect and restart. Each start
 * creates a new `KafkaNode` in a new `VirtualProcess`, with the same ports and disk as before.
 * Tests need not await these calls, so a stop or a kill can arrive at any point of a start.
 */
import { inspect } from 'node:util';
import { ANY_FREE_PORT } from '../../base/addresses';
import { ArgumentError } from '../../base/argument-error';
import type { NodeId } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import type { BoundListener } from '../../broker/bind-listener';
import type { KafkaNode } from '../../broker/node';
import {
  idOf,
  interBrokerName,
  isController,
  mainListener,
  named,
  toSettings,
} from '../../broker/plan/node-plan';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import type { Disk, Platform } from '../../platform/platform';
import type { Endpoint } from '../../settings/listeners';
import type { Properties } from '../../settings/settings';
import { NodeHost } from '../../tools/endpoints/node-host';
import type { LeftoverTopics } from '../clients/leftover-topics';
import type { Traffic } from '../traffic/traffic';
import type { ClusterNode } from '../types';
import type { ControlledShutdowns } from './controlled-shutdowns';
import { claimFreePorts } from './free-ports';
import type { NetworkPartitions } from './network-partitions';
import type { NodeSetup } from './node-setup';
import type { TopicList } from './plan-topics';
import { createProcessPlatform } from './process/platform';
import { VirtualProcess } from './process/virtual-process';
import { createTopics } from './topics';

/** What the nodes of a cluster share. */
export interface ClusterContext {
  /** The platform that each virtual process wraps. */
  readonly platform: Platform;
  readonly nodeIds: readonly NodeId[];
  readonly networkPartitions: NetworkPartitions;
  readonly shutdowns: ControlledShutdowns;
  readonly traffic: Traffic;
  /** Called before a stop or a kill, while the clients are still connected. */
  readonly beforeOutage: (nodeId: NodeId) => void;
  /** Called in each start, before the node opens its fixed ports for clients. */
  readonly beforeClients: (node: KafkaNode) => Promise<void>;
  /** Called when a restarted node accepts clients. `restart` waits for the result. */
  readonly afterRestart: (nodeId: NodeId) => Promise<void>;
  /** Whether the whole cluster was stopped. */
  readonly isStopped: () => boolean;
  /** Called if a bug or a failed disk has stopped the node. */
  readonly onFailure: (error: unknown) => void;
}

/** Only a node that is starting or has started has a process of its own. */
type Lifecycle =
  | { readonly phase: 'stopped'; readonly nodeProcess?: never; readonly broker?: never }
  | { readonly phase: 'starting'; readonly nodeProcess: VirtualProcess; readonly broker?: never }
  | { readonly phase: 'started'; readonly nodeProcess: VirtualProcess; readonly broker: KafkaNode };

/** A node across all of its restarts. `ClusterNode` documents the members that tests use. */
export class EmbeddedNode implements ClusterNode {
  readonly nodeId: NodeId;
  /** Owns the HTTP ports. They stay open while the node is stopped, so that links keep working. */
  readonly nodeHost = new NodeHost();
  readonly isController: boolean;
  readonly properties: Properties;
  readonly setup: NodeSetup;
  readonly #disk: Disk;
  readonly #context: ClusterContext;
  #listeners: readonly BoundListener[] = [];

  /** A stop or a kill resets this at once, while a shutdown continues in `#previousProcess`. */
  #lifecycle: Lifecycle = { phase: 'stopped' };
  /** The process that was last stopped or killed. Its ports may not be free yet. */
  #previousProcess: VirtualProcess | undefined;
  /** Resolves when the processes before the latest start have released their ports. */
  #portsReleased = Promise.resolve();
  /** Whether `#previousProcess` is in its controlled shutdown, during which it still votes. */
  #isHandingOver = false;

  // The remaining fields order overlapping calls: a start waits for an earlier stop, and a stop or
  // a kill cancels an earlier start.

  /** The stop in progress, which overlapping calls share. */
  #stopping: Promise<void> | undefined;
  /** Resolves when all starts so far have ended, including the cancelled ones. */
  #allStartsSettled = Promise.resolve();
  /** The startup in progress, unless a stop or a kill has cancelled it. */
  #starting: Promise<void> | undefined;
  /** Counts stops and kills, so that a start can tell whether one happened while it waited. */
  #stopCount = 0;

  constructor(setup: NodeSetup, disk: Disk, context: ClusterContext) {
    const { plan } = setup;
    this.nodeId = Number(idOf(plan));
    this.isController = isController(plan);
    this.properties = toSettings(plan);
    for (const { port } of plan.listeners) context.networkPartitions.addPort(this.nodeId, port);
    this.setup = setup;
    this.#disk = disk;
    this.#context = context;
  }

  /**
   * The listeners for clients. Until the first start has bound them, the list is empty, and `host`
   * and `port` are placeholders.
   */
  get listeners(): readonly BoundListener[] {
    return this.#listeners;
  }

  /** The listener for applications. A client can use only one, as their security may differ. */
  get mainListener(): BoundListener | undefined {
    const listeners = this.#listeners.filter(({ isAdvertised }) => isAdvertised);
    const endpoints = listeners.map(({ name, advertised }) => ({ ...advertised, name }));
    return (
      named(listeners, this.setup.mainListener) ??
      mainListener(listeners, endpoints, interBrokerName(this.setup.plan))
    );
  }

  get host(): string {
    return this.mainListener?.host ?? 'localhost';
  }

  get port(): number {
    return this.mainListener?.port ?? ANY_FREE_PORT;
  }

  get httpUrl(): string | undefined {
    return this.nodeHost.httpPort?.url;
  }

  get registryUrl(): string | undefined {
    return this.nodeHost.registries[0]?.url;
  }

  /** Why health checks and metrics must fail. A killed or paused node cannot say so itself. */
  get outageMessage(): string | undefined {
    const { phase, nodeProcess } = this.#lifecycle;
    if (phase === 'stopped') return 'This node is stopped.';
    return nodeProcess.isPaused ? 'This node is paused.' : undefined;
  }

  /** The running `KafkaNode`, even if its only role is controller. Undefined unless started. */
  get broker(): KafkaNode | undefined {
    return this.#lifecycle.broker;
  }

  /** A node that is still starting counts as stopped, because it accepts no clients yet. */
  get state(): ClusterNode['state'] {
    const { phase, nodeProcess } = this.#lifecycle;
    if (phase !== 'started') return 'stopped';
    return nodeProcess.isPaused ? 'paused' : 'running';
  }

  /** Whether the node still votes in the quorum, if it is a controller. */
  get isVoting(): boolean {
    return this.state === 'running' || this.#isHandingOver;
  }

  kill(): void {
    this.#cancelStart();
    this.#context.beforeOutage(this.nodeId);
    this.#previousProcess = this.#lifecycle.nodeProcess ?? this.#previousProcess;
    // This also ends a process that is still stopping.
    this.#previousProcess?.kill();
    this.#lifecycle = { phase: 'stopped' };
  }

  stop(): Promise<void> {
    this.#cancelStart();
    this.#context.beforeOutage(this.nodeId);
    this.#stopping ??= keepProcessAlive(() => this.#stop()).finally(() => {
      this.#stopping = undefined;
    });
    return this.#stopping;
  }

  #cancelStart(): void {
    this.#stopCount += 1;
    this.#starting = undefined;
  }

  async #stop(): Promise<void> {
    const { phase, broker, nodeProcess } = this.#lifecycle;
    this.#lifecycle = { phase: 'stopped' };
    // A paused node could not stop.
    nodeProcess?.resume();
    this.#previousProcess = nodeProcess ?? this.#previousProcess;
    try {
      if (phase === 'started') await this.#shutDown(broker, nodeProcess);
    } finally {
      // This aborts an unfinished start, and releases whatever the shutdown has left open.
      nodeProcess?.kill();
    }
  }

  /** Hands the node's partitions over to other brokers, and then closes it. */
  async #shutDown(broker: KafkaNode, nodeProcess: VirtualProcess): Promise<void> {
    // A killed process runs no callbacks, so neither step would ever finish after a kill.
    const killed = new Promise<void>((resolve) => nodeProcess.addListener({ onKill: resolve }));
    this.#isHandingOver = true;
    try {
      await this.#context.shutdowns.join(() => Promise.race([killed, broker.controlledShutdown()]));
    } finally {
      this.#isHandingOver = false;
    }
    if (!nodeProcess.isKilled) await Promise.race([killed, broker.close()]);
  }

  /** Creates topics through this node. Fails with an OperatorError if the node stops first. */
  async createTopics(topics: TopicList, leftovers: LeftoverTopics): Promise<void> {
    const { phase, broker, nodeProcess } = this.#lifecycle;
    if (phase !== 'started') throw new OperatorError(`Node ${this.nodeId} is not running.`);
    const message = `Node ${this.nodeId} was stopped before it had created the topics.`;
    await keepProcessAlive(() =>
      nodeProcess.runUntilKilled(() => createTopics(broker, topics, leftovers), message),
    );
  }

  async restart(): Promise<void> {
    await this.start();
    await this.#context.afterRestart(this.nodeId);
  }

  /**
   * Starts the node, and resolves when it accepts clients. If it is running, it first stops
   * cleanly. Calls that overlap share one start.
   */
  start(): Promise<void> {
    if (this.#starting !== undefined) return this.#starting;
    // Without a process there is nothing to stop, but an earlier stop may still be in progress.
    const stopping = this.#lifecycle.phase === 'stopped' ? this.#stopping : this.stop();
    const startup = this.#startAfter(stopping);
    const starting = keepProcessAlive(() => startup).finally(() => {
      if (this.#starting === starting) this.#starting = undefined;
    });
    this.#starting = starting;
    const results = Promise.allSettled([this.#allStartsSettled, starting]);
    // The results are dropped, or they would nest more deeply with each restart.
    this.#allStartsSettled = results.then(() => undefined);
    return starting;
  }

  /** Resumes or restarts the node, if necessary. */
  async ensureRunning(): Promise<void> {
    this.resume();
    await this.#allStartsSettled;
    if (this.state === 'stopped') await this.start();
  }

  /** Waits for `stopping` and starts a process, unless another stop or a kill comes first. */
  async #startAfter(stopping: Promise<void> | undefined): Promise<void> {
    const stopCount = this.#stopCount;
    if (stopping !== undefined) await stopping;

    if (this.#stopCount !== stopCount) throw new OperatorError(this.#cancelledStartMessage);
    if (this.#context.isStopped()) {
      throw new OperatorError('A node cannot be restarted after stop().');
    }
    await this.#startProcess();
  }

  get #cancelledStartMessage(): string {
    return `Node ${this.nodeId} was stopped before it had started.`;
  }

  async #startProcess(): Promise<void> {
    const nodeProcess = new VirtualProcess(this.#context.platform.clock);
    // A variable for the old process would leak it, because the closure below retains this scope.
    const listensSettled = this.#previousProcess?.waitForPendingListens();
    this.#portsReleased = this.#portsReleased.then(() => listensSettled);
    this.#lifecycle = { phase: 'starting', nodeProcess };

    try {
      const broker = await nodeProcess.runUntilKilled(async () => {
        await this.#portsReleased;
        const listeners = await Promise.all(
          this.setup.plan.listeners.map((listener) => this.#assignPort(listener)),
        );
        if (nodeProcess.isKilled) throw new OperatorError(this.#cancelledStartMessage);
        return this.#startBroker(nodeProcess, listeners);
      }, this.#cancelledStartMessage);
      if (nodeProcess.isKilled) throw new OperatorError(this.#cancelledStartMessage);
      this.#onStarted(broker, nodeProcess);
    } catch (error) {
      nodeProcess.kill();
      this.#previousProcess = nodeProcess;
      if (this.#lifecycle.nodeProcess === nodeProcess) this.#lifecycle = { phase: 'stopped' };
      throw error;
    }
  }

  #onStarted(broker: KafkaNode, nodeProcess: VirtualProcess): void {
    this.#lifecycle = { phase: 'started', nodeProcess, broker };
    this.#listeners = broker.listeners.filter(({ isForControllers }) => !isForControllers);
    // The reference would keep the whole previous node in memory.
    if (this.#previousProcess?.isKilled) this.#previousProcess = undefined;

    const { settings } = broker.services;
    this.#context.traffic.journal.setLimit(settings.get('ottla.request.journal.size'));
    broker.failed.catch((error: unknown) => this.#onFailure(nodeProcess, error));
  }

  /** A listener for clients keeps its free port across restarts, so that they find the node. */
  async #assignPort(listener: Endpoint): Promise<Endpoint> {
    const { listeners, controllerNames } = this.setup.plan;
    if (listener.port !== ANY_FREE_PORT || controllerNames.includes(listener.name)) return listener;
    const boundListener = named(this.#listeners, listener.name);
    if (boundListener !== undefined) return { ...listener, port: boundListener.port };

    const fixedPorts = listeners.map(({ port }) => port);
    const [port = ANY_FREE_PORT] = await claimFreePorts(this.#context.platform, 1, fixedPorts);
    return { ...listener, port };
  }

  async #startBroker(nodeProcess: VirtualProcess, listeners: Endpoint[]): Promise<KafkaNode> {
    const { networkPartitions, traffic, beforeClients } = this.#context;
    const { format, plan, localHost } = this.setup;
    // The broker registers before it opens a port that it has not chosen itself.
    const advertised = plan.advertised.map((endpoint) => {
      if (endpoint.port !== ANY_FREE_PORT) return endpoint;
      return { ...endpoint, port: named(listeners, endpoint.name)?.port ?? ANY_FREE_PORT };
    });
    const platform = createProcessPlatform(
      { ...this.#context.platform, disk: this.#disk },
      nodeProcess,
      this.nodeId,
      networkPartitions,
    );

    await format?.(platform);
    nodeProcess.addListener({ onKill: () => traffic.onNodeEnded(this.nodeId) });
    return this.nodeHost.startNode({
      platform,
      interceptor: traffic,
      properties: toSettings({ ...plan, listeners, advertised }),
      localHost,
      beforeClients,
    });
  }

  pause(): void {
    this.#lifecycle.nodeProcess?.pause();
  }

  resume(): void {
    this.#lifecycle.nodeProcess?.resume();
  }

  partition(...from: readonly NodeId[]): void {
    const { nodeIds, networkPartitions } = this.#context;
    for (const peerId of from) {
      if (nodeIds.includes(peerId)) continue;
      throw new ArgumentError(
        `The cluster has no node ${inspect(peerId)}. Pass node ids, such as 1, 2.`,
      );
    }

    const peerIds = from.length === 0 ? nodeIds : from;
    for (const peerId of peerIds) networkPartitions.separate(this.nodeId, peerId);
  }

  heal(): void {
    const { nodeIds, networkPartitions } = this.#context;
    for (const peerId of nodeIds) networkPartitions.heal(this.nodeId, peerId);
  }

  #onFailure(nodeProcess: VirtualProcess, error: unknown): void {
    // After a kill, the node's work fails because it has lost its disk. That is not a bug.
    if (nodeProcess.isKilled) return;
    if (this.#lifecycle.nodeProcess === nodeProcess) this.kill();
    this.#context.onFailure(error);
  }
}
