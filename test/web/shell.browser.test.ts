import type { Page } from 'playwright-core';
import { startBroker } from '../../src';
import { describeInBrowser, expectAccessible, openPage, screenshots } from './browser';

const link = (page: Page, name: string) => page.getByRole('link', { name, exact: true });
const detailOf = (page: Page, topic: string) =>
  page.getByRole('region', { name: 'Topic' }).getByRole('heading', { name: topic });
const portOf = (url: string | undefined) => Number(new URL(`${url}`).port);

describeInBrowser('the shell of the console', () => {
  test('asks for a token that is missing or wrong, and accepts a pasted link', async () => {
    await using broker = await startBroker({ console: true, topics: ['orders'] });
    const page = await openPage(broker.httpUrl, '#/topics');
    await page.getByRole('heading', { name: 'This console needs a token' }).waitFor();
    await page.getByLabel('Link or token').fill('wrong');
    await page.keyboard.press('Enter');
    await page.getByText('The token was rejected.').waitFor();
    await expectAccessible(page);
    await screenshots(page, 'token');
    await page.getByLabel('Link or token').fill(`${broker.consoleUrl}`);
    await page.keyboard.press('Enter');
    await link(page, 'orders').waitFor();
  });

  test('takes the token out of the URL, and gives it to a new tab', async () => {
    await using broker = await startBroker({ console: true, topics: ['orders'] });
    const page = await openPage(broker.consoleUrl);
    await link(page, 'Topics').waitFor();
    expect(page.url()).toBe(`${broker.httpUrl}/#/messages`);
    const tab = await page.context().newPage();
    await tab.goto(`${broker.httpUrl}/#/topics?topic=orders`);
    await detailOf(tab, 'orders').waitFor();
    await tab.goto(`${broker.httpUrl}/#/nothing`);
    await tab.getByText('This console has no such view').waitFor();
  });

  test('keeps stale data while the broker is down, and reconnects after each restart', async () => {
    const withToken = { 'ottla.console.token': 'a-token-that-outlives-the-broker' };
    await using first = await startBroker({
      console: true,
      topics: ['first'],
      settings: withToken,
    });
    const samePort = { 'ottla.http.port': portOf(first.httpUrl) };
    const page = await openPage(first.consoleUrl, '#/topics');
    await link(page, 'first').waitFor();
    const place = await link(page, 'first').boundingBox();
    await first.stop();
    await page.getByRole('alert').getByText('This data is stale').waitFor();
    expect(await link(page, 'first').boundingBox()).toEqual(place);
    await expectAccessible(page);
    await screenshots(page, 'disconnected');

    const settings = { ...withToken, ...samePort };
    await using second = await startBroker({ console: true, topics: ['second'], settings });
    await link(page, 'second').waitFor();
    await page.getByText('This data is stale').waitFor({ state: 'detached' });
    await second.stop();

    await using third = await startBroker({
      console: true,
      topics: ['third'],
      settings: samePort,
    });
    await page.getByText('The token was rejected.').waitFor();
    await page.goto(`${third.consoleUrl}`);
    await link(page, 'third').waitFor();
    expect(page.url()).toBe(`${third.httpUrl}/#/topics`);
  });

  test('keeps a row under the pointer when new rows arrive, and sorts them in later', async () => {
    await using broker = await startBroker({ console: true, topics: ['orders'] });
    const page = await openPage(broker.consoleUrl, '#/topics');
    await link(page, 'orders').hover();
    const place = await link(page, 'orders').boundingBox();
    await broker.createTopics(['audit']);
    await link(page, 'audit').waitFor();
    expect(await link(page, 'orders').boundingBox()).toEqual(place);
    await page.mouse.move(0, 0);
    await page.getByRole('row').nth(1).getByText('audit').waitFor();
  });

  test('cuts off nothing of a long name or of bytes in the detail on a narrow screen', async () => {
    const topic = 'x'.repeat(249);
    await using broker = await startBroker({ console: true, topics: [topic] });
    await broker.produce(topic, [{ value: 'more than one line of bytes' }]);
    const page = await openPage(broker.consoleUrl, `#/topics?topic=${topic}`);
    await page.setViewportSize({ width: 400, height: 800 });
    const overflowing = `[...document.querySelectorAll('.detail, .detail :is(h2 *, pre)')]
      .filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.outerHTML)`;
    await page.getByTitle('Messages of partition 0').click();
    await page.getByText('more than one').click();
    await page.getByRole('tab', { name: 'Bytes' }).click();
    await page.getByText('000000  6d 6f').waitFor();
    expect(await page.evaluate(overflowing)).toEqual([]);
  });

  test('draws few of 5,000 topics, works with the keyboard alone, and keeps its state in the URL', async () => {
    const topics = Array.from(
      { length: 5000 },
      (_, index) => `t-${String(index).padStart(4, '0')}`,
    );
    await using broker = await startBroker({ console: true, topics });
    const page = await openPage(broker.consoleUrl, '#/topics');
    const press = async (...keys: string[]) => {
      for (const key of keys) await page.keyboard.press(key);
    };
    await page.getByText('5,000 topics').waitFor();
    expect(await page.getByRole('row').count()).toBeLessThan(60);
    await press('ArrowDown', 'End');
    await link(page, 't-4999').waitFor();
    await press('Enter');
    await detailOf(page, 't-4999').waitFor();
    await press('ArrowUp');
    await detailOf(page, 't-4998').waitFor();
    await expectAccessible(page);
    await screenshots(page, 'topics-5000');

    await page.reload();
    await page.getByRole('row', { name: 't-4998', selected: true }).waitFor();
    await press('Escape');
    await detailOf(page, 't-4998').waitFor({ state: 'detached' });
    await press('/');
    await page.keyboard.type('t-123');
    await page.getByText('10 topics').waitFor();
    await press('Enter');
    await detailOf(page, 't-1230').waitFor();
    await page.goBack();
    await detailOf(page, 't-1230').waitFor({ state: 'detached' });
    expect(await page.getByLabel('Search topics').inputValue()).toBe('t-123');
  });
});
