import type { MetadataImage } from '../../../src/metadata/image/image';
import { Errors } from '../../../src/protocol/errors';
import { Exposition } from '../../../src/tools/metrics/exposition';
import { addTopicLagSeries, CommitSnapshot } from '../../../src/tools/metrics/lag-series';

test('ignores the share offset of a partition that was added during the scrape', () => {
  const topic = { name: 'orders', partitions: [{ leader: 1, leaderEpoch: 0 }] };
  const snapshot = new CommitSnapshot({ topicByName: () => topic } as unknown as MetadataImage);
  const offsets = [0, 1].map((partition) => ({ topic: 'orders', partition, committed: 0n }));
  const out = new Exposition({ includesPartitions: true, maxBytes: Infinity });

  snapshot.addShareGroup('billing', new Set(['orders']));
  Array.from(snapshot.addShareOffsets([{ groupId: 'billing', errorCode: Errors.NONE, offsets }]));
  Array.from(addTopicLagSeries(out, snapshot));

  expect(Buffer.concat(out.finish()).toString()).toContain(
    'ottla_consumergroup_uncommitted_partitions{consumergroup="billing",topic="orders"} 0\n',
  );
});
