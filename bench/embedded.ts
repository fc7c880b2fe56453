/** Measures how long tests wait for embedded brokers to start, to reset and to stop. */
import { join } from 'node:path';
import type * as Ottla from '../src/index';
import { median } from './median';
import type { EmbeddedCommand } from './options';
import { type Cost, measureTestFiles, RUNNERS } from './test-files';

type Embedded = Ottla.RunningBroker | Ottla.RunningCluster;

/** For embedded brokers, prints the first time in a process, and the median of the other times. */
export async function measureEmbedded(command: EmbeddedCommand): Promise<void> {
  const { repetitions, checkout, select } = command;
  const { startBroker, startCluster }: typeof Ottla = require(join(checkout, 'dist/index.js'));
  const topics = ['t'];
  const brokers = [
    { name: 'one node', start: () => startBroker({ topics }) },
    { name: 'three nodes', start: () => startCluster({ nodes: 3, topics }) },
  ];
  const selected = select([...brokers, ...RUNNERS].map(({ name }) => name));
  for (const { name, start } of brokers) {
    if (selected.has(name)) await measure(name, repetitions, start);
  }
  for (const runner of RUNNERS) {
    if (selected.has(runner.name)) measureTestFiles(runner, checkout, repetitions);
  }
}

async function measure(
  name: string,
  repetitions: number,
  start: () => Promise<Embedded>,
): Promise<void> {
  const starts: Cost[] = [];
  const stops: Cost[] = [];
  for (let round = 0; round <= repetitions; round++) {
    let started: Embedded | undefined;
    starts.push(
      await costOf(async () => {
        started = await start();
      }),
    );
    stops.push(await costOf(async () => started?.stop()));
  }
  process.stdout.write(`${name}\n  start  ${described(starts)}\n  stop   ${described(stops)}\n`);
  process.stdout.write(`  reset  ${described(await resetCosts(await start(), repetitions))}\n`);
}

/** Before each reset, a test has created a topic, and a connected member has read records. */
async function resetCosts(embedded: Embedded, repetitions: number): Promise<Cost[]> {
  const { Kafka, logLevel }: typeof import('kafkajs') = require('kafkajs');
  const consumer = new Kafka({ brokers: embedded.brokers, logLevel: logLevel.NOTHING }).consumer({
    groupId: 'g',
  });
  const messages = Array.from({ length: 100 }, (_, value) => ({ value }));
  const costs: Cost[] = [];
  await consumer.connect();
  await consumer.subscribe({ topic: 't', fromBeginning: true });
  await consumer.run({ eachMessage: async () => undefined });
  for (let round = 0; round <= repetitions; round++) {
    for (const topic of ['t', 'other']) await embedded.produce(topic, messages);
    await embedded.waitForIdle('g');
    costs.push(await costOf(() => embedded.reset()));
  }
  await consumer.disconnect();
  await embedded.stop();
  return costs;
}

async function costOf(work: () => Promise<void>): Promise<Cost> {
  const cpuBefore = process.cpuUsage();
  const startedAt = performance.now();
  await work();
  const wall = performance.now() - startedAt;
  const { user, system } = process.cpuUsage(cpuBefore);
  return { wall, cpu: (user + system) / 1000 };
}

function described([first, ...later]: readonly Cost[]): string {
  const text = ({ wall, cpu }: Cost): string => `${wall.toFixed(1)} ms (CPU ${cpu.toFixed(1)} ms)`;
  const usual = {
    wall: median(later.map(({ wall }) => wall)),
    cpu: median(later.map(({ cpu }) => cpu)),
  };
  return `first ${first === undefined ? '-' : text(first)}, then ${text(usual)}`;
}
