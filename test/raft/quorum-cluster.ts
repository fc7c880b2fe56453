/** A quorum of real nodes (client, connections and server) on a simulated network. */
import { channelBuffers } from '../../src/client/channel';
import { NetworkClient } from '../../src/client/network-client';
import type { Disk } from '../../src/platform/platform';
import { RaftClient } from '../../src/raft/client';
import type { FetchRequest } from '../../src/raft/core/messages';
import { type Destination, voterSet } from '../../src/raft/core/voter-set';
import { encodeSnapshot, RawSnapshotWriter } from '../../src/raft/log/snapshots';
import type { QuorumSettings } from '../../src/raft/options';
import { PeerNetworkChannel } from '../../src/raft/wire/network-channel';
import { apiVersions } from '../../src/server/handlers/cluster/api-versions';
import { addRaftVoter } from '../../src/server/handlers/controller/add-raft-voter';
import { beginQuorumEpoch } from '../../src/server/handlers/controller/begin-quorum-epoch';
import { describeQuorum } from '../../src/server/handlers/controller/describe-quorum';
import { endQuorumEpoch } from '../../src/server/handlers/controller/end-quorum-epoch';
import { quorumFetch } from '../../src/server/handlers/controller/fetch';
import { fetchSnapshot } from '../../src/server/handlers/controller/fetch-snapshot';
import { removeRaftVoter } from '../../src/server/handlers/controller/remove-raft-voter';
import { updateRaftVoter } from '../../src/server/handlers/controller/update-raft-voter';
import { vote } from '../../src/server/handlers/controller/vote';
import { Registry } from '../../src/server/registry';
import { Server } from '../../src/server/server';
import type { QuorumAccess, Services } from '../../src/server/services';
import { LogDir } from '../../src/storage/log-dir/log-dir';
import { FaultyDisk } from '../storage/faulty-disk';
import { DEFAULT_QUORUM_SETTINGS, testSettings } from '../support/settings';
import { type TestMachine, TestWorld } from '../support/world';
import { keyOf, voterOf } from './core/messages';
import { StringListener, stringSerde } from './string-listener';

const PORT = 9093;
const LISTENER = 'CONTROLLER';
const REGISTRY = new Registry([
  vote,
  beginQuorumEpoch,
  endQuorumEpoch,
  quorumFetch,
  fetchSnapshot,
  describeQuorum,
  addRaftVoter,
  removeRaftVoter,
  updateRaftVoter,
  apiVersions,
]);

export interface QuorumNode {
  readonly id: number;
  readonly machine: TestMachine;
  readonly listener: StringListener;
  readonly client: RaftClient<string>;
  readonly server: Server;
}

export interface QuorumClusterOptions {
  /** The ids are 1 to `nodes`. The first `voters` nodes are voters at the start. */
  readonly nodes: number;
  readonly voters: number;
  readonly isDynamic?: boolean;
  readonly settings?: Partial<QuorumSettings>;
  /** Nodes that are only brokers. */
  readonly brokers?: readonly number[];
  /** The test calls `client.applied`. */
  readonly reportsAppliedOffset?: boolean;
}

export class QuorumCluster {
  readonly world = new TestWorld();
  readonly disks = new Map<number, FaultyDisk>();
  readonly nodes = new Map<number, QuorumNode>();
  /** All Fetches that a node received, in order. */
  readonly fetches: { readonly at: number; readonly request: FetchRequest }[] = [];
  readonly #options: QuorumClusterOptions;

  constructor(options: QuorumClusterOptions) {
    this.#options = options;
  }

  static async start(options: QuorumClusterOptions): Promise<QuorumCluster> {
    const cluster = new QuorumCluster(options);
    for (let id = 1; id <= options.nodes; id++) {
      const disk = new FaultyDisk();
      disk.makeDir('/data');
      cluster.disks.set(id, disk);
      if (options.isDynamic === true && id <= options.voters) await cluster.#format(disk);
    }
    for (let id = 1; id <= options.nodes; id++) await cluster.start(id);
    await cluster.world.advance(5000);
    return cluster;
  }

  async start(id: number): Promise<QuorumNode> {
    const { world } = this;
    const machine = world.machine(`host-${id}`, this.disks.get(id) as FaultyDisk);
    const listener = new StringListener();
    const { isDynamic = false, settings, brokers = [], reportsAppliedOffset } = this.#options;
    const first = (count: number): Destination[] =>
      Array.from({ length: count }, (_, index) => destination(index + 1));
    const context = { ...machine, buffers: channelBuffers() };
    const clientOptions = {
      clientId: `raft-client-${id}`,
      connectTimeoutMs: 1000,
      requestTimeoutMs: 2000,
      reconnectBackoffMs: 20,
      reconnectBackoffMaxMs: 100,
    };
    const newClient = () => new NetworkClient(context, clientOptions);
    const transport = new PeerNetworkChannel(newClient, LISTENER);
    const isController = !brokers.includes(id);
    const client = await world.outcome(
      RaftClient.open({
        platform: machine,
        dir: new LogDir('/data', keyOf(id).directoryId),
        clusterId: 'cluster',
        nodeId: id,
        isController,
        listenerName: LISTENER,
        endpoints: isController ? [{ name: LISTENER, host: `host-${id}`, port: PORT }] : [],
        staticVoters: isDynamic ? [] : first(this.#options.voters),
        bootstrapServers: isDynamic ? first(this.#options.nodes) : [],
        settings: { ...DEFAULT_QUORUM_SETTINGS, ...settings },
        serde: stringSerde,
        listener,
        transport,
        reportsAppliedOffset: reportsAppliedOffset === true,
      }),
    );
    const server = await this.#serve(id, machine, client);
    const node = { id, machine, listener, client, server };
    this.nodes.set(id, node);
    return node;
  }

  /** Shuts a node down. */
  async stop(id: number): Promise<void> {
    const node = this.node(id);
    this.nodes.delete(id);
    await this.world.outcome(Promise.all([node.client.close(), node.server.close()]));
  }

  node(id: number): QuorumNode {
    const node = this.nodes.get(id);
    if (node === undefined) throw new Error(`node ${id} does not run`);
    return node;
  }

  /** The leader, if it can append. */
  get leader(): QuorumNode {
    const leading = [...this.nodes.values()].filter(({ client }) => client.leader.isSelf);
    if (leading.length !== 1) throw new Error(`${leading.length} nodes lead`);
    return leading[0] as QuorumNode;
  }

  append(...records: string[]): void {
    const { client } = this.leader;
    client.append(client.leader.epoch, records);
  }

  /** The strings that each running node has received, by node id. */
  get strings(): Record<number, string> {
    return Object.fromEntries(
      [...this.nodes].map(([id, { listener }]) => [id, listener.strings.join(' ')]),
    );
  }

  async #serve(id: number, machine: TestMachine, client: RaftClient<string>): Promise<Server> {
    const services = {
      clock: machine.clock,
      logger: machine.log,
      settings: testSettings(),
      nodeId: id,
      clusterId: 'cluster',
      image: () => ({ offset: -1, features: new Map() }),
      quorum: this.#watched(id, client),
      apiVersionManager: {
        apis: (kind: 'broker' | 'controller') => REGISTRY.advertised(kind),
        supportedFeatures: [{ name: 'kraft.version', minVersion: 0, maxVersion: 1 }],
      },
    } as unknown as Services;
    const server = new Server({
      clock: machine.clock,
      network: machine.network,
      logger: machine.log,
      registry: REGISTRY,
      limits: {
        maxFrameBytes: 104_857_600,
        maxQueuedBytes: 256 * 1024 * 1024,
        maxIdleMs: 600_000,
      },
    });
    server.start(services);
    const listener = {
      name: LISTENER,
      type: 'controller' as const,
      protocol: 'PLAINTEXT' as const,
      host: `host-${id}`,
      port: PORT,
    };
    await this.world.outcome(server.listen(listener));
    return server;
  }

  #watched(id: number, client: RaftClient<string>): Partial<QuorumAccess> {
    return {
      request: (request) => {
        if (request.kind === 'fetch') this.fetches.push({ at: id, request });
        return client.request(request);
      },
      status: () => client.status(),
    };
  }

  async #format(disk: Disk): Promise<void> {
    const dir = '/data/__cluster_metadata-0';
    disk.makeDir(dir);
    const voters = Array.from({ length: this.#options.voters }, (_, index) => voterOf(index + 1));
    const partial = new RawSnapshotWriter(disk, dir, { offset: 0, epoch: 0 }, 'new');
    const content = { serde: stringSerde, epoch: 0, kraftVersion: 1, voters: voterSet(voters) };
    const times = { lastContainedLogTimestampMs: 0 as never, nowMs: 0 as never };
    for (const part of encodeSnapshot({ ...content, ...times, records: [] })) partial.append(part);
    await this.world.outcome(partial.freeze());
  }
}

const destination = (id: number): Destination => ({ id, host: `host-${id}`, port: PORT });
