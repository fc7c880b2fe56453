/** What a user's test does with a running service. Each scenario rejects if ottla is wrong. */
import { deepStrictEqual } from 'node:assert/strict';
import type { RunningBroker, RunningCluster } from '../../../src';
import { PLUMBING } from '../../../src/testing/plumbing';
import type { Service } from './services';

export type Target = RunningBroker | RunningCluster;

export const GROUP = 'billing';
export const TOPICS = [
  { topic: 'orders', partitions: 3 },
  { topic: 'invoices', partitions: 3 },
  'dead-letters',
];
/** For ordinary waits. The helpers under test keep their own default. */
export const LONG_TIMEOUT = { timeout: 120_000 };
/** With three partitions, one of them gets two orders in each round. */
const ORDERS = 4;
/** These services wait for their writes, so the check must not report an early commit. */
const IGNORES_ERRORS = /swallows-errors|handler-skips|aborts-and-continues/;

export type Outcome =
  | 'found'
  | 'held'
  | 'passed'
  | 'missed'
  | 'false alarm'
  | 'undecided'
  | 'failed';

export interface Result {
  readonly outcome: Outcome;
  /** The summary or the error message of the helper. */
  readonly message: string;
}

const idsOf = (round: number) => Array.from({ length: ORDERS }, (_, at) => `order-${round}-${at}`);

function order(broker: Target, round: number, count = ORDERS): Promise<unknown> {
  const orders = idsOf(round).map((id, at) => ({ partition: at % 3, key: id, value: { id } }));
  return broker.produce('orders', orders.slice(0, count), LONG_TIMEOUT);
}

function invoicesAsSink(broker: Target) {
  const writes = { api: 'Produce', topic: 'invoices' } as const;
  return {
    async count(n: number) {
      const invoices = await broker.messages('invoices', { as: 'string', ...LONG_TIMEOUT });
      return invoices.filter(({ key }) => idsOf(n).includes(String(key))).length;
    },
    block: async () => (await broker.hold(writes)).release,
    fail: async () => (await broker.inject({ ...writes, error: 'INVALID_RECORD' })).remove,
  };
}

export async function check(broker: Target, service: Service): Promise<Result> {
  const isCorrect = service.verdict === 'holds';
  try {
    const { summary } = await broker.checkGuarantee({
      group: GROUP,
      ...(service.usesSink ? { sink: invoicesAsSink(broker) } : { outputs: ['invoices'] }),
      guarantee: service.claims,
      ...(service.variant === 'dead-letters' && { deadLetters: ['dead-letters'] }),
      // Clusters get inputs of several messages, so that both forms are tested.
      produce: (n) => order(broker, n, broker.brokers.length > 1 ? ORDERS : 1),
    });
    return { outcome: isCorrect ? 'held' : 'missed', message: summary };
  } catch (error) {
    const message = (error as Error).message;
    if (message.startsWith(`The check of ${GROUP} is inconclusive`)) {
      return { outcome: 'undecided', message };
    }
    const verdict = new RegExp(`^${GROUP} (loses|repeats) messages`).exec(message)?.[1];
    if (verdict === undefined) throw error;
    // Reporting the wrong flaw for a broken service is also a false alarm.
    const isWrongFlaw = IGNORES_ERRORS.test(service.variant) && !/had failed\.\n/.test(message);
    return {
      outcome: verdict === service.verdict && !isWrongFlaw ? 'found' : 'false alarm',
      message,
    };
  }
}

/** `copies` has the expected number of invoices per order for each round. */
async function expectInvoices(broker: Target, ...copies: number[]): Promise<void> {
  const found = await broker.messages('invoices', { as: 'string', ...LONG_TIMEOUT });
  const expected = copies.flatMap((count, at) =>
    Array(count)
      .fill(idsOf(at + 1))
      .flat(),
  );
  deepStrictEqual(
    found
      .map(({ key }) => key)
      .sort()
      .join(' '),
    expected.sort().join(' '),
  );
}

async function bill(broker: Target, round: number): Promise<void> {
  await order(broker, round);
  await broker.waitForIdle(GROUP, LONG_TIMEOUT);
}

export async function redeliverInAdvance(broker: Target, hasTransactions: boolean): Promise<void> {
  const copies = hasTransactions ? 1 : 2;
  await broker.redeliver(GROUP);
  await bill(broker, 1);
  await expectInvoices(broker, copies);
  // A test that is unaware of the redelivery waits for one invoice of the last order.
  await order(broker, 2);
  const where = { key: 'order-2-3' };
  const invoices = await broker.waitForMessages('invoices', 1, { where, ...LONG_TIMEOUT });
  deepStrictEqual(invoices.length, copies);
  await broker.waitForIdle(GROUP, LONG_TIMEOUT);
  await expectInvoices(broker, copies, copies);
  await broker[PLUMBING].checkRedelivered(GROUP);
}

export async function redeliverAfterwards(broker: Target): Promise<void> {
  await bill(broker, 1);
  await broker.redeliver(GROUP);
  await expectInvoices(broker, 2);
  await bill(broker, 2);
  await expectInvoices(broker, 2, 1);
}

/** Such a service is idle before its last write, so the test has to wait for its output. */
export async function redeliverIfCommitsFirst(broker: Target): Promise<void> {
  await bill(broker, 1);
  await broker.redeliver(GROUP);
  await bill(broker, 2);
  await broker.waitForMessages('invoices', 3 * ORDERS, LONG_TIMEOUT);
  await expectInvoices(broker, 2, 1);
}

export async function holdWrites(broker: Target): Promise<void> {
  const hold = await broker.hold({ api: 'Produce', topic: 'invoices' });
  await order(broker, 1);
  await hold.waitForRequests(1, LONG_TIMEOUT);
  await expectInvoices(broker, 0);
  await hold.release();
  await broker.waitForIdle(GROUP, LONG_TIMEOUT);
  await expectInvoices(broker, 1);
}

export async function rebalance(broker: Target): Promise<void> {
  await bill(broker, 1);
  await broker.rebalance(GROUP);
  await bill(broker, 2);
  await expectInvoices(broker, 1, 1);
}

export async function rebalanceBeforeCommit(broker: Target): Promise<void> {
  await bill(broker, 1);
  const hold = await broker.hold({ api: 'OffsetCommit', group: GROUP, nth: 1 });
  await broker.produce('orders', [{ key: 'last', value: { id: 'last' } }], LONG_TIMEOUT);
  await hold.waitForRequests(1, LONG_TIMEOUT);
  await broker.rebalance(GROUP, { wait: false });
  await hold.release();
  await broker.waitForIdle(GROUP, LONG_TIMEOUT);
  const invoices = await broker.messages('invoices', { where: { key: 'last' }, ...LONG_TIMEOUT });
  deepStrictEqual(invoices.length, 2);
}
