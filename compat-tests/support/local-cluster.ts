/** A cluster of `ottla` processes on this machine. Each node can be killed and restarted. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { membersOf, newLocalCluster } from '../../src/broker/local-cluster';
import { defaultControllerCount } from '../../src/broker/plan/complete-plans';
import { idOf, toSettings } from '../../src/broker/plan/node-plan';
import { Channel, channelBuffers } from '../../src/client/channel';
import { nodePlatform } from '../../src/platform/node';
import type { AnyApi, RequestDraft, ResponseOf } from '../../src/protocol/api';
import { DescribeQuorum } from '../../src/protocol/apis/describe-quorum';
import { Metadata } from '../../src/protocol/apis/metadata';
import { withFastDefaults } from '../../src/settings/differences';
import { freePort } from './free-port';
import { startOttlaNode } from './ottla';
import type { Server } from './process';

const HOST = 'localhost';
const platform = nodePlatform();
const world = { ...platform, buffers: channelBuffers() };

export interface LocalNode {
  readonly nodeId: number;
  readonly port: number;
  readonly propertiesFile: string;
  /** Undefined while the node is down. */
  server: Server | undefined;
}

export interface LocalClusterOptions {
  readonly nodes: number;
  /** Settings in addition to those of `ottla cluster`. */
  readonly settings?: Readonly<Record<string, string>>;
  /** More options for the command, asked at each start of a node. */
  readonly optionsOfStart?: () => readonly string[];
  /** Called when a node ends unexpectedly, with its output. */
  readonly died?: (nodeId: number, output: string) => void;
}

export class LocalCluster {
  readonly nodes: readonly LocalNode[];
  readonly #died: (nodeId: number, output: string) => void;
  readonly #optionsOfStart: LocalClusterOptions['optionsOfStart'];

  private constructor(nodes: readonly LocalNode[], { died, optionsOfStart }: LocalClusterOptions) {
    this.#optionsOfStart = optionsOfStart;
    this.nodes = nodes;
    this.#died = died ?? (() => undefined);
  }

  /** Creates the nodes in `dir` with free ports, starts them, and waits until they are ready. */
  static async start(dir: string, options: LocalClusterOptions): Promise<LocalCluster> {
    const { nodes: brokers, settings = {} } = options;
    const ports: number[] = [];
    while (ports.length < 2 * brokers) {
      const port = await freePort();
      if (!ports.includes(port)) ports.push(port);
    }
    const local = newLocalCluster(platform.random, {
      controllers: defaultControllerCount(brokers),
      host: HOST,
      ports,
      dataDir: (nodeId) => join(dir, `node-${nodeId}`),
    });
    const nodes: LocalNode[] = [];
    for (const { plan, format } of membersOf(local)) {
      const nodeId = Number(idOf(plan));
      const given = new Map([...toSettings(plan), ...Object.entries(settings)]);
      const properties = [...withFastDefaults(given, 'development')];
      const propertiesFile = join(dir, `node-${nodeId}.properties`);
      writeFileSync(propertiesFile, properties.map((pair) => `${pair.join('=')}\n`).join(''));
      await format(platform);
      nodes.push({ nodeId, port: plan.listeners[0]?.port ?? 0, propertiesFile, server: undefined });
    }
    const cluster = new LocalCluster(nodes, options);
    await Promise.all(nodes.map(({ nodeId }) => cluster.startNode(nodeId)));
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

  /** Starts a stopped node and waits until it is ready. */
  async startNode(nodeId: number): Promise<void> {
    const node = this.node(nodeId);
    const server = await startOttlaNode(node.propertiesFile, this.#optionsOfStart?.());
    node.server = server;
    void server.ended.then(() => {
      if (node.server !== server) return;
      node.server = undefined;
      this.#died(nodeId, server.output);
    });
  }

  /** Sends SIGKILL and waits until the process has ended. */
  async killNode(nodeId: number): Promise<void> {
    const node = this.node(nodeId);
    const { server } = node;
    node.server = undefined;
    await server?.stop('SIGKILL');
  }

  async stop(): Promise<void> {
    const running = this.nodes.map((node) => {
      const { server } = node;
      node.server = undefined;
      return server;
    });
    await Promise.all(running.map((server) => server?.stop()));
  }

  /**
   * Sends a request to this node, or to any running one. Rejects with a ChannelError if there is no
   * response.
   */
  async ask<A extends AnyApi>(
    api: A,
    version: number,
    request: RequestDraft<A>,
    nodeId?: number,
  ): Promise<ResponseOf<A>> {
    const up = this.nodes.find(({ server }) => server !== undefined)?.nodeId ?? 1;
    const { port } = this.node(nodeId ?? up);
    const channel = await Channel.connect(world, {
      host: HOST,
      port,
      clientId: 'compat',
      connectTimeoutMs: 5_000,
      requestTimeoutMs: 30_000,
    });
    try {
      return await channel.request(api, version, request);
    } finally {
      channel.close();
    }
  }

  /** Returns the id of the active controller, or undefined. */
  async activeController(): Promise<number | undefined> {
    const { topics } = await this.ask(DescribeQuorum, 2, {
      topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }],
    });
    const leaderId = topics[0]?.partitions[0]?.leaderId ?? -1;
    return leaderId === -1 ? undefined : leaderId;
  }

  /**
   * Describes partitions that have no leader or too few in-sync replicas, according to one node.
   */
  async ailing(nodeId?: number): Promise<readonly string[]> {
    const { topics } = await this.ask(Metadata, 12, { topics: null }, nodeId);
    return topics.flatMap(({ name, partitions }) =>
      partitions
        .filter(
          ({ leaderId, replicaNodes, isrNodes }) =>
            leaderId === -1 || isrNodes.length < replicaNodes.length,
        )
        .map(({ partitionIndex, leaderId, isrNodes }) => {
          return `${name}-${partitionIndex}: leader ${leaderId}, in sync ${isrNodes}`;
        }),
    );
  }
}
