import { type RunningBroker, startBroker } from '../../../src';
import type { Channel } from '../../../src/client/channel';
import { Fetch, Heartbeat, OffsetCommit } from '../../../src/protocol/apis';
import { channelTo, consume, fetchOf, LONG_TIMEOUT, withValues } from './support';

const SIZE = 30;
let broker: RunningBroker;
let channel: Channel;

beforeAll(async () => {
  broker = await startBroker({ topics: ['t'], settings: { 'ottla.request.journal.size': SIZE } });
});
beforeEach(async () => {
  await broker.reset({ quietPeriod: 0 });
  channel = await channelTo(broker);
});
afterAll(() => broker.stop());

const fetch = (topic = 't') => channel.request(Fetch, 4, { ...fetchOf(topic), maxWaitMs: 0 });

test('empty fetches, heartbeats and unchanged commits do not fill the journal', async () => {
  await consume(broker, 'g', 't');
  const { members } = await broker.waitForGroup('g', LONG_TIMEOUT);
  const member = { groupId: 'g', memberId: members[0]?.memberId ?? '' };
  const commit = (committedOffset: bigint) =>
    channel.request(OffsetCommit, 5, {
      ...member,
      generationIdOrMemberEpoch: 1,
      topics: [
        { name: 't', partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: '' }] },
      ],
    });
  await commit(2n);
  await commit(1n);
  for (let round = 0; round <= SIZE; round++) {
    await commit(0n);
    await fetch();
    await channel.request(Heartbeat, 3, { ...member, generationId: 1 });
  }
  const apis = (await broker.requests({ clientId: 'raw' })).map(({ api }) => api);
  // Three commits have changed the offset, and the fourth is the latest repetition.
  expect(apis).toEqual([...Array(4).fill('OffsetCommit'), 'Fetch', 'Heartbeat']);
});

test.each<[string, string, () => unknown]>([
  ['records', 't', () => broker.produce('t', withValues('a'), LONG_TIMEOUT)],
  ['an error', 'missing', () => undefined],
  ['a fault', 't', () => broker.inject({ api: 'Fetch', latency: 1 })],
])('the journal keeps each fetch with %s', async (_name, topic, prepare) => {
  await prepare();
  for (let round = 0; round < 3; round++) await fetch(topic);
  expect(await broker.requests({ api: 'Fetch', clientId: 'raw' })).toHaveLength(3);
});
