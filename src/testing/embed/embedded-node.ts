/** A node inside this process that can be killed, paused, disconnected and restarted. */

import { inspect } from 'node:util';
import { ArgumentError } from '../../base/argument-error';
import type { NodeId } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import type { BoundListener } from '../../broker/bind-listener';
import type { KafkaNode } from '../../broker/node';
import { idOf, isController, type NodePlan, named, toSettings } from '../../broker/plan/node-plan';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import type { Disk, Platform } from '../../platform/platform';
import type { Properties } from '../../settings/settings';
import { NodeHost } from '../../tools/endpoints/node-host';
import type { LeftoverTopics } from '../clients/leftover-topics';
import type { Traffic } from '../traffic/traffic';
import type { ClusterNode, TopicOptions } from '../types';
import type { ControlledShutdowns } from './controlled-shutdowns';
import type { NetworkPartitions } from './network-partitions';
import { processPlatform } from './process/platform';
import { VirtualProcess } from './process/virtual-process';
import { createTopics } from './topics';

/** The configuration that a node keeps across restarts. */
export interface EmbeddedSetup {
  /** It must be complete. */
  readonly plan: NodePlan;
  /** The address to advertise for a listener that is bound to all interfaces. */
  readonly localHost: () => string;
  readonly disk: Disk;
  /** Formats the log directories, if the node cannot do that itself. Runs before each start. */
  readonly format?: (platform: Platform) => Promise<void>;
}

/** What the nodes of a cluster share. */
interface NodeOptions {
  readonly base: Platform;
  readonly nodeIds: readonly NodeId[];
  readonly networkPartitions: NetworkPartitions;
  readonly shutdowns: ControlledShutdowns;
  readonly traffic: Traffic;
  /** Called before a stop or a kill, while the clients are still connected. */
  readonly beforeOutage: (nodeId: NodeId) => void;
  /** Called in each start, before the node opens its fixed ports for clients. */
  readonly beforeClients: (node: KafkaNode) => Promise<void>;
  readonly afterRestart: (nodeId: NodeId) => Promise<void>;
  /** Whether the whole cluster was stopped. */
  readonly isStopped: () => boolean;
  /** Called if a bug or a failed disk has stopped the node. */
  readonly failed: (error: unknown) => void;
}

export class EmbeddedNode implements ClusterNode {
  readonly nodeId: number;
  /** Its ports stay open while the node is stopped, so the link to the console keeps working. */
  readonly nodeHost = new NodeHost();
  readonly isController: boolean;
  readonly properties: Properties;
  readonly #setup: EmbeddedSetup;
  readonly #options: NodeOptions;
  #listeners: readonly BoundListener[] = [];
  #process: VirtualProcess | undefined;
  /** The process before this one. Its ports may not be free yet. */
  #previous: VirtualProcess | undefined;
  #broker: KafkaNode | undefined;
  /** The node is stopping, but still votes in the quorum. */
  #isLeaving = false;
  #stopping: Promise<void> | undefined;
  /** Resolves when no startup is in progress. */
  #starts: Promise<void> | undefined;
  /** The startup in progress, unless a stop or a kill has cancelled it. */
  #starting: Promise<void> | undefined;
  /** How often the node was stopped or killed. */
  #stopCount = 0;

  constructor(setup: EmbeddedSetup, options: NodeOptions) {
    const { plan } = setup;
    this.nodeId = Number(idOf(plan));
    this.isController = isController(plan);
    this.properties = toSettings(plan);
    for (const { port } of plan.listeners) options.networkPartitions.addPort(this.nodeId, port);
    this.#setup = setup;
    this.#options = options;
  }

  /** The listeners for clients, from the first start on. */
  get listeners(): readonly BoundListener[] {
    return this.#listeners;
  }

  get host(): string {
    return this.#listeners[0]?.host ?? 'localhost';
  }

  get port(): number {
    return this.#listeners[0]?.port ?? 0;
  }

  get httpUrl(): string | undefined {
    return this.nodeHost.httpPort?.url;
  }

  get registryUrl(): string | undefined {
    return this.nodeHost.registries[0]?.url;
  }

  /** A node cannot tell by itself that a test has killed or paused it. */
  get outage(): string | undefined {
    if (this.#process === undefined) return 'This node is stopped.';
    return this.#process.isPaused ? 'This node is paused.' : undefined;
  }

  /** Undefined while the node is stopped. Each start creates a new one. */
  get broker(): KafkaNode | undefined {
    return this.#broker;
  }

  get state(): ClusterNode['state'] {
    if (this.#broker === undefined || this.#process === undefined) return 'stopped';
    return this.#process.isPaused ? 'paused' : 'running';
  }

  /** Whether the node still votes in the quorum, if it is a controller. */
  get isVoting(): boolean {
    return this.state === 'running' || this.#isLeaving;
  }

  kill(): void {
    this.#cancelStart();
    this.#options.beforeOutage(this.nodeId);
    this.#previous = this.#process ?? this.#previous;
    // This also ends a process that is still stopping.
    this.#previous?.kill();
    this.#process = undefined;
    this.#broker = undefined;
  }

  stop(): Promise<void> {
    this.#cancelStart();
    this.#options.beforeOutage(this.nodeId);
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
    const broker = this.#broker;
    const nodeProcess = this.#process;
    this.#broker = undefined;
    this.#process = undefined;
    // A paused node could not stop.
    nodeProcess?.resume();
    this.#previous = nodeProcess ?? this.#previous;
    if (broker !== undefined && nodeProcess !== undefined) {
      const killed = new Promise<void>((resolve) => nodeProcess.addListener({ killed: resolve }));
      this.#isLeaving = true;
      await this.#options.shutdowns.join(() => Promise.race([killed, broker.controlledShutdown()]));
      this.#isLeaving = false;
      if (!nodeProcess.isKilled) await Promise.race([killed, broker.close()]);
    }
    nodeProcess?.kill();
  }

  createTopics(
    topics: readonly (string | TopicOptions)[],
    leftovers: LeftoverTopics,
  ): Promise<void> {
    const broker = this.#broker;
    const nodeProcess = this.#process;
    if (broker === undefined || nodeProcess === undefined) {
      throw new OperatorError(`Node ${this.nodeId} is not running.`);
    }
    const message = `Node ${this.nodeId} was stopped before it had created the topics.`;
    return keepProcessAlive(() =>
      nodeProcess.runUnlessKilled(() => createTopics(broker, topics, leftovers), message),
    );
  }

  async restart(): Promise<void> {
    await this.start();
    await this.#options.afterRestart(this.nodeId);
  }

  /** Resolves when the node accepts clients. If it is running, it first stops cleanly. */
  start(): Promise<void> {
    if (this.#starting !== undefined) return this.#starting;
    const starting = keepProcessAlive(() => this.#restart()).finally(() => {
      if (this.#starting === starting) this.#starting = undefined;
    });
    this.#starting = starting;
    this.#starts = Promise.allSettled([this.#starts, starting]).then(() => undefined);
    return starting;
  }

  /** Resumes or restarts the node, if necessary. */
  async ensureRunning(): Promise<void> {
    this.resume();
    await this.#starts;
    if (this.state === 'stopped') await this.start();
  }

  async #restart(): Promise<void> {
    const stopping = this.#process === undefined ? this.#stopping : this.stop();
    const stopCount = this.#stopCount;
    const message = `Node ${this.nodeId} was stopped before it had started.`;
    if (stopping !== undefined) await stopping;
    if (this.#stopCount !== stopCount) throw new OperatorError(message);
    if (this.#options.isStopped())
      throw new OperatorError('A node cannot be restarted after stop().');
    const nodeProcess = new VirtualProcess(this.#options.base.clock);
    // The new node keeps the variables of this scope alive, so none may refer to the old process.
    const portsReleased = this.#previous?.cleanedUp();
    this.#process = nodeProcess;
    try {
      const broker = await nodeProcess.runUnlessKilled(async () => {
        await portsReleased;
        return this.#startNode(nodeProcess);
      }, message);
      if (nodeProcess.isKilled) throw new OperatorError(message);
      this.#broker = broker;
      if (this.#previous?.isKilled) this.#previous = undefined;
      const { settings } = broker.services;
      this.#options.traffic.journal.limit = settings.get('ottla.request.journal.size');
      this.#listeners = broker.listeners.filter(({ isForControllers }) => !isForControllers);
      broker.failed.catch((error: unknown) => this.#onFailure(nodeProcess, error));
    } catch (error) {
      nodeProcess.kill();
      this.#previous = nodeProcess;
      if (this.#process === nodeProcess) this.#process = undefined;
      throw error;
    }
  }

  async #startNode(nodeProcess: VirtualProcess): Promise<KafkaNode> {
    const { base, networkPartitions, traffic, beforeClients } = this.#options;
    const { disk, format, plan, localHost } = this.#setup;
    // A listener keeps the free port that it had before, so that clients find the node.
    const listeners = plan.listeners.map((listener) => ({
      ...listener,
      port: listener.port || (named(this.#listeners, listener.name)?.port ?? 0),
    }));
    const platform = processPlatform(
      { ...base, disk },
      nodeProcess,
      this.nodeId,
      networkPartitions,
    );
    await format?.(platform);
    nodeProcess.addListener({ killed: () => traffic.onNodeEnded(this.nodeId) });
    return this.nodeHost.startNode({
      platform,
      interceptor: traffic,
      properties: toSettings({ ...plan, listeners }),
      localHost,
      beforeClients,
    });
  }

  pause(): void {
    this.#process?.pause();
  }

  resume(): void {
    this.#process?.resume();
  }

  partition(...from: readonly number[]): void {
    const unknown = from.filter((nodeId) => !this.#options.nodeIds.includes(nodeId));
    if (unknown.length > 0) {
      throw new ArgumentError(
        `The cluster has no node ${inspect(unknown[0])}. Pass node ids, such as 1, 2.`,
      );
    }
    for (const other of from.length === 0 ? this.#options.nodeIds : from) {
      this.#options.networkPartitions.separate(this.nodeId, other);
    }
  }

  heal(): void {
    for (const other of this.#options.nodeIds)
      this.#options.networkPartitions.heal(this.nodeId, other);
  }

  #onFailure(nodeProcess: VirtualProcess, error: unknown): void {
    // After a kill, the node's work fails because it has lost its disk. That is not a bug.
    if (nodeProcess.isKilled) return;
    if (this.#process === nodeProcess) this.kill();
    this.#options.failed(error);
  }
}
