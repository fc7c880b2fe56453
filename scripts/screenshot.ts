/**
 * Updates docs/console.png, the picture in the README and on the site. A real KafkaJS consumer
 * fails on one order, and the console names that record.
 */
import { join } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import { chromium } from 'playwright-core';
import { findChromium } from '../compat-tests/support/chromium';
import { type RunningBroker, startBroker } from '../src';

const CUSTOMERS = ['amara', 'jonas', 'mei', 'priya', 'tomas'];
const ORDER_COUNT = 9;
const INVALID_ORDER = 5;
/** GitHub shows the picture about 830 pixels wide, so a larger window would be hard to read. */
const VIEWPORT = { width: 1000, height: 528 };

function createOrder(number: number) {
  const customer = CUSTOMERS[number % CUSTOMERS.length];
  // A decimal comma makes one order invalid JSON.
  const total = number === INVALID_ORDER ? '12,90' : `${12 + ((number * 17) % 40)}.95`;
  return {
    key: `A-${1040 + number}`,
    value: `{"total":${total},"customer":"${customer}"}`,
    timestamp: Date.now() - (ORDER_COUNT - number) * 4217,
  };
}

async function startBilling({ brokers }: RunningBroker): Promise<AsyncDisposable> {
  const kafka = new Kafka({ brokers, clientId: 'billing-1', logLevel: logLevel.NOTHING });
  const consumer = kafka.consumer({ groupId: 'billing' });
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  await consumer.run({
    async eachMessage({ message }) {
      try {
        JSON.parse(String(message.value));
      } catch (cause) {
        // KafkaJS retries after an Error, but stops for good after a SyntaxError.
        throw new Error('The order is invalid.', { cause });
      }
    },
  });
  return { [Symbol.asyncDispose]: () => consumer.disconnect() };
}

async function main(): Promise<void> {
  const executablePath = findChromium();
  if (executablePath === undefined) throw new Error('Install Chromium, or set CHROMIUM.');
  await using broker = await startBroker({ console: true, topics: ['orders'] });
  const orders = Array.from({ length: ORDER_COUNT }, (_, number) => createOrder(number));
  await broker.produce('orders', orders);
  await using browser = await chromium.launch({ executablePath });
  await using _billing = await startBilling(broker);

  const page = await browser.newPage({
    viewport: VIEWPORT,
    deviceScaleFactor: 2,
    timezoneId: 'UTC',
  });
  await page.goto(String(broker.consoleUrl));
  await page.getByRole('grid').getByText(createOrder(INVALID_ORDER).key).click();
  await page.getByText('Not committed by').waitFor();
  await page.getByText(`has fetched the record at offset ${INVALID_ORDER}`).waitFor();
  // The pointer would highlight the row below it.
  await page.mouse.move(0, 0);
  await page.screenshot({ path: join(__dirname, '../docs/console.png') });
}

void main();
