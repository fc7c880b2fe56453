import type { Page } from 'playwright-core';
import { startBroker } from '../../src';
import { GroupClient, LONG_SESSIONS, records } from '../tools/console/groups-support';
import {
  clipboardOf,
  describeInBrowser,
  expectAccessible,
  HOSTILE,
  openPage,
  screenshots,
} from './browser';

async function brokerWithOrders(settings = {}) {
  const topics = [{ topic: 'orders', partitions: 3 }];
  const broker = await startBroker({
    console: true,
    topics,
    settings: { ...LONG_SESSIONS, ...settings },
  });
  const timestamp = Date.now() - 2 * 3_600_000;
  await broker.produce(
    'orders',
    [0, 1, 2].flatMap((partition) => records(500, { partition, timestamp })),
  );
  return broker;
}

const rowOf = (page: Page, table: string, text: string | RegExp) =>
  page.getByRole('grid', { name: table }).getByRole('row').filter({ hasText: text });

describeInBrowser('the Groups view', () => {
  test('shows the locks of a share group, and resets its start offsets', async () => {
    await using broker = await brokerWithOrders();
    using client = new GroupClient(broker, 'worker-1');
    await client.configure('workers', { 'share.auto.offset.reset': 'earliest' });
    const { consumer, held } = await client.borrow('workers', 'orders', 1500);
    const isOpen = ({ partition, offset }: (typeof held)[0]) => partition === 1 && offset >= 480;
    await consumer.acknowledge(
      held.filter((one) => !isOpen(one)),
      'accept',
    );
    const page = await openPage(broker.consoleUrl, '#/groups?group=workers');
    await rowOf(page, 'Partitions', /orders.*1.*20.*20.*480.*500/).waitFor();
    await page
      .getByText(/record at offset 480.*held by.*worker-1/)
      .first()
      .waitFor();
    await screenshots(page, 'group-share');
    await page.getByRole('tab', { name: /Locks/ }).click();
    await rowOf(page, 'Locks', /orders.*1.*480–499.*worker-1/).waitFor();
    await expectAccessible(page);
    await screenshots(page, 'group-share-locks');

    await consumer.close();
    await page.getByRole('button', { name: 'Reset offsets' }).click();
    await page.getByText('Moves 3 partitions back by 1,480 offsets').waitFor();
    await screenshots(page, 'group-share-reset');
    await page.getByRole('button', { name: 'Commit the new offsets' }).click();
    await rowOf(page, 'Groups', /workers.*1,500/).waitFor();
  });

  test('shows the tasks and the topology of a streams group, and what it lacks', async () => {
    await using broker = await brokerWithOrders();
    using client = new GroupClient(broker, 'counter-1');
    await client.stream('counts', 'orders');
    await client.stream('totals', 'odrers');
    const page = await openPage(broker.consoleUrl, '#/groups?group=counts&tab=members');
    await page.getByRole('list', { name: 'Members' }).getByText('1_2').waitFor();
    await expectAccessible(page);
    await screenshots(page, 'group-streams');
    await rowOf(page, 'Groups', /totals.*unknown topic/).click();
    await page.getByRole('tab', { name: /Topology/ }).click();
    const parts = page.getByRole('list', { name: 'Subtopologies' }).getByRole('listitem');
    await parts.filter({ hasText: /Subtopology 0.*odrers.*does not exist/ }).waitFor();
    await page
      .getByText(/reads from the topic odrers/)
      .first()
      .waitFor();
    await expectAccessible(page);
    await screenshots(page, 'group-streams-topology');
  });

  test('says how to get a group, then shows each type with its lag and its problems', async () => {
    await using broker = await brokerWithOrders();
    const page = await openPage(broker.consoleUrl, '#/groups');
    await page.getByRole('heading', { name: 'No groups yet' }).waitFor();
    await expectAccessible(page);
    await screenshots(page, 'groups-empty');

    using client = new GroupClient(broker, 'billing-1');
    await client.commit('billing', 'orders', 500, 320, 12);
    await client.join('billing', 'orders', [0, 1, 2]);
    await client.commit('archive', 'orders', 500, 500, 500);
    await client.join('connect-cluster', 'orders', [], { protocolType: 'connect' });
    await client.join('shipping', 'odrers', []);
    await client.commit('search-index', 'orders', 490, 480, 500);
    await client.enter('search-index', 'orders');
    await rowOf(page, 'Groups', /search-index.*30.*consumer/).waitFor();
    await rowOf(page, 'Groups', /archive.*offsets only/).waitFor();
    await broker.produce('orders', records(400));
    await rowOf(page, 'Groups', /billing.*1,068/).waitFor();
    await expectAccessible(page);
    await screenshots(page, 'groups');

    await page.getByLabel('Only with problems').check();
    await rowOf(page, 'Groups', 'archive').waitFor({ state: 'detached' });
    await rowOf(page, 'Groups', /shipping.*unknown topic/).waitFor();
    await page.goBack();
    await rowOf(page, 'Groups', 'billing').click();
    await rowOf(page, 'Partitions', /orders.*2.*488.*2 h/).waitFor();
    await page.getByRole('img', { name: /Unread over time, at most 1,068/ }).waitFor();
    await expectAccessible(page);
    await screenshots(page, 'group-lag');
    await rowOf(page, 'Partitions', '488').getByRole('link', { name: '2 h' }).click();
    await page.waitForURL(/messages\?topic=orders&partition=2&from=offset%3A12/);
  });

  test("says why Kafka's lag differs from the unread records, as long as it does", async () => {
    await using broker = await brokerWithOrders();
    using client = new GroupClient(broker, 'billing-1');
    await client.commit('billing', 'orders', 490);
    const page = await openPage(broker.consoleUrl, '#/groups?group=billing');
    await page.getByText(/Unread\s*up to 1,010\s*Kafka's lag\s*10/).waitFor();
    await page.getByText('lower because it omits partitions without a commit').waitFor();
    await expectAccessible(page);
    await screenshots(page, 'group-kafka-lag');
    await client.commit('billing', 'orders', 490, 500, 500);
    await page.getByText("Kafka's lag").first().waitFor({ state: 'detached' });
  });

  test('shows members, and for whom a rebalance waits, with hostile text in every name', async () => {
    await using broker = await brokerWithOrders();
    using slow = new GroupClient(broker, HOSTILE);
    using second = new GroupClient(broker, 'billing-2');
    const first = await slow.join(HOSTILE, 'orders', [0, 1, 2], { reason: HOSTILE });
    const joining = second.join(HOSTILE, HOSTILE, []);
    const page = await openPage(
      broker.consoleUrl,
      `#/groups?${new URLSearchParams({ group: HOSTILE })}`,
    );
    await page.getByRole('tab', { name: 'Rebalances 2' }).click();
    const newest = page.getByRole('list', { name: 'Rebalances' }).getByRole('listitem').first();
    await newest.getByText(/<script>.*to rejoin/).waitFor();
    await newest.getByText('running').waitFor();
    await Promise.all([first.rejoin(), joining]);
    await newest.getByText('2, with 2 members').waitFor();
    await newest.getByText('Waited for').waitFor();
    await expectAccessible(page);
    await screenshots(page, 'group-rebalances');

    await page.keyboard.press('ArrowLeft');
    await page.reload();
    const members = page.getByRole('list', { name: 'Members' });
    await members.getByText('does not exist').waitFor();
    await members.getByText('idle').waitFor();
    const link = await members.getByRole('link', { name: 'billing-2' }).getAttribute('href');
    expect(link).toBe('#/clients?clientId=billing-2');
    await expectAccessible(page);
    await screenshots(page, 'group-members');

    await page.getByRole('button', { name: 'Reset offsets' }).click();
    await page.getByLabel('Topic', { exact: true }).fill('orders');
    await page.getByText('Commits an offset in 3 partitions that had none.').waitFor();
    await page.getByText('Kafka accepts a reset only while it has none').waitFor();
    expect(await page.getByRole('button', { name: 'Commit the new offsets' }).isDisabled()).toBe(
      true,
    );
    await page.getByRole('button', { name: 'Delete', exact: true }).click();
    expect(await page.getByRole('button', { name: 'Delete group' }).isDisabled()).toBe(true);
  });

  test('leaves no lag after a reset to latest, also in partitions without a commit', async () => {
    await using broker = await brokerWithOrders();
    using client = new GroupClient(broker);
    await client.commit('billing', 'orders', 100);
    const page = await openPage(broker.consoleUrl, '#/groups?group=billing');
    await page.getByRole('button', { name: 'Reset offsets' }).click();
    await page.getByLabel('Move to').selectOption('relative');
    await page.getByText('A shift does not move the 2 partitions without an offset.').waitFor();
    await page.getByLabel('Move to').selectOption('latest');
    await page.getByText('Commits an offset in 2 partitions that had none.').waitFor();
    await screenshots(page, 'group-reset-latest');
    await page.getByRole('button', { name: 'Commit the new offsets' }).click();
    await page.getByText('Moved 3 partitions.').waitFor();
    await broker.waitForIdle('billing');
  });

  test('resets offsets after a preview and deletes a group, with the keyboard only', async () => {
    await using broker = await brokerWithOrders();
    using client = new GroupClient(broker);
    await client.commit('billing', 'orders', 500, 404, 300);
    await client.commit('archive', 'orders', 0);
    const page = await openPage(broker.consoleUrl, '#/groups');
    const { keyboard } = page;
    const tabTo = async (name: string) => {
      const target = page.getByRole('button', { name, exact: true });
      await target.waitFor();
      while ((await target.and(page.locator(':focus')).count()) === 0) await keyboard.press('Tab');
    };
    await rowOf(page, 'Groups', 'archive').waitFor();
    await keyboard.type('/bill');
    await rowOf(page, 'Groups', 'archive').waitFor({ state: 'detached' });
    await keyboard.press('ArrowDown');
    await keyboard.press('Enter');
    await tabTo('Reset offsets');
    await keyboard.press('Enter');
    await page.getByText('Moves 3 partitions back by 1,204 offsets').waitFor();
    await expectAccessible(page);
    await screenshots(page, 'group-reset');

    await keyboard.press('End');
    await page.getByLabel('Shift', { exact: true }).waitFor();
    for (const text of ['-10', 'orders', '0, 2']) {
      await keyboard.press('Tab');
      await keyboard.type(text);
    }
    await page.getByText('Moves 2 partitions back by 20 offsets').waitFor();
    await page.getByRole('form').getByRole('button', { name: 'Copy as command' }).press('Enter');
    expect(await clipboardOf(page)).toBe(
      `ottla groups reset billing --to=-10 --topic=orders:0,2 --execute -b ${broker.bootstrapServers}`,
    );
    await tabTo('Commit the new offsets');
    await keyboard.press('Enter');
    await rowOf(page, 'Groups', /billing.*316/).waitFor();

    await tabTo('Delete');
    await keyboard.press('Enter');
    await page.getByText('its offsets in 1 topic').waitFor();
    await tabTo('Delete group');
    await keyboard.press('Enter');
    await page.getByText('No group matches.').waitFor();
    expect(await broker.groups()).toMatchObject([{ groupId: 'archive' }]);
  });

  test('offers no action in read-only mode, and says if a group does not exist', async () => {
    await using broker = await brokerWithOrders({ 'ottla.console.read.only': true });
    const page = await openPage(broker.consoleUrl, '#/groups?group=billing&action=delete');
    await page.getByText('It appears here when a consumer joins it').waitFor();
    using client = new GroupClient(broker);
    await client.commit('billing', 'orders', 1);
    await page.getByRole('grid', { name: 'Partitions' }).waitFor();
    expect(await page.getByRole('button', { name: /Reset|Delete/ }).count()).toBe(0);
  });
});
