/** The nodes behind `startBroker` and `startCluster`. A single broker is a cluster of one. */

import { ArgumentError } from '../../base/argument-error';
import { deferred } from '../../base/deferred';
import { isSystemTopic } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { OperatorError } from '../../base/operator-error';
import type { KafkaNode } from '../../broker/node';
import type { ClientAccess } from '../../broker/plan/client-access';
import { idOf } from '../../broker/plan/node-plan';
import { loadInitialAccess } from '../../broker/start-node';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import { MEMORY_FULL_EVENT, type MemoryAccount } from '../../platform/disk/memory-account';
import type { Platform } from '../../platform/platform';
import { printWarning } from '../../platform/process/host-process';
import { enablesHttpPort, REGISTRY_PORT, REGISTRY_URL } from '../../settings/http-port';
import { advertisedAddresses } from '../../settings/listeners';
import type { Properties } from '../../settings/settings';
import type { PortOptions } from '../../tools/endpoints/node-host';
import type { RegistryPort } from '../../tools/registry/port';
import type { Send } from '../../tools/schemas/client';
import { ClusterView } from '../clients/cluster-view';
import { LeftoverTopics } from '../clients/leftover-topics';
import { LiveClients } from '../clients/live-clients';
import type { SavedMetadata, TestCluster } from '../cluster';
import { BrokerTime } from '../state/broker-time';
import { Traffic } from '../traffic/traffic';
import type { TopicOptions } from '../types';
import { ClusterMemory } from './cluster-memory';
import { ControlledShutdowns } from './controlled-shutdowns';
import { EmbeddedNode, type EmbeddedSetup } from './embedded-node';
import { NetworkPartitions } from './network-partitions';
import { topicOptions } from './topics';

interface ClusterOptions {
  readonly hasHelpers?: boolean;
  /** Each node gets a disk in memory instead of the platform's disk. */
  readonly isInMemory?: boolean;
  /** The log is off by default, so the warning about the memory limit goes to standard error. */
  readonly printsWarnings?: boolean;
  /** Its users and ACLs become part of the initial metadata. */
  readonly access?: ClientAccess | undefined;
}

export class EmbeddedCluster implements TestCluster {
  readonly nodes: readonly EmbeddedNode[];
  /** Rejects if a bug or a failed disk has stopped a node. Never resolves. */
  readonly failed: Promise<never>;
  readonly traffic = new Traffic(new ClusterView(() => this.running));
  readonly time: BrokerTime;
  readonly clients: LiveClients;
  readonly leftoverTopics = new LeftoverTopics(() => this.running);
  controls: TestCluster['controls'];
  afterRestart: TestCluster['afterRestart'];
  readonly #networkPartitions = new NetworkPartitions();
  readonly #memory: ClusterMemory | undefined;
  #initial: SavedMetadata | undefined;
  #clusterId = '';
  #consoleToken: string | undefined;
  #externalRegistry: Send | undefined;
  #stopping: Promise<void> | undefined;

  /** `platform` is the real one, which no kill or pause affects. */
  constructor(
    readonly platform: Platform,
    setups: readonly Omit<EmbeddedSetup, 'disk'>[],
    { hasHelpers = true, isInMemory, printsWarnings, access }: ClusterOptions = {},
  ) {
    const { promise, reject: failed } = deferred<never>();
    this.failed = promise;
    const networkPartitions = this.#networkPartitions;
    const shutdowns = new ControlledShutdowns(() => this.#hasMajority);
    const nodeIds = setups.map(({ plan }) => Number(idOf(plan)));
    this.time = new BrokerTime(platform.clock);
    this.clients = new LiveClients(platform.clock, this.traffic);
    this.traffic.addStage(this.clients);
    if (hasHelpers) this.traffic.addStage(this.leftoverTopics);
    const initialAccess = loadInitialAccess(access, platform);
    const shared = {
      // A clock that can jump marks a broker for tests, whose default retention differs.
      base: hasHelpers ? { ...platform, clock: this.time.clock } : platform,
      traffic: this.traffic,
      beforeOutage: (nodeId: number) => this.clients.beforeOutage(nodeId),
      beforeClients: async (node: KafkaNode) => {
        // After a restart, a node finds the users and ACLs in the metadata log.
        if (this.#initial === undefined) await initialAccess?.applyTo(node);
      },
      afterRestart: async (nodeId: number) => this.afterRestart?.(nodeId),
      isStopped: () => this.isStopped,
    };
    const options = { ...shared, nodeIds, networkPartitions, shutdowns, failed };
    const warn = (fix: string): void => {
      if (printsWarnings) printWarning(`ottla: ${MEMORY_FULL_EVENT}. ${fix}`);
      else platform.log.error(MEMORY_FULL_EVENT, { fix });
    };
    const images = () => this.runningQuorums.map(({ metadata }) => metadata.image);
    this.#memory = isInMemory ? new ClusterMemory(images, warn) : undefined;
    this.nodes = setups.map((setup) => {
      const disk = this.#memory?.createDisk(Number(idOf(setup.plan))) ?? platform.disk;
      return new EmbeddedNode({ ...setup, disk }, options);
    });
  }

  get memory(): MemoryAccount | undefined {
    return this.#memory?.account;
  }

  /** Starts all nodes and creates the topics. If it rejects, nothing stays open. */
  async start(
    topics: readonly (string | TopicOptions)[],
    needsHttpPort = enablesHttpPort,
  ): Promise<void> {
    try {
      await this.openHttpPorts(needsHttpPort);
      await Promise.all(this.nodes.map((node) => node.start()));
      this.#clusterId = this.runningNode.broker?.clusterId ?? '';
      await this.createTopics(topics);
      this.#initial = this.#metadataWith(topics);
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  /**
   * Opens the port of each node that has none, if `isWanted`, and the schema registries that the
   * settings ask for. Rejects with an OperatorError.
   */
  async openHttpPorts(isWanted: (properties: Properties) => boolean): Promise<void> {
    for (const node of this.nodes) {
      const { nodeHost, properties } = node;
      if (properties.has(REGISTRY_PORT)) await nodeHost.openRegistries(this.#portOptions(node));
      if (isWanted(properties)) await nodeHost.openHttpPort(this.#portOptions(node));
    }
  }

  #portOptions(node: EmbeddedNode): PortOptions {
    this.#consoleToken ??= this.platform.random.bytes(24).toString('hex');
    return {
      platform: this.platform,
      properties: node.properties,
      registry: () => this.registry(),
      embedded: {
        token: this.#consoleToken,
        running: () => this.running,
        outage: () => node.outage,
        bootstrapServers: () =>
          this.nodes.flatMap(({ listeners }) => advertisedAddresses(listeners)[0] ?? []).join(','),
        now: () => this.time.clock.wallMs(),
        controls: () => this.controls,
      },
    };
  }

  get ownRegistry(): RegistryPort | undefined {
    return this.nodes.map(({ nodeHost }) => nodeHost.registries[0]).find(Boolean);
  }

  get registryUrl(): string | undefined {
    const external = () => this.nodes.map(({ properties }) => properties.get(REGISTRY_URL));
    return this.ownRegistry?.url ?? external().find(Boolean);
  }

  registry(): Send | undefined {
    const { ownRegistry, registryUrl } = this;
    if (ownRegistry !== undefined || registryUrl === undefined) return ownRegistry?.send;
    const {
      httpSend,
    }: typeof import('../../tools/schemas/client') = require('../../tools/schemas/client');
    this.#externalRegistry ??= httpSend(this.platform.network, registryUrl);
    return this.#externalRegistry;
  }

  get consoleUrl(): string | undefined {
    return this.nodes.map(({ nodeHost }) => nodeHost.httpPort?.consoleUrl).find(Boolean);
  }

  get clusterId(): string {
    return this.#clusterId;
  }

  get initialMetadata(): SavedMetadata {
    invariant(this.#initial !== undefined, 'the cluster has started');
    return this.#initial;
  }

  get isStopped(): boolean {
    return this.#stopping !== undefined;
  }

  get hasOutage(): boolean {
    return !this.#networkPartitions.isEmpty || this.nodes.some(({ state }) => state !== 'running');
  }

  node(nodeId: number): EmbeddedNode {
    const node = this.nodes.find((each) => each.nodeId === nodeId);
    if (node === undefined) throw new ArgumentError(`The cluster has no node ${nodeId}.`);
    return node;
  }

  /** A node that is neither stopped nor paused. Throws if there is none. */
  get runningNode(): EmbeddedNode {
    const node = this.nodes.find(({ state }) => state === 'running');
    if (node === undefined) throw new OperatorError('No node of the cluster is running.');
    return node;
  }

  get activeController(): EmbeddedNode | undefined {
    return this.nodes.find(({ broker }) => broker?.quorum.controller?.isActive === true);
  }

  async createTopics(topics: readonly (string | TopicOptions)[]): Promise<void> {
    await this.runningNode.createTopics(topics, this.leftoverTopics);
  }

  async repair(): Promise<void> {
    this.heal();
    await Promise.all(this.nodes.map((node) => node.ensureRunning()));
  }

  heal(): void {
    for (const node of this.nodes) node.heal();
  }

  stop(): Promise<void> {
    this.#stopping ??= keepProcessAlive(() => this.#stop());
    return this.#stopping;
  }

  get running(): KafkaNode[] {
    return this.#running.filter(({ services }) => services.settings.hasRole('broker'));
  }

  get runningQuorums(): KafkaNode['quorum'][] {
    return this.#running.map(({ quorum }) => quorum);
  }

  get #running(): KafkaNode[] {
    return this.nodes.flatMap(({ state, broker }) =>
      state === 'running' && broker ? [broker] : [],
    );
  }

  /** The newest metadata, without the topics that were in the data directory before. */
  #metadataWith(topics: readonly (string | TopicOptions)[]): SavedMetadata {
    const image = this.runningQuorums
      .map((quorum) => quorum.controller?.machine?.state.image ?? quorum.metadata.image)
      .reduce((newest, other) => (other.offset > newest.offset ? other : newest));
    const names = topicOptions(topics).flatMap(({ topic }) => (isSystemTopic(topic) ? [] : topic));
    return { image, topics: names.flatMap((name) => image.topicByName(name) ?? []) };
  }

  get #hasMajority(): boolean {
    const controllers = this.nodes.filter(({ isController }) => isController);
    return controllers.filter(({ isVoting }) => isVoting).length * 2 > controllers.length;
  }

  async #stop(): Promise<void> {
    this.heal();
    for (const node of this.nodes) node.resume();
    await Promise.all(this.nodes.map((node) => node.stop())).finally(() => {
      this.#memory?.close();
      return Promise.all(this.nodes.map(({ nodeHost }) => nodeHost.closePorts()));
    });
    await this.platform.offload.close();
  }
}
