/**
 * Each helper that waits or asserts must pass while a service works, and fail when it is broken.
 * The services use the default settings of their clients. Each order lists the messages that the
 * service writes for it, so that a test can choose the service's mistake.
 */
import { equal, rejects } from 'node:assert/strict';
import { join } from 'node:path';
import { type RunningBroker, type RunningCluster, startBroker, startCluster } from '../../src';
import { matchers } from '../../src/runners/matchers';
import { cache, missingDownloads, NEW_NODE } from '../embed/examples';
import { missingNode, nodeProgram } from '../embed/node-versions';
import { ROOT } from '../embed/project';
import { confluentPython, missingConfluentKafka } from '../support/confluent-kafka';
import { Server } from '../support/process';
import type { OwnBrokersSuite } from '../support/suite';

const PATIENT = { timeout: 120_000 };
const BRIEF = { timeout: 200 };
const TIMEOUT = { name: 'TimeoutError' };
const SCRIPT = join(__dirname, 'service.mjs');

const CLIENTS = [
  {
    name: 'kafkajs',
    missing: async () => undefined,
    start: (servers: string) =>
      new Server(process.execPath, [SCRIPT, 'kafkajs', servers], {}, ROOT),
  },
  {
    name: '@platformatic/kafka',
    missing: async () => (await missingNode(NEW_NODE)) ?? missingDownloads(),
    start: (servers: string) =>
      new Server(nodeProgram(NEW_NODE), [SCRIPT, '@platformatic/kafka', servers], {}, cache),
  },
  {
    name: 'confluent-kafka',
    missing: missingConfluentKafka,
    start: (servers: string) =>
      new Server(confluentPython, [join(__dirname, 'service.py'), servers]),
  },
];

const invoice = (total: number) => ({ topic: 'invoices', value: JSON.stringify({ total }) });

/** What the service writes for the order with each key. Only the last order is handled right. */
const ORDERS = {
  lost: [],
  wrong: [invoice(9)],
  twice: [invoice(8), invoice(8)],
  refused: [{ topic: 'dead-letters', value: 'no' }],
  right: [invoice(8)],
};

async function checkMessages(broker: RunningBroker | RunningCluster): Promise<void> {
  const orders = Object.entries(ORDERS).map(([key, value]) => ({ key, value }));
  await broker.produce('orders', orders, PATIENT);
  const where = (key: string) => ({ key, value: { total: 8 } });
  // The service handles the orders one after another, so it has then handled all of them.
  await broker.waitForMessages('invoices', 1, { where: where('right'), ...PATIENT });
  for (const key of ['lost', 'wrong']) {
    await rejects(broker.waitForMessages('invoices', 1, { where: where(key), ...BRIEF }), TIMEOUT);
  }
  for (const key of Object.keys(ORDERS)) {
    const wait = key === 'right' || key === 'twice' ? PATIENT : BRIEF;
    const [one, exactlyOne, noDeadLetter] = await Promise.all([
      matchers.toHaveMessage.call({}, broker, 'invoices', where(key), wait),
      matchers.toHaveMessageCount.call({}, broker, 'invoices', 1, where(key), wait),
      matchers.toHaveMessage.call({ isNot: true }, broker, 'dead-letters', { key }),
    ]);
    equal(one.pass, wait === PATIENT, `toHaveMessage for '${key}'`);
    equal(exactlyOne.pass, key === 'right', `toHaveMessageCount for '${key}'`);
    equal(noDeadLetter.pass, key === 'refused', `.not.toHaveMessage for '${key}'`);
  }
}

async function check(
  start: typeof startBroker | typeof startCluster,
  startService: (servers: string) => Server,
): Promise<void> {
  const broker = await start({ topics: ['orders', 'invoices', 'dead-letters'] });
  await rejects(broker.waitForGroup('billing', BRIEF), TIMEOUT);
  await rejects(broker.waitForLag('billing', 0, BRIEF), TIMEOUT);
  const service = startService(broker.bootstrapServers);
  try {
    await broker.waitForGroup('billing', PATIENT);
    await rejects(broker.waitForGroup('billing', { members: 2, ...BRIEF }), TIMEOUT);
    await broker.reset();
    await checkMessages(broker);
    await broker.waitForLag('billing', 0, PATIENT);
    await service.stop('SIGKILL');
    await broker.produce('orders', [{ key: 'late', value: [] }], PATIENT);
    await rejects(broker.waitForLag('billing', 0, BRIEF), TIMEOUT);
  } catch (error) {
    throw new Error(`${start.name}: ${error}\nThe service printed:\n${service.output}`, {
      cause: error,
    });
  } finally {
    await service.stop('SIGKILL');
    await broker.stop();
  }
}

export const suites: OwnBrokersSuite[] = CLIENTS.map(({ name, missing, start }) => ({
  name: 'broken-services',
  broker: 'own',
  missing,
  cases: [
    {
      name: `the helpers notice the mistakes of a service with ${name}, on one node and on three`,
      run: async () => {
        await Promise.all([check(startBroker, start), check(startCluster, start)]);
      },
    },
  ],
}));
