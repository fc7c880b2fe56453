import type { Page } from 'playwright-core';
import { startBroker, startCluster } from '../../src';
import { eventually } from '../support/eventually';
import { callerOf, commitFor } from '../tools/console/topics-support';
import {
  clipboardOf,
  describeInBrowser,
  expectAccessible,
  HOSTILE,
  openPage,
  screenshots,
} from './browser';

const rowOf = (page: Page, name: string) =>
  page.getByRole('row').filter({ has: page.getByRole('link', { name, exact: true }) });
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });

describeInBrowser('the Topics view', () => {
  test('says what to do on an empty broker, and creates a topic', async () => {
    await using broker = await startBroker({ console: true });
    const page = await openPage(broker.consoleUrl, '#/topics');
    await button(page, 'Copy the commands').click();
    expect(await clipboardOf(page)).toContain(
      `ottla topics create orders -b ${broker.bootstrapServers}`,
    );
    await expectAccessible(page);
    await screenshots(page, 'topics-empty');

    await button(page, 'New topic').click();
    await page.getByLabel('Name').fill(HOSTILE);
    await page.getByLabel('Partitions').fill('3');
    await page.getByLabel('Settings').fill(HOSTILE);
    await button(page, 'Create topic').click();
    await page.getByRole('alert').getByText('INVALID_TOPIC_EXCEPTION', { exact: true }).waitFor();
    await expectAccessible(page);
    await screenshots(page, 'topics-create');

    await page.getByLabel('Name').fill('orders');
    await page.getByLabel('Settings').fill('cleanup.policy = compact');
    await button(page, 'Copy as command').click();
    expect(await clipboardOf(page)).toBe(
      `ottla topics create orders --partitions 3 --set cleanup.policy=compact -b ${broker.bootstrapServers}`,
    );
    await button(page, 'Create topic').click();
    await page.getByRole('grid', { name: 'Partitions' }).getByRole('row').nth(3).waitFor();
    await page.getByRole('tab', { name: 'Settings' }).click();
    await page.getByRole('button', { name: /cleanup.policy this topic compact/ }).waitFor();
  });

  test('opens the first sorted row on Enter, and says that no topic has problems', async () => {
    await using broker = await startBroker({ console: true, topics: ['audit', 'orders'] });
    const page = await openPage(broker.consoleUrl, '#/topics?sort=-Topic&withProblems=true');
    await page.getByText('No topic has problems.').waitFor();
    await page.getByLabel('Only with problems').click();
    await rowOf(page, 'orders').waitFor();
    await page.getByLabel('Search topics').press('Enter');
    await page.getByRole('row', { name: 'orders', selected: true }).waitFor();
  });

  test('shows statistics and readers, changes a topic, and deletes it after showing the effect', async () => {
    const long = `${'very-long-name.'.repeat(16)}the-end-1`;
    const topics = ['orders:3', 'payments:6', 'orders.dead-letters', 'shipments:2', long];
    await using broker = await startBroker({ console: true, topics });
    await broker.produce(
      'orders',
      Array.from({ length: 1204 }, () => ({ partition: 0, value: 'a' })),
    );
    await commitFor(broker, HOSTILE, 'orders', 4);
    await commitFor(broker, 'billing\u202e', 'orders', 1000);
    const page = await openPage(broker.consoleUrl, '#/topics');
    await rowOf(page, 'orders').getByText('1,204', { exact: true }).waitFor();
    await rowOf(page, 'orders').getByText('1,200').waitFor();
    await eventually(async () => {
      await broker.produce('payments', [{ value: 'a' }]);
      return rowOf(page, 'payments')
        .getByText(/^[1-9][\d.,]*\/s$/)
        .isVisible();
    });
    expect(await rowOf(page, '__consumer_offsets').count()).toBe(0);
    await page.getByLabel('Internal topics').check();
    await rowOf(page, '__consumer_offsets').waitFor();
    await screenshots(page, 'topics');

    await page.getByRole('link', { name: 'orders', exact: true }).click();
    await button(page, 'Add partitions').click();
    await page.getByLabel('New number of partitions').fill('5');
    await button(page, 'Add 2 partitions').click();
    await page.getByRole('grid', { name: 'Partitions' }).getByRole('row').nth(5).waitFor();
    await expectAccessible(page);
    await screenshots(page, 'topics-detail');

    await page.getByRole('tab', { name: 'Settings' }).click();
    await page.getByRole('button', { name: /^retention\.ms/ }).click();
    await page.getByLabel('Value').fill(HOSTILE);
    await button(page, 'Save').click();
    await page.getByRole('alert').getByText('INVALID_CONFIG', { exact: true }).waitFor();
    await page.getByLabel('Value').fill('3600000');
    await page.getByText('deletes messages that are older than 1 h').waitFor();
    await page.getByText('INVALID_CONFIG').waitFor({ state: 'detached' });
    await expectAccessible(page);
    await screenshots(page, 'topics-setting');
    await button(page, 'Save').click();
    await page.getByRole('button', { name: 'retention.ms this topic 1 h 3600000' }).click();
    await page.getByLabel("Reset to the broker's value").check();
    await button(page, 'Save').click();
    await page.getByRole('button', { name: 'retention.ms 7 d 604800000' }).waitFor();
    await screenshots(page, 'topics-settings');

    await page.getByRole('tab', { name: 'Groups' }).click();
    await rowOf(page, HOSTILE).getByText('1,200').waitFor();
    await rowOf(page, 'billing\\u{202e}').getByText('204').waitFor();
    await button(page, 'Delete').click();
    await page.getByText(/deletes 5 partitions with 1,204 messages.*2 groups read/).waitFor();
    await expectAccessible(page);
    await screenshots(page, 'topics-delete');
    await button(page, 'Empty').click();
    await page.getByLabel('Partition', { exact: true }).fill('0');
    await page.getByText('partition 0 of orders, which now has 1,204 messages').waitFor();
    await expectAccessible(page);
    await screenshots(page, 'topics-emptying');
    await button(page, 'Empty partition').click();
    await rowOf(page, HOSTILE).getByText('0', { exact: true }).waitFor();
    await button(page, 'Delete').click();
    await button(page, 'Delete topic').click();
    await rowOf(page, 'orders').waitFor({ state: 'detached' });
    await page.goBack();
    await page.getByRole('alert').getByText('The topic orders does not exist.').waitFor();
  });

  test('marks partitions whose node was killed, and filters by them', async () => {
    await using cluster = await startCluster({ console: true });
    const call = callerOf(cluster.consoleUrl);
    await call.post('/topics/create', { topic: 'single', partitions: 3, replicas: 1 });
    await call.post('/topics/create', { topic: 'copied', partitions: 3, replicas: 3 });
    const page = await openPage(cluster.consoleUrl, '#/topics?topic=copied');
    await cluster.node(2).kill();
    await rowOf(page, 'single').getByText('1 offline').waitFor();
    await rowOf(page, 'single').getByText('unknown').first().waitFor();
    await page.getByText('lacks node 2').nth(2).waitFor();
    await call.post('/topics/create', { topic: 'healthy', replicas: 2 });
    await rowOf(page, 'healthy').waitFor();
    await page.getByLabel('Only with problems (2)').check();
    await rowOf(page, 'healthy').waitFor({ state: 'detached' });
    await expectAccessible(page);
    await screenshots(page, 'topics-problems');
  });

  test('offers no change in read-only mode, also not through the URL', async () => {
    const settings = { 'ottla.console.read.only': true };
    await using broker = await startBroker({ console: true, topics: ['orders'], settings });
    const route = '#/topics?topic=orders&tab=settings&setting=retention.ms&do=delete';
    const page = await openPage(broker.consoleUrl, route);
    await rowOf(page, 'orders').waitFor();
    await page.getByRole('button', { name: /^retention\.ms/, expanded: true }).waitFor();
    await page.getByText('Read-only').waitFor();
    expect(
      await page.getByRole('button', { name: /New topic|Delete|Empty|Add|Save/ }).count(),
    ).toBe(0);
  });
});
