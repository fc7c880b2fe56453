/**
 * Owns the nodes that run inside this process, and the state that they share. `startBroker`,
 * `startCluster` and some commands create one, and the test helpers use it as their `TestCluster`.
 */
import { ArgumentError } from '../../base/argument-error';
import { BoundedMap } from '../../base/bounded-map';
import { deferred } from '../../base/deferred';
import { isSystemTopic, type NodeId } from '../../base/ids';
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
import type { ResetElection, SavedMetadata, TestCluster } from '../cluster';
import { BrokerTime } from '../state/broker-time';
import { Traffic } from '../traffic/traffic';
import { ClusterMemory } from './cluster-memory';
import { ControlledShutdowns } from './controlled-shutdowns';
import { type ClusterContext, EmbeddedNode } from './embedded-node';
import { releasePorts } from './free-ports';
import { NetworkPartitions } from './network-partitions';
import type { NodeSetup } from './node-setup';
import { parseTopics, type TopicList } from './plan-topics';

type SchemaClientModule = typeof import('../../tools/schemas/client');

const CONSOLE_TOKEN_BYTES = 24;
const MAX_MOVED_PARTITIONS = 10_000;

/** What applies to all nodes of a cluster. */
export interface ClusterOptions {
  /** Whether test helpers will work on the cluster. True by default. */
  readonly hasHelpers?: boolean;
  /** Each node gets a disk in memory instead of the platform's disk. */
  readonly isInMemory?: boolean;
  /** Prints the warning about the memory limit to standard error, for callers without a log. */
  readonly printsWarnings?: boolean;
  /** The users and ACLs that become part of the initial metadata. */
  readonly access?: ClientAccess | undefined;
}

/** One or more nodes. `TestCluster` documents the members that the helpers use. */
export class EmbeddedCluster implements TestCluster {
  readonly nodes: readonly EmbeddedNode[];
  /** Rejects if a bug or a failed disk has stopped a node. Never resolves. */
  readonly failed: Promise<never>;
  readonly traffic = new Traffic(new ClusterView(() => this.runningBrokers));
  readonly time: BrokerTime;
  readonly clients: LiveClients;
  readonly leftoverTopics = new LeftoverTopics(() => this.runningBrokers);
  readonly replicasBeforeMove = new BoundedMap<string, readonly NodeId[]>(MAX_MOVED_PARTITIONS);
  readonly resetElections = new BoundedMap<string, ResetElection>(MAX_MOVED_PARTITIONS);
  // The control server and the helpers set these two hooks, as they are created later.
  callControlMethod: TestCluster['callControlMethod'];
  afterRestart: TestCluster['afterRestart'];
  readonly #networkPartitions = new NetworkPartitions();
  readonly #memory: ClusterMemory | undefined;
  /** Undefined until `start` has succeeded. */
  #initialMetadata: SavedMetadata | undefined;
  #clusterId = '';
  #consoleToken: string | undefined;
  #sendToExternalRegistry: Send | undefined;
  #stopping: Promise<void> | undefined;

  /** Creates a node for each setup, without starting it. */
  constructor(
    readonly platform: Platform,
    setups: readonly NodeSetup[],
    options: ClusterOptions = {},
  ) {
    const { hasHelpers = true, isInMemory, access } = options;
    const failure = deferred<never>();
    this.failed = failure.promise;
    this.time = new BrokerTime(platform.clock);
    this.clients = new LiveClients(platform.clock, this.traffic);
    this.traffic.addStage(this.clients);
    if (hasHelpers) this.traffic.addStage(this.leftoverTopics);

    const initialAccess = loadInitialAccess(access, platform);
    const context: ClusterContext = {
      // A node whose clock can be shifted assumes that it runs in a test, and changes its default
      // retention. So only clusters with helpers get that clock.
      platform: hasHelpers ? { ...platform, clock: this.time.clock } : platform,
      nodeIds: setups.map(({ plan }) => Number(idOf(plan))),
      networkPartitions: this.#networkPartitions,
      shutdowns: new ControlledShutdowns(() => this.#hasControllerMajority),
      traffic: this.traffic,
      beforeOutage: (nodeId) => this.clients.beforeOutage(nodeId),
      beforeClients: async (node) => {
        // After a restart, a node finds the users and ACLs in the metadata log.
        const isFirstStart = this.#initialMetadata === undefined;
        if (isFirstStart) await initialAccess?.applyTo(node);
      },
      afterRestart: async (nodeId) => this.afterRestart?.(nodeId),
      isStopped: () => this.isStopped,
      onFailure: failure.reject,
    };

    this.#memory = isInMemory ? this.#createMemory(options) : undefined;
    this.nodes = setups.map((setup) => {
      const disk = this.#memory?.createDisk(Number(idOf(setup.plan))) ?? platform.disk;
      return new EmbeddedNode(setup, disk, context);
    });
  }

  #createMemory({ printsWarnings }: ClusterOptions): ClusterMemory {
    const listImages = () => this.runningQuorums.map(({ metadata }) => metadata.image);
    const warn = (fix: string): void => {
      if (printsWarnings) printWarning(`ottla: ${MEMORY_FULL_EVENT}. ${fix}`);
      else this.platform.log.error(MEMORY_FULL_EVENT, { fix });
    };
    return new ClusterMemory(listImages, warn);
  }

  get memory(): MemoryAccount | undefined {
    return this.#memory?.account;
  }

  /**
   * Starts all nodes and creates the topics. `needsHttpPort` decides from a node's settings whether
   * it gets an HTTP port. If the start fails, nothing stays open.
   */
  async start(topics: TopicList, needsHttpPort = enablesHttpPort): Promise<void> {
    try {
      await this.openHttpPorts(needsHttpPort);
      await Promise.all(this.nodes.map(startWithExplanation));
      const { broker } = this.runningNode;
      invariant(broker !== undefined, 'a running node has an instance');
      this.#clusterId = broker.clusterId;
      await this.createTopics(topics);
      this.#initialMetadata = this.#captureMetadata(topics);
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  /**
   * Opens the schema registries that the settings ask for, and the HTTP port of each node that
   * needs one and has none yet. Rejects with an OperatorError if a port cannot be opened.
   */
  async openHttpPorts(needsHttpPort: (properties: Properties) => boolean): Promise<void> {
    for (const node of this.nodes) {
      const { nodeHost, properties } = node;
      if (properties.has(REGISTRY_PORT)) {
        await nodeHost.openRegistries(this.#buildPortOptions(node));
      }
      if (needsHttpPort(properties)) await nodeHost.openHttpPort(this.#buildPortOptions(node));
    }
  }

  /** All nodes share one token, which is generated when the first port needs it. */
  #ensureConsoleToken(): string {
    this.#consoleToken ??= this.platform.random.bytes(CONSOLE_TOKEN_BYTES).toString('hex');
    return this.#consoleToken;
  }

  #buildPortOptions(node: EmbeddedNode): PortOptions {
    return {
      platform: this.platform,
      properties: node.properties,
      getRegistry: () => this.getRegistrySender(),
      embedded: {
        token: this.#ensureConsoleToken(),
        listRunningNodes: () => this.runningBrokers,
        describeOutage: () => node.outageMessage,
        getBootstrapServers: () => this.#bootstrapAddresses.join(','),
        now: () => this.time.clock.wallMs(),
        getControls: () => this.callControlMethod,
      },
    };
  }

  /** The first address that each node advertises. A node has none before its first start. */
  get #bootstrapAddresses(): string[] {
    return this.nodes
      .map(({ listeners }) => advertisedAddresses(listeners)[0])
      .filter((address) => address !== undefined);
  }

  get ownRegistry(): RegistryPort | undefined {
    return this.nodes.map(({ nodeHost }) => nodeHost.registries[0]).find(Boolean);
  }

  get registryUrl(): string | undefined {
    const externalUrls = this.nodes.map(({ properties }) => properties.get(REGISTRY_URL));
    return this.ownRegistry?.url ?? externalUrls.find(Boolean);
  }

  getRegistrySender(): Send | undefined {
    const { ownRegistry, registryUrl } = this;
    if (ownRegistry !== undefined) return ownRegistry.send;
    if (registryUrl === undefined) return undefined;

    // Few brokers need the client, so loading it here keeps startup fast.
    const { createHttpSend }: SchemaClientModule = require('../../tools/schemas/client');
    this.#sendToExternalRegistry ??= createHttpSend(this.platform.network, registryUrl);
    return this.#sendToExternalRegistry;
  }

  get consoleUrl(): string | undefined {
    return this.nodes.map(({ nodeHost }) => nodeHost.httpPort?.consoleUrl).find(Boolean);
  }

  /** The id that clients see in the metadata. It is empty until the nodes have started. */
  get clusterId(): string {
    return this.#clusterId;
  }

  get initialMetadata(): SavedMetadata {
    invariant(this.#initialMetadata !== undefined, 'the cluster has started');
    return this.#initialMetadata;
  }

  get isStopped(): boolean {
    return this.#stopping !== undefined;
  }

  get hasOutage(): boolean {
    return !this.#networkPartitions.isEmpty || this.nodes.some(({ state }) => state !== 'running');
  }

  node(nodeId: NodeId): EmbeddedNode {
    const node = this.nodes.find((candidate) => candidate.nodeId === nodeId);
    if (node === undefined) throw new ArgumentError(`The cluster has no node ${nodeId}.`);
    return node;
  }

  /** The running nodes that reach the active controller or its successor, or else all of them. */
  get #connectedNodes(): EmbeddedNode[] {
    const running = this.nodes.filter(({ state }) => state === 'running');
    if (this.#networkPartitions.isEmpty) return running;

    const reaches = (node: EmbeddedNode, peer: EmbeddedNode): boolean =>
      !this.#networkPartitions.getReachability(node.nodeId).isCutOffFrom(peer.nodeId);
    const controllers = this.nodes.filter(({ isController }) => isController);
    const voters = running.filter(({ isController }) => isController);
    const electable = voters.filter(
      (voter) => voters.filter((peer) => reaches(voter, peer)).length > controllers.length / 2,
    );
    // The active controller stays while it has a majority. Otherwise any of these can win.
    const active = this.activeController;
    const leaders = active !== undefined && electable.includes(active) ? [active] : electable;

    const connected = running.filter((node) => leaders.every((leader) => reaches(node, leader)));
    return connected.length > 0 ? connected : running;
  }

  /** A running node, if possible one that reaches the controller. Throws if none is running. */
  get runningNode(): EmbeddedNode {
    const [node] = this.#connectedNodes;
    if (node === undefined) throw new OperatorError('No node of the cluster is running.');
    return node;
  }

  get activeController(): EmbeddedNode | undefined {
    // A controller that is paused or cut off does not know that a newer epoch has begun.
    const getEpoch = ({ broker }: EmbeddedNode) => broker?.quorum.raftClient.leader.epoch ?? 0;
    const newestEpoch = Math.max(...this.nodes.map(getEpoch));
    return this.nodes.find(
      (node) => node.broker?.quorum.controller?.isActive && getEpoch(node) === newestEpoch,
    );
  }

  /** Creates the topics through a node that reaches the controller, if there is one. */
  async createTopics(topics: TopicList): Promise<void> {
    await this.runningNode.createTopics(topics, this.leftoverTopics);
  }

  async repair(): Promise<void> {
    this.heal();
    await Promise.all(this.nodes.map((node) => node.ensureRunning()));
  }

  /** Ends all network partitions between the nodes. */
  heal(): void {
    for (const node of this.nodes) node.heal();
  }

  stop(): Promise<void> {
    this.#stopping ??= keepProcessAlive(() => this.#stop());
    return this.#stopping;
  }

  get runningBrokers(): KafkaNode[] {
    return this.#runningInstances.filter(({ services }) => services.settings.hasRole('broker'));
  }

  get connectedBrokers(): KafkaNode[] {
    const instances = this.#connectedNodes.map(({ broker }) => broker);
    const getOffset = ({ quorum }: KafkaNode) => quorum.metadata.image.offset;
    const newestOffset = Math.max(...this.#runningInstances.map(getOffset));
    // A broker that is cut off leads its partitions until the metadata changes without it.
    return this.runningBrokers.filter(
      (broker) => instances.includes(broker) || getOffset(broker) === newestOffset,
    );
  }

  get runningQuorums(): KafkaNode['quorum'][] {
    return this.#runningInstances.map(({ quorum }) => quorum);
  }

  /** Unlike `runningBrokers`, this includes the nodes that are only controllers. */
  get #runningInstances(): KafkaNode[] {
    const instances: KafkaNode[] = [];
    for (const { state, broker } of this.nodes) {
      if (state === 'running' && broker !== undefined) instances.push(broker);
    }
    return instances;
  }

  /**
   * Captures the newest metadata of any node, to which `reset()` returns. A reset restores only
   * `initialTopics`, and not the topics that were in the data directory before.
   */
  #captureMetadata(initialTopics: TopicList): SavedMetadata {
    // The active controller can be ahead of the metadata that its own node has applied.
    const image = this.runningQuorums
      .map((quorum) => quorum.controller?.machine?.state.image ?? quorum.metadata.image)
      .reduce((newest, candidate) => (candidate.offset > newest.offset ? candidate : newest));
    const topics = parseTopics(initialTopics)
      .filter(({ topic }) => !isSystemTopic(topic))
      .map(({ topic }) => image.topicByName(topic))
      .filter((topic) => topic !== undefined);
    return { image, topics };
  }

  get #hasControllerMajority(): boolean {
    const controllers = this.nodes.filter(({ isController }) => isController);
    const liveVoters = controllers.filter(({ isVoting }) => isVoting);
    return liveVoters.length > controllers.length / 2;
  }

  async #stop(): Promise<void> {
    // A controlled shutdown needs nodes that can talk to each other.
    this.heal();
    for (const node of this.nodes) node.resume();

    try {
      // If one node fails to stop, the cleanup does not wait for the others.
      await Promise.all(this.nodes.map((node) => node.stop()));
    } finally {
      this.#memory?.close();
      await releasePorts(this.platform);
      await Promise.all(this.nodes.map(({ nodeHost }) => nodeHost.closePorts()));
      await this.platform.offload.close();
    }
  }
}

async function startWithExplanation(node: EmbeddedNode): Promise<void> {
  try {
    await node.start();
  } catch (error) {
    throw node.setup.explainError?.(error) ?? error;
  }
}
