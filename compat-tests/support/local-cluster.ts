/** A cluster of broker processes on this machine. Each node can be killed and restarted. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { randomUuid } from '../../src/broker/format/random-uuid';
import { membersOf, newLocalCluster } from '../../src/broker/local-cluster';
import { defaultControllerCount } from '../../src/broker/plan/complete-plans';
import { toSettings } from '../../src/broker/plan/node-plan';
import { Channel, channelBuffers } from '../../src/client/channel';
import { nodePlatform } from '../../src/platform/node';
import type { AnyApi, RequestDraft, ResponseOf } from '../../src/protocol/api';
import { CreateTopics } from '../../src/protocol/apis/create-topics';
import { DescribeQuorum } from '../../src/protocol/apis/describe-quorum';
import { Metadata } from '../../src/protocol/apis/metadata';
import { withFastDefaults } from '../../src/settings/differences';
import { freePort } from './free-port';
import { startOttlaNode } from './ottla';
import type { Server } from './process';

const HOST = 'localhost';
const platform = nodePlatform();
const channelPlatform = { ...platform, buffers: channelBuffers() };

type Settings = Readonly<Record<string, string>>;

export interface LocalNode {
  readonly nodeId: number;
  readonly port: number;
  readonly controllerPort: number;
  readonly propertiesFile: string;
  readonly logDir: string;
  /** Undefined until the node is ready, and while it is down. */
  server: Server | undefined;
}

export interface LocalClusterOptions {
  readonly nodes: number;
  /** How many of the nodes are also controllers. By default, as with `ottla cluster`. */
  readonly controllers?: number;
  /** Additional settings for all nodes, or for each one. */
  readonly settings?: Settings | ((node: LocalNode) => Settings);
  /** Starts the process of a node and waits until it is ready. By default, `ottla start`. */
  readonly launch?: (node: LocalNode) => Promise<Server>;
  /** Called when the process of a node exits although nobody stopped it through the cluster. */
  readonly onUnexpectedExit?: (nodeId: number, server: Server) => void;
}

export class LocalCluster {
  private constructor(
    /** The node ids start at 1. */
    readonly nodes: readonly LocalNode[],
    private readonly options: LocalClusterOptions,
  ) {}

  /** Formats and starts a cluster in `dir`, and waits until it is ready. */
  static async start(dir: string, options: LocalClusterOptions): Promise<LocalCluster> {
    const cluster = await LocalCluster.format(dir, options);
    await cluster.startAll();
    return cluster;
  }

  /** Formats the nodes as `ottla cluster` does: with its defaults and a dynamic quorum. */
  static async format(dir: string, options: LocalClusterOptions): Promise<LocalCluster> {
    const nodes = await allocateNodes(dir, options.nodes);
    const cluster = new LocalCluster(nodes, options);
    const local = newLocalCluster(platform.random, {
      controllers: options.controllers ?? defaultControllerCount(nodes.length),
      host: HOST,
      ports: nodes.flatMap(({ port, controllerPort }) => [port, controllerPort]),
      dataDir: (nodeId) => cluster.node(nodeId).logDir,
    });
    for (const [index, { plan, format }] of membersOf(local).entries()) {
      const defaults = withFastDefaults(toSettings(plan), 'development');
      cluster.#writeProperties(cluster.node(index + 1), Object.fromEntries(defaults));
      await format(platform);
    }
    return cluster;
  }

  /**
   * Formats combined nodes with Kafka's defaults and a static quorum. `format` and `launch` decide
   * whether they run ottla or Apache Kafka.
   */
  static async formatStatic(
    dir: string,
    format: (propertiesFile: string, clusterId: string) => Promise<void>,
    options: Omit<LocalClusterOptions, 'controllers'>,
  ): Promise<LocalCluster> {
    const nodes = await allocateNodes(dir, options.nodes);
    const cluster = new LocalCluster(nodes, options);
    const voters = nodes.map(({ nodeId, controllerPort }) => `${nodeId}@${HOST}:${controllerPort}`);
    const clusterId = randomUuid(platform.random);
    for (const node of nodes) {
      cluster.#writeProperties(node, {
        'process.roles': 'broker,controller',
        'node.id': `${node.nodeId}`,
        'controller.quorum.voters': voters.join(','),
        listeners: `PLAINTEXT://${HOST}:${node.port},CONTROLLER://${HOST}:${node.controllerPort}`,
        'controller.listener.names': 'CONTROLLER',
        'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
        'log.dirs': node.logDir,
      });
      await format(node.propertiesFile, clusterId);
    }
    return cluster;
  }

  get bootstrapServers(): string {
    return this.nodes.map(({ port }) => `${HOST}:${port}`).join(',');
  }

  node(nodeId: number): LocalNode {
    const found = this.nodes.find((node) => node.nodeId === nodeId);
    if (found === undefined) throw new Error(`there is no node ${nodeId}`);
    return found;
  }

  /** Returns the process of a node. Throws if the node is down. */
  server(nodeId: number): Server {
    const { server } = this.node(nodeId);
    if (server === undefined) throw new Error(`node ${nodeId} is down`);
    return server;
  }

  /** Starts all nodes at once, because none is ready before there is a majority. */
  async startAll(): Promise<void> {
    await Promise.all(this.nodes.map(({ nodeId }) => this.startNode(nodeId)));
  }

  /** Starts a stopped node and waits until it is ready. */
  async startNode(nodeId: number): Promise<void> {
    const node = this.node(nodeId);
    const { launch, onUnexpectedExit } = this.options;
    const server = await (launch?.(node) ?? startOttlaNode(node.propertiesFile));
    node.server = server;
    void server.ended.then(() => {
      if (node.server !== server) return;
      node.server = undefined;
      onUnexpectedExit?.(nodeId, server);
    });
  }

  /** Sends the signal and waits until the process has exited. */
  async stopNode(nodeId: number, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const node = this.node(nodeId);
    const { server } = node;
    node.server = undefined;
    await server?.stop(signal);
  }

  killNode(nodeId: number): Promise<void> {
    return this.stopNode(nodeId, 'SIGKILL');
  }

  async stop(signal?: NodeJS.Signals): Promise<void> {
    await Promise.all(this.nodes.map(({ nodeId }) => this.stopNode(nodeId, signal)));
  }

  /**
   * Sends a request to this node, or to any running one. Rejects with a ChannelError if there is no
   * response.
   */
  async request<A extends AnyApi>(
    api: A,
    version: number,
    request: RequestDraft<A>,
    nodeId = this.nodes.find(({ server }) => server !== undefined)?.nodeId ?? 1,
    timeoutMs = 30_000,
  ): Promise<ResponseOf<A>> {
    const channel = await Channel.connect(channelPlatform, {
      host: HOST,
      port: this.node(nodeId).port,
      clientId: 'compat',
      connectTimeoutMs: Math.min(5_000, timeoutMs),
      requestTimeoutMs: timeoutMs,
    });
    try {
      return await channel.request(api, version, request);
    } finally {
      channel.close();
    }
  }

  /** Creates a topic with the default replication factor. */
  async createTopic(name: string, numPartitions: number): Promise<void> {
    const topic = { name, numPartitions, replicationFactor: -1, assignments: [], configs: [] };
    const { topics } = await this.request(CreateTopics, 7, { topics: [topic] });
    const errorCode = topics[0]?.errorCode;
    if (errorCode !== 0) throw new Error(`creating ${name} failed with error ${errorCode}`);
  }

  /** Returns the id of the active controller, or undefined. */
  async activeController(nodeId?: number, timeoutMs?: number): Promise<number | undefined> {
    const request = {
      topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }],
    };
    const { topics } = await this.request(DescribeQuorum, 2, request, nodeId, timeoutMs);
    const leaderId = topics[0]?.partitions[0]?.leaderId ?? -1;
    return leaderId === -1 ? undefined : leaderId;
  }

  /** Describes the fenced brokers and offline or under-replicated partitions that a node sees. */
  async healthProblems(nodeId: number, timeoutMs?: number): Promise<readonly string[]> {
    const { brokers, topics } = await this.request(
      Metadata,
      12,
      { topics: null },
      nodeId,
      timeoutMs,
    );
    const problems = topics.flatMap(({ name, partitions }) =>
      partitions
        .filter(
          ({ leaderId, replicaNodes, isrNodes }) =>
            leaderId === -1 || isrNodes.length < replicaNodes.length,
        )
        .map(({ partitionIndex, leaderId, isrNodes }) => {
          return `${name}-${partitionIndex} with leader ${leaderId} and ISR [${isrNodes}]`;
        }),
    );
    if (brokers.length === this.nodes.length) return problems;
    return [`only ${brokers.length} unfenced brokers`, ...problems];
  }

  #writeProperties(node: LocalNode, defaults: Settings): void {
    const { settings } = this.options;
    const all = { ...defaults, ...(typeof settings === 'function' ? settings(node) : settings) };
    const lines = Object.entries(all).map(([name, value]) => `${name}=${value}\n`);
    writeFileSync(node.propertiesFile, lines.join(''));
  }
}

async function allocateNodes(dir: string, count: number): Promise<LocalNode[]> {
  const nodes: LocalNode[] = [];
  for (let nodeId = 1; nodeId <= count; nodeId++) {
    const logDir = join(dir, `node-${nodeId}`);
    const ports = { port: await freePort(), controllerPort: await freePort() };
    nodes.push({
      nodeId,
      ...ports,
      logDir,
      propertiesFile: `${logDir}.properties`,
      server: undefined,
    });
  }
  return nodes;
}
