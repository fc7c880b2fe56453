import type { Page } from 'playwright-core';
import { type RunningBroker, startBroker } from '../../src';
import { prependSchemaId } from '../../src/tools/schemas/frame';
import { eventually } from '../support/eventually';
import { pageOf, writeBatch } from '../tools/console/messages-support';
import { recordOf, register } from '../tools/console/schemas-support';
import { callerOf } from '../tools/console/topics-support';
import {
  clipboardOf,
  describeInBrowser,
  expectAccessible,
  HOSTILE,
  openPage,
  screenshots,
} from './browser';

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const link = (page: Page, name: string) => page.getByRole('link', { name, exact: true });
const field = (page: Page, name: string) => page.getByLabel(name, { exact: true });
const rowOf = (page: Page, hasText: string) => page.getByRole('row').filter({ hasText });
const pane = (page: Page, name: string) => page.getByRole('region', { name, exact: true });
const tab = (page: Page, name: string) => page.getByRole('tab', { name }).click();

const MONEY = recordOf('Money', [{ name: 'cents', type: 'long' }]);
const REFERENCES = { references: [{ name: 'shop.Money', subject: 'money', version: 1 }] };
const FIELDS = [
  { name: 'id', type: 'long' },
  { name: 'state', type: { type: 'enum', name: 'State', symbols: ['OPEN', 'PAID'] } },
  { name: 'total', type: 'shop.Money' },
];
const NOTE = { name: 'note', type: ['null', 'string'], doc: HOSTILE, default: null };
const EVENTS = `syntax = "proto3"; package shop;
  message Created { string sku = 1; } message Shipped { int64 parcel = 1; }`;

/** Returns the id of the first version of `orders-value`. */
async function registerAll(broker: RunningBroker): Promise<number> {
  await register(broker, 'money', MONEY);
  const id = await register(broker, 'orders-value', recordOf('Order', FIELDS), REFERENCES);
  await register(broker, 'orders-value', recordOf('Order', [...FIELDS.slice(0, 2), NOTE]));
  await register(broker, 'events-value', EVENTS, { schemaType: 'PROTOBUF' });
  await register(broker, 'orders-dlq-value', '{"type":"object"}', { schemaType: 'JSON' });
  return id;
}

/** In hexadecimal. */
async function valuesOf(broker: RunningBroker, topic: string) {
  const { rows } = await pageOf(broker.consoleUrl, { topic, formats: `${topic}:value=bytes` });
  return rows.map(({ value }) => value?.text).reverse();
}

describeInBrowser('the console with a schema registry', () => {
  test('shows, searches and produces records with schemas', async () => {
    const topics = ['orders:1', 'events:1'];
    await using broker = await startBroker({ console: true, registry: true, topics });
    const id = await registerAll(broker);
    const order = (hex: string) => prependSchemaId(id, Buffer.from(hex, 'hex'));
    const values = [order('feffffffffffffffff01' + '02' + 'c413'), order('040002'), order('04')];
    await writeBatch(
      broker,
      'orders',
      values.map((value, at) => ({ key: `order-${at}`, value, timestamp: Date.now() })),
    );
    const page = await openPage(broker.consoleUrl);
    await rowOf(page, '"id":9223372036854775807')
      .getByRole('link', { name: 'orders-value' })
      .waitFor();
    await screenshots(page, 'schemas-messages');
    await rowOf(page, 'not decoded').waitFor();

    await page.getByRole('searchbox').fill('paid');
    await page.getByText('The search could not check 1 record.').waitFor();
    await link(page, 'See why').click();
    await pane(page, 'Record').getByText('This cannot be decoded.').waitFor();
    await screenshots(page, 'schemas-undecoded');
    await page.locator('mark').getByText('PAID').click();
    await pane(page, 'Record').getByText(`version 1, schema id ${id}`).waitFor();
    await expectAccessible(page);
    await screenshots(page, 'schemas-record');

    await button(page, 'Produce again').click();
    const submit = () => pane(page, 'Produce').getByRole('button', { name: 'Produce' }).click();
    await submit();
    await page.getByText('Wrote offset 3 of orders').waitFor();
    const copy = await field(page, 'Value').inputValue();
    await field(page, 'Value').fill(copy.replace('1250', '"many"'));
    await submit();
    await page.getByRole('alert').getByText('total.cents').waitFor();
    await expectAccessible(page);
    await screenshots(page, 'schemas-produce');
    await field(page, 'Value').fill(copy.replace('1250', '1'));
    await submit();
    await page.getByText('Wrote offset 4 of orders').waitFor();
    const copies = [values[0], order('feffffffffffffffff01' + '02' + '02')];
    expect((await valuesOf(broker, 'orders')).slice(3)).toEqual(
      copies.map((value) => value?.toString('hex')),
    );

    await page.evaluate('location.hash = "#/messages?topic=events&pane=produce"');
    await field(page, 'Format of the value').selectOption('schema');
    await field(page, 'Message of the value').selectOption('shop.Shipped');
    // `fill` selects the text and then types. A sample that arrives in between would stay.
    await eventually(async () => (await field(page, 'Value').inputValue()).includes('parcel'));
    await field(page, 'Value').fill('{"parcel":5}');
    await submit();
    await page.getByText('Wrote offset 0 of events').waitFor();
    await rowOf(page, '{"parcel":5}').getByText('parcel').click();
    await button(page, 'Produce again').click();
    await field(page, 'Message of the value').waitFor();
    await field(page, 'Value').fill('{"parcel":6}');
    await button(page, 'Copy as command').click();
    expect(await clipboardOf(page)).toMatch(
      /"value":{"parcel":6}.* --subject events-value:1 --message shop.Shipped /,
    );
    await screenshots(page, 'schemas-produce-protobuf');
    await submit();

    // Without the schema, the form does not know the name of the record's message.
    const down = { status: 409, json: { error: 'The registry is down.' } };
    await page.route('**/schemas/read?*', (route) => route.fulfill(down));
    await rowOf(page, '{"parcel":6}').getByText('parcel').click();
    await button(page, 'Produce again').click();
    await field(page, 'Value').fill('{"parcel":7}');
    await submit();
    expect(await page.getByRole('alert').textContent()).toContain('The registry is down.');
    expect(await button(page, 'Copy as command').count()).toBe(0);
  });

  test('starts the form with a sample of the subjects of the topic, and keeps what the user types', async () => {
    const topics = ['orders:1', 'events:1', 'orders-dlq:1', 'plain:1'];
    await using broker = await startBroker({ console: true, registry: true, topics });
    await registerAll(broker);
    await register(broker, 'orders-key', '"string"');
    const impossible = '{"type":"object","required":["code"],"properties":{"code":{"not":{}}}}';
    await register(broker, 'strict-value', impossible, { schemaType: 'JSON' });
    const page = await openPage(broker.consoleUrl, '#/messages?topic=orders&pane=produce');
    const form = pane(page, 'Produce');
    const shows = (name: string, text: RegExp) =>
      eventually(async () => text.test(await field(page, name).inputValue()));
    const produceTo = async (topic: string) => {
      await form.getByRole('button', { name: 'Produce' }).click();
      await page.getByText(`Wrote offset 0 of ${topic},`).waitFor();
      const [row] = (await pageOf(broker.consoleUrl, { topic })).rows;
      return [row?.key?.text, row?.value?.text];
    };
    expect(await produceTo('orders')).toEqual(['"text"', '{"id":1,"state":"OPEN","note":null}']);
    await expectAccessible(page);
    await screenshots(page, 'schemas-sample');
    await field(page, "Version of the value's schema").selectOption('1');
    await shows('Value', /"cents": 1/);

    await page.evaluate('location.hash = "#/topics"');
    await form.waitFor({ state: 'detached' });
    await page.evaluate('location.hash = "#/messages?topic=events&pane=produce"');
    await field(page, 'Message of the value').selectOption('shop.Shipped');
    await shows('Value', /parcel/);
    expect(await produceTo('events')).toEqual([undefined, '{"parcel":1}']);

    const topic = form.getByLabel('Topic', { exact: true });
    await topic.fill('strict');
    await form.getByText(/no valid sample of the value.*field code/).waitFor();
    await topic.fill('plain');
    await shows('Format of the value', /text/);
    await field(page, 'Value').fill('{"mine":1}');
    await topic.fill('orders-dlq');
    await shows('Format of the value', /schema/);
    expect(await field(page, 'Value').inputValue()).toBe('{"mine":1}');
    await field(page, 'Format of the value').selectOption('text');
    await form.getByText('may fail on plain text').waitFor();
    await screenshots(page, 'schemas-sample-text');
  });

  test('suggests a command with plain text only for a topic without a subject', async () => {
    const topics = ['orders', 'keyed', 'plain'];
    await using broker = await startBroker({ console: true, registry: true, topics });
    await register(broker, 'orders-value', MONEY);
    await register(broker, 'keyed-key', '"string"');
    const page = await openPage(broker.consoleUrl, '#/messages?topic=plain');
    for (const topic of ['orders', 'keyed']) {
      await page.evaluate('location.hash = "#/messages?topic=plain"');
      await page.getByText('ottla produce plain').waitFor();
      await page.evaluate(`location.hash = "#/messages?topic=${topic}"`);
      await page.getByText(`The topic ${topic} has a schema`).waitFor();
      expect(await page.getByText('ottla produce').count()).toBe(0);
    }
  });

  test('shows the metadata of a version, and a change of it', async () => {
    await using broker = await startBroker({ console: true, registry: true });
    for (const owner of ['alice', 'bob']) {
      await register(broker, 'money', MONEY, { metadata: { properties: { owner } } });
    }
    const page = await openPage(broker.consoleUrl, '#/schemas?subject=money');
    await page.getByText('"bob"').waitFor();
    await tab(page, 'Changes');
    await page.locator('del').getByText('"alice"').waitFor();
    await page.locator('ins').getByText('"bob"').waitFor();
  });

  test('lists, compares and checks the schemas of an external registry, also if it is read-only', async () => {
    await using other = await startBroker({ registry: true });
    await registerAll(other);
    await register(other, HOSTILE, MONEY);
    await using broker = await startBroker({
      console: true,
      topics: ['orders'],
      settings: { 'ottla.registry.url': `${other.registryUrl}`, 'ottla.console.read.only': true },
    });
    const page = await openPage(broker.consoleUrl, '#/topics?topic=orders');
    await link(page, 'orders-value').waitFor();
    expect(await link(page, 'orders-dlq-value').count()).toBe(0);
    await link(page, 'orders-value').click();
    const subject = pane(page, 'Subject');
    await subject.getByText('"name": "note"').waitFor();
    await rowOf(page, 'events-value').getByText('Protobuf').waitFor();
    await field(page, 'Version').selectOption('1');
    await subject.getByRole('link', { name: 'money' }).waitFor();
    await expectAccessible(page);
    await screenshots(page, 'schemas-subject');

    await tab(page, 'Changes');
    await subject.locator('ins').getByText('"note"').waitFor();
    await subject.locator('del').getByText('"total"').waitFor();
    await expectAccessible(page);
    await screenshots(page, 'schemas-changes');

    await tab(page, 'Check');
    await field(page, 'New schema').fill(recordOf('Order', FIELDS));
    await button(page, 'Check').click();
    await subject
      .getByRole('listitem')
      .getByText(/^Version 2: .*total/)
      .waitFor();
    await expectAccessible(page);
    await screenshots(page, 'schemas-check');
    await field(page, 'New schema').fill(recordOf('Order', FIELDS.slice(0, 1)));
    await button(page, 'Check').click();
    await subject.getByText('Compatible.', { exact: true }).waitFor();
    const query = { resource: 'versions', subject: 'orders-value' };
    expect((await callerOf(broker.consoleUrl).get('/schemas/read', query)).body).toEqual([1, 2]);

    await tab(page, 'Changes');
    await button(page, 'Close').click();
    await screenshots(page, 'schemas-list');
    await page.getByRole('searchbox').fill('SCRIPT');
    await page.getByText('1 of 5 subjects').waitFor();
    await page.keyboard.press('Enter');
    await subject.getByText('only one version').waitFor();

    await other.stop();
    const later = await openPage(broker.consoleUrl, '#/topics?topic=orders');
    await link(later, 'Cannot read the registry').waitFor();
  });

  test('says how to connect a registry if there is none', async () => {
    await using broker = await startBroker({ console: true, topics: ['orders:1'] });
    await writeBatch(broker, 'orders', [{ value: prependSchemaId(1, Buffer.of(2)), timestamp: 0 }]);
    const page = await openPage(broker.consoleUrl, '#/messages?record=orders:0:0');
    await link(page, 'connect a schema registry').click();
    await page.getByText('--registry-port').waitFor();
    await screenshots(page, 'schemas-none');
  });
});
