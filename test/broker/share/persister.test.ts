/** What a broker sends to share coordinators and to other leaders, and what it does on failure. */
import { SHARE_STATE_TOPIC } from '../../../src/base/ids';
import { partitionFor } from '../../../src/broker/coordination/key-partitions';
import {
  CreateTopics,
  DeleteShareGroupState,
  InitializeShareGroupState,
  ListOffsets,
  ReadShareGroupStateSummary,
  WriteShareGroupState,
} from '../../../src/protocol/apis';
import { EncodingError, Errors } from '../../../src/protocol/errors';
import { coordinatorKey } from '../../../src/share/persister';
import { batch, rejectWith, ShareBroker, unreachable } from '../../server/support/share-broker';

const STORED = { isStored: true };
const BATCH = { firstOffset: 17, lastOffset: 18, deliveryState: 2, deliveryCount: 3 };
const SUMMARY = { stateEpoch: 4, leaderEpoch: 6, startOffset: 15, deliveryCompleteCount: 2 };
const CHANGE = { ...SUMMARY, stateBatches: [BATCH] };
const STATE = { stateEpoch: 4, startOffset: 15, stateBatches: [BATCH] };

const many = <Item>(count: number, item: Item): Item[] => new Array(count).fill(item);

/** The coordinator has initialized the key with the state epoch of `CHANGE`. */
async function start(...args: Parameters<typeof ShareBroker.start>) {
  const node = await ShareBroker.start(...args);
  const { key, world, share } = node;
  node.callCoordinator('initialize', { stateEpoch: 4, startOffset: 10 });
  return { node, key, world, share, persister: share.persister };
}

describe('requests to a coordinator on another broker', () => {
  test('each call sends all its fields, in order, and returns those of the response', async () => {
    const { node, key, world, persister } = await start();
    const results = Promise.all([
      persister.initialize(key, 4, 12),
      persister.write(key, CHANGE),
      persister.read(key, 6),
      persister.readSummary(key),
      persister.delete(key),
    ]);
    expect(persister.isIdle).toBe(false);
    expect(await world.outcome(results)).toEqual([STORED, STORED, STATE, SUMMARY, STORED]);
    const sent = (api: string, fields: object) => ({
      to: 2,
      clientId: 'broker-1-share-state',
      api,
      request: {
        groupId: 'g',
        topics: [{ topicId: key.topicId, partitions: [{ partition: 1, ...fields }] }],
      },
    });
    expect(node.takeRequests()).toEqual([
      sent('InitializeShareGroupState', { stateEpoch: 4, startOffset: 12 }),
      sent('WriteShareGroupState', CHANGE),
      sent('ReadShareGroupState', { leaderEpoch: 6 }),
      sent('ReadShareGroupStateSummary', { leaderEpoch: 0 }),
      sent('DeleteShareGroupState', {}),
    ]);
    expect(persister.isIdle).toBe(true);
  });

  test('each call goes to the leader of the partition for its key', async () => {
    const topics = [{ name: SHARE_STATE_TOPIC, partitions: 2, replicas: [2, 3], leader: 2 }];
    const { node, key, world, persister } = await start({}, topics);
    await node.elect(SHARE_STATE_TOPIC, 1, 3);
    const keys = [key, { ...key, partition: 0 }];
    await world.outcome(Promise.all(keys.map((one) => persister.readSummary(one))));
    const leaders = keys.map((one) => 2 + partitionFor(coordinatorKey(one), 2));
    expect(new Set(leaders).size).toBe(2);
    expect(node.takeRequests().map(({ to }) => to)).toEqual(leaders);
  });

  test('calls of one group and API share a request, and each gets its own result', async () => {
    const topics = [{ name: SHARE_STATE_TOPIC, replicas: [2], leader: 2 }, { name: 'u' }];
    const { node, key, world, persister } = await start({}, topics);
    const keys = [
      key,
      { ...key, topicId: node.broker.idOf('u'), partition: 0 },
      { ...key, partition: 0 },
      { ...key, groupId: 'other' },
    ];
    keys.forEach((one, at) => {
      node.callCoordinator('initialize', { stateEpoch: 5, startOffset: 20 + at }, one);
    });
    const reads = keys.map((one) => persister.read(one, 6));
    const deletion = persister.delete({ ...key, groupId: 'other', partition: 0 });
    expect(await world.outcome(Promise.all([...reads, deletion]))).toEqual([
      ...keys.map((_, at) => ({ stateEpoch: 5, startOffset: 20 + at, stateBatches: [] })),
      STORED,
    ]);
    expect(node.takeRequests()).toMatchObject([
      { request: { groupId: 'g', topics: [{ partitions: [{}, {}] }, { partitions: [{}] }] } },
      { request: { groupId: 'other' }, api: 'ReadShareGroupState' },
      { request: { groupId: 'other' }, api: 'DeleteShareGroupState' },
    ]);
  });

  test('calls that arrive during a request go into the next ones, 500 in each', async () => {
    const { node, key, world, persister } = await start();
    const release = node.hold(DeleteShareGroupState);
    const first = persister.delete(key);
    await world.advance(1);
    const others = many(501, key).map((one, at) => persister.delete({ ...one, partition: 2 + at }));
    await world.advance(1);
    expect(node.takeRequests()).toHaveLength(1);
    await release();
    await world.outcome(Promise.all([first, ...others]));
    expect(node.takeRequests()).toMatchObject(
      [500, 1].map((length) => ({ request: { topics: [{ partitions: many(length, {}) }] } })),
    );
  });

  test('a result that is missing or cannot be requested is an error, not a success', async () => {
    const { node, key, world, persister } = await start();
    node.intercept(
      WriteShareGroupState,
      () => ({ results: [] }),
      () => Promise.reject(new EncodingError('too long')),
    );
    const writes = [persister.write(key, CHANGE), persister.write(key, CHANGE)];
    expect(await world.outcome(Promise.all(writes))).toMatchObject([
      { errorCode: Errors.UNKNOWN_SERVER_ERROR },
      { errorCode: Errors.INVALID_REQUEST, errorMessage: 'too long' },
    ]);
    expect(node.failures).toEqual([]);
  });

  test('a bug in a request stops the node', async () => {
    const { node, key, world, persister } = await start();
    const bug = new TypeError('bug');
    node.intercept(WriteShareGroupState, () => Promise.reject(bug));
    void persister.write(key, CHANGE);
    await world.advance(1);
    expect(node.failures).toEqual([bug]);
  });
});

describe('retries', () => {
  test('a call is repeated unchanged, and the next one for its key waits for it', async () => {
    const { node, key, world, persister } = await start();
    const temporary = [
      Errors.NOT_COORDINATOR,
      Errors.COORDINATOR_NOT_AVAILABLE,
      Errors.COORDINATOR_LOAD_IN_PROGRESS,
      Errors.UNKNOWN_TOPIC_OR_PARTITION,
    ];
    node.intercept(WriteShareGroupState, unreachable, ...temporary.map(rejectWith));
    const results = Promise.all([persister.write(key, CHANGE), persister.read(key, 6)]);
    expect(await world.outcome(results)).toEqual([STORED, STATE]);
    const sent = node.takeRequests();
    expect(sent).toEqual([
      ...many(6, sent[0]),
      expect.objectContaining({ api: 'ReadShareGroupState' }),
    ]);
    expect(node.warnings).toEqual([]);
  });

  test('a rejection is final, and a missing permission is logged', async () => {
    const { node, key, world, persister } = await start();
    for (const errorCode of [
      Errors.FENCED_LEADER_EPOCH,
      Errors.FENCED_STATE_EPOCH,
      Errors.INVALID_REQUEST,
      Errors.CLUSTER_AUTHORIZATION_FAILED,
    ]) {
      node.intercept(WriteShareGroupState, rejectWith(errorCode));
      const result = await world.outcome(persister.write(key, CHANGE));
      expect(result).toEqual({ errorCode, errorMessage: 'rejected' });
    }
    expect(node.warnings).toMatchObject([{ error: 'CLUSTER_AUTHORIZATION_FAILED' }]);
  });

  test('a retry waits for the election of a coordinator, and goes to the new one', async () => {
    const topics = [{ name: SHARE_STATE_TOPIC, replicas: [2, 3], leader: 2 }];
    const { node, key, world, persister } = await start({}, topics);
    const fail = node.hold(WriteShareGroupState, unreachable);
    const result = persister.write(key, CHANGE);
    await world.advance(1);
    await node.elect(SHARE_STATE_TOPIC, 0, -1);
    await fail();
    await world.advance(10_000);
    await node.elect(SHARE_STATE_TOPIC, 0, 3);
    expect(await world.outcome(result, 600)).toEqual(STORED);
    expect(node.takeRequests().map(({ to }) => to)).toEqual([2, 3]);
  });

  test('a call backs off, and ends with its last error after 15 seconds', async () => {
    const { node, key, world, persister } = await start();
    node.intercept(WriteShareGroupState, ...many(40, unreachable));
    const result = await world.outcome(persister.write(key, CHANGE), 15_100);
    expect(result).toEqual({
      errorCode: Errors.NETWORK_EXCEPTION,
      errorMessage: 'connection lost',
    });
    expect(node.takeRequests()).toHaveLength(35);
    expect(node.warnings).toEqual([
      {
        event: 'share coordinator call failed',
        key: coordinatorKey(key),
        error: 'NETWORK_EXCEPTION',
      },
    ]);
  });

  test('nothing is repeated for a deleted topic, whose state counts as deleted', async () => {
    const { node, key, world, persister } = await start();
    node.intercept(DeleteShareGroupState, rejectWith(Errors.INVALID_REQUEST));
    expect(await world.outcome(persister.delete(key))).toHaveProperty('errorCode');
    await node.deleteTopic('t');
    const results = Promise.all([persister.write(key, CHANGE), persister.delete(key)]);
    expect(await world.outcome(results)).toMatchObject([
      { errorCode: Errors.UNKNOWN_TOPIC_OR_PARTITION },
      STORED,
    ]);
    expect(node.takeRequests()).toHaveLength(3);
  });

  test('an initialization whose response is lost does not undo a later write', async () => {
    const { node, key, world, persister } = await start();
    node.callCoordinator('delete', {});
    node.intercept(InitializeShareGroupState, async (_, proceed) => {
      await proceed();
      node.callCoordinator('write', CHANGE);
      return unreachable();
    });
    node.intercept(ReadShareGroupStateSummary, unreachable);
    expect(await world.outcome(persister.initialize(key, 4, 10))).toEqual(STORED);
    expect(node.callCoordinator('read', { leaderEpoch: 6 })).toEqual(STATE);
  });

  test('an initialization whose request is lost is repeated', async () => {
    const { node, key, world, persister } = await start();
    node.intercept(InitializeShareGroupState, unreachable);
    expect(await world.outcome(persister.initialize(key, 5, 3))).toEqual(STORED);
    expect(node.callCoordinator('readSummary', {})).toMatchObject({
      stateEpoch: 5,
      startOffset: 3,
    });
  });

  test.each(['initialize', 'delete'])('an outdated call to %s is not repeated', async (name) => {
    const { node, key, world, persister } = await start();
    node.intercept(InitializeShareGroupState, unreachable, unreachable);
    node.intercept(DeleteShareGroupState, unreachable, unreachable);
    const mayRetry = jest.fn().mockResolvedValueOnce(true).mockResolvedValue(false);
    const result = await world.outcome(
      name === 'delete'
        ? persister.delete(key, mayRetry)
        : persister.initialize(key, 5, 3, mayRetry),
    );
    expect(result).toMatchObject({ errorCode: Errors.NOT_COORDINATOR });
    expect(mayRetry).toHaveBeenCalledTimes(2);
    expect(node.callCoordinator('readSummary', {})).toMatchObject({ stateEpoch: 4 });
  });

  test('a bug in a retry stops the node, and the call still ends', async () => {
    const { node, key, world, persister } = await start();
    const bug = new TypeError('bug');
    node.intercept(DeleteShareGroupState, unreachable);
    const result = await world.outcome(persister.delete(key, () => Promise.reject(bug)));
    expect(result).toMatchObject({ errorCode: Errors.UNKNOWN_SERVER_ERROR });
    expect(node.failures).toEqual([bug]);
  });

  test('a broker that stops sends nothing more, and closes its connections', async () => {
    const { node, key, world, share, persister } = await start();
    const fail = node.hold(WriteShareGroupState, unreachable);
    const calls = [persister.write(key, CHANGE), persister.read(key, 6)];
    await world.advance(1);
    share.close();
    await fail();
    calls.push(share.summaries.readSummary(key) as (typeof calls)[number]);
    expect(await world.outcome(Promise.all(calls), 1)).toMatchObject([
      { errorCode: Errors.NETWORK_EXCEPTION },
      ...many(2, { errorCode: Errors.NOT_COORDINATOR }),
    ]);
    expect([node.takeApis(), [...node.openClients]]).toEqual([['WriteShareGroupState'], []]);
  });
});

describe('many summaries', () => {
  const keysOf = ({ key }: ShareBroker) =>
    Array.from({ length: 251 }, (_, at) => ({ ...key, groupId: `group-${at}` }));

  test('come in parts, in order, and over their own connection', async () => {
    const { node, key, world, share } = await start();
    const release = node.hold(ReadShareGroupStateSummary);
    const summaries = share.summaries.readSummaries([...keysOf(node), key]);
    await world.advance(100);
    const sent = node.takeRequests().map(({ clientId }) => clientId);
    expect(sent).toEqual(many(250, 'broker-1-share-summaries'));
    await release();
    expect(await world.outcome(summaries)).toMatchObject([
      ...many(251, { startOffset: -1 }),
      { startOffset: 10 },
    ]);
  });

  test('wait only once for a coordinator that has failed', async () => {
    const { node, key, world, share } = await start();
    const readSummary = jest.spyOn(share.summaries, 'readSummary');
    const failure = { errorCode: Errors.NETWORK_EXCEPTION, errorMessage: null };
    readSummary.mockResolvedValueOnce(failure);
    const summaries = await world.outcome(share.summaries.readSummaries([...keysOf(node), key]));
    expect([readSummary.mock.calls.length, summaries.at(-1)]).toEqual([250, failure]);
  });

  test.each([
    ['of another coordinator', Errors.NETWORK_EXCEPTION, 0],
    ['that concerns one key', Errors.UNKNOWN_TOPIC_OR_PARTITION, 1],
  ] as const)('are read after an error %s', async (_, errorCode, partition) => {
    const topics = [{ name: SHARE_STATE_TOPIC, partitions: 2, replicas: [2], leader: 2 }];
    const { key, world, share } = await start({}, topics);
    const readSummary = jest.spyOn(share.summaries, 'readSummary');
    const keys = [...many(250, { ...key, partition }), key];
    const failure = { errorCode, errorMessage: null };
    for (let count = 0; count < 250; count++) readSummary.mockResolvedValueOnce(failure);
    const summaries = await world.outcome(share.summaries.readSummaries(keys));
    expect(summaries.at(-1)).toMatchObject({ startOffset: 10 });
  });
});

describe('a coordinator on this broker', () => {
  test('the first calls share one request for its topic, and repeat it if it fails', async () => {
    const prefix = 'share.coordinator.state.topic';
    const settings = {
      [`${prefix}.num.partitions`]: '5',
      [`${prefix}.replication.factor`]: '4',
      [`${prefix}.min.isr`]: '3',
    };
    const { node, key, world, persister } = await start(settings, []);
    const name = SHARE_STATE_TOPIC;
    node.intercept(
      CreateTopics,
      () => ({ topics: [{ name, errorCode: Errors.REQUEST_TIMED_OUT, errorMessage: null }] }),
      () => {
        node.broker.publish(node.broker.recordsOf([{ name }]));
        return { topics: [] };
      },
    );
    const calls = [0, 1].map((partition) => persister.initialize({ ...key, partition }, 4, 10));
    expect(await world.outcome(Promise.all(calls))).toEqual([STORED, STORED]);
    const configs = Object.entries({
      'cleanup.policy': 'delete',
      'compression.type': 'producer',
      'min.insync.replicas': '3',
      'retention.ms': '-1',
      'segment.bytes': '104857600',
    }).map(([name, value]) => ({ name, value }));
    const topics = [{ name, numPartitions: 5, replicationFactor: 4, configs }];
    expect(node.takeRequests()).toMatchObject(many(2, { to: 'controller', request: { topics } }));
  });

  /** The log has a snapshot at offset 1 and an update, and no longer needs offset 0. */
  async function startWithState() {
    const settings = { 'share.coordinator.state.topic.prune.interval.ms': '1000' };
    const topics = [{ name: SHARE_STATE_TOPIC, replicas: [1, 2], isr: [1] }];
    const started = await start(settings, topics);
    const { node, key, world, persister } = started;
    for (const epoch of [3, 4]) await world.outcome(persister.initialize(key, epoch, 10));
    await world.outcome(persister.write(key, CHANGE));
    const { log } = node.partition(SHARE_STATE_TOPIC, 0);
    if (log === undefined) throw new Error('the partition has no log');
    return { ...started, log };
  }

  test('prunes its log, keeps the state in a new term, and drops it with its topic', async () => {
    const { node, key, world, persister, log } = await startWithState();
    await world.advance(1100);
    expect([log.startOffset, log.flushedEndOffset]).toEqual([1, 3]);
    await node.elect(SHARE_STATE_TOPIC, 0, 1);
    expect(await world.outcome(persister.read(key, 0))).toEqual(STATE);
    await node.deleteTopic('t');
    await world.advance(1100);
    expect([log.startOffset, log.endOffset, node.takeRequests()]).toEqual([4, 4, []]);
  });

  test('prunes nothing if its term ends while the log is flushed', async () => {
    const { node, world, log } = await startWithState();
    const { clock } = node.broker.services;
    jest.spyOn(log, 'flush').mockImplementationOnce(() => clock.sleep(200));
    await world.advance(1100);
    await node.elect(SHARE_STATE_TOPIC, 0, 1);
    await world.advance(200);
    expect(log.startOffset).toBe(0);
  });

  test('stores a state that is larger than max.message.bytes', async () => {
    const settings = { 'max.message.bytes': '300' };
    const { key, world, persister } = await start({}, [{ name: SHARE_STATE_TOPIC, settings }]);
    await world.outcome(persister.initialize(key, 4, 10));
    const stateBatches = Array.from({ length: 30 }, (_, at) => batch(20 + 2 * at, 20 + 2 * at));
    expect(await world.outcome(persister.write(key, { ...CHANGE, stateBatches }))).toEqual(STORED);
  });

  test('ends its terms when the broker stops', async () => {
    const { share } = await startWithState();
    share.close();
    expect(share.coordinator.partitions()).toEqual([]);
  });
});

describe('end offsets', () => {
  const found = (offset: number) => ({ errorCode: Errors.NONE, offset });
  const failed = (errorCode: number) => ({ errorCode, offset: -1 });

  test('each leader gets one request, and the results are in the given order', async () => {
    const { node, world, share } = await start({}, [
      { name: 'a', partitions: 3, replicas: [2], leader: 2 },
      { name: 'b', replicas: [2], leader: 2 },
      { name: 'c', replicas: [3], leader: 3 },
      { name: 'offline', replicas: [2], leader: -1 },
    ]);
    node.append(5);
    const answer = (partitionIndex: number, result: object) => ({
      partitionIndex,
      errorCode: Errors.NONE,
      ...result,
    });
    const topics = [
      { name: 'b', partitions: [answer(0, found(30))] },
      { name: 'a', partitions: [answer(0, found(20)), answer(2, failed(Errors.CORRUPT_MESSAGE))] },
    ];
    node.intercept(ListOffsets, () => ({ topics }), unreachable);
    const expected = [
      ['a', 2, failed(Errors.CORRUPT_MESSAGE)],
      ['t', 1, found(5)],
      ['c', 0, failed(Errors.NETWORK_EXCEPTION)],
      ['a', 0, found(20)],
      ['offline', 0, failed(Errors.LEADER_NOT_AVAILABLE)],
      ['b', 0, found(30)],
      ['a', 0, found(20)],
    ] as const;
    const ends = share.endOffsets(expected.map(([topic, partition]) => ({ topic, partition })));
    expect(await world.outcome(ends)).toEqual(expected.map(([, , result]) => result));

    const latest = (name: string, ...indexes: number[]) => ({
      name,
      partitions: indexes.map((partitionIndex) => ({ partitionIndex, timestamp: -1n })),
    });
    const sent = (to: number, ...topics: object[]) => ({
      to,
      clientId: 'broker-1-offsets',
      api: 'ListOffsets',
      request: { replicaId: -1, isolationLevel: 0, timeoutMs: 0, topics },
    });
    expect(node.takeRequests()).toEqual([
      sent(2, latest('a', 2, 0), latest('b', 0)),
      sent(3, latest('c', 0)),
    ]);
  });

  test('records that are not replicated do not count', async () => {
    const { node, world, share } = await start({}, [{ name: 'u', replicas: [1, 2] }]);
    node.append(5, 0, 'u');
    const ends = share.endOffsets([{ topic: 'u', partition: 0 }]);
    expect(await world.outcome(ends)).toEqual([found(0)]);
  });
});
