import type { Page } from 'playwright-core';
import { startBroker, startCluster } from '../../src';
import { call, openTransaction, WITH_ACLS } from '../tools/console/cluster-support';
import {
  clipboardOf,
  describeInBrowser,
  expectAccessible,
  HOSTILE,
  openPage,
  screenshots,
} from './browser';

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });

async function check(page: Page, name: string): Promise<void> {
  await expectAccessible(page);
  await screenshots(page, name);
}

describeInBrowser('the actions of the Cluster and Controls views', () => {
  test('the controls inject a fault, move a leader, advance time and reset', async () => {
    await using cluster = await startCluster({ console: true, control: true, topics: ['orders'] });
    await cluster.inject({ clientId: HOSTILE, latency: 1 });
    const page = await openPage(cluster.consoleUrl, '#/cluster');
    await page.getByRole('link', { name: 'Move leader' }).click();
    const move = page.getByRole('form', { name: 'Move leader' });
    const to = await move.getByRole('combobox').inputValue();
    await button(page, 'Move leader').click();
    await page.getByText(`Node ${to} leads orders-0.`).waitFor();
    const path = '/cluster/partition?topic=orders&partition=0';
    expect(await call(cluster.consoleUrl, path)).toMatchObject({ leader: Number(to) });

    const inject = page.getByRole('form', { name: 'Inject fault' });
    await inject.getByRole('combobox').selectOption('latency');
    await inject.getByLabel('Milliseconds').fill('5');
    await inject.getByLabel('Times').fill('1');
    await inject.getByText('Delays the response to 1 Produce request by 5 ms.').waitFor();
    await inject.getByRole('button', { name: 'Copy as command' }).click();
    expect(await clipboardOf(page)).toContain(
      `/inject" -d '{"latency":5,"api":"Produce","times":1}'`,
    );
    await button(page, 'Inject fault').click();
    await button(page, 'Remove fault 2').waitFor();
    await openTransaction(cluster.brokers, 'billing');
    await page.getByText('1 hit, over').waitFor();
    await page.getByText(HOSTILE).waitFor();
    await check(page, 'controls');
    await button(page, 'Remove fault 1').click();
    await page.getByText('No fault is injected.').waitFor();

    await button(page, 'Advance time').click();
    await page.getByText('Advanced the time by 1 h.').waitFor();
    const open = { listed: [{ isOpen: false }] };
    expect(await call(cluster.consoleUrl, '/cluster/transactions')).toMatchObject(open);

    await cluster.produce('orders', [{ value: 'old' }]);
    await button(page, 'Reset…').click();
    await page.getByLabel('Also delete the topics').check();
    await button(page, 'Reset everything').click();
    await page.getByText('Reset everything.').waitFor();
    expect(await cluster.messages('orders')).toEqual([]);
  });

  test('the error of a failed removal disappears when another quota is selected', async () => {
    await using broker = await startBroker({ console: true });
    for (const value of [2048, 4096]) {
      const quota = { entity: { user: `user-${value}` }, name: 'producer_byte_rate', value };
      await call(broker.consoleUrl, '/cluster/quotas/set', quota);
    }
    const page = await openPage(broker.consoleUrl, '#/cluster?tab=quotas');
    await page.route('**/api/cluster/quotas/set', (route) =>
      route.fulfill({ status: 400, json: { error: 'The removal failed.' } }),
    );
    await page.getByRole('gridcell', { name: '2 KiB/s' }).click();
    await button(page, 'Remove quota').click();
    const error = page.getByRole('form', { name: 'Remove quota' }).getByText('The removal failed.');
    await error.waitFor();

    await page.getByRole('gridcell', { name: '4 KiB/s' }).click();
    await error.waitFor({ state: 'detached' });
  });

  test('the tabs show and change transactions, ACLs and quotas with hostile names', async () => {
    await using broker = await startBroker({
      console: true,
      topics: ['orders'],
      settings: WITH_ACLS,
    });
    await openTransaction(broker.brokers, HOSTILE);
    const page = await openPage(broker.consoleUrl, '#/cluster');
    await page.getByRole('tab', { name: 'Nodes' }).press('ArrowRight');
    await page.locator('[role=tab]:focus', { hasText: 'Transactions' }).waitFor();
    await page.getByRole('row', { name: /Ongoing/ }).click();
    await button(page, 'Abort…').click();
    await page.getByText('has written to 1 partition').waitFor();
    await check(page, 'transactions');
    await button(page, 'Abort transaction').click();
    await page.getByText(`Aborted the transaction of ${HOSTILE}.`).waitFor();
    await page.getByRole('row', { name: /Ongoing/ }).waitFor({ state: 'detached' });

    await page.getByRole('tab', { name: 'ACLs' }).click();
    await button(page, 'New ACL').click();
    await page.getByLabel('Principal').fill(`User:${HOSTILE}`);
    await page.getByLabel('Name', { exact: true }).fill(HOSTILE);
    await check(page, 'acl-new');
    await page.keyboard.press('Enter');
    await page.getByRole('gridcell', { name: /allow/ }).click();
    await page.getByText(`Allows User:${HOSTILE} the operation read`).waitFor();
    await check(page, 'acl');
    await button(page, 'Delete ACL').click();
    await page.getByText('There are no ACLs yet.').waitFor();

    await page.getByRole('tab', { name: 'Quotas' }).click();
    await button(page, 'Set a quota').click();
    await page.getByLabel('Name', { exact: true }).fill(HOSTILE);
    await page.getByLabel('Limit').fill('2048');
    await check(page, 'quota-new');
    await page.keyboard.press('Enter');
    await page.getByRole('gridcell', { name: '2 KiB/s' }).click();
    await check(page, 'quota');
    await button(page, 'Remove quota').click();
    await page.getByRole('heading', { name: 'No quotas' }).waitFor();
  });
});
