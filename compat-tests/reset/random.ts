/**
 * Random sequences of produce, reset, restore and waits against consumers of other clients. The
 * variable SEED chooses other sequences. test/testing/state/ has the same test for kafkajs.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startBroker, startCluster } from '../../src';
import { runRandomResets } from '../../test/support/random-resets';
import { cache, missingDownloads, NEW_NODE } from '../embed/examples';
import { missingNode, nodeProgram } from '../embed/node-versions';
import { confluentPython, missingConfluentKafka } from '../support/confluent-kafka';
import { temporaryDir } from '../support/ottla';
import { Server } from '../support/process';
import type { OwnBrokersSuite } from '../support/suite';

const STEPS = 20;
const RDKAFKA_FAST = { 'heartbeat.interval.ms': 100 };

/** Consumers begin at the latest offset, unless their settings say otherwise. */
const CLIENTS = [
  {
    name: 'confluent-kafka',
    missing: missingConfluentKafka,
    start: (args: string[]) =>
      new Server(confluentPython, [join(__dirname, 'recorder.py'), ...args]),
    variants: {
      eager: RDKAFKA_FAST,
      cooperative: { ...RDKAFKA_FAST, 'partition.assignment.strategy': 'cooperative-sticky' },
      'KIP-848, earliest': { 'group.protocol': 'consumer', 'auto.offset.reset': 'earliest' },
    },
  },
  {
    name: '@platformatic/kafka',
    missing: async () => (await missingNode(NEW_NODE)) ?? missingDownloads(),
    start: (args: string[]) =>
      new Server(nodeProgram(NEW_NODE), [join(__dirname, 'recorder.mjs'), ...args], {}, cache),
    variants: {
      eager: { heartbeatInterval: 100 },
      'eager, committed': {
        heartbeatInterval: 100,
        start: { mode: 'committed', fallbackMode: 'earliest' },
      },
      'KIP-848': { groupProtocol: 'consumer' },
    },
  },
];

async function check(
  start: typeof startBroker | typeof startCluster,
  startService: (args: string[]) => Server,
  settings: object,
  seed: string,
): Promise<void> {
  const dir = temporaryDir();
  const path = join(dir.path, 'seen');
  writeFileSync(path, '');
  const target = await start();
  // The topic is not in the option `topics`, so only its consumer keeps it from being deleted.
  await target.createTopics([{ topic: 't', partitions: 2 }]);
  const service = startService([target.bootstrapServers, path, JSON.stringify(settings)]);
  try {
    const seen = () => readFileSync(path, 'utf8').split('\n');
    await runRandomResets(target, { seen }, seed, STEPS);
  } catch (error) {
    throw new Error(`${error}\nThe service printed:\n${service.output}`, { cause: error });
  } finally {
    await service.stop('SIGKILL');
    await target.stop();
    dir.end();
  }
}

export const suites: OwnBrokersSuite[] = CLIENTS.flatMap((client) =>
  [startBroker, startCluster].map((start) => ({
    name: start === startCluster ? 'reset-random-cluster' : 'reset-random',
    broker: 'own',
    missing: client.missing,
    cases: Object.entries(client.variants).map(([variant, settings]) => ({
      name: `${client.name} (${variant}) has seen every record whenever waitForLag resolves`,
      run: () => check(start, client.start, settings, `${process.env.SEED ?? 1} ${variant}`),
    })),
  })),
);
