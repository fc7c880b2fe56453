import { eventually } from '../support/eventually';
import { type Fixture, oneBroker } from '../tools/explain/kafkajs-fixture';
import {
  clipboardOf,
  describeInBrowser,
  expectAccessible,
  HOSTILE,
  openPage,
  screenshots,
} from './browser';

const NOTICE = { name: 'Clients with a problem' };

/** By group id: what breaks the consumer, and what the page must say. */
const BROKEN: Record<string, [(fixture: Fixture, groupId: string) => Promise<unknown>, RegExp]> = {
  audit: [
    async (fixture, groupId) => {
      await fixture.acl('read', 'topic', 'orders');
      await fixture.consume('orders', { groupId, user: 'bob' });
    },
    /User:bob is not allowed to Read the group audit/,
  ],
  ledger: [
    async (fixture, groupId) => {
      await (await fixture.openTransaction('payments')).abort();
      await fixture.consume('payments', { groupId });
    },
    /only aborted records/,
  ],
  mailer: [
    (fixture, groupId) => fixture.consume('orders', { groupId, fromBeginning: false }),
    /started at the latest offset/,
  ],
  shipping: [
    async (fixture, groupId) => {
      let isReceived = false;
      const eachMessage = async () => {
        isReceived = true;
      };
      const options = { groupId, clientId: 'courier', autoCommit: false, eachMessage };
      const consumer = await fixture.consume('orders', options);
      await eventually(() => isReceived);
      await consumer.disconnect();
    },
    /left without committing the record at offset 0/,
  ],
};

describeInBrowser('why a consumer gets nothing', () => {
  test('the first page leads to the cause of each of four broken setups', async () => {
    await using fixture = await oneBroker();
    await fixture.produce('orders');
    for (const [group, [setUp]] of Object.entries(BROKEN)) await setUp(fixture, group);
    await fixture.consume('orders', { groupId: 'healthy', clientId: 'other' });
    const page = await openPage(fixture.broker.consoleUrl, '');
    const notice = page.getByRole('region', NOTICE);
    await notice.getByText('4 consumers may have a problem').waitFor();
    await screenshots(page, 'problems');
    await notice.getByRole('button', { name: 'Show all' }).press('Enter');
    await expectAccessible(page);
    await screenshots(page, 'problems-open');
    const explanation = page.getByRole('region', { name: 'Explanation' });
    for (const [group, [, text]] of Object.entries(BROKEN)) {
      const item = notice.getByRole('listitem').filter({ hasText: text });
      await item.getByRole('link', { name: group }).press('Enter');
      await explanation.filter({ hasText: text }).waitFor();
    }
    await page.getByRole('row', { name: /mailer.*skipped records/ }).waitFor();
    await notice.getByRole('link', { name: 'audit' }).click();
    await notice.getByRole('button', { name: 'Show less' }).click();
    await explanation.getByRole('button', { name: 'Copy the command' }).click();
    expect(await clipboardOf(page)).toBe(
      `ottla acls allow User:bob read --group audit -b ${fixture.broker.bootstrapServers}`,
    );
    await expectAccessible(page);
    await screenshots(page, 'explanation');
    await notice.getByRole('button', { name: 'Hide this notice' }).click();
    await notice.waitFor({ state: 'detached' });
  });

  test('the notice does not call a producer a consumer', async () => {
    await using fixture = await oneBroker();
    await expect(fixture.send('orders', { user: 'bob' })).rejects.toThrow();
    const page = await openPage(fixture.broker.consoleUrl, '');
    await page.getByRole('region', NOTICE).getByText('1 client may have a problem').waitFor();
  });

  test('hostile names stay text, and the notice goes when the cause is gone', async () => {
    await using fixture = await oneBroker();
    await fixture.produce('orders');
    await fixture.acl('read', 'topic', 'orders');
    await fixture.consume('orders', { groupId: HOSTILE, clientId: HOSTILE, user: 'bob' });
    const page = await openPage(fixture.broker.consoleUrl, '#/topics');
    const notice = page.getByRole('region', NOTICE);
    await notice.filter({ hasText: '<script>' }).waitFor();
    await fixture.acl('read', 'group', HOSTILE);
    await notice.waitFor({ state: 'detached' });
  });
});
