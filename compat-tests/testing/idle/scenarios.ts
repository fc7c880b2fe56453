/** Tests that a user would write, without any wait of their own. Each rejects if ottla is wrong. */
import { rejects } from 'node:assert/strict';
import type { RunningBroker } from '../../../src';

export type Scenario = (broker: RunningBroker) => Promise<void>;

/** Longer than the 500 ms for which an assertion watches the topic in any case. */
const SLOW_MS = 1200;

/** The service writes one invoice after each delay. The second partition stays empty. */
const order = (broker: RunningBroker, ...delaysMs: number[]) =>
  broker.produce('orders', [{ partition: 0, key: 'alice', value: { delaysMs } }]);

/** A timeout does not count: the assertion must have seen the extra invoice. */
const findsOneMore = (broker: RunningBroker, count: number) =>
  rejects(broker.expectMessages('invoices', count), { message: RegExp(`found ${count + 1}\\b`) });

export async function rightTestsPass(broker: RunningBroker): Promise<void> {
  await order(broker);
  await broker.expectMessages('invoices', 0);
  await order(broker, 0);
  await broker.expectMessages('invoices', 1);
}

export async function lateMessageFails(broker: RunningBroker): Promise<void> {
  await order(broker, SLOW_MS);
  await findsOneMore(broker, 0);
}

export async function lateDuplicateFails(broker: RunningBroker): Promise<void> {
  await order(broker, 0, SLOW_MS);
  await findsOneMore(broker, 1);
}

export async function nothingLeaksAcrossReset(broker: RunningBroker): Promise<void> {
  await order(broker, 0, 300);
  await broker.waitForMessages('invoices', 1);
  await broker.reset();
  // The service handles this order last, so the assertion would see a leaked invoice.
  await order(broker);
  await broker.expectMessages('invoices', 0);
}

export async function timeoutNamesCommitInterval(broker: RunningBroker): Promise<void> {
  const bill = async (count: number) => {
    await order(broker, 0);
    await broker.waitForMessages('invoices', count);
    await broker.expectMessages('invoices', count, { timeout: 2000 });
  };
  // Kafka Streams commits every 30 s. That may happen during one of these waits, but not both.
  await rejects(
    bill(1).then(() => bill(2)),
    { name: 'TimeoutError', message: /(?<!auto\.)commit\.interval\.ms=100/ },
  );
}
