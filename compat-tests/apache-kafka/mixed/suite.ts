/** A cluster with one node of Apache Kafka 4.4 (controller and broker) and two brokers of ottla. */
import { deepStrictEqual, match, ok, strictEqual } from 'node:assert';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  formatKafka,
  kafkaProperties,
  kafkaTool,
  missingKafka,
  startKafka,
  waitForPort,
} from '../../support/apache-kafka';
import { freePort } from '../../support/free-port';
import { formatOttla, startOttlaNode, temporaryDir } from '../../support/ottla';
import type { Server } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { until } from '../../support/until';

const PARTITIONS = 3;
const IDS = [1, 2, 3] as const;

export const suite: OwnBrokersSuite = {
  name: 'mixed',
  broker: 'own',
  missing: missingKafka,
  cases: [
    {
      name: 'ottla and Kafka replicate from each other, fail over to each other, and reassign replicas',
      run: async () => {
        const dir = temporaryDir();
        const cluster = new MixedCluster(dir.path);
        try {
          await cluster.start();
          await copyEachOther(cluster);
          await surviveAKilledOne(cluster);
          await moveReplicas(cluster);
        } finally {
          await cluster.stop();
          dir.end();
        }
      },
    },
  ],
};

async function copyEachOther(cluster: MixedCluster): Promise<void> {
  await cluster.topics('--create', '--topic', 't', ...copies(PARTITIONS, 'min.insync.replicas=3'));
  const leaders = await cluster.leaders('t');
  deepStrictEqual([...leaders].sort(), [...IDS]);
  await cluster.produce('t', 30_000);
  deepStrictEqual(await cluster.inSync('t'), [3, 3, 3]);
  cluster.assertSame('t');
}

async function surviveAKilledOne(cluster: MixedCluster): Promise<void> {
  await cluster.topics('--create', '--topic', 'u', ...copies(PARTITIONS, 'min.insync.replicas=2'));
  const writing = cluster.produce('u', 60_000, 10_000);
  await new Promise((resolve) => setTimeout(resolve, 2_000));
  await cluster.kill(3);
  await new Promise((resolve) => setTimeout(resolve, 1_500));
  await cluster.boot(3);
  await writing;
  await cluster.untilInSync('u');
  cluster.assertSame('u');
  strictEqual(await cluster.recordCount('u'), 60_000);
}

async function moveReplicas(cluster: MixedCluster): Promise<void> {
  const file = join(cluster.dir, 'move.json');
  const moveTo = async (assignment: readonly (readonly number[])[]): Promise<void> => {
    const partitions = assignment.map((replicas, partition) => ({
      topic: 'u',
      partition,
      replicas,
    }));
    writeFileSync(file, JSON.stringify({ version: 1, partitions }));
    const execute = ['--execute', '--throttle', '50000000'];
    await cluster.reassign(file, ...execute);
    const report = await until(async () => {
      const output = await cluster.reassign(file, '--verify');
      return !output.includes('is still in progress') && output;
    });
    strictEqual(report.match(/is completed/g)?.length, assignment.length);
  };
  await moveTo([[2, 3], [3], [1, 2]]);
  await moveTo([
    [1, 2, 3],
    [2, 3, 1],
    [3, 1, 2],
  ]);
  await cluster.untilInSync('u');
  cluster.assertSame('u');
}

const copies = (partitions: number, config: string): string[] => [
  ...['--partitions', `${partitions}`, '--replication-factor', '3', '--config', config],
];

class MixedCluster {
  readonly #servers = new Map<number, Server>();
  readonly #ports = new Map<number, number>();

  constructor(readonly dir: string) {}

  get #bootstrapServers(): string {
    return [...this.#ports.values()].map((port) => `localhost:${port}`).join(',');
  }

  async start(): Promise<void> {
    const controllerPort = await freePort();
    for (const id of IDS) this.#ports.set(id, await freePort());
    const clusterId = randomBytes(16).toString('base64url').replace(/^-/, 'A');
    await this.#startKafka(controllerPort, clusterId);
    for (const id of [2, 3]) {
      writeFileSync(this.#file(id), this.#properties(id, controllerPort));
      await formatOttla(this.#file(id), clusterId);
      await this.boot(id);
    }
  }

  async #startKafka(controllerPort: number, clusterId: string): Promise<void> {
    const port = this.#ports.get(1) ?? 0;
    const place = { dir: this.#data(1), port, controllerPort, hasStaticVoters: true };
    writeFileSync(this.#file(1), kafkaProperties(place));
    await formatKafka(this.#file(1), clusterId);
    const kafka = startKafka(this.#file(1));
    this.#servers.set(1, kafka);
    await waitForPort(port, kafka);
  }

  #properties(id: number, controllerPort: number): string {
    return [
      'process.roles=broker',
      `node.id=${id}`,
      `controller.quorum.voters=1@localhost:${controllerPort}`,
      `listeners=PLAINTEXT://localhost:${this.#ports.get(id)}`,
      'controller.listener.names=CONTROLLER',
      'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
      `log.dirs=${this.#data(id)}`,
      '',
    ].join('\n');
  }

  async boot(id: number): Promise<void> {
    this.#servers.set(id, await startOttlaNode(this.#file(id)));
  }

  async kill(id: number): Promise<void> {
    await this.#servers.get(id)?.stop('SIGKILL');
  }

  async stop(): Promise<void> {
    // Stop the brokers first, because their controlled shutdown needs the controller.
    for (const id of [3, 2, 1]) await this.#servers.get(id)?.stop();
  }

  topics(...args: readonly string[]): Promise<string> {
    return this.#tool('org.apache.kafka.tools.TopicCommand', args);
  }

  reassign(file: string, ...args: readonly string[]): Promise<string> {
    const all = ['--reassignment-json-file', file, ...args];
    return this.#tool('org.apache.kafka.tools.reassign.ReassignPartitionsCommand', all);
  }

  async produce(topic: string, count: number, perSecond = -1): Promise<void> {
    const told = await this.#tool('org.apache.kafka.tools.ProducerPerformance', [
      ...['--topic', topic, '--throughput', `${perSecond}`],
      ...['--num-records', `${count}`, '--record-size', '200'],
      ...['--command-property', 'acks=all'],
    ]);
    match(told, new RegExp(`^${count} records sent`, 'm'));
  }

  async recordCount(topic: string): Promise<number> {
    const told = await this.#tool('org.apache.kafka.tools.GetOffsetShell', ['--topic', topic]);
    const ends = told
      .trim()
      .split('\n')
      .map((line) => Number(line.split(':')[2]));
    return ends.reduce((sum, end) => sum + end, 0);
  }

  async leaders(topic: string): Promise<readonly number[]> {
    return (await this.#described(topic)).map(({ leader }) => leader);
  }

  /** Returns the number of in-sync replicas of each partition. */
  async inSync(topic: string): Promise<readonly number[]> {
    return (await this.#described(topic)).map(({ isr }) => isr.length);
  }

  async untilInSync(topic: string): Promise<void> {
    await until(async () => (await this.inSync(topic)).every((count) => count === IDS.length), {
      describeTimeout: async () =>
        `not all are in sync:\n${await this.topics('--describe', '--topic', topic)}`,
    });
  }

  async #described(topic: string): Promise<readonly { leader: number; isr: readonly string[] }[]> {
    const told = await this.topics('--describe', '--topic', topic);
    return [...told.matchAll(/Partition: \d+\s+Leader: (\S+)\s.*?Isr: (\S*)/g)].map(
      ([, leader, isr = '']) => ({ leader: Number(leader), isr: isr.split(',') }),
    );
  }

  /** Checks that the logs of all replicas have the same bytes. */
  assertSame(topic: string): void {
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const [first, ...others] = IDS.map((id) =>
        logBytes(`${this.#data(id)}/${topic}-${partition}`),
      );
      ok(first !== undefined && first.length > 0);
      for (const other of others) ok(first.equals(other), `${topic}-${partition} differs`);
    }
  }

  /** Some tools print warnings while brokers stop and start, but must still work. */
  #tool(className: string, args: readonly string[]): Promise<string> {
    const all = ['--bootstrap-server', this.#bootstrapServers, ...args];
    return kafkaTool(className, all, { toleratesWarnings: true, timeoutMs: 120_000 });
  }

  #file = (id: number): string => join(this.dir, `${id}.properties`);
  #data = (id: number): string => join(this.dir, `data-${id}`);
}

function logBytes(dir: string): Buffer {
  const segments = readdirSync(dir).filter((name) => name.endsWith('.log'));
  return Buffer.concat(segments.sort().map((name) => readFileSync(join(dir, name))));
}
