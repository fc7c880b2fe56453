/** A column that cuts `UTC+1` to `UTC…` makes a local time look like UTC. */
import type { Page } from 'playwright-core';
import { startBroker, startCluster } from '../../src';
import { describeInBrowser, openPage, screenshots } from './browser';

/** The list shows an earlier time with its date. */
const PAST_MS = Date.UTC(2020, 6, 1);

async function expectWholeTimes(page: Page, zone: RegExp): Promise<void> {
  await page.locator('td time').getByText(zone).first().waitFor();
  const truncatedTimes = await page.evaluate(`[...document.querySelectorAll('td:has(time)')]
    .filter((cell) => cell.scrollWidth > cell.clientWidth)
    .map((cell) => cell.textContent)`);
  expect(truncatedTimes).toEqual([]);
}

describeInBrowser('a column of times', () => {
  test.each([
    ['Europe/Berlin', /UTC\+[12]$/, undefined],
    ['Asia/Kolkata', /UTC\+5:30$/, undefined],
    ['Asia/Kolkata', /UTC\+5:30$/, PAST_MS],
  ])('shows the whole offset of %s, %s, at the time %s', async (timeZone, zone, timestamp) => {
    await using broker = await startBroker({ console: true, topics: ['orders'] });
    await broker.produce('orders', [{ value: 'tea', timestamp }]);
    const page = await openPage(broker.consoleUrl, undefined, timeZone);
    await expectWholeTimes(page, zone);
    await screenshots(page, `times-${timeZone.replace('/', '-')}-${timestamp ?? 'today'}`);
  });

  test('shows the whole offset in the events of the controls', async () => {
    await using cluster = await startCluster({ console: true, control: true, topics: ['orders'] });
    await cluster.moveLeader('orders', 0);
    const page = await openPage(cluster.consoleUrl, '#/controls', 'Asia/Kolkata');
    await expectWholeTimes(page, /UTC\+5:30$/);
  });
});
