/**
 * A cluster of real nodes in a simulated environment. Faults happen only if the test causes them.
 */

import { formatDirs, randomUuid } from '../../src/broker/format/format';
import type { KafkaNode } from '../../src/broker/node';
import { startNode } from '../../src/broker/start-node';
import { Channel, channelBuffers } from '../../src/client/channel';
import type { ScramCredential } from '../../src/metadata/image/access';
import { createLogger } from '../../src/platform/logging/logger';
import type { Disk, Platform } from '../../src/platform/platform';
import type { AnyApi, RequestDraft, ResponseOf } from '../../src/protocol/api';
import type { SaslClient } from '../../src/security/sasl/sasl-client';
import { readMetaProperties } from '../../src/storage/log-dir/meta-properties';
import { createObserver } from '../../src/tools/observer/observer';
import { DEFAULT_TRAITS, Machine } from '../simulation/engine/machine';
import { SimulatedNetworks } from '../simulation/engine/simulated-network';
import { Simulation } from '../simulation/engine/simulation';

const CLIENT_PORT = 9092;
export const CONTROLLER_PORT = 9093;
const DIR = '/data';

export type Roles = 'broker,controller' | 'broker' | 'controller';

export interface ClusterOptions {
  /** The nodes, with ids from 1. */
  readonly roles: readonly Roles[];
  readonly isDynamic?: boolean;
  /** Controllers that are observers at first, in a dynamic quorum. */
  readonly joining?: readonly number[];
  readonly settings?: Readonly<Record<string, string>>;
  /** Further settings of single nodes, by their id. */
  readonly settingsOfNodes?: Readonly<Record<number, Readonly<Record<string, string>>>>;
  /** The first metadata.version, for example `3.6`. By default, the newest one. */
  readonly releaseVersion?: string;
  readonly scramUsers?: readonly ScramCredential[];
  /** How the clients of `ask` log in. */
  readonly sasl?: () => SaslClient;
  /** The seed of the random numbers. The default is 1. */
  readonly seed?: number;
}

export interface LogLine {
  readonly nodeId: number;
  readonly level: string;
  readonly event: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

interface Node {
  readonly id: number;
  readonly roles: Roles;
  readonly machine: Machine;
  readonly directoryId: string;
  broker: KafkaNode | undefined;
}

export class BrokerCluster {
  readonly simulation: Simulation;
  readonly lines: LogLine[] = [];
  readonly networks: SimulatedNetworks;
  readonly #options: ClusterOptions;
  readonly #nodes = new Map<number, Node>();
  readonly #client: Platform;
  readonly #channels = new Map<number, Channel>();

  private constructor(options: ClusterOptions) {
    this.#options = options;
    this.simulation = new Simulation(options.seed ?? 1);
    this.networks = new SimulatedNetworks(this.simulation, {
      minDelayUs: 50,
      maxDelayUs: 200,
      ownerFailed: (proc, error) => {
        throw new Error(`a link's owner on ${proc.host} failed`, { cause: error });
      },
    });
    options.roles.forEach((roles, index) => {
      const id = index + 1;
      const machine = new Machine(this.simulation, this.networks, hostOf(id), id, DEFAULT_TRAITS);
      const directoryId = Buffer.alloc(16, 0x40 + id).toString('base64url');
      this.#nodes.set(id, { id, roles, machine, directoryId, broker: undefined });
    });
    const client = new Machine(this.simulation, this.networks, 'client', 99, DEFAULT_TRAITS);
    this.#client = client.boot(createLogger(() => undefined)).platform;
  }

  /** Starts all nodes. */
  static async start(options: ClusterOptions): Promise<BrokerCluster> {
    const cluster = new BrokerCluster(options);
    await cluster.outcome(Promise.all(cluster.ids.map((id) => cluster.boot(id))));
    return cluster;
  }

  get ids(): readonly number[] {
    return [...this.#nodes.keys()];
  }

  /** Returns a running node. */
  broker(id: number): KafkaNode {
    const { broker } = this.#node(id);
    if (broker === undefined) throw new Error(`node ${id} does not run`);
    return broker;
  }

  /** The disk of a node whose process runs. */
  diskOf(id: number): Disk {
    const { disk } = this.#node(id).machine;
    if (disk === undefined) throw new Error(`node ${id} does not run`);
    return disk;
  }

  /** The directory id of a running node. */
  directoryId(id: number): string {
    return readMetaProperties(this.diskOf(id), DIR)?.directoryId ?? '';
  }

  /** The files in a directory of a running node, with their sizes. */
  filesOf(id: number, dir: string): readonly { readonly name: string; readonly bytes: number }[] {
    const disk = this.diskOf(id);
    return disk.list(dir).map(({ name }) => {
      const file = disk.open(`${dir}/${name}`, 'read');
      const bytes = file.length();
      file.close();
      return { name, bytes };
    });
  }

  /** The running nodes. */
  get running(): readonly KafkaNode[] {
    return [...this.#nodes.values()].flatMap(({ broker }) => broker ?? []);
  }

  /** The active controller. */
  get activeController(): KafkaNode {
    const active = this.running.filter(({ quorum }) => quorum.controller?.isActive === true);
    if (active.length !== 1) throw new Error(`${active.length} nodes are the active controller`);
    return active[0] as KafkaNode;
  }

  boot(id: number): Promise<KafkaNode> {
    const node = this.#node(id);
    const log = createLogger((level, event, fields) => {
      this.lines.push({ nodeId: id, level, event, fields });
    });
    const { proc, platform } = node.machine.boot(log);
    const started = this.#start(node, platform).then((broker) => {
      if (!proc.isOver) node.broker = broker;
      return broker;
    });
    // The caller of `start` gets the error. An error after a kill does not matter.
    started.catch(() => undefined);
    return started;
  }

  /** Kills the process. */
  kill(id: number): void {
    const node = this.#node(id);
    node.broker = undefined;
    this.#channels.get(id)?.close();
    this.#channels.delete(id);
    node.machine.crash('process-crash');
  }

  /** Stops the node cleanly and ends the process. */
  async stop(id: number): Promise<void> {
    const node = this.#node(id);
    await this.outcome(this.broker(id).stop());
    node.broker = undefined;
    node.machine.crash('process-crash');
  }

  pause(id: number): void {
    this.#node(id).machine.proc?.pause();
  }

  resume(id: number): void {
    this.#node(id).machine.proc?.resume();
  }

  /** Disconnects the node from all other nodes, but not from the client. */
  cutOff(id: number): void {
    for (const other of this.ids) if (other !== id) this.networks.cut(hostOf(id), hostOf(other));
  }

  /** The current connections of the node silently lose all data from now on. */
  swallow(id: number): void {
    this.networks.makeHalfOpen(hostOf(id), this.simulation.stream('swallow'), 1);
  }

  advance(ms: number): Promise<void> {
    return this.simulation.run(this.simulation.nowMs + ms);
  }

  async outcome<Value>(promise: Promise<Value>, limitMs = 60_000): Promise<Value> {
    let isSettled = false;
    const settled = (): void => {
      isSettled = true;
    };
    promise.then(settled, settled);
    await this.simulation.run(this.simulation.nowMs + limitMs, () => isSettled);
    if (!isSettled) throw new Error(`the promise did not settle within ${limitMs} ms`);
    return promise;
  }

  /** Lets time pass until the condition is true, and returns how many milliseconds that took. */
  async until(condition: () => boolean, limitMs = 30_000): Promise<number> {
    const startMs = this.simulation.nowMs;
    while (!condition()) {
      if (this.simulation.nowMs - startMs > limitMs) {
        throw new Error(`the condition was not met within ${limitMs} ms: ${condition}`);
      }
      await this.advance(5);
    }
    return this.simulation.nowMs - startMs;
  }

  /** Sends a request as a client, in the newest version. */
  async ask<A extends AnyApi>(
    id: number,
    api: A,
    body: RequestDraft<A>,
    port = CLIENT_PORT,
  ): Promise<ResponseOf<A>> {
    const channel = await this.#channelTo(id, port);
    return this.outcome(channel.request(api, 'newest', body));
  }

  async #channelTo(id: number, port: number): Promise<Channel> {
    const known = this.#channels.get(port === CLIENT_PORT ? id : -id);
    if (known !== undefined && !known.isClosed) return known;
    const { clock, network } = this.#client;
    const opening = Channel.connect(
      { clock, network, buffers: channelBuffers() },
      {
        host: hostOf(id),
        port,
        clientId: 'client',
        connectTimeoutMs: 5_000,
        requestTimeoutMs: 60_000,
        sasl: this.#options.sasl,
      },
    );
    const channel = await this.outcome(opening);
    await this.outcome(channel.fetchApiVersions());
    this.#channels.set(port === CLIENT_PORT ? id : -id, channel);
    return channel;
  }

  async #start(node: Node, platform: Platform): Promise<KafkaNode> {
    const properties = this.#properties(node);
    await this.#format(node, platform);
    return startNode({
      createObserver,
      platform,
      properties,
      localHost: () => hostOf(node.id),
    });
  }

  async #format({ id, roles }: Node, platform: Platform): Promise<void> {
    const { isDynamic = false, joining = [] } = this.#options;
    const isController = roles !== 'broker';
    if (platform.disk.exists(`${DIR}/meta.properties`)) return;
    const voters = this.#controllers.filter((node) => !joining.includes(node.id));
    const controllers = voters.map((node) => ({
      id: node.id,
      host: hostOf(node.id),
      port: CONTROLLER_PORT,
      directoryId: node.directoryId,
    }));
    const initial = { kind: 'initial', controllers } as const;
    await formatDirs(platform, {
      dirs: [DIR],
      metadataDir: DIR,
      nodeId: id,
      clusterId: CLUSTER_ID,
      isController,
      hasStaticVoters: !isDynamic,
      controllerListenerName: 'CONTROLLER',
      initial:
        !isDynamic || !isController ? undefined : joining.includes(id) ? { kind: 'none' } : initial,
      ignoreFormatted: false,
      releaseVersion: this.#options.releaseVersion,
      features: new Map(),
      scramUsers: this.#options.scramUsers ?? [],
    });
  }

  get #controllers(): readonly Node[] {
    return [...this.#nodes.values()].filter(({ roles }) => roles !== 'broker');
  }

  #properties({ id, roles }: Node): Map<string, string> {
    const { isDynamic = false, settings = {} } = this.#options;
    const places = this.#controllers.map((node) => `${hostOf(node.id)}:${CONTROLLER_PORT}`);
    const voters = this.#controllers.map((node, at) => `${node.id}@${places[at]}`);
    const client = `PLAINTEXT://${hostOf(id)}:${CLIENT_PORT}`;
    const controller = `CONTROLLER://${hostOf(id)}:${CONTROLLER_PORT}`;
    const listeners = {
      'broker,controller': `${client},${controller}`,
      broker: client,
      controller,
    }[roles];
    // Only controllers may be told to join.
    const isTold = ([name]: readonly [string, string]): boolean =>
      roles !== 'broker' || name !== 'controller.quorum.auto.join.enable';
    return new Map([
      ['process.roles', roles],
      ['node.id', String(id)],
      ['listeners', listeners],
      ['controller.listener.names', 'CONTROLLER'],
      isDynamic
        ? (['controller.quorum.bootstrap.servers', places.join(',')] as const)
        : (['controller.quorum.voters', voters.join(',')] as const),
      ['log.dirs', DIR],
      ['offsets.topic.num.partitions', '3'],
      ...Object.entries(settings).filter(isTold),
      ...Object.entries(this.#options.settingsOfNodes?.[id] ?? {}),
    ]);
  }

  #node(id: number): Node {
    const node = this.#nodes.get(id);
    if (node === undefined) throw new Error(`there is no node ${id}`);
    return node;
  }
}

const CLUSTER_ID = randomUuid({ bytes: (length) => Buffer.alloc(length, 7), below: () => 0 });
export const hostOf = (id: number): string => `host-${id}`;
