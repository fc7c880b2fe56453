/**
 * The same scenarios of Java's share consumer and of Kafka's tools, on ottla and on Apache Kafka.
 */
import { strictEqual } from 'node:assert';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  compileWithKafka,
  formatKafka,
  type JavaClass,
  kafkaProperties,
  missingKafka,
  startKafka,
  waitForPort,
} from '../../support/apache-kafka';
import { freePort } from '../../support/free-port';
import { LocalCluster } from '../../support/local-cluster';
import { startOttla, temporaryDir } from '../../support/ottla';
import { Server } from '../../support/process';
import { type OwnBrokersSuite, variants } from '../../support/suite';
import { useTools } from './tools';

const TIMEOUT_MS = 900_000;
const SETTINGS = {
  'group.share.heartbeat.interval.ms': '500',
  'group.share.min.heartbeat.interval.ms': '500',
  'group.share.assignment.interval.ms': '0',
  'group.share.max.size': '3',
  'group.share.min.record.lock.duration.ms': '1000',
  // No lock expires unless a scenario asks for that, so a timeout cannot hide a missing release.
  'group.share.record.lock.duration.ms': '3600000',
  'group.share.max.record.lock.duration.ms': '3600000',
  'group.streams.initial.rebalance.delay.ms': '0',
  'offsets.topic.num.partitions': '3',
  'share.coordinator.state.topic.num.partitions': '3',
  'transaction.state.log.num.partitions': '1',
  'auto.create.topics.enable': 'false',
  'log.cleaner.backoff.ms': '200',
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
};
const LINES = Object.entries(SETTINGS).map((pair) => pair.join('='));

/** The brokers of a test. A scenario can stop and start each node. */
interface Brokers {
  readonly servers: string;
  startNode(nodeId: number): Promise<void>;
  stopNode(nodeId: number): Promise<void>;
  stop(): Promise<void>;
}

let classes: { java: Promise<JavaClass>; end(): void } | undefined;

const common = {
  broker: 'own',
  missing: missingKafka,
  end: async () => classes?.end(),
} as const;

export const suites: readonly OwnBrokersSuite[] = [
  {
    ...common,
    name: 'share',
    cases: [
      {
        name: "Java's share consumer and Kafka's tools work with one node, also after it is killed",
        run: () => withBrokers(oneOttla(), runAll),
      },
      {
        name: 'a share group loses and repeats nothing while each of three nodes is killed',
        isLong: true,
        run: () => withBrokers(threeNodes, (brokers) => runStages(brokers, 'failover')),
      },
    ],
  },
  {
    ...common,
    name: 'share-more',
    cases: variants('brokers', [
      {
        name: 'the scenarios pass on a strict node',
        run: () => withBrokers(oneOttla('ottla.strict=true'), runAll),
      },
      {
        name: 'the scenarios pass on three nodes',
        run: () => withBrokers(threeNodes, (brokers) => runStages(brokers, 'steady')),
      },
    ]),
  },
  {
    ...common,
    name: 'share-kafka',
    cases: [
      {
        name: 'the same scenarios pass on Apache Kafka',
        run: () => withBrokers(oneKafka, runAll),
      },
    ],
  },
];

async function runAll(brokers: Brokers): Promise<void> {
  const tools = useTools(brokers.servers);
  // The tools must end before the broker does. Their failure is reported below.
  const toolsEnded = Promise.allSettled([tools]);
  const stopNode = (nodeId: number) => toolsEnded.then(() => brokers.stopNode(nodeId));
  await runStages({ ...brokers, stopNode }, 'steady', 'restart');
  await tools;
}

/** Runs ShareScenarios.java, and stops and starts the nodes that it asks for. */
async function runStages(brokers: Brokers, ...stages: string[]): Promise<void> {
  const args = (await compiled())('ShareScenarios', [brokers.servers, ...stages]);
  const java = new Server('java', args, {}, undefined, 'pipe');
  try {
    for (let count = 1; ; count++) {
      const [, action, node] = await java.until(
        new RegExp(`^${count}: (\\w+) ?(\\d*)\n`, 'm'),
        TIMEOUT_MS,
      );
      if (action === 'end') break;
      await (action === 'stop' ? brokers.stopNode(Number(node)) : brokers.startNode(Number(node)));
      java.write('\n');
    }
    await java.ended;
    strictEqual(java.exitCode, 0, java.stdout.replace(/^passed .*\n/gm, ''));
  } finally {
    await java.stop('SIGKILL');
  }
}

function compiled(): Promise<JavaClass> {
  if (classes === undefined) {
    const { path, end } = temporaryDir();
    classes = { java: compileWithKafka(join(__dirname, 'ShareScenarios.java'), path), end };
  }
  return classes.java;
}

async function withBrokers(
  start: (dir: string) => Promise<Brokers>,
  body: (brokers: Brokers) => Promise<void>,
): Promise<void> {
  const dir = temporaryDir();
  const brokers = await start(dir.path);
  try {
    await body(brokers);
  } finally {
    await brokers.stop();
    dir.end();
  }
}

function oneOttla(...more: string[]): (dir: string) => Promise<Brokers> {
  const flags = [...LINES, ...more].flatMap((setting) => ['--set', setting]);
  return async (dir) => {
    const port = await freePort();
    return oneNode(port, 'SIGKILL', async () => (await startOttla(dir, flags, port)).server);
  };
}

async function oneKafka(dir: string): Promise<Brokers> {
  const file = join(dir, 'server.properties');
  const [port, controllerPort] = [await freePort(), await freePort()];
  const node = { dir: join(dir, 'data'), port, controllerPort, hasStaticVoters: true };
  writeFileSync(file, kafkaProperties(node) + LINES.join('\n'));
  await formatKafka(file);
  // After SIGKILL, Kafka would wait until the session of its previous process has timed out.
  return oneNode(port, 'SIGTERM', async () => {
    const kafka = startKafka(file);
    await waitForPort(port, kafka);
    return kafka;
  });
}

async function oneNode(
  port: number,
  signal: NodeJS.Signals,
  start: () => Promise<Server>,
): Promise<Brokers> {
  let server = await start();
  return {
    servers: `localhost:${port}`,
    startNode: async () => {
      server = await start();
    },
    stopNode: () => server.stop(signal),
    stop: () => server.stop('SIGKILL'),
  };
}

async function threeNodes(dir: string): Promise<Brokers> {
  const settings = { ...SETTINGS, 'default.replication.factor': '3', 'min.insync.replicas': '2' };
  const cluster = await LocalCluster.start(dir, { nodes: 3, settings });
  return {
    servers: cluster.bootstrapServers,
    startNode: (nodeId) => cluster.startNode(nodeId),
    stopNode: (nodeId) => cluster.killNode(nodeId),
    stop: () => cluster.stop(),
  };
}
