import { OperatorError } from '../../src/base/operator-error';
import { ChannelError } from '../../src/client/channel';
import { voterSet } from '../../src/raft/core/voter-set';
import { BatchTooLargeError, NotLeaderError } from '../../src/raft/listener';
import { MAX_BATCH_BYTES } from '../../src/raft/log/batches';
import { decodeQuorumState } from '../../src/raft/log/quorum-state-file';
import {
  acknowledge,
  append,
  type ClientNode,
  releaseSyncs,
  respond,
  respondWithBatches,
  startFollower,
  startLeader,
  startNode,
  watch,
  winNextElection,
} from './client-node';
import { endAt, keyOf, leaderOf, requests, responses, voterOf } from './core/messages';
import { batchOf, createDisk, LOG, writeSnapshot } from './log/files';

test('the only voter leads at once, and its records are committed when they are durable', async () => {
  const { world, listener, client } = await startNode();
  expect(listener.events).toEqual([
    'leader of epoch 1: nobody',
    '0-0 of epoch 1: (control)',
    'high watermark 1',
    'caught up',
    'leader of epoch 1: self',
  ]);
  expect(client.append(1, ['a', 'b'])).toEqual({ baseOffset: 1, lastOffset: 2 });
  expect(client.append(1, ['c'])).toEqual({ baseOffset: 3, lastOffset: 3 });
  expect(client.highWatermark).toBe(1);
  await world.advance(100);
  expect(client.highWatermark).toBe(4);
  expect(listener.events.slice(5)).toEqual([
    '1-2 of epoch 1: a b',
    '3-3 of epoch 1: c',
    'high watermark 4',
  ]);
});

test('an append can consist of several batches, and appends nothing if one is too large', async () => {
  const { world, listener, client } = await startNode();
  expect(client.append(1, ['a', 'b', 'c', 'd', 'e'], 2)).toEqual({ baseOffset: 1, lastOffset: 5 });
  const tooLarge = 'x'.repeat(MAX_BATCH_BYTES);
  expect(() => client.append(1, ['f', 'g', tooLarge], 2)).toThrow(BatchTooLargeError);
  expect(client.append(1, ['h'])).toEqual({ baseOffset: 6, lastOffset: 6 });
  await world.advance(100);
  expect(listener.events.slice(5)).toEqual([
    '1-2 of epoch 1: a b',
    '3-4 of epoch 1: c d',
    '5-5 of epoch 1: e',
    '6-6 of epoch 1: h',
    'high watermark 7',
  ]);
});

test('an idle node that is the only voter writes nothing and sets no timer', async () => {
  const { world, timers, client } = await startNode();
  const before = client.endOffset;
  await world.advance(3_600_000);
  expect(client.endOffset).toBe(before);
  expect(timers.size).toBe(0);
});

test('a node cannot append in an epoch that it does not lead', async () => {
  const { client } = await startNode();
  expect(() => client.append(0, ['a'])).toThrow(NotLeaderError);
  expect(() => client.append(2, ['a'])).toThrow(NotLeaderError);
  client.resign(1);
  expect(() => client.append(1, ['a'])).toThrow(NotLeaderError);
});

test('the only voter leads again in a later epoch after it has resigned', async () => {
  const { world, listener, client } = await startNode();
  client.resign(1);
  await world.advance(5000);
  expect(listener.events.slice(5)).toEqual([
    'leader of epoch 1: nobody',
    'leader of epoch 3: nobody',
    '1-1 of epoch 3: (control)',
    'high watermark 2',
    'leader of epoch 3: self',
  ]);
});

test('after a restart, all records are still there and the node leads a new epoch', async () => {
  const disk = createDisk();
  const first = await startNode({ disk });
  first.client.append(1, ['a', 'b']);
  await first.world.advance(100);
  await first.world.outcome(first.client.close());
  const second = await startNode({ disk });
  expect(second.listener.events).toEqual([
    'leader of epoch 2: nobody',
    '0-0 of epoch 1: (control)',
    '1-2 of epoch 1: a b',
    '3-3 of epoch 2: (control)',
    'high watermark 4',
    'caught up',
    'leader of epoch 2: self',
  ]);
  expect(decodeQuorumState(disk.readFile(`${LOG}/quorum-state`))).toMatchObject({
    epoch: 2,
    leaderId: 1,
    kraftVersion: 0,
  });
});

test.each([
  '',
  '{"leaderId":1,"lead',
  '\0\0\0\0',
  '[]',
  '{"data_version":7}',
  '{"data_version":1,"leaderId":1,"votedId":-1,"leaderEpoch":"one"}',
])(
  'a corrupt quorum-state file (%j) makes startup fail with an error that names the file',
  async (bytes) => {
    const disk = createDisk();
    const first = await startNode({ disk });
    await first.world.outcome(first.client.close());
    await disk.replace(`${LOG}/quorum-state`, Buffer.from(bytes));
    const failed = await startNode({ disk }).catch((error: unknown) => error);
    expect(failed).toBeInstanceOf(OperatorError);
    expect(String(failed)).toContain(`${LOG}/quorum-state is corrupt`);
  },
);

test('the first leader of a dynamic quorum copies the voters from the bootstrap snapshot to the log', async () => {
  const disk = createDisk();
  const voters = voterSet([voterOf(1)]);
  writeSnapshot(disk, endAt(0, 0), { kraftVersion: 1, voters, records: [['metadata.version 33']] });
  const first = await startNode({ disk, voterIds: [] });
  expect(first.client.bootstrapRecords()).toEqual(['metadata.version 33']);
  expect(first.listener.events).toEqual([
    'leader of epoch 1: nobody',
    '0-2 of epoch 1: (control)',
    'high watermark 3',
    'caught up',
    'leader of epoch 1: self',
  ]);
  expect(first.client.kraftVersion).toBe(1);
  await first.world.outcome(first.client.close());
  const second = await startNode({ disk, voterIds: [] });
  expect(second.listener.events.at(-4)).toBe('3-3 of epoch 2: (control)');
});

test('a node whose log directory fails leaves the quorum', async () => {
  const { world, dir, listener, client } = await startNode();
  const waiting = client.request({
    kind: 'fetch',
    clusterId: null,
    replica: { id: 7, directoryId: undefined },
    epoch: 1,
    fetchOffset: 1,
    lastFetchedEpoch: 1,
    highWatermark: Number.POSITIVE_INFINITY,
    maxWaitMs: 500,
    maxBytes: 1000,
  });
  const failure = dir.fail('writing', new Error('the disk is full'));
  await world.advance(10);
  expect(await waiting).toEqual({ kind: 'failed', error: 'KAFKA_STORAGE_ERROR' });
  expect(listener.events.slice(5)).toEqual([
    'leader of epoch 1: nobody',
    'failed: writing failed: the disk is full',
  ]);
  expect(() => client.append(1, ['a'])).toThrow(failure);
});

const lastRequestOf = ({ transport }: ClientNode) => transport.sent.at(-1)?.request;

describe('a follower', () => {
  test('neither responds nor sends anything before its vote is durable', async () => {
    const node = await startFollower();
    node.disk.isSyncHeld = true;
    const request = requests.vote({ epoch: 5, candidate: keyOf(3) });
    const votes = [watch(node.client.request(request)), watch(node.client.request(request))];
    await node.world.settle();
    expect(votes.map(({ result }) => result)).toEqual([undefined, undefined]);
    expect(node.transport.sent).toHaveLength(1);
    await releaseSyncs(node);
    expect(votes.map(({ result }) => result?.value)).toMatchObject([
      { isGranted: true },
      { isGranted: true },
    ]);
    expect(node.client.election).toEqual({ state: 'unattached', epoch: 5, votedId: 3 });
    expect(decodeQuorumState(node.disk.readFile(`${LOG}/quorum-state`)).voted?.id).toBe(3);
  });

  test.each([
    ['CLUSTER_AUTHORIZATION_FAILED', [expect.stringContaining('super.users')]],
    ['INCONSISTENT_CLUSTER_ID', [expect.not.stringContaining('super.users')]],
    ['BROKER_NOT_AVAILABLE', []],
  ] as const)('warns of %s only if the operator has to act', async (error, events) => {
    const node = await startFollower();
    await respond(node, responses.failed({ error }));
    const warnings = node.lines.filter(({ level }) => level === 'warn');
    expect(warnings.map(({ event }) => event)).toEqual(events);
  });

  test('acknowledges records only when they are durable', async () => {
    const node = await startFollower();
    node.disk.isSyncHeld = true;
    await respondWithBatches(node, [batchOf(0, 4, 'a', 'b')], 0);
    expect(lastRequestOf(node)).toMatchObject({ fetchOffset: 0 });
    await releaseSyncs(node);
    expect(lastRequestOf(node)).toMatchObject({ fetchOffset: 2 });
  });

  test('delivers only committed batches, and reports once that it has caught up', async () => {
    const node = await startFollower();
    await respondWithBatches(node, [batchOf(0, 3, 'a')], 2);
    await respondWithBatches(node, [batchOf(1, 4, 'b'), batchOf(2, 4, 'c', 'd')], 2);
    await respondWithBatches(node, [], 3);
    await respondWithBatches(node, [], 4);
    expect(node.listener.events).toEqual([
      'leader of epoch 4: 2',
      '0-0 of epoch 3: a',
      'high watermark 1',
      '1-1 of epoch 4: b',
      'high watermark 2',
      'caught up',
      '2-3 of epoch 4: c d',
      'high watermark 4',
    ]);
    expect(node.client.counters).toMatchObject({ fetchedRecords: 4, appendedRecords: 0 });
    expect(node.client).toMatchObject({
      isVoter: true,
      isAboutToLead: false,
      leaderDestination: { id: 2 },
      leaderSilenceMs: 0,
    });
  });

  test('reports that it caught up without records, and each epoch and leader', async () => {
    const node = await startFollower();
    await respondWithBatches(node, [], 0);
    for (const leader of [leaderOf(2, 5), leaderOf(undefined, 6), leaderOf(3, 6)]) {
      await respond(node, responses.fetch({ leader }));
    }
    expect(node.listener.events.slice(1)).toEqual([
      'caught up',
      'leader of epoch 5: 2',
      'leader of epoch 6: nobody',
      'leader of epoch 6: 3',
    ]);
  });

  test('delivers a long log in slices, and has caught up only after the last', async () => {
    const node = await startFollower();
    await respondWithBatches(node, [batchOf(0, 4, 'x'.repeat(1_100_000)), batchOf(1, 4, 'b')], -1);
    await respondWithBatches(node, [], 2);
    expect(node.listener.events.slice(2)).toEqual([
      'high watermark 1',
      '1-1 of epoch 4: b',
      'high watermark 2',
      'caught up',
    ]);
  });

  test.each([
    [true, 0],
    [false, 1],
  ])(
    'with reportsAppliedOffset %s first reports the high watermark %d',
    async (reportsAppliedOffset, highWatermark) => {
      const node = await startFollower({ reportsAppliedOffset });
      await respondWithBatches(node, [batchOf(0, 4, 'a')], 1);
      expect(lastRequestOf(node)).toMatchObject({ highWatermark, maxWaitMs: 500 });
      node.client.applied(1);
      await respondWithBatches(node, [], 1);
      expect(lastRequestOf(node)).toMatchObject({ highWatermark: 1 });
    },
  );

  test.each([
    ['ECONNREFUSED', 'prospective'],
    ['EHOSTUNREACH', 'follower'],
  ])('whose fetch fails with %s is soon %s', async (code, state) => {
    const node = await startFollower();
    await respond(
      node,
      new ChannelError(
        'unreachable',
        code,
        Object.assign(new Error(code), { code, syscall: 'connect' }),
      ),
    );
    await node.world.advance(150);
    expect(node.client).toMatchObject({ election: { state }, failure: undefined });
    expect(node.timers.size).toBe(1);
  });

  test.each([
    [[], [2, 3]],
    [
      [
        { host: 'host-1', port: 9093 },
        { host: 'host-1', port: 1 },
        { host: 'other', port: 9093 },
      ],
      [2, -3, -4],
    ],
  ])(
    'with the bootstrap servers %j asks the nodes %j, and never itself',
    async (bootstrapServers, ids) => {
      const endpoints = [...voterOf(1).endpoints, { name: 'OTHER', host: 'host-1', port: 2 }];
      const node = await startFollower({ bootstrapServers, endpoints });
      for (const _ of ids) await respond(node, responses.failed());
      expect(new Set(node.transport.sent.map(({ to }) => to.id))).toEqual(new Set(ids));
    },
  );
});

describe('a leader', () => {
  test('may append only after it has delivered the records of earlier epochs', async () => {
    const node = await startFollower();
    const { client } = node;
    await respondWithBatches(node, [batchOf(0, 4, 'a')], 1);
    await winNextElection(node);
    expect(client.election).toEqual({ state: 'leader', epoch: 5, leaderId: 1, votedId: 1 });
    expect(client).toMatchObject({ isAboutToLead: true, previousLeader: { nodeId: 2 } });
    expect(() => client.append(5, ['b'])).toThrow(NotLeaderError);
    await node.world.outcome(
      client.request(requests.fetch({ epoch: 5, fetchOffset: 2, lastFetchedEpoch: 5 })),
    );
    expect(client).toMatchObject({
      isAboutToLead: false,
      leader: { leaderId: 1, epoch: 5, isSelf: true },
    });
  });

  test('does not commit a record with a flush that began before it', async () => {
    const node = await startNode();
    node.disk.isSyncHeld = true;
    await append(node, 'a');
    await append(node, 'b');
    node.disk.releaseSyncs();
    await node.world.settle();
    expect(node.listener.strings).toEqual(['a']);
    await releaseSyncs(node);
    expect(node.listener.strings).toEqual(['a', 'b']);
  });

  test('delivers control batches between its own ones in order', async () => {
    const node = await startNode();
    node.client.append(1, ['a']);
    expect(node.client.upgradeKraftVersion(1, false)).toBe('NONE');
    await append(node, 'b');
    await append(node, 'c');
    expect(node.listener.events.slice(5).filter((event) => event.includes('of epoch'))).toEqual([
      '1-1 of epoch 1: a',
      '2-3 of epoch 1: (control)',
      '4-4 of epoch 1: b',
      '5-5 of epoch 1: c',
    ]);
    expect(node.client.voters).toEqual(voterSet([voterOf(1)]));
  });

  test('neither delivers nor counts its records that the next leader replaces', async () => {
    const node = await startLeader();
    await acknowledge(node, 1);
    await node.world.advance(5);
    await append(node, 'a', 'b');
    await append(node, 'lost');
    await node.world.advance(10);
    await acknowledge(node, 3);
    await node.world.outcome(node.client.request(requests.beginEpoch({ epoch: 5 })));
    await respond(
      node,
      responses.fetch({ leader: leaderOf(2, 5), outcome: { kind: 'diverging', at: endAt(3, 4) } }),
    );
    await respondWithBatches(node, [batchOf(3, 5, 'kept')], 4);
    expect(node.listener.strings).toEqual(['a', 'b', 'kept']);
    await winNextElection(node);
    expect(node.client.counters).toMatchObject({
      appendedRecords: 5,
      commits: 2,
      commitMs: expect.closeTo(10),
    });
  });

  test.each([
    [1, 1],
    [1000, 2],
  ])('serves a fetch for %d bytes with %d uncommitted batches', async (maxBytes, count) => {
    const node = await startLeader();
    await acknowledge(node, 1);
    node.client.append(4, ['a', 'b'], 1);
    const response = await node.client.request(requests.fetch({ fetchOffset: 1, maxBytes }));
    expect(response).toHaveProperty('bytes.length', count * batchOf(1, 4, 'a').length);
  });

  test.each([
    [[], Infinity],
    [[100], Infinity],
    [[900, 100], 900],
    [[1401, 900, 100], 900],
    [[1401, 1400, 900, 100], 1400],
  ])('of five voters with fetches %j ms ago was silent for %d ms', async (agesMs, silenceMs) => {
    const node = await startLeader({ voterIds: [1, 2, 3, 4, 5] });
    for (const [index, ageMs] of agesMs.entries()) {
      await acknowledge(node, 1, index + 2);
      await node.world.advance(ageMs - (agesMs[index + 1] ?? 0));
    }
    expect(node.client.leaderSilenceMs).toBe(silenceMs);
  });

  test('that is the only voter is never silent, and logs only its final state', async () => {
    const { client, lines } = await startNode();
    expect(client.leaderSilenceMs).toBe(0);
    const states = lines.filter(({ level, fields }) => level === 'info' && 'state' in fields);
    expect(states).toMatchObject([{ fields: { state: 'leader' } }]);
  });
});
