/** Updates docs/console.png for the guide to the console: a real broker with a few records. */
import { join } from 'node:path';
import { chromium } from 'playwright-core';
import { findChromium } from '../compat-tests/support/chromium';
import { startBroker } from '../src';

const TOPICS = ['orders:3', 'payments:3', 'shipments:3'];
const CUSTOMERS = ['amara', 'jonas', 'mei', 'priya', 'tomas'];
const ITEMS = ['green tea', 'teapot', 'oolong', 'two cups'];
const START_MS = Date.now() - 40_000;

function recordsOfOrder(number: number) {
  const order = `A-${1040 + number}`;
  const customer = CUSTOMERS[number % CUSTOMERS.length];
  const cents = 1290 + ((number * 770) % 4000);
  const items = [{ name: ITEMS[number % ITEMS.length], count: 1 + (number % 3) }];
  const values = {
    orders: { order, customer, items, cents, isGift: number % 2 === 0, coupon: null },
    payments: { order, cents, currency: 'EUR', status: 'captured' },
    shipments: number % 4 === 1 ? null : { order, carrier: 'post', grams: 250 * (1 + number) },
  };
  return Object.entries(values).map(([topic, value], step) => ({
    topic,
    key: order,
    value: value && JSON.stringify(value),
    headers: { 'content-type': 'application/json' },
    timestamp: START_MS + number * 4217 + step * 613,
  }));
}

async function main(): Promise<void> {
  const executablePath = findChromium();
  if (executablePath === undefined) throw new Error('Install Chromium, or set CHROMIUM.');
  await using broker = await startBroker({ console: true, topics: TOPICS });
  for (let number = 0; number < 8; number++) {
    for (const { topic, ...message } of recordsOfOrder(number)) {
      await broker.produce(topic, [message]);
    }
  }
  await using browser = await chromium.launch({ executablePath });
  const viewport = { width: 1280, height: 730 };
  const page = await browser.newPage({ viewport, timezoneId: 'UTC' });
  await page.goto(String(broker.consoleUrl));
  await page
    .getByRole('row')
    .filter({ hasText: 'A-1046' })
    .last()
    .getByText('A-1046')
    .first()
    .click();
  await page.getByText('"coupon"', { exact: true }).waitFor();
  await page.screenshot({ path: join(__dirname, '../docs/console.png') });
}

void main();
