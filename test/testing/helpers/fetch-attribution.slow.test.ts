/**
 * The broker must guess which group sent a Fetch. A guess must never fail a wait or hide proven
 * facts. All connections here have the same client id, so nothing but their requests tells them
 * apart.
 */
import { type RunningBroker, startBroker } from '../../../src';
import {
  Fetch,
  JoinGroup,
  ListOffsets,
  Metadata,
  OffsetCommit,
  SyncGroup,
} from '../../../src/protocol/apis';
import { encodeAssignment, encodeSubscription } from '../../../src/protocol/consumer-protocol';
import { groupOf } from '../../support/groups';
import { channelTo, LONG_TIMEOUT, ONCE, withValues } from './support';

let broker: RunningBroker;
let count = 0;
/** It has two records in partition 0, and none in partition 1. */
let topic = '';

beforeAll(async () => {
  broker = await startBroker({ settings: { 'offsets.topic.num.partitions': 1 } });
  await broker.moveCoordinator({ group: 'creates the topic for offsets', ...LONG_TIMEOUT });
});
afterAll(() => broker.stop());
beforeEach(async () => {
  topic = `t${++count}`;
  await broker.createTopics([{ topic, partitions: 2 }]);
  await broker.produce(
    topic,
    [0, 0].map((partition) => ({ value: 'old', partition })),
  );
});

/** The only member of a new group. It owns both partitions. */
async function member(name: string) {
  const groupId = `${topic}-${name}`;
  const channel = await channelTo(broker);
  const ids = { groupId, memberId: '', generationId: 0 };
  async function join() {
    const { memberId, generationId } = await channel.request(JoinGroup, 3, {
      ...ids,
      sessionTimeoutMs: 600_000,
      rebalanceTimeoutMs: 600_000,
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: encodeSubscription({ topics: [topic] }) }],
    });
    Object.assign(ids, { memberId, generationId });
    const assignment = encodeAssignment({ assignedPartitions: [{ topic, partitions: [0, 1] }] });
    await channel.request(SyncGroup, 2, { ...ids, assignments: [{ memberId, assignment }] });
  }
  await join();
  return {
    groupId,
    join,
    commit: (offset: number) =>
      channel.request(OffsetCommit, 3, {
        ...ids,
        generationIdOrMemberEpoch: ids.generationId,
        topics: [
          {
            name: topic,
            partitions: [
              { partitionIndex: 0, committedOffset: BigInt(offset), committedMetadata: '' },
            ],
          },
        ],
      }),
    /** Sends the request on its own connection, as KafkaJS does. */
    lookUp(which: 'earliest' | 'latest') {
      const timestamp = which === 'latest' ? -1n : -2n;
      const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex, timestamp }));
      return channel.request(ListOffsets, 2, {
        replicaId: -1,
        topics: [{ name: topic, partitions }],
      });
    },
    passes: () => broker.waitForIdle(groupId, ONCE),
    fails: (text: string) => expect(broker.waitForIdle(groupId, ONCE)).rejects.toThrow(text),
  };
}

/** A new connection fetches partition 0 at the offset. Resolves with a function to continue. */
async function fetcher(first: number, indexes = [0, 1]) {
  const channel = await channelTo(broker);
  const fetch = (offset: number) => {
    const partitions = indexes.map((partition) => ({
      partition,
      fetchOffset: BigInt(partition === 0 ? offset : 0),
      partitionMaxBytes: 10_000,
    }));
    return channel.request(Fetch, 4, {
      maxWaitMs: 0,
      minBytes: 1,
      topics: [{ topic, partitions }],
    });
  };
  await fetch(first);
  return fetch;
}

const produceOneMore = () => broker.produce(topic, [{ value: 'new', partition: 0 }]);

describe('a healthy group passes', () => {
  test.each<[string, () => string[] | null]>([
    ['listed all topics', () => null],
    ['looked up its topic and a missing one', () => [topic, `${topic}.dlq`]],
  ])('after an admin client has %s, and the test writes to a new topic', async (_what, names) => {
    const topics = names()?.map((name) => ({ name })) ?? null;
    await (await channelTo(broker)).request(Metadata, 9, { topics, allowAutoTopicCreation: false });
    const healthy = await member('healthy');
    await fetcher(0);
    await healthy.commit(2);
    await broker.produce(`${topic}.dlq`, withValues('a'));
    await healthy.passes();
  });

  test.each([
    [0, 2],
    [2, 0],
  ])('if another one starts with it, and fetches come at %i and %i', async (first, second) => {
    const [healthy, late] = [await member('healthy'), await member('late')];
    await fetcher(first);
    await fetcher(second);
    await healthy.commit(2);
    await healthy.passes();
    await late.fails(`has not committed ${topic}-0 at offset 0`);
  });

  test('if a consumer without a group fetches at the end before its member does', async () => {
    const healthy = await member('healthy');
    await fetcher(2);
    await fetcher(0);
    await healthy.commit(2);
    await healthy.passes();
  });

  test('with its real lag if a consumer without a group begins ahead of it', async () => {
    const { groupId } = await member('healthy');
    await fetcher(0);
    await produceOneMore();
    await fetcher(3);
    expect(await groupOf(broker, groupId)).toMatchObject({ unread: 3, skipped: 0 });
  });

  test('if its member keeps its position across a new connection and a rebalance', async () => {
    const healthy = await member('healthy');
    await fetcher(0);
    const fetch = await fetcher(2);
    await healthy.join();
    await fetch(2);
    await healthy.commit(2);
    await healthy.passes();
  });

  test('if its member does not fetch a partition that is empty', async () => {
    const healthy = await member('healthy');
    await fetcher(0, [0]);
    await healthy.commit(2);
    await healthy.passes();
  });

  test('waitForGroup although the member of another group never fetches', async () => {
    const [healthy, paused] = [await member('healthy'), await member('paused')];
    await fetcher(0);
    await broker.waitForGroup(healthy.groupId, { timeout: 3_600_000 });
    await paused.fails(`has not committed ${topic}-0 at offset 0`);
  });
});

describe('a group that began at the latest offset fails, also after a commit,', () => {
  type Member = Awaited<ReturnType<typeof member>>;

  test.each<[string, () => Promise<Member>]>([
    [
      'if another group has read the records before',
      async () => {
        await member('other');
        await fetcher(0);
        const late = await member('late');
        await fetcher(2);
        return late;
      },
    ],
    [
      'if another group reads them later',
      async () => {
        const late = await member('late');
        await fetcher(2);
        await member('other');
        await fetcher(0);
        return late;
      },
    ],
    [
      'if another group starts with it, and both look up their offsets',
      async () => {
        const [late, other] = [await member('late'), await member('other')];
        await late.lookUp('latest');
        await other.lookUp('earliest');
        await fetcher(0);
        await fetcher(2);
        return late;
      },
    ],
    [
      'if a consumer without a group reads them after that commit',
      async () => {
        const late = await member('late');
        await fetcher(2);
        await late.commit(2);
        await fetcher(0);
        return late;
      },
    ],
  ])('%s', async (_when, start) => {
    const late = await start();
    await produceOneMore();
    await late.commit(3);
    await late.fails(`has skipped ${topic}-0 at offset 0`);
  });
});

test('a member that jumps ahead has skipped records until it goes back', async () => {
  const jumper = await member('jumper');
  const fetch = await fetcher(0);
  await produceOneMore();
  await fetch(3);
  await jumper.commit(3);
  await jumper.fails(`has skipped ${topic}-0 at offset 2`);
  await fetch(2);
  await jumper.passes();
});

test('requests() knows the topics of a fetch session, also after a reset', async () => {
  const channel = await channelTo(broker);
  const partitions = [{ partition: 1, fetchOffset: 0n, partitionMaxBytes: 10_000 }];
  const request = { maxWaitMs: 0, minBytes: 1, sessionEpoch: 0, topics: [{ topic, partitions }] };
  const { sessionId } = await channel.request(Fetch, 11, request);
  await broker.reset({ quietPeriod: 0 });
  await channel.request(Fetch, 11, { ...request, sessionId, sessionEpoch: 1, topics: [] });
  expect(await broker.requests({ api: 'Fetch' })).toMatchObject([{ topics: [topic] }]);
});
