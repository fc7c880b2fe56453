/**
 * Kafka Streams and Kafka Connect keep their state in compacted topics. They and the broker are
 * killed after compaction has removed records. Then they must continue exactly once.
 */
import { deepStrictEqual, ok } from 'node:assert';
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { batchPositions } from '../../../src/protocol/records/batches';
import { readAllRecords } from '../../../src/protocol/records/record';
import { compileWithKafka, type JavaClass } from '../../support/apache-kafka';
import { freePort } from '../../support/free-port';
import { COMMAND, type OttlaProcess, startOttla, temporaryDir } from '../../support/ottla';
import { runOrThrow, Server } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { TopicClient } from '../../support/topic-client';
import { until } from '../../support/until';
import { consume } from '../java/tools';
import { compileCounter, missingStreams } from './counter';

const TIMEOUT_MS = 400_000;
const POLL_MS = 500;
const FLAGS = [
  'log.roll.ms=500',
  'log.cleaner.backoff.ms=200',
  'log.cleaner.min.cleanable.ratio=0.01',
  'offsets.topic.num.partitions=1',
  'transaction.state.log.num.partitions=1',
].flatMap((setting) => ['--set', setting]);

/** A broker and one Java application. */
class Deployment {
  #ottla: OttlaProcess | undefined;
  #application: Server | undefined;

  constructor(
    readonly root: string,
    private readonly port: number,
    private readonly java: JavaClass,
  ) {}

  get server(): string {
    return `localhost:${this.port}`;
  }

  get output(): string {
    return this.#application?.output ?? '';
  }

  async startBroker(): Promise<void> {
    this.#ottla = await startOttla(join(this.root, 'data'), FLAGS, this.port);
  }

  startApplication(className: string, ...args: string[]): void {
    this.#application = new Server('java', this.java(className, args));
  }

  async killBoth(): Promise<void> {
    await this.#application?.stop('SIGKILL');
    await this.#ottla?.stop('SIGKILL');
  }

  /** A rejection counts as "not yet". */
  async until(what: string, isTrue: () => Promise<boolean> | boolean): Promise<void> {
    let failure: unknown = '';
    const describeTimeout = () => `expected that ${what} ${failure}\n${this.output.slice(-5000)}`;
    const attempt = async (): Promise<boolean> => {
      if (this.#application === undefined || this.#application.hasEnded)
        throw new Error(describeTimeout());
      try {
        return await isTrue();
      } catch (error) {
        failure = error;
        return false;
      }
    };
    await until(attempt, { timeoutMs: TIMEOUT_MS, intervalMs: POLL_MS, describeTimeout });
  }

  /** Calls `write` until compaction has removed records from the start of the topic. */
  untilCompacted(topic: string, write: () => unknown): Promise<void> {
    const client = new TopicClient(this.server, topic, 1);
    const topics = [
      { topic, partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1_000_000 }] },
    ];
    return this.until(`${topic} is compacted`, async () => {
      await write();
      const { responses } = await client.ask(Fetch, 11, {
        maxWaitMs: 0,
        minBytes: 0,
        topics,
        forgottenTopicsData: [],
      });
      const bytes = responses[0]?.partitions[0]?.records ?? Buffer.alloc(0);
      const records = batchPositions(bytes).flatMap((at) => readAllRecords(bytes, at));
      return records.some(({ offset }, at) => offset !== at);
    });
  }

  /** A repeated or lost record would shift those after it. */
  async expectCommitted(topic: string, values: readonly string[]): Promise<void> {
    const read = await consume(
      this.server,
      topic,
      values.length,
      'check',
      'isolation.level=read_committed',
    );
    deepStrictEqual(read, values);
    await this.#application?.stop('SIGKILL');
    await this.#ottla?.stop();
    await runOrThrow(process.execPath, [COMMAND, 'log', 'verify', join(this.root, 'data')]);
  }
}

async function streams(deployment: Deployment): Promise<void> {
  const counts = new Map<string, number>();
  const expected: string[] = [];
  const send = async (...words: string[]): Promise<void> => {
    const kafka = new Kafka({ brokers: [deployment.server], logLevel: logLevel.NOTHING });
    const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
    await producer.connect();
    await producer.send({ topic: 'words', messages: words.map((key) => ({ key, value: key })) });
    await producer.disconnect();
    for (const word of words) {
      counts.set(word, (counts.get(word) ?? 0) + 1);
      expected.push(`${word}=${counts.get(word)}`);
    }
  };
  // The count of this word will exist only in a compacted segment.
  await send('early', 'early');
  deployment.startApplication(
    'Counter',
    deployment.server,
    join(deployment.root, 'state'),
    'classic',
  );
  await deployment.untilCompacted('counter-store-changelog', () => send('a', 'b', 'a'));
  await deployment.killBoth();
  await deployment.startBroker();
  await send('early', 'a', 'b', 'last');
  deployment.startApplication(
    'Counter',
    deployment.server,
    join(deployment.root, 'empty-state'),
    'classic',
  );
  await deployment.until('all words are counted', () => deployment.output.includes('counted last'));
  await deployment.expectCommitted('counts', expected);
}

async function connect(deployment: Deployment): Promise<void> {
  const [source, sink, worker] = ['source.txt', 'sink.txt', 'worker.properties'].map((name) =>
    join(deployment.root, name),
  ) as [string, string, string];
  const url = `http://localhost:${await freePort()}`;
  writeFileSync(worker, workerProperties(deployment.server, url));
  const lines: string[] = [];
  const addLine = (): void => {
    lines.push(`line ${lines.length}`);
    appendFileSync(source, `${lines.at(-1)}\n`);
  };
  const call = (method: string, path: string, body?: object) =>
    deployment.until(`${method} ${path} succeeds`, async () => {
      const headers = { 'content-type': 'application/json' };
      const response = await fetch(`${url}/connectors/${path}`, {
        method,
        headers,
        body: JSON.stringify(body),
      });
      ok(response.ok, await response.text());
      return true;
    });
  const startWorker = () =>
    deployment.startApplication('org.apache.kafka.connect.cli.ConnectDistributed', worker);
  const toFile = { 'connector.class': 'Lines$Sink', topics: 'lines' };

  await installConnectors(deployment.root);
  addLine();
  startWorker();
  await call('PUT', 'deleted/config', { ...toFile, file: `${sink}.deleted` });
  await call('DELETE', 'deleted');
  await call('PUT', 'source/config', {
    'connector.class': 'Lines$Source',
    file: source,
  });
  await deployment.untilCompacted('connect-offset', addLine);
  await deployment.untilCompacted('connect-config', () =>
    call('PUT', 'sink/config', { ...toFile, file: sink }),
  );
  await deployment.killBoth();
  await deployment.startBroker();
  addLine();
  startWorker();
  await deployment.until('the sink has all lines', () => {
    const written = readFileSync(sink, 'utf8').split('\n');
    return lines.every((line) => written.includes(line));
  });
  const connectors = (await (await fetch(`${url}/connectors`)).json()) as string[];
  deepStrictEqual(connectors.sort(), ['sink', 'source']);
  await deployment.expectCommitted('lines', lines);
}

async function installConnectors(classPath: string): Promise<void> {
  await compileWithKafka(join(__dirname, 'Lines.java'), classPath);
  const services = join(classPath, 'META-INF', 'services');
  mkdirSync(services, { recursive: true });
  writeFileSync(join(services, 'org.apache.kafka.connect.source.SourceConnector'), 'Lines$Source');
  writeFileSync(join(services, 'org.apache.kafka.connect.sink.SinkConnector'), 'Lines$Sink');
}

const workerProperties = (server: string, url: string): string =>
  [
    `bootstrap.servers=${server}`,
    `listeners=${url}`,
    'group.id=connect',
    'plugin.discovery=service_load',
    'exactly.once.source.support=enabled',
    'scheduled.rebalance.max.delay.ms=0',
    'consumer.session.timeout.ms=10000',
    'offset.storage.partitions=1',
    ...['key', 'value'].map(
      (part) => `${part}.converter=org.apache.kafka.connect.storage.StringConverter`,
    ),
    ...['config', 'offset', 'status'].flatMap((kind) => [
      `${kind}.storage.topic=connect-${kind}`,
      `${kind}.storage.replication.factor=1`,
    ]),
  ].join('\n');

const withDeployment =
  (body: (deployment: Deployment) => Promise<void>) => async (): Promise<void> => {
    const root = temporaryDir();
    const deployment = new Deployment(root.path, await freePort(), await compileCounter(root.path));
    try {
      await deployment.startBroker();
      await body(deployment);
    } finally {
      await deployment.killBoth();
      root.end();
    }
  };

export const suite: OwnBrokersSuite = {
  name: 'streams-connect',
  broker: 'own',
  missing: missingStreams,
  cases: [
    {
      name: 'Kafka Streams restores a state store from its compacted changelog',
      run: withDeployment(streams),
    },
    {
      name: 'Kafka Connect restores connectors and offsets from compacted topics',
      run: withDeployment(connect),
    },
  ],
};
