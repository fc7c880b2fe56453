import type { Page } from 'playwright-core';
import { startBroker, startCluster } from '../../src';
import { describeInBrowser, expectAccessible, openPage, screenshots } from './browser';

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const health = (page: Page, text: string) =>
  page.getByRole('status', { name: 'Health' }).getByText(text).waitFor();
const nodeIn = (page: Page, name: string | RegExp) =>
  page.getByRole('group', { name: 'Diagram of the nodes' }).getByRole('link', { name });

async function check(page: Page, name: string): Promise<void> {
  await expectAccessible(page);
  await screenshots(page, name);
}

/** Uses only the keyboard. */
async function confirm(page: Page, action: string): Promise<void> {
  await button(page, `${action}…`).press('Enter');
  await button(page, action).press('Enter');
  await page.getByRole('form', { name: action }).waitFor({ state: 'detached' });
}

describeInBrowser('the Cluster and Controls views', () => {
  test('the overview follows nodes that fail and return, also without a quorum', async () => {
    const topics = ['orders:6', 'payments:3'];
    await using cluster = await startCluster({ console: true, control: true, topics });
    const page = await openPage(cluster.consoleUrl, '#/cluster');
    await health(page, 'Healthy');
    await check(page, 'cluster');

    const first = cluster.activeController?.nodeId as number;
    await nodeIn(page, `Node ${first}: Running, broker, active controller`).press('Enter');
    await page.getByRole('row', { name: /node\.id/ }).waitFor();
    await button(page, `Kill node ${first}…`).click();
    await page.getByText('Another node becomes the active controller.').waitFor();
    await check(page, 'cluster-node');
    await confirm(page, `Kill node ${first}`);
    await page.keyboard.press('Escape');
    await nodeIn(page, `Node ${first}: Stopped`).waitFor();
    await nodeIn(page, /Running, broker, active controller/).waitFor();
    await health(page, 'Under-replicated: 9 partitions');
    await check(page, 'cluster-failed');

    const second = (first % 3) + 1;
    await nodeIn(page, `Node ${second}:`).click();
    await button(page, `Pause node ${second}…`).click();
    await page.getByText('The controllers will have no quorum').waitFor();
    await confirm(page, `Pause node ${second}`);
    await health(page, 'No active controller');
    await screenshots(page, 'cluster-no-quorum');

    await confirm(page, `Resume node ${second}`);
    await nodeIn(page, `Node ${first}:`).click();
    await confirm(page, `Restart node ${first}`);
    await health(page, 'Healthy');

    // The requests between the nodes must not bury those of applications.
    await page.getByRole('link', { name: 'Clients' }).click();
    await page.getByRole('heading', { name: 'No clients yet' }).waitFor();
    await page.getByLabel('Clients of the nodes').check();
    await page.getByRole('link', { name: 'raft-client' }).first().waitFor();
  });

  test('the only node of a broker can be started again, also after a reload', async () => {
    await using broker = await startBroker({ console: true, control: true });
    const page = await openPage(broker.consoleUrl, '#/cluster');
    await page.getByText('There are no topics yet.').waitFor();
    await check(page, 'cluster-one');
    await nodeIn(page, 'Node 1: Running').click();
    await confirm(page, 'Kill node 1');
    await page.reload();
    await page.getByText('No broker is running.').waitFor();
    await check(page, 'cluster-down');
    await confirm(page, 'Restart node 1');
    await health(page, 'Healthy');
  });

  test('a read-only console offers no action', async () => {
    const settings = { 'ottla.console.read.only': true };
    await using broker = await startBroker({ console: true, control: true, settings });
    const page = await openPage(broker.consoleUrl, '#/controls');
    await page.getByRole('link', { name: 'Node 1' }).waitFor();
    await page.getByText('No fault is injected.').waitFor();
    expect(await page.getByRole('main').getByRole('button').count()).toBe(0);
    await page.getByRole('link', { name: 'Node 1' }).click();
    await page.getByRole('heading', { name: 'Settings' }).waitFor();
    expect(await page.getByRole('button', { name: /Kill/ }).count()).toBe(0);
    await page.getByRole('tab', { name: 'ACLs' }).click();
    await page.getByRole('heading', { name: 'This cluster has no authorizer' }).waitFor();
  });
});
