/** Groups of Java consumers with both protocols (GroupScenarios.java), on ottla and on Kafka. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tool } from '../../clients/java/tools';
import {
  compileWithKafka,
  kafkaProperties,
  missingKafka,
  startKafka,
  waitForPort,
} from '../../support/apache-kafka';
import { freePort } from '../../support/free-port';
import { startOttla, temporaryDir } from '../../support/ottla';
import { runOrThrow, Server } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';

const TIMEOUT_MS = 600_000;
const SETTINGS = [
  'group.consumer.heartbeat.interval.ms=100',
  'group.consumer.min.heartbeat.interval.ms=100',
  'group.consumer.assignment.interval.ms=50',
  'offsets.topic.num.partitions=2',
];

export const suites: readonly OwnBrokersSuite[] = [
  {
    name: 'groups',
    broker: 'own',
    missing: missingKafka,
    cases: [
      {
        name: 'Java consumers of both protocols share partitions, and migrate in both directions',
        run: () => withOttla(runScenarios),
      },
      {
        name: 'members keep their partitions when Kafka takes over their group, and then ottla again',
        isLong: true,
        run: () => withOttla(takeOver),
      },
    ],
  },
  {
    name: 'groups-kafka',
    broker: 'own',
    missing: missingKafka,
    cases: [
      {
        name: 'the same scenarios pass on Apache Kafka',
        run: () =>
          withOttla(async (setup) => {
            await setup.replaceBroker('kafka');
            await runScenarios(setup);
          }),
      },
    ],
  },
];

interface Setup {
  readonly server: string;
  /** The arguments of `java` that run a scenario. */
  java(scenario: string): string[];
  /** Stops the broker, and starts another with the same directory and port. */
  replaceBroker(kind: 'ottla' | 'kafka'): Promise<void>;
}

async function runScenarios({ java }: Setup): Promise<void> {
  const run = (scenario: string) => runOrThrow('java', java(scenario), { timeoutMs: TIMEOUT_MS });
  await Promise.all(['classic', 'consumer', 'migration'].map(run));
}

async function takeOver({ server, java, replaceBroker }: Setup): Promise<void> {
  const consumers = new Server('java', java('takeover'));
  try {
    for (const [index, kind] of (['kafka', 'ottla'] as const).entries()) {
      await consumers.until(new RegExp(`waiting for broker ${index + 1}`), TIMEOUT_MS);
      await replaceBroker(kind);
      await tool('TopicCommand', server, '--create', '--topic', `broker-${index + 1}`);
    }
    await consumers.until(/^done$/m, TIMEOUT_MS);
  } finally {
    await consumers.stop();
  }
}

async function withOttla(body: (setup: Setup) => Promise<void>): Promise<void> {
  const temporary = temporaryDir();
  const dir = join(temporary.path, 'data');
  const java = await compileWithKafka(join(__dirname, 'GroupScenarios.java'), temporary.path);
  const port = await freePort();
  const start = {
    ottla: () =>
      startOttla(
        dir,
        SETTINGS.flatMap((setting) => ['--set', setting]),
        port,
      ),
    kafka: async () => {
      const file = join(temporary.path, 'kafka.properties');
      const node = { dir, port, controllerPort: await freePort(), hasStaticVoters: false };
      writeFileSync(file, kafkaProperties(node) + SETTINGS.join('\n'));
      const kafka = startKafka(file);
      await waitForPort(port, kafka);
      return kafka;
    },
  };
  let broker: { stop(): Promise<void> } = await start.ottla();
  try {
    const server = `localhost:${port}`;
    await body({
      server,
      java: (scenario) => java('GroupScenarios', [server, scenario]),
      replaceBroker: async (kind) => {
        await broker.stop();
        broker = await start[kind]();
      },
    });
  } finally {
    await broker.stop();
    temporary.end();
  }
}
