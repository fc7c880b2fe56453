/**
 * A service stays connected while a test resets the broker, restores it and moves its clock. The
 * service copies each record of `in` to `atomic` in a transaction, and then to `plain` with an
 * idempotent producer. After `commit-later` and `abort-later`, its transaction stays open until the
 * next record. A commit first adds the record `+` to it.
 *
 * Each test prints how long its resets took, and how many lines the client logged because of them.
 */
import { deepStrictEqual } from 'node:assert/strict';
import { join } from 'node:path';
import { type RunningBroker, type RunningCluster, startBroker, startCluster } from '../../src';
import { cache, missingDownloads, NEW_NODE } from '../embed/examples';
import { missingNode, nodeProgram } from '../embed/node-versions';
import { compileWithKafka, type JavaClass, missingKafka } from '../support/apache-kafka';
import { confluentPython, missingConfluentKafka } from '../support/confluent-kafka';
import { temporaryDir } from '../support/ottla';
import { Server } from '../support/process';
import type { OwnBrokersSuite } from '../support/suite';

/** How the service gets its partitions: one of the two group protocols, or by itself. */
const MODES = ['classic', 'consumer', 'assign'] as const;
const LONG_TIMEOUT = { timeout: 60_000 };
const OPTIONS = { topics: [{ topic: 'in', partitions: 2 }, 'plain', 'atomic'] };

interface Client {
  readonly name: string;
  /** By default, all. */
  readonly modes?: readonly string[];
  missing(): Promise<string | undefined>;
  start(args: readonly string[]): Promise<Server>;
}

let compiled: Promise<JavaClass> | undefined;

function compile(): Promise<JavaClass> {
  const classes = temporaryDir();
  process.once('exit', classes.end);
  return compileWithKafka(join(__dirname, 'Service.java'), classes.path);
}

const CLIENTS: readonly Client[] = [
  {
    name: 'kafkajs',
    modes: ['classic'],
    missing: async () => undefined,
    start: async (args) => new Server(process.execPath, [join(__dirname, 'kafkajs.mjs'), ...args]),
  },
  {
    name: 'confluent-kafka',
    missing: missingConfluentKafka,
    start: async (args) => new Server(confluentPython, [join(__dirname, 'service.py'), ...args]),
  },
  {
    name: 'the Java client',
    modes: [...MODES, 'share'],
    missing: missingKafka,
    start: async (args) => {
      compiled ??= compile();
      return new Server('java', (await compiled)('Service', args));
    },
  },
  {
    name: '@platformatic/kafka',
    modes: ['classic', 'consumer'],
    missing: async () => (await missingNode(NEW_NODE)) ?? missingDownloads(),
    start: async (args) =>
      new Server(nodeProgram(NEW_NODE), [join(__dirname, 'service.mjs'), ...args], {}, cache),
  },
];

/** Returns the figures of the resets. */
async function check(
  target: RunningBroker | RunningCluster,
  service: Server,
  mode: string,
): Promise<string> {
  const isMember = mode !== 'assign';
  const expectCopies = async (plain: string, atomic = plain) => {
    for (const [topic, values] of Object.entries({ plain, atomic })) {
      const options = { ...LONG_TIMEOUT, as: 'string' } as const;
      const copies = await target.waitForMessages(topic, values.length, options);
      deepStrictEqual(copies.map(({ value }) => value).sort(), [...values], topic);
    }
  };
  const produce = (values: string) =>
    target.produce(
      'in',
      [...values].map((value, at) => ({ value, partition: at % 2 })),
    );
  const exchange = async (values: string, earlier = '', added = '') => {
    await produce(values);
    if (isMember) await target.waitForLag('g', LONG_TIMEOUT);
    await expectCopies(earlier + values, added + earlier + values);
  };
  const durations: number[] = [];
  const reset = async () => {
    const startMs = performance.now();
    await target.reset();
    durations.push(performance.now() - startMs);
  };
  if (isMember) await target.waitForGroup('g', LONG_TIMEOUT);
  await exchange('ab');
  const startUp = service.output.length;
  for (const values of ['c', 'defg', 'hi']) {
    await reset();
    await exchange(values);
  }
  for (const [value, added] of Object.entries({ 'commit-later': '+', 'abort-later': '' })) {
    await target.produce('in', [{ value }]);
    await target.waitForMessages('plain', 3, LONG_TIMEOUT);
    await reset();
    await exchange('lm', '', added);
  }
  // Clients log these also without a reset: Java each abort that the service asks for, and kafkajs
  // CONCURRENT_TRANSACTIONS if a transaction begins before the markers of the last are replicated.
  const unrelated = /Aborting incomplete transaction|another concurrent operation/;
  const lines = service.output
    .slice(startUp)
    .split('\n')
    .filter((line) => line !== '' && !unrelated.test(line));
  deepStrictEqual(lines, [], 'the client has logged these lines');

  const snapshot = await target.snapshot();
  await exchange('no', 'lm');
  await target.restore(snapshot);
  await exchange('pqrs', 'lm');
  await target.advanceTime('8d');
  await exchange('tu');
  await target.advanceTime('6d');
  await expectCopies('tu');
  const times = durations.map((ms) => ms.toFixed(1)).join(', ');
  return `resets took ${times} ms; the client logged ${lines.length} lines`;
}

function suiteOf(
  name: string,
  client: Client,
  start: typeof startBroker | typeof startCluster,
): OwnBrokersSuite {
  const cases = (client.modes ?? MODES).map((mode) => ({
    name: `${client.name} (${mode}) gets each record once after reset, restore and advanceTime`,
    async run() {
      const target = await start(OPTIONS);
      const service = await client.start([target.bootstrapServers, mode]);
      try {
        const figures = await check(target, service, mode);
        process.stdout.write(`${name}: ${client.name} (${mode}): ${figures}\n`);
      } catch (error) {
        throw new Error(`${error}\nThe service printed:\n${service.output}`, { cause: error });
      } finally {
        await service.stop('SIGKILL');
        await target.stop();
      }
    },
  }));
  return { name, broker: 'own', missing: client.missing, cases };
}

export const suites = CLIENTS.flatMap((client) => [
  suiteOf('reset', client, startBroker),
  suiteOf('reset-cluster', client, startCluster),
]);
