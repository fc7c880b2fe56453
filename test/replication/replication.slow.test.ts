import { metadataRecord } from '../../src/metadata/records/metadata-record';
import { Fetch } from '../../src/protocol/apis/fetch';
import { Produce } from '../../src/protocol/apis/produce';
import { Errors } from '../../src/protocol/errors';
import { readBatchHeader } from '../../src/protocol/records/batch';
import { batchPositions } from '../../src/protocol/records/batches';
import { buildBatch } from '../../src/protocol/records/builder';
import type { Partition } from '../../src/replication/partition/partition';
import { ReplicaCluster } from './replica-cluster';

const ALL = -1;
const LEADER = 1;

const batch = (count = 1, value = 'v'): Buffer =>
  buildBatch(
    Array.from({ length: count }, (_, index) => ({ timestamp: 1000 + index, value: value })),
  );

async function produce(
  cluster: ReplicaCluster,
  node: number,
  topic: string,
  records: Buffer,
  { acks = ALL, ms = 100, index = 0, timeoutMs = 30_000 } = {},
) {
  const client = await cluster.connect(node);
  const response = await cluster.ask(
    client,
    Produce,
    9,
    {
      acks,
      timeoutMs,
      topicData: [{ name: topic, partitionData: [{ index, records }] }],
    },
    ms,
  );
  client.link.destroy();
  return response.responses[0]?.partitionResponses[0];
}

/** All bytes of the log. */
function bytesOf(partition: Partition): Buffer {
  const { log } = partition;
  const read = log?.readBytes(log.startOffset, { maxBytes: 1 << 30 });
  return read?.bytes ?? Buffer.alloc(0);
}

/** Base offset and leader epoch of each batch. */
const batchesOf = (partition: Partition): readonly (readonly [number, number])[] => {
  const bytes = bytesOf(partition);
  return batchPositions(bytes).map((at) => {
    const { baseOffset, leaderEpoch } = readBatchHeader(bytes, at);
    return [baseOffset, leaderEpoch] as const;
  });
};

test("followers copy the leader's bytes, and their fetches complete acks=all writes", async () => {
  const cluster = await ReplicaCluster.start(3);
  cluster.createTopic('t', [{ replicas: [1, 2, 3] }]);
  await cluster.world.advance(50);
  expect(await produce(cluster, 1, 't', batch(3))).toMatchObject({ errorCode: 0, baseOffset: 0 });
  expect(await produce(cluster, 1, 't', batch(2))).toMatchObject({ errorCode: 0, baseOffset: 3 });
  const leader = cluster.node(1).partition('t');
  expect(leader.highWatermark).toBe(5);
  await cluster.world.advance(600);
  for (const id of [2, 3]) {
    const follower = cluster.node(id).partition('t');
    expect(bytesOf(follower).equals(bytesOf(leader))).toBe(true);
    expect(follower).toMatchObject({ endOffset: 5, highWatermark: 5 });
  }
});

test('the first acks=all write to a new partition does not wait for a long poll to end', async () => {
  const cluster = await ReplicaCluster.start(3);
  cluster.createTopic('old', [{ replicas: [1, 2, 3] }]);
  await cluster.world.advance(700);
  cluster.createTopic('new', [{ replicas: [1, 2, 3] }]);
  await cluster.world.advance(5);
  expect(await produce(cluster, 1, 'new', batch(), { ms: 20 })).toMatchObject({ errorCode: 0 });
  cluster.createTopic('newer', [{ replicas: [1, 2, 3] }]);
  await cluster.world.advance(1);
  // The express connection may be busy with the previous partition.
  expect(await produce(cluster, 1, 'newer', batch(), { ms: 60 })).toMatchObject({ errorCode: 0 });
});

test('a new partition is fetched on the express connection until the session contains it', async () => {
  const cluster = await ReplicaCluster.start(2);
  cluster.createTopic('old', [{ replicas: [1, 2] }]);
  await cluster.world.advance(700);
  cluster.createTopic('new', [{ replicas: [1, 2] }]);
  await cluster.world.advance(2000);
  const sessions = cluster.node(1).services.fetchSessions;
  expect(sessions).toMatchObject({ sessionCount: 1, partitionCount: 2 });
  expect(await produce(cluster, 1, 'new', batch(), { ms: 5 })).toMatchObject({ errorCode: 0 });
  expect(await produce(cluster, 1, 'old', batch(), { ms: 5 })).toMatchObject({ errorCode: 0 });
});

test('a follower joins the ISR once it has caught up', async () => {
  const cluster = await ReplicaCluster.start(3);
  await cluster.node(3).kill();
  cluster.createTopic('t', [{ replicas: [1, 2, 3], isr: [1, 2] }]);
  await cluster.world.advance(50);
  expect(await produce(cluster, 1, 't', batch(10))).toMatchObject({ errorCode: 0 });
  cluster.register(3, 99);
  await cluster.node(3).start(99);
  await cluster.world.advance(200);
  expect(cluster.isrOf('t')).toEqual([1, 2, 3]);
  const [proposal] = cluster.isrChanges;
  expect(proposal?.topics[0]?.partitions[0]?.newIsrWithEpochs).toEqual([
    { brokerId: 1, brokerEpoch: 11 },
    { brokerId: 2, brokerEpoch: 12 },
    { brokerId: 3, brokerEpoch: 99 },
  ]);
  expect(cluster.node(3).partition('t').endOffset).toBe(10);
});

test('a fenced follower fetches, and joins the ISR as soon as it is unfenced', async () => {
  const cluster = await ReplicaCluster.start(2);
  cluster.register(2, 12, true);
  cluster.createTopic('t', [{ replicas: [1, 2], isr: [1] }]);
  await cluster.world.advance(50);
  await produce(cluster, 1, 't', batch());
  await cluster.world.advance(100);
  expect(cluster.node(2).partition('t').endOffset).toBe(1);
  expect(cluster.isrChanges).toEqual([]);
  cluster.register(2, 12, false);
  await cluster.world.advance(600);
  expect(cluster.isrOf('t')).toEqual([1, 2]);
});

test('a follower that stops fetching is removed from the ISR, and writes continue', async () => {
  const cluster = await ReplicaCluster.start(3, { replicaLagTimeMaxMs: 2000 });
  cluster.createTopic('t', [{ replicas: [1, 2, 3] }]);
  await cluster.world.advance(50);
  await cluster.node(3).kill();
  const response = await produce(cluster, 1, 't', batch(), { ms: 4500 });
  expect(response).toMatchObject({ errorCode: 0 });
  expect(cluster.isrOf('t')).toEqual([1, 2]);
});

test('writes below min.insync.replicas fail before the append, or after it if the ISR shrinks then', async () => {
  const cluster = await ReplicaCluster.start(3, { replicaLagTimeMaxMs: 2000 });
  cluster.createTopic('t', [{ replicas: [1, 2, 3] }], { 'min.insync.replicas': '3' });
  await cluster.world.advance(50);
  await cluster.node(3).kill();
  const waiting = await produce(cluster, 1, 't', batch(), { ms: 4500, timeoutMs: 4000 });
  // While the ISR is too small, the high watermark does not move, so the write times out.
  expect(waiting).toMatchObject({ errorCode: Errors.REQUEST_TIMED_OUT });
  expect(cluster.isrOf('t')).toEqual([1, 2]);
  expect(await produce(cluster, 1, 't', batch())).toMatchObject({
    errorCode: Errors.NOT_ENOUGH_REPLICAS,
  });
  expect(cluster.node(1).partition('t')).toMatchObject({ endOffset: 1, highWatermark: 0 });
  cluster.register(3, 50);
  await cluster.node(3).start(50);
  await cluster.world.advance(300);
  expect(cluster.node(1).partition('t')).toMatchObject({ endOffset: 1, highWatermark: 1 });
  expect(await produce(cluster, 1, 't', batch())).toMatchObject({ errorCode: 0 });
});

test('after a failover the old leader truncates records that only it had', async () => {
  const cluster = await ReplicaCluster.start(3);
  cluster.createTopic('t', [{ replicas: [1, 2, 3] }]);
  await cluster.world.advance(50);
  await produce(cluster, 1, 't', batch(4));
  // The followers are down while these are written, so only the leader has them.
  await cluster.node(2).kill();
  await cluster.node(3).kill();
  await produce(cluster, 1, 't', batch(3, 'lost'), { acks: LEADER });
  await cluster.node(1).kill();
  for (const id of [2, 3]) {
    cluster.register(id, 50 + id);
    await cluster.node(id).start(50 + id);
  }
  cluster.change('t', { leader: 2, isr: [2, 3] });
  await cluster.world.advance(50);
  expect(await produce(cluster, 2, 't', batch(2))).toMatchObject({ errorCode: 0, baseOffset: 4 });
  cluster.register(1, 60);
  await cluster.node(1).start(60);
  await cluster.world.advance(300);
  expect(cluster.isrOf('t')).toEqual([2, 3, 1]);
  expect(batchesOf(cluster.node(1).partition('t'))).toEqual([
    [0, 0],
    [4, 1],
  ]);
  expect(bytesOf(cluster.node(1).partition('t'))).toEqual(bytesOf(cluster.node(2).partition('t')));
});

test('a follower with newer metadata than its leader retries soon', async () => {
  const cluster = await ReplicaCluster.start(3);
  cluster.createTopic('t', [{ replicas: [1, 2, 3] }]);
  await cluster.world.advance(50);
  const before = cluster.records.length;
  cluster.change('t', { leader: 2 }, 0, [1, 3]);
  await cluster.world.advance(30);
  const late = cluster.records.slice(before);
  cluster.node(2).publish(late, cluster.image.offset);
  expect(await produce(cluster, 2, 't', batch(), { ms: 100 })).toMatchObject({ errorCode: 0 });
});

test('a partition with an error is fetched again while the main request waits', async () => {
  const cluster = await ReplicaCluster.start(3);
  cluster.createTopic('t', [{ replicas: [1, 2, 3] }]);
  await cluster.world.advance(700);
  // The first request to node 2 contains both partitions. Node 2 does not know one of them yet.
  cluster.createTopic('quiet', [{ replicas: [2, 1, 3] }]);
  const before = cluster.records.length;
  cluster.change('t', { leader: 2 }, 0, [1, 3]);
  await cluster.world.advance(10);
  cluster.node(2).publish(cluster.records.slice(before), cluster.image.offset);
  expect(await produce(cluster, 2, 't', batch(), { ms: 100 })).toMatchObject({ errorCode: 0 });
});

test('a follower that fetches before its leader has the metadata stays in the ISR', async () => {
  const cluster = await ReplicaCluster.start(3, { replicaLagTimeMaxMs: 3000 });
  cluster.createTopic('t', [{ replicas: [1, 2, 3] }]);
  await cluster.world.advance(700);
  const before = cluster.records.length;
  // The new record completes the waiting fetches. The next ones contain the new partition.
  cluster.node(1).partition('t').appendAsLeader(batch(), false);
  cluster.addPartition('t', { replicas: [1, 2, 3] }, [2, 3]);
  await cluster.world.advance(20);
  cluster.node(1).publish(cluster.records.slice(before), cluster.image.offset);
  await cluster.world.advance(600);
  const { leaderState: leader } = cluster.node(1).partition('t', 1);
  expect([2, 3].map((id) => leader?.follower(id)?.endOffset)).toEqual([0, 0]);
  await cluster.world.advance(5000);
  expect(cluster.isrChanges).toEqual([]);
});

test("a follower behind the leader's log start offset starts again from there", async () => {
  const cluster = await ReplicaCluster.start(2);
  cluster.createTopic('t', [{ replicas: [1, 2] }]);
  await cluster.world.advance(50);
  await produce(cluster, 1, 't', batch(2));
  await cluster.node(2).kill();
  cluster.register(2, 12, true);
  cluster.change('t', { isr: [1] });
  for (let i = 0; i < 3; i++) await produce(cluster, 1, 't', batch(10));
  expect(cluster.node(1).partition('t').deleteRecords(22n)).toMatchObject({ kind: 'ok' });
  await produce(cluster, 1, 't', batch(1));
  cluster.register(2, 40);
  await cluster.node(2).start(40);
  await cluster.world.advance(400);
  const follower = cluster.node(2).partition('t');
  // Batches are copied whole, and the one with offset 22 starts two records earlier.
  expect(batchesOf(follower)).toEqual([
    [22, 0],
    [32, 0],
  ]);
  expect(follower).toMatchObject({ startOffset: 22, endOffset: 33, highWatermark: 33 });
  expect(cluster.isrOf('t')).toEqual([1, 2]);
});

test("followers adopt the log start offset, which raises the leader's low watermark", async () => {
  const cluster = await ReplicaCluster.start(2);
  cluster.createTopic('t', [{ replicas: [1, 2] }]);
  await cluster.world.advance(50);
  await produce(cluster, 1, 't', batch(10));
  cluster.node(1).partition('t').deleteRecords(4n);
  expect(cluster.node(1).partition('t').lowWatermark).toBe(0);
  await cluster.world.advance(1100);
  expect(cluster.node(2).partition('t').startOffset).toBe(4);
  expect(cluster.node(1).partition('t').lowWatermark).toBe(4);
});

test('with flush.messages=1 a follower confirms only flushed records', async () => {
  const cluster = await ReplicaCluster.start(2);
  cluster.createTopic('t', [{ replicas: [1, 2] }], { 'flush.messages': '1' });
  await cluster.world.advance(50);
  for (let i = 0; i < 5; i++) {
    expect(await produce(cluster, 1, 't', batch())).toMatchObject({ errorCode: 0 });
  }
  const { log } = cluster.node(2).partition('t');
  expect(log?.flushedEndOffset).toBe(5);
});

test('a removed replica is deleted, and an added one catches up and joins the ISR', async () => {
  const cluster = await ReplicaCluster.start(3);
  cluster.createTopic('t', [{ replicas: [1, 2] }]);
  await cluster.world.advance(50);
  await produce(cluster, 1, 't', batch(7));
  cluster.change('t', { replicas: [1, 2, 3] });
  await cluster.world.advance(200);
  expect(cluster.isrOf('t')).toEqual([1, 2, 3]);
  cluster.change('t', { replicas: [1, 3], isr: [1, 3] });
  await cluster.world.advance(50);
  expect(cluster.node(2).replicas.get('t', 0)).toBeUndefined();
  expect(cluster.node(3).partition('t').endOffset).toBe(7);
  expect(await produce(cluster, 1, 't', batch())).toMatchObject({ errorCode: 0 });
});

test('many partitions are copied from several leaders with several fetchers', async () => {
  const cluster = await ReplicaCluster.start(3, { fetchersPerLeader: 3 });
  const plans = Array.from({ length: 12 }, (_, index) => {
    const first = (index % 3) + 1;
    return { replicas: [first, (first % 3) + 1, ((first + 1) % 3) + 1] };
  });
  cluster.createTopic('t', plans);
  await cluster.world.advance(100);
  for (const [index, { replicas }] of plans.entries()) {
    const written = produce(cluster, replicas[0] ?? 1, 't', batch(index + 1), { index, ms: 60 });
    expect(await written).toMatchObject({ errorCode: 0 });
  }
  await cluster.world.advance(600);
  for (const [index] of plans.entries()) {
    for (const node of cluster.nodes) {
      expect(node.partition('t', index)).toMatchObject({
        endOffset: index + 1,
        highWatermark: index + 1,
      });
    }
  }
});

test('a large backlog is copied in limited steps', async () => {
  const cluster = await ReplicaCluster.start(2);
  await cluster.node(2).kill();
  cluster.createTopic('t', [{ replicas: [1, 2], isr: [1] }]);
  await cluster.world.advance(50);
  const value = 'x'.repeat(500_000);
  for (let i = 0; i < 40; i++) {
    const written = await produce(cluster, 1, 't', batch(1, value), { ms: 5 });
    expect(written).toMatchObject({ errorCode: 0 });
  }
  cluster.register(2, 40);
  await cluster.node(2).start(40);
  await cluster.world.advance(1000);
  expect(cluster.node(2).partition('t').endOffset).toBe(40);
  expect(cluster.isrOf('t')).toEqual([1, 2]);
});

test('an ISR change that the controller rejects is withdrawn and sent again', async () => {
  const cluster = await ReplicaCluster.start(2);
  cluster.rejectIsrChange = () => Errors.INELIGIBLE_REPLICA;
  cluster.createTopic('t', [{ replicas: [1, 2], isr: [1] }]);
  await cluster.world.advance(100);
  expect(cluster.isrChanges.length).toBeGreaterThan(0);
  expect(cluster.node(1).partition('t').leaderState?.maximalIsr.has(2)).toBe(false);
  cluster.rejectIsrChange = undefined;
  await cluster.world.advance(600);
  expect(cluster.isrOf('t')).toEqual([1, 2]);
});

test('a follower reconnects to a leader that was unreachable', async () => {
  const cluster = await ReplicaCluster.start(2);
  cluster.createTopic('t', [{ replicas: [1, 2] }]);
  await cluster.world.advance(50);
  await cluster.node(1).kill();
  await cluster.world.advance(3000);
  cluster.register(1, 70);
  await cluster.node(1).start(70);
  cluster.change('t', { leader: 1 });
  await cluster.world.advance(100);
  expect(await produce(cluster, 1, 't', batch())).toMatchObject({ errorCode: 0 });
  const events = () => cluster.node(2).machine.lines.map(({ event }) => event);
  expect(events().filter((event) => event === 'leader cannot be reached')).toHaveLength(1);
  await cluster.world.advance(60_000);
  expect(events()).toContain('resolved: leader cannot be reached');
});

test('consumers can read from a follower up to its own high watermark', async () => {
  const cluster = await ReplicaCluster.start(2, { sendsHighWatermark: true });
  cluster.createTopic('t', [{ replicas: [1, 2] }]);
  await cluster.world.advance(50);
  await produce(cluster, 1, 't', batch(3));
  await cluster.world.advance(50);
  const client = await cluster.connect(2);
  const topicId = cluster.image.topicByName('t')?.id ?? '';
  const fetch = (fetchOffset: bigint) =>
    cluster.ask(client, Fetch, 13, {
      maxWaitMs: 0,
      minBytes: 1,
      topics: [{ topicId, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1000 }] }],
      forgottenTopicsData: [],
    });
  const response = (await fetch(0n)).responses[0]?.partitions[0];
  expect(response).toMatchObject({ errorCode: 0, highWatermark: 3 });
  expect(response?.records?.length).toBeGreaterThan(0);
  const beyond = (await fetch(9n)).responses[0]?.partitions[0];
  expect(beyond).toMatchObject({ errorCode: Errors.OFFSET_OUT_OF_RANGE });
});

test('records that are corrupt on the leader are not copied, and this is logged', async () => {
  const cluster = await ReplicaCluster.start(2);
  await cluster.node(2).kill();
  cluster.createTopic('t', [{ replicas: [1, 2], isr: [1] }]);
  await cluster.world.advance(50);
  await produce(cluster, 1, 't', batch(3), { acks: LEADER });
  const file = cluster.node(1).disk.open('/data/t-0/00000000000000000000.log', 'write');
  file.write([Buffer.from([0xff])], file.length() - 2);
  cluster.register(2, 40);
  await cluster.node(2).start(40);
  await cluster.world.advance(3000);
  expect(cluster.node(2).partition('t').endOffset).toBe(0);
  const lines = cluster.node(2).machine.lines.filter(({ level }) => level === 'warn');
  expect(lines).toMatchObject([
    {
      event: 'fetching from the leader failed',
      fields: { error: 'the batch at offset 0 has a wrong checksum' },
    },
  ]);
});

test('replication works without fetch sessions', async () => {
  const cluster = await ReplicaCluster.start(2, { maxFetchSessions: 0 });
  cluster.createTopic('t', [{ replicas: [1, 2] }, { replicas: [1, 2] }]);
  await cluster.world.advance(50);
  for (const index of [0, 1, 0, 1]) {
    expect(await produce(cluster, 1, 't', batch(2), { index })).toMatchObject({ errorCode: 0 });
  }
  expect(cluster.node(1).services.fetchSessions.sessionCount).toBe(0);
});

test('a higher num.replica.fetchers spreads partitions over more connections', async () => {
  const cluster = await ReplicaCluster.start(2);
  cluster.createTopic(
    't',
    Array.from({ length: 9 }, () => ({ replicas: [1, 2] })),
  );
  await cluster.world.advance(700);
  const sessions = cluster.node(1).services.fetchSessions;
  expect(sessions).toMatchObject({ sessionCount: 1, partitionCount: 9 });
  cluster.settings.fetchersPerLeader = 3;
  cluster.publish([
    metadataRecord('ConfigRecord', 0, {
      resourceType: 4,
      resourceName: '',
      name: 'num.replica.fetchers',
      value: '3',
    }),
  ]);
  await cluster.world.advance(1200);
  expect(sessions.sessionCount).toBe(3);
  for (let index = 0; index < 9; index++) {
    expect(await produce(cluster, 1, 't', batch(), { index })).toMatchObject({ errorCode: 0 });
  }
});

describe('consumers with client.rack', () => {
  const fetchAt = async (cluster: ReplicaCluster, node: number, rackId: string, offset = 0n) => {
    const client = await cluster.connect(node);
    const topicId = cluster.image.topicByName('t')?.id ?? '';
    const partition = { partition: 0, fetchOffset: offset, partitionMaxBytes: 1000 };
    const response = await cluster.ask(client, Fetch, 13, {
      maxWaitMs: 400,
      minBytes: 1,
      topics: [{ topicId, partitions: [partition] }],
      forgottenTopicsData: [],
      rackId,
    });
    client.link.destroy();
    return response.responses[0]?.partitions[0];
  };

  const started = async () => {
    const cluster = await ReplicaCluster.start(3, {
      sendsHighWatermark: true,
      properties: {
        'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector',
      },
    });
    cluster.createTopic('t', [{ replicas: [1, 2, 3] }]);
    await cluster.world.advance(50);
    await produce(cluster, 1, 't', batch(3));
    await cluster.world.advance(50);
    return cluster;
  };

  test('are redirected to the replica in their rack, and read all committed records there', async () => {
    const cluster = await started();
    const sent = await fetchAt(cluster, 1, 'rack-2');
    expect(sent).toMatchObject({ errorCode: 0, preferredReadReplica: 2, highWatermark: 3 });
    expect(sent?.records?.length).toBe(0);
    const read = await fetchAt(cluster, 2, 'rack-2');
    expect(read).toMatchObject({ errorCode: 0, preferredReadReplica: -1, highWatermark: 3 });
    expect(read?.records?.length).toBeGreaterThan(0);
  });

  test('read from the leader if it is in their rack or no in-sync follower is', async () => {
    const cluster = await started();
    for (const rack of ['rack-1', 'rack-9', '']) {
      const read = await fetchAt(cluster, 1, rack);
      expect(read).toMatchObject({ errorCode: 0, preferredReadReplica: -1 });
      expect(read?.records?.length).toBeGreaterThan(0);
    }
    await cluster.node(2).kill();
    cluster.change('t', { isr: [1, 3] });
    await cluster.world.advance(10);
    expect(await fetchAt(cluster, 1, 'rack-2')).toMatchObject({ preferredReadReplica: -1 });
  });
});

test('the quota slows down throttled replicas that are not in sync, and no others', async () => {
  const cluster = await ReplicaCluster.start(2, { quotaBytesPerSecond: 100_000 });
  await cluster.node(2).kill();
  const throttled = {
    'leader.replication.throttled.replicas': '*',
    'follower.replication.throttled.replicas': '*',
  };
  cluster.createTopic('slow', [{ replicas: [1, 2], isr: [1] }], throttled);
  cluster.createTopic('fast', [{ replicas: [1, 2], isr: [1] }]);
  cluster.register(2, 12, true);
  await cluster.world.advance(50);
  const value = 'x'.repeat(50_000);
  for (let i = 0; i < 60; i++) {
    await produce(cluster, 1, 'slow', batch(1, value), { ms: 5 });
    await produce(cluster, 1, 'fast', batch(1, value), { ms: 5 });
  }
  cluster.register(2, 40);
  await cluster.node(2).start(40);
  await cluster.world.advance(2000);
  expect(cluster.node(2).partition('fast').endOffset).toBe(60);
  // The first response contains a megabyte. After that the quota is exceeded for a while.
  expect(cluster.node(2).partition('slow').endOffset).toBeLessThan(25);
  await cluster.world.advance(14_000);
  expect(cluster.node(2).partition('slow').endOffset).toBeLessThan(60);
  await cluster.world.advance(20_000);
  expect(cluster.node(2).partition('slow').endOffset).toBe(60);
  expect([...cluster.isrOf('slow')].sort()).toEqual([1, 2]);
  // An in-sync replica is never throttled, because every acks=all write would wait for it.
  for (let i = 0; i < 40; i++) {
    expect(await produce(cluster, 1, 'slow', batch(1, value), { ms: 5 })).toMatchObject({
      errorCode: 0,
    });
  }
});
