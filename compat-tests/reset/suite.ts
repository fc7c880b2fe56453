/**
 * A service stays connected while a test resets the broker, restores it and moves its clock. The
 * service copies each record of `in` to `atomic` in a transaction, and then to `plain` with an
 * idempotent producer. After `commit-later` and `abort-later`, its transaction stays open until the
 * next record.
 */
import { deepStrictEqual } from 'node:assert/strict';
import { join } from 'node:path';
import { type RunningBroker, type RunningCluster, startBroker, startCluster } from '../../src';
import { cache, missingDownloads, NEW_NODE } from '../embed/examples';
import { missingNode, nodeProgram } from '../embed/node-versions';
import { compileWithKafka, type JavaClass, missingKafka } from '../support/apache-kafka';
import { confluentPython, missingConfluentKafka } from '../support/confluent-kafka';
import { temporaryFolder } from '../support/ottla';
import { Server } from '../support/process';
import type { OwnBrokersSuite } from '../support/suite';

/** How the service gets its partitions: one of the two group protocols, or by itself. */
const MODES = ['classic', 'consumer', 'assign'] as const;
const PATIENT = { timeout: 60_000 };
const OPTIONS = {
  topics: [{ topic: 'in', partitions: 2 }, 'plain', 'atomic'],
  settings: {
    'group.consumer.min.heartbeat.interval.ms': 300,
    'group.consumer.heartbeat.interval.ms': 300,
  },
};

interface Client {
  readonly name: string;
  /** By default, all. */
  readonly modes?: readonly string[];
  missing(): Promise<string | undefined>;
  start(args: readonly string[]): Promise<Server>;
}

let compiled: Promise<JavaClass> | undefined;

function compile(): Promise<JavaClass> {
  const classes = temporaryFolder();
  process.once('exit', classes.end);
  return compileWithKafka(join(__dirname, 'Service.java'), classes.path);
}

const CLIENTS: readonly Client[] = [
  {
    name: 'confluent-kafka',
    missing: missingConfluentKafka,
    start: async (args) => new Server(confluentPython, [join(__dirname, 'service.py'), ...args]),
  },
  {
    name: 'the Java client',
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

async function check(target: RunningBroker | RunningCluster, isMember: boolean): Promise<void> {
  const expectCopies = async (values: string) => {
    for (const topic of ['plain', 'atomic']) {
      const copies = await target.waitForMessages(topic, values.length, {
        ...PATIENT,
        as: 'string',
      });
      deepStrictEqual(copies.map(({ value }) => value).sort(), [...values], topic);
    }
  };
  const exchange = async (values: string, earlier = '') => {
    await target.produce(
      'in',
      [...values].map((value, at) => ({ value, partition: at % 2 })),
    );
    // A member can commit only after it has joined again, so any duplicates are there by then.
    if (isMember) await target.waitForLag('g', 0, PATIENT);
    await expectCopies(earlier + values);
  };
  await exchange('a');
  // The service is at offset 0, below the new end, at the new end and above it.
  for (const values of ['bcde', 'fghi', 'jk']) {
    await target.reset();
    await exchange(values);
  }
  for (const value of ['commit-later', 'abort-later']) {
    await target.produce('in', [{ value }]);
    await target.waitForMessages('plain', 3, PATIENT);
    await target.reset();
    await exchange('lm');
  }
  const snapshot = await target.snapshot();
  await exchange('no', 'lm');
  await target.restore(snapshot);
  // Without a group, it starts at the earliest offset again.
  await exchange('pqrs', isMember ? 'lm' : 'llmm');
  await target.advanceTime('8d');
  await exchange('tu');
  await target.advanceTime('6d');
  await expectCopies('tu');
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
        await check(target, mode !== 'assign');
      } catch (error) {
        throw new Error(`${error}\nThe service printed:\n${service.output}`, { cause: error });
      } finally {
        await service.stop('SIGKILL');
        await target.stop();
      }
    },
  }));
  return { name, broker: 'own', isLong: start === startCluster, missing: client.missing, cases };
}

export const suites = CLIENTS.flatMap((client) => [
  suiteOf('reset', client, startBroker),
  suiteOf('reset-cluster', client, startCluster),
]);
