/**
 * Follows docs/guides/moving-to-kafka.md while Load.java writes, and reads with all kinds of
 * groups.
 */

import { match, strictEqual } from 'node:assert';
import { join } from 'node:path';
import { missingStreams } from '../../clients/streams/counter';
import { compileWithKafka, formatKafka, waitForPort } from '../../support/apache-kafka';
import { freePort } from '../../support/free-port';
import { LocalCluster } from '../../support/local-cluster';
import { temporaryDir } from '../../support/ottla';
import { Server } from '../../support/process';
import { sample } from '../../support/sample';
import type { OwnBrokersSuite, SuiteOptions } from '../../support/suite';
import { Guide } from './guide';

type Kind = 'Kafka' | 'ottla';

interface Node {
  readonly port: number;
  readonly propertiesFile: string;
  server: Server | undefined;
}

/** With Kafka's 50 partitions each, three JVMs on two cores need minutes for each restart. */
const FEW_PARTITIONS = {
  'offsets.topic.num.partitions': '6',
  'transaction.state.log.num.partitions': '6',
  'share.coordinator.state.topic.num.partitions': '6',
};
/** Load.java gives up sooner, and says what it was waiting for. */
const TIMEOUT_MS = 600_000;

class Move {
  readonly #servers: Server[] = [];
  #load: Server | undefined;
  #steps = 0;

  constructor(
    readonly dir: string,
    private readonly sampleSeed: string | undefined,
  ) {}

  keep(server: Server): Server {
    this.#servers.push(server);
    return server;
  }

  async startLoad(brokers: string, replicationFactor: number): Promise<void> {
    const java = await compileWithKafka(join(__dirname, 'Load.java'), this.dir);
    const args = java('Load', [brokers, `${replicationFactor}`, join(this.dir, 'state')]);
    this.#load = this.keep(new Server('java', args, {}, undefined, 'pipe'));
    await this.progress();
  }

  /** Resolves when all groups have processed records that were written after this call. */
  async progress(): Promise<void> {
    const step = this.#steps++;
    await this.#tell(`progress ${step}`, new RegExp(`^done ${step}$`, 'm'));
  }

  async check(): Promise<void> {
    process.stdout.write(`  ${await this.#tell('check', /^checked .*\n/m)}`);
  }

  /** Replaces all nodes with `kind`, and then moves them back. In a sample, one node moves back. */
  async roundTrip(guide: Guide, nodes: readonly Node[], kind: Kind): Promise<void> {
    await this.#replace(guide, nodes, nodes, kind);
    const returning = sample('nodes that move back', nodes, 1, this.sampleSeed);
    await this.#replace(guide, nodes, returning, kind === 'Kafka' ? 'ottla' : 'Kafka');
  }

  /** The clients must make progress while each of the `replaced` nodes is down, and afterwards. */
  async #replace(
    guide: Guide,
    nodes: readonly Node[],
    replaced: readonly Node[],
    kind: Kind,
  ): Promise<void> {
    const BROKERS = addressesOf(nodes);
    for (const node of replaced) {
      strictEqual(await guide.run('check', { BROKERS }), '');
      await guide.run('stop', { PID: `${node.server?.pid}` });
      await this.progress();
      node.server = this.keep(guide.start(`start ${kind}`, { CONFIG: node.propertiesFile }));
      await waitForPort(node.port, node.server);
      await guide.run('catch up', { BROKERS });
      const controllers = await guide.run('show controllers', { BROKERS });
      strictEqual(controllers.match(/Leader|Follower/g)?.length, nodes.length, controllers);
      await this.progress();
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.stop('SIGKILL')));
  }

  /** The last lines of all processes. */
  get logs(): string {
    return this.#servers.map(({ output }) => output.slice(-3_000)).join('\n----\n');
  }

  async #tell(command: string, answer: RegExp): Promise<string> {
    const load = this.#load as Server;
    load.write(`${command}\n`);
    const [line] = await load.until(answer, TIMEOUT_MS).catch(() => {
      throw new Error(`the clients failed at '${command}'`);
    });
    return line;
  }
}

const addressesOf = (nodes: readonly Node[]): string =>
  nodes.map(({ port }) => `localhost:${port}`).join(',');

/** The nodes have the properties files of `ottla cluster`, with a dynamic quorum. */
async function clusterOfOttla(move: Move): Promise<void> {
  const { nodes } = await LocalCluster.start(move.dir, { nodes: 3, settings: FEW_PARTITIONS });
  for (const { server } of nodes) move.keep(server as Server);
  const guide = new Guide(move.dir);
  await move.startLoad(addressesOf(nodes), nodes.length);
  await move.roundTrip(guide, nodes, 'Kafka');
}

/** Kafka formats the nodes, with its default features and a static quorum. */
async function clusterOfKafka(move: Move): Promise<void> {
  const guide = new Guide(move.dir);
  const cluster = await LocalCluster.formatStatic(move.dir, formatKafka, {
    nodes: 3,
    settings: { 'default.replication.factor': '3', 'min.insync.replicas': '2', ...FEW_PARTITIONS },
    launch: async ({ port, propertiesFile }) => {
      const server = move.keep(guide.start('start Kafka', { CONFIG: propertiesFile }));
      await waitForPort(port, server);
      return server;
    },
  });
  await cluster.startAll();
  const { nodes } = cluster;
  await move.startLoad(addressesOf(nodes), nodes.length);
  await move.roundTrip(guide, nodes, 'ottla');
}

async function singleNode(move: Move): Promise<void> {
  const port = await freePort();
  const guide = new Guide(move.dir, { 9092: port, 9093: await freePort() });
  const start = async (kind: Kind): Promise<Server> => {
    const variables = { DATA: join(move.dir, 'data') };
    const server = move.keep(guide.start(`start a single ${kind}`, variables));
    await waitForPort(port, server);
    return server;
  };
  let server = await start('ottla');
  await move.startLoad(`localhost:${port}`, 1);
  for (const kind of ['Kafka', 'ottla'] as const) {
    await guide.run('stop', { PID: `${server.pid}` });
    server = await start(kind);
    await move.progress();
  }
  match(server.output, /^ottla ready/m);
}

/**
 * Each takes many minutes of CPU time, and has a move in both directions. So the seed picks one.
 */
function eitherCluster(move: Move, { seed }: SuiteOptions): Promise<void> {
  const isOttlaFirst = seed % 2 === 0;
  const first = isOttlaFirst ? 'ottla' : 'Kafka';
  process.stdout.write(`  ${first} formats the nodes, because of --seed ${seed}\n`);
  return isOttlaFirst ? clusterOfOttla(move) : clusterOfKafka(move);
}

const caseOf = (name: string, steps: (move: Move, options: SuiteOptions) => Promise<void>) => ({
  name: `${name}, and nothing acknowledged is lost or duplicated`,
  async run(options: SuiteOptions) {
    const dir = temporaryDir();
    const move = new Move(dir.path, options.sampleSeed);
    try {
      await steps(move, options);
      await move.check();
    } catch (error) {
      throw new Error(`${error}\n${move.logs}`, { cause: error });
    } finally {
      await move.stop();
      dir.end();
    }
  },
});

export const suites: readonly OwnBrokersSuite[] = [
  {
    name: 'moving',
    broker: 'own',
    missing: missingStreams,
    cases: [caseOf('a single node moves to Kafka and back', singleNode)],
  },
  {
    name: 'moving-clusters',
    broker: 'own',
    missing: missingStreams,
    cases: [caseOf('three nodes move to the other broker and back, one by one', eitherCluster)],
  },
];
