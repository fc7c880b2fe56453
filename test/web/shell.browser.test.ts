import { startBroker } from '../../src';
import { describeInBrowser, expectAccessible, openPage, screenshots } from './browser';

describeInBrowser('the shell of the console', () => {
  test('asks for the token if the link has none, and accepts a pasted link', async () => {
    await using broker = await startBroker({ console: true });
    const page = await openPage(broker.httpUrl, '#/topics');
    await page.getByRole('heading', { name: 'This console needs a token' }).waitFor();
    await expectAccessible(page);
    await screenshots(page, 'token');
    await page.getByLabel('Link or token').fill(`${broker.consoleUrl}`);
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'Topics', exact: true }).waitFor();
    await expectAccessible(page);
  });
});
