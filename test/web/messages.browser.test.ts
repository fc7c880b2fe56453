import { readFileSync } from 'node:fs';
import type { Page } from 'playwright-core';
import { startBroker } from '../../src';
import { partitionOfKey } from '../../src/protocol/records/partitioner';
import { eventually } from '../support/eventually';
import { openTransaction, writeBatch } from '../tools/console/messages-support';
import { commitFor } from '../tools/console/topics-support';
import {
  clipboardOf,
  describeInBrowser,
  expectAccessible,
  HOSTILE,
  openPage,
  screenshots,
} from './browser';

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const rowOf = (page: Page, hasText: string) => page.getByRole('row').filter({ hasText });
const pane = (page: Page, name = 'Record') => page.getByRole('region', { name, exact: true });
const footer = (page: Page, text: string | RegExp) =>
  page.locator('.list-footer').getByText(text).waitFor();
const tab = (page: Page, name: string) => page.getByRole('tab', { name }).click();
const timeout = 60_000;

describeInBrowser('the Messages view', () => {
  test('says how to produce on an empty broker, and shows what the form writes', async () => {
    await using broker = await startBroker({ console: true, topics: ['copies:7'] });
    const page = await openPage(broker.consoleUrl);
    await button(page, 'Copy the address').click();
    expect(await clipboardOf(page)).toBe(broker.bootstrapServers);
    await expectAccessible(page);
    await screenshots(page, 'messages-empty');

    await button(page, 'Write a record here').click();
    const form = pane(page, 'Produce');
    const field = (name: string) => form.getByLabel(name, { exact: true });
    const submit = () => form.getByRole('button', { name: 'Produce' }).click();
    await field('Topic').fill('orders');
    await field('Key').fill(HOSTILE);
    await field('Value').fill('ff 0');
    await field('Format of the value').selectOption('hex');
    await button(page, 'Add header').click();
    await field('Header 1').fill(HOSTILE);
    await field('Header value 1').fill(HOSTILE);
    await submit();
    await form.getByText('The value is not valid hex.').waitFor();
    await field('Value').fill('ff 00');
    await submit();
    await form.getByText('The topic orders does not exist').waitFor();
    await form.getByLabel('Create the topic').check();
    await submit();
    await rowOf(page, 'ff 00').waitFor();
    await expectAccessible(page);
    await screenshots(page, 'messages-produce');
    await button(page, 'Copy as command').click();
    expect(await clipboardOf(page)).toContain('| ottla produce orders --input json -b');

    await rowOf(page, 'ff 00').getByText('ff 00').click();
    await button(page, 'Produce again').click();
    await submit();
    await page.getByText('Wrote offset 1 of orders').waitFor();
    await field('Format of the value').selectOption('null');
    await submit();
    const text = Buffer.from(HOSTILE);
    const record = { key: text, value: Buffer.from([0xff, 0]), headers: { [HOSTILE]: text } };
    expect(await broker.waitForMessages('orders', 3, { timeout })).toMatchObject([
      record,
      record,
      { value: null },
    ]);

    // In another topic, the key chooses the partition.
    await field('Topic').fill('copies');
    await submit();
    expect(partitionOfKey(text, 7)).not.toBe(0);
    await page
      .getByText(`Wrote offset 0 of copies, partition ${partitionOfKey(text, 7)}`)
      .waitFor();
  });

  test('says once whether a group has committed a record', async () => {
    await using broker = await startBroker({ console: true, topics: ['orders'] });
    await broker.produce('orders', [{ value: 'first' }, { value: 'second' }]);
    await commitFor(broker, 'billing', 'orders', 1);
    const page = await openPage(broker.consoleUrl);
    for (const [value, label] of [
      ['first', 'Committed by'],
      ['second', 'Not committed by'],
    ] as const) {
      await page.getByRole('grid').getByText(value).click();
      await pane(page)
        .getByText(new RegExp(`${label}\\s*billing`))
        .waitFor();
      expect(
        await pane(page)
          .getByText(/committed by/i)
          .allInnerTexts(),
      ).toEqual([label]);
    }
  });

  test('shows every kind of record, with the keyboard and in the URL', async () => {
    await using broker = await startBroker({ console: true, topics: ['orders', 'payments'] });
    const timestamp = Date.now();
    const order = `{"id":9223372036854775807,"customer":{"name":"Ada","vip":true},"note":${JSON.stringify(HOSTILE)}}`;
    const stack = `Exception${'\n\tat Billing.charge(Billing.java)'.repeat(200)}\nCaused by: a bug`;
    const headers = [
      { key: 'trace', value: 'a1' },
      { key: 'trace', value: null },
      { key: HOSTILE, value: Buffer.from([0xc3]) },
      { key: 'kafka_dlt-original-partition', value: Buffer.from([0, 0, 1, 0]) },
      { key: 'stack', value: stack },
    ];
    await (await openTransaction(broker, 'payments', 'refund 17'))('abort');
    const end = await openTransaction(broker, 'payments', 'charge 18');
    await writeBatch(
      broker,
      'orders',
      [
        { timestamp, key: 'large', value: `[${'1234567,'.repeat(125_000)}0]` },
        { timestamp, key: 'deep', value: '['.repeat(5000) + ']'.repeat(5000) },
        { timestamp: -1, key: 'invalid', value: Buffer.from('caf\xe9', 'latin1') },
        { timestamp, key: 'avro', value: Buffer.from([0, 0, 0, 0, 3, 2, 6, 65]) },
        { timestamp, key: 'deleted', value: null },
        { timestamp, key: 'blank', value: '' },
        { timestamp, key: 'word', value: 'null' },
        { timestamp, key: 'order-2', value: '{"id":9223372036854775806,"customer":{"name":"Bo"}}' },
        { timestamp: Date.now() + 1, key: 'order-1', value: order, headers },
      ],
      { compression: 'gzip' },
    );
    await commitFor(broker, 'billing', 'orders', 9);
    const page = await openPage(broker.consoleUrl);
    const badges = {
      deleted: 'tombstone',
      blank: 'empty',
      avro: '8 bytes',
      refund: 'aborted',
      charge: 'open transaction',
      producer: 'abort marker',
    };
    for (const [row, badge] of Object.entries(badges))
      await rowOf(page, row).getByText(badge).waitFor();
    await screenshots(page, 'messages');

    await page.keyboard.press('/');
    await page.keyboard.press('ArrowDown');
    await page.keyboard.press('Enter');
    await pane(page).getByText('9223372036854775807').waitFor();
    await pane(page).getByRole('link', { name: 'billing' }).waitFor();
    await page.reload();
    await button(page, '"id"').press('Enter');
    await expectAccessible(page);
    await screenshots(page, 'messages-record');
    await button(page, 'Show as column').click();
    await button(page, 'Filter by this value').click();
    await footer(page, '1 match');
    await page.getByRole('gridcell', { name: '9223372036854775807', exact: true }).waitFor();
    expect(await page.locator('mark').allInnerTexts()).toEqual(
      Array(2).fill('9223372036854775807'),
    );
    await button(page, 'Fold customer').click();
    await pane(page).getByText('"customer": {2 keys},').waitFor();
    await tab(page, 'Headers (5)');
    const lines = await pane(page).locator('.header-line > .mono').allInnerTexts();
    expect(lines).toEqual(['a1', 'null', 'c3', '256', '6.5 KiB']);
    expect(await pane(page).locator('pre').textContent()).toBe(stack);
    await expectAccessible(page);
    await screenshots(page, 'messages-headers');
    await tab(page, 'Bytes');
    await pane(page).getByText('000000  7b 22 69 64').waitFor();
    await expectAccessible(page);
    await screenshots(page, 'messages-bytes');
    await tab(page, 'Batch');
    await pane(page).getByText('gzip').waitFor();
    await screenshots(page, 'messages-batch');
    await tab(page, 'Value');
    await page.getByRole('button', { name: 'Remove the filter' }).click();
    await page.getByRole('button', { name: 'Remove the column' }).click();

    const open = async (offset: number) => {
      await page.evaluate(`location.hash = '#/messages?record=orders:0:${offset}'`);
      await rowOf(page, 'orders')
        .and(page.getByRole('row', { selected: true }))
        .waitFor();
    };
    await open(0);
    await button(page, 'Show more').click();
    await open(1);
    await pane(page).getByText('[[[[').waitFor();
    await pane(page).getByLabel('Format of the value').selectOption('json');
    await pane(page).getByText('at most 1000 levels').waitFor();
    await open(2);
    await pane(page).getByText('63 61 66 e9').waitFor();
    await pane(page).getByLabel('Format of the value').selectOption('text');
    await pane(page).getByText('caf\ufffd').waitFor();
    await pane(page).getByLabel('Format of the value').selectOption('long');
    await pane(page).getByText('it needs 8 bytes, not 4').waitFor();
    await rowOf(page, 'avro').getByText('50464321').waitFor();

    const divider = page.getByRole('separator');
    await divider.hover();
    await page.mouse.down();
    await page.mouse.move(800, 400);
    await page.mouse.up();
    await divider.press('ArrowLeft');
    await page.reload();
    await rowOf(page, 'charge').waitFor();
    expect((await pane(page).boundingBox())?.x).toBe(768);

    // The list is paused while a record is open.
    await end('commit');
    await button(page, '1 new').waitFor();
    expect(await rowOf(page, 'charge').textContent()).not.toContain('open transaction');
    expect(await rowOf(page, 'commit marker').count()).toBe(0);
    await button(page, '1 new').click();
    await rowOf(page, 'commit marker').waitFor();
    await page.keyboard.press('Escape');
    await pane(page).waitFor({ state: 'detached' });
  });

  test('filters, seeks, pages and searches', async () => {
    // The records are old, so retention would delete them during a slow run.
    const settings = { 'log.retention.ms': -1 };
    await using broker = await startBroker({ console: true, topics: ['numbers:2'], settings });
    const start = Date.UTC(2024, 0, 1);
    const records = Array.from({ length: 900 }, (_, at) => ({
      value: `number ${at}.`,
      partition: at % 2,
      timestamp: start + at * 1000,
    }));
    await broker.produce('numbers', records, { timeout });
    const page = await openPage(broker.consoleUrl);
    await rowOf(page, 'number 899.').waitFor();
    await button(page, 'Older').click();
    await rowOf(page, 'number 699.').waitFor();
    await button(page, 'Newer').click();
    await rowOf(page, 'number 899.').waitFor();
    await button(page, 'Add filter').click();
    await page.getByLabel('Field', { exact: true }).fill('time');
    await page.getByLabel('Comparison').selectOption('<');
    await page.getByLabel('Compared with').fill('2024-01-01 00:00:03');
    await button(page, 'Apply').click();
    await page.getByText('A field starts with one of').waitFor();
    await page.getByLabel('Field', { exact: true }).fill('timestamp');
    await page.keyboard.press('Enter');
    await footer(page, '3 matches');
    await page.goBack();
    await rowOf(page, 'number 899.').waitFor();
    await page.getByLabel('Position').selectOption('time');
    await page.getByLabel('Time').fill('2024-01-01T00:01:40');
    await rowOf(page, 'number 100.').waitFor();
    await page.getByLabel('Filter by topic').fill('numbers');
    await page.getByLabel('Filter by partition').fill('1');
    await page.waitForURL(/partition=1/);
    await screenshots(page, 'messages-time');
    await page.getByLabel('Position').selectOption('offset');
    await page.getByLabel('Offset').fill('440');
    await footer(page, /^10 records/);
    await page.getByRole('searchbox').fill(HOSTILE);
    await page.getByText('Nothing found in offsets 440 to 449 of numbers, partition 1.').waitFor();
    await expectAccessible(page);
    await screenshots(page, 'messages-nothing');
    await page.goBack();
    await footer(page, /^10 records/);

    // A search that never gets a response runs until it is stopped.
    await page.route(/search=number/, () => undefined, { times: 1 });
    await page.getByRole('searchbox').fill('number 899');
    await button(page, 'Stop').click();
    await button(page, 'Start again').click();
    await footer(page, '1 match');
  });

  test('imports its own export, and names an invalid line', async () => {
    await using broker = await startBroker({ console: true, topics: ['source', 'copy'] });
    const values = [
      Buffer.alloc(1_000_000, 0xfe),
      ...Array.from({ length: 1200 }, (_, at) => `ü${at}`),
    ];
    await broker.produce(
      'source',
      values.map((value) => ({ value })),
      { timeout },
    );
    const page = await openPage(broker.consoleUrl, '#/messages?topic=source');
    await button(page, 'Export').click();
    await expectAccessible(page);
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      button(page, 'Save file').click(),
    ]);
    const buffer = Buffer.concat([
      readFileSync(await download.path()),
      Buffer.from('{"key":1}\n{"value":2}'),
    ]);
    await button(page, 'Import').click();
    const form = pane(page, 'Import');
    await form.getByLabel('Topic', { exact: true }).fill('copy');
    await form
      .getByLabel('File', { exact: true })
      .setInputFiles({ name: 'a.ndjson', mimeType: 'text/plain', buffer });
    await form.getByRole('button', { name: 'Import' }).click();
    await form.getByText('Line 1,202 is invalid: it needs a "value"').waitFor();
    await form.getByText('Wrote 1,201 records to copy').waitFor();
    await expectAccessible(page);
    await screenshots(page, 'messages-import');
    const read = (topic: string) => broker.messages(topic, { as: 'base64', timeout });
    expect(await read('copy')).toEqual(await read('source'));
  });

  test('stays live with 5,000 topics, a flood and a restart, and can be read-only', async () => {
    const long = 'n'.repeat(249);
    const topics = [long, ...Array.from({ length: 4999 }, (_, at) => `topic-${at}`)];
    const settings = { 'ottla.console.read.only': true };
    await using broker = await startBroker({ console: true, topics, settings });
    const page = await openPage(broker.consoleUrl);
    await page.getByText('No records yet').waitFor();
    expect(await page.getByRole('button', { name: /Produce|Import|Write/ }).count()).toBe(0);
    await broker.produce(
      long,
      Array.from({ length: 1000 }, (_, at) => ({ value: `flood ${at}` })),
      { timeout },
    );
    await footer(page, 'Skipped 800 records');
    await screenshots(page, 'messages-flood');
    await broker.kill();
    await page.getByText('This data is stale.').waitFor();
    await rowOf(page, 'flood 999').waitFor();
    await broker.restart();
    await eventually(() =>
      broker.produce('topic-7', [{ value: 'after the restart' }], { timeout }),
    );
    await rowOf(page, 'after the restart').first().waitFor();
  });
});
