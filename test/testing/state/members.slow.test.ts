import { eventually } from '../../support/eventually';
import { groupOf } from '../../support/groups';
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
      await expect(target.waitForIdle('g', { timeout: 500 })).rejects.toThrow('timed out');
      expect(await groupOf(target, 'g')).toMatchObject({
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
    await target.waitForIdle('g', LONG_TIMEOUT);
  });
});

test('waitForIdle says why records were skipped, although another group has read them', async () => {
  const broker = await oneBroker();
  await broker.produce('t', messages(...'ab'));
  await Promise.all([consumerOf(broker, LATEST), consumerOf(broker, { groupId: 'other' })]);
  await broker.waitForIdle('other', LONG_TIMEOUT);
  await groupOf(broker, 'g');
  await expect(broker.waitForIdle('g', ONCE)).rejects.toThrow(
    /has skipped t-0 at offset 0\n.*The group g started at the latest offset, so it skipped/s,
  );
});
