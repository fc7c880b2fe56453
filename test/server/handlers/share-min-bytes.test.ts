/** When a ShareFetch with MinBytes returns. The results are those of Apache Kafka 4.4. */
import { ShareFetch } from '../../../src/protocol/apis';
import { ShareGroupNode } from '../support/share-group-node';
import { FETCH_DEFAULTS, topicsOf } from '../support/share-member';

test.each([
  ['waits', 'only one has records, because each may fill half of MaxBytes', [0], {}],
  ['returns', 'both have records', [0, 1], {}],
  ['waits', 'only one has records, also in a test', [0], { 'ottla.fetch.max.wait.ms': '50' }],
  ['returns', 'none has records, in a test', [], { 'ottla.fetch.max.wait.ms': '50' }],
])('a ShareFetch for two partitions %s if %s', async (expected, _, full, settings) => {
  const group = await ShareGroupNode.start(settings);
  const { client, world, node } = group.node;
  await group.grow(2);
  await group.join();
  for (const index of full) await group.write(300, index);
  client.send(ShareFetch, 2, {
    ...FETCH_DEFAULTS,
    memberId: 'A',
    shareSessionEpoch: 0,
    topics: topicsOf(node.services.image().topicByName('t')?.id ?? '', [0, 1], []),
    maxWaitMs: 1000,
    minBytes: 1500,
    maxBytes: 2000,
  });
  await world.advance(900);
  const early = client.responses().length;
  await world.advance(200);
  expect([early, client.responses().length]).toEqual(expected === 'waits' ? [0, 1] : [1, 0]);
});
