/**
 * Clusters of three nodes on this machine, of ottla or of Apache Kafka, with the same properties.
 */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  formatKafka,
  missingKafka,
  startKafka,
  untilOpen,
} from '../compat-tests/support/apache-kafka';
import { freePort } from '../compat-tests/support/free-port';
import { formatOttla, startOttlaNode, temporaryDir } from '../compat-tests/support/ottla';
import type { Server } from '../compat-tests/support/process';
import { COMMON_SETTINGS, KAFKA_JVM_OPTIONS, type TargetKind, target } from './targets';

const IDS = [1, 2, 3] as const;

interface Place {
  readonly id: number;
  readonly port: number;
  readonly controllerPort: number;
  readonly file: string;
  readonly logDir: string;
}

export interface NodeKind {
  readonly name: string;
  missing(): Promise<string | undefined>;
  format(propertiesFile: string, clusterId: string): Promise<void>;
  start(place: Place): Promise<Server>;
}

export const OTTLA_NODES: NodeKind = {
  name: 'ottla',
  missing: async () => undefined,
  format: formatOttla,
  start: ({ file }) => startOttlaNode(file),
};

export const KAFKA_NODES: NodeKind = {
  name: 'kafka',
  missing: missingKafka,
  format: formatKafka,
  start: async ({ file, port }) => {
    const server = startKafka(file, KAFKA_JVM_OPTIONS);
    await untilOpen(port, server);
    return server;
  },
};

export const OTTLA_CLUSTER: TargetKind = clusterOf(OTTLA_NODES);
export const KAFKA_CLUSTER: TargetKind = clusterOf(KAFKA_NODES);

/** The node ids are 1, 2 and 3. All nodes are brokers and controllers. */
export class Cluster {
  readonly #kind: NodeKind;
  readonly #places: readonly Place[];
  readonly #servers = new Map<number, Server>();
  readonly #removeDir: () => void;

  private constructor(kind: NodeKind, places: readonly Place[], removeDir: () => void) {
    this.#kind = kind;
    this.#places = places;
    this.#removeDir = removeDir;
  }

  /**
   * Formats the directories of the nodes. All nodes get the settings, which are lines of
   * properties.
   */
  static async format(kind: NodeKind, settings: readonly string[] = []): Promise<Cluster> {
    const dir = temporaryDir();
    const places: Place[] = [];
    for (const id of IDS) {
      const [port, controllerPort] = [await freePort(), await freePort()];
      const file = join(dir.path, `${id}.properties`);
      places.push({ id, port, controllerPort, file, logDir: join(dir.path, `data-${id}`) });
    }
    const clusterId = randomBytes(16).toString('base64url').replace(/^-/, 'A');
    for (const place of places) {
      writeFileSync(place.file, properties(place, places, settings));
      await kind.format(place.file, clusterId);
    }
    return new Cluster(kind, places, () => dir.end());
  }

  get ids(): readonly number[] {
    return IDS;
  }

  get ports(): ReadonlyMap<number, number> {
    return new Map(this.#places.map(({ id, port }) => [id, port]));
  }

  get pids(): readonly number[] {
    return [...this.#servers.values()].map(({ pid }) => pid);
  }

  get logDirs(): readonly string[] {
    return this.#places.map(({ logDir }) => logDir);
  }

  node(id: number): Server {
    const server = this.#servers.get(id);
    if (server === undefined) throw new Error(`node ${id} was not started`);
    return server;
  }

  /** Starts all nodes at once, because none is ready before there is a majority. */
  async startAll(): Promise<void> {
    await Promise.all(IDS.map((id) => this.start(id)));
  }

  async start(id: number): Promise<void> {
    const place = this.#places.find((one) => one.id === id) as Place;
    this.#servers.set(id, await this.#kind.start(place));
  }

  /** Kills all nodes and removes their data. */
  async end(): Promise<void> {
    await Promise.all([...this.#servers.values()].map((server) => server.stop()));
    this.#removeDir();
  }
}

/** The load goes to node 1. */
function clusterOf(kind: NodeKind): TargetKind {
  return {
    name: kind.name,
    missing: kind.missing,
    prepare: async () => {
      const cluster = await Cluster.format(kind);
      return async () => {
        await cluster.startAll();
        const { ports, pids, logDirs } = cluster;
        return target(kind.name, ports.get(1) ?? 0, pids, logDirs, () => cluster.end());
      };
    },
  };
}

function properties(
  { id, port, controllerPort, logDir }: Place,
  all: readonly Place[],
  settings: readonly string[],
): string {
  const voters = all.map((place) => `${place.id}@localhost:${place.controllerPort}`);
  return [
    'process.roles=broker,controller',
    `node.id=${id}`,
    `controller.quorum.voters=${voters.join(',')}`,
    `listeners=PLAINTEXT://localhost:${port},CONTROLLER://localhost:${controllerPort}`,
    'controller.listener.names=CONTROLLER',
    'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
    `log.dirs=${logDir}`,
    ...COMMON_SETTINGS,
    ...settings,
    '',
  ].join('\n');
}
