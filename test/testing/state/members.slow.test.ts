import { eventually } from '../../support/eventually';
import { consumerOf, LONG_TIMEOUT, messages, oneBroker, TARGETS } from './support';

const LATEST = { fromBeginning: false };
const ONCE = { timeout: 0 };

describe.each(TARGETS)('on %s, skipped records', (_name, start) => {
  test('never count as processed, also after later commits and in a snapshot', async () => {
    const target = await start();
    await target.produce('t', messages(...'ab'), LONG_TIMEOUT);
    const { consumer } = await consumerOf(target, LATEST);
    const expectSkipped = async (committedOffset: number | null) => {
      await eventually(async () => {
        const [group] = await target.groups(LONG_TIMEOUT);
        return group?.unread === 0 && group.partitions[0]?.committedOffset === committedOffset;
      });
      await expect(target.waitForLag('g', 0, { timeout: 500 })).rejects.toThrow('timed out');
      expect(await target.waitForLag('g', { maxLag: 2, ...LONG_TIMEOUT })).toMatchObject({
        unread: 0,
        skipped: 2,
      });
    };
    await expectSkipped(null);
    await target.produce('t', messages('c'), LONG_TIMEOUT);
    await expectSkipped(3);
    await target.restore(await target.snapshot());
    await expectSkipped(3);
    consumer.seek({ topic: 't', partition: 0, offset: '0' });
    await target.waitForLag('g', 0, LONG_TIMEOUT);
  });
});

test('waitForLag says why records were skipped, although another group has read them', async () => {
  const broker = await oneBroker();
  await broker.produce('t', messages(...'ab'));
  await Promise.all([consumerOf(broker, LATEST), consumerOf(broker, { groupId: 'other' })]);
  await broker.waitForLag('other', 0, LONG_TIMEOUT);
  await broker.waitForLag('g', { maxLag: 2, ...LONG_TIMEOUT });
  await expect(broker.waitForLag('g', 0, ONCE)).rejects.toThrow(
    'has skipped 2 messages of t-0\nThe group g started at the latest offset, so it skipped',
  );
});
