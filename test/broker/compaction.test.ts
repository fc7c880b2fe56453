/** The logs of the coordinators are compacted, and the coordinators load what remains. */
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../src/base/ids';
import { FindCoordinator } from '../../src/protocol/apis/find-coordinator';
import { InitProducerId } from '../../src/protocol/apis/init-producer-id';
import { OffsetCommit } from '../../src/protocol/apis/offset-commit';
import { OffsetFetch } from '../../src/protocol/apis/offset-fetch';
import type { Log } from '../../src/storage/log/log';
import { WholeNode } from '../server/support/whole-node';
import { offsetsOf } from '../storage/support';

const COMMITS = 10;
const PRODUCER = { transactionalId: 'app', transactionTimeoutMs: 60_000 };

test.each([
  // One record is in the active segment.
  ['true', 2],
  ['false', COMMITS],
])('with log.cleaner.enable=%s a coordinator loads %i records', async (isEnabled, records) => {
  const settings = {
    'log.cleaner.enable': isEnabled,
    'log.cleaner.backoff.ms': '1000',
    'log.cleaner.min.cleanable.ratio': '0',
    'log.roll.ms': '1000',
    'offsets.topic.num.partitions': '1',
    'transaction.state.log.num.partitions': '1',
  };
  const node = await WholeNode.start(settings);
  await node.createTopic('t');
  for (const keyType of [0, 1]) await node.ask(FindCoordinator, 1, { key: 'app', keyType });
  for (let committedOffset = 1n; committedOffset <= COMMITS; committedOffset++) {
    const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: null }];
    await node.ask(OffsetCommit, 7, { groupId: 'app', topics: [{ name: 't', partitions }] });
    await node.ask(InitProducerId, 1, PRODUCER);
  }
  await node.world.outcome(node.node.stop());

  const again = await WholeNode.start(settings, node.machine.disk);
  await again.world.advance(1000);
  for (const topic of [OFFSETS_TOPIC, TRANSACTIONS_TOPIC]) {
    expect(offsetsOf(again.node.replicas.get(topic, 0)?.log as Log)).toHaveLength(records);
  }
  const { topics } = await again.ask(OffsetFetch, 5, { groupId: 'app', topics: null });
  expect(topics[0]?.partitions[0]?.committedOffset).toBe(BigInt(COMMITS));
  expect((await again.ask(InitProducerId, 1, PRODUCER)).producerEpoch).toBe(COMMITS);
});
