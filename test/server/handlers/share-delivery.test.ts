/** ShareFetch and ShareAcknowledge on a whole node. */
import { wallMs } from '../../../src/base/times';
import { WorkerLostError } from '../../../src/platform/workers/worker-lost-error';
import {
  AlterClientQuotas,
  CreatePartitions,
  DeleteRecords,
  DeleteTopics,
  IncrementalAlterConfigs,
  ShareAcknowledge,
  ShareFetch,
} from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { CorruptRecordError } from '../../../src/protocol/records/corrupt-record-error';
import { appendTransactionMarker } from '../../../src/replication/partition/transaction-marker';
import { LeaderSharePartition } from '../../../src/server/share/leader-share-partition';
import type { StateBatch } from '../../../src/share/persister';
import { RawClient } from '../support/raw-client';
import { nameOf, ShareGroupNode } from '../support/share-group-node';
import {
  type Acknowledged,
  FETCH_DEFAULTS,
  type FetchDraft,
  textOf,
  topicsOf,
} from '../support/share-member';

const RECORD = { timestamp: 0, key: null, value: Buffer.from('v') };

/** Each test has its own group and topic, because a node takes long to start. */
let shared: ShareGroupNode;
let count = 0;
beforeAll(async () => {
  shared = await ShareGroupNode.start({ 'group.share.max.share.sessions': '4' });
});

class Queue {
  readonly name = `queue-${++count}`;
  readonly members: Member[] = [];
  readonly services = shared.node.node.services;
  topicId = '';

  async create(startOffset: number, settings: Record<string, string>): Promise<this> {
    await shared.node.createTopic(this.name);
    this.topicId = this.services.image().topicByName(this.name)?.id ?? '';
    for (const [name, value] of Object.entries(settings)) await this.set(name, value);
    await this.initialize(1, startOffset);
    return this;
  }

  get key() {
    return { groupId: this.name, topicId: this.topicId, partition: 0 };
  }

  get partition() {
    const partition = this.services.replicas.get(this.name, 0);
    if (partition === undefined) throw new Error('the topic is missing');
    return partition;
  }

  async set(name: string, value: string): Promise<void> {
    const configs = [{ name, value, configOperation: 0 }];
    const resources = [{ resourceType: 32, resourceName: this.name, configs }];
    await shared.node.ask(IncrementalAlterConfigs, 1, { resources });
  }

  initialize(stateEpoch: number, startOffset: number) {
    const { persister } = this.services.share;
    return shared.node.world.outcome(persister.initialize(this.key, stateEpoch, startOffset));
  }

  store(startOffset: number, stateBatches: readonly StateBatch[]) {
    const change = { stateEpoch: 1, leaderEpoch: 0, deliveryCompleteCount: 0 };
    const { persister } = this.services.share;
    return shared.node.world.outcome(
      persister.write(this.key, { ...change, startOffset, stateBatches }),
    );
  }

  stored() {
    return shared.node.world.outcome(this.services.share.persister.readSummary(this.key));
  }

  /** Appends one batch of each size. */
  write(...sizes: number[]): void {
    for (const size of sizes) {
      this.partition.appendAsLeader(buildBatch(new Array(size).fill(RECORD)), true);
    }
  }

  member(id = `member-${this.members.length}`): Member {
    this.members.push(new Member(this, id));
    return this.members.at(-1) as Member;
  }
}

const advance = (ms = 20) => shared.node.world.advance(ms);
const network = () => shared.node.machine.network;

class Member {
  readonly client = new RawClient(network(), 'one', 9092);
  epoch = 0;

  constructor(
    private readonly queue: Queue,
    readonly id: string,
  ) {}

  #common(said: readonly Acknowledged[]) {
    const { name, topicId } = this.queue;
    const topics = topicsOf(topicId, [0], said);
    return { groupId: name, memberId: this.id, shareSessionEpoch: this.epoch++, topics };
  }

  send(fields: Partial<FetchDraft> = {}, ...said: Acknowledged[]): void {
    this.client.send(ShareFetch, 2, { ...FETCH_DEFAULTS, ...this.#common(said), ...fields });
  }

  async response(afterMs?: number) {
    await advance(afterMs);
    return this.client.response(ShareFetch, 2);
  }

  async fetch(fields: Partial<FetchDraft> = {}, ...said: Acknowledged[]): Promise<string> {
    this.send(fields, ...said);
    return textOf(await this.response());
  }

  async say(...said: Acknowledged[]): Promise<string> {
    const isRenewAck = said.some(([type]) => type === 'renew');
    this.client.send(ShareAcknowledge, 2, { ...this.#common(said), isRenewAck });
    await advance();
    const response = this.client.response(ShareAcknowledge, 2);
    return nameOf(response.responses[0]?.partitions[0] ?? response);
  }

  disconnect(): Promise<void> {
    this.client.link.destroy();
    return advance();
  }
}

let current: Queue | undefined;
async function newQueue(settings: Record<string, string> = {}, startOffset = 0): Promise<Queue> {
  current = await new Queue().create(startOffset, settings);
  return current;
}

afterEach(async () => {
  jest.restoreAllMocks();
  for (const member of current?.members ?? []) await member.disconnect();
  // Nothing stays in memory for a group without connections.
  const { leader } = shared.node.node.services.share;
  expect([leader.sessions.size, leader.partitions.length]).toEqual([0, 0]);
});

describe('sessions', () => {
  test('requests need a session and its next epoch', async () => {
    const member = (await newQueue()).member();
    expect(await member.fetch({ shareSessionEpoch: 1 })).toBe('SHARE_SESSION_NOT_FOUND');
    member.epoch = 0;
    expect(await member.say()).toBe('INVALID_SHARE_SESSION_EPOCH');
    expect(await member.fetch({ shareSessionEpoch: 0 }, ['accept', 0, 0])).toBe('INVALID_REQUEST');
    member.epoch = 0;
    expect(await member.fetch()).toBe('');
    expect(await member.fetch({ shareSessionEpoch: 2 })).toBe('INVALID_SHARE_SESSION_EPOCH');
    for (const wrong of [{ groupId: null }, { memberId: '' }, { isRenewAck: true }]) {
      expect(await member.fetch(wrong)).toBe('INVALID_REQUEST');
    }
  });

  test('a session above the limit is rejected after MaxWaitMs', async () => {
    const queue = await newQueue();
    for (let index = 0; index < 4; index++) await queue.member().fetch();
    const late = queue.member();
    late.send({ maxWaitMs: 300 });
    await advance(200);
    expect(late.client.responses()).toEqual([]);
    expect(textOf(await late.response(200))).toBe('SHARE_SESSION_LIMIT_REACHED');
  });

  test('a connection that has opened all sessions loses one to another member', async () => {
    const queue = await newQueue();
    const [greedy, late] = [queue.member(), queue.member()];
    const fetchAs = (memberId: string, shareSessionEpoch: number) =>
      greedy.fetch({ memberId, shareSessionEpoch });
    for (const memberId of 'abcd') expect(await fetchAs(memberId, 0)).toBe('');
    queue.write(1);
    expect(await fetchAs('d', 1)).toBe('0-0:1');
    expect(await late.fetch()).toBe('0-0:2');
    expect(await fetchAs('d', 2)).toBe('SHARE_SESSION_NOT_FOUND');
    expect(await fetchAs('d', 0)).toBe('SHARE_SESSION_LIMIT_REACHED');
  });

  test('later responses omit unchanged partitions', async () => {
    const member = (await newQueue()).member();
    member.send();
    expect(await member.response()).toMatchObject({
      acquisitionLockTimeoutMs: 30_000,
      responses: [{ partitions: [{ partitionIndex: 0, errorCode: 0 }] }],
    });
    member.send();
    expect((await member.response()).responses).toEqual([]);
  });

  test('a closed connection releases records at once, also in a forgotten partition', async () => {
    const queue = await newQueue();
    const [first, second] = [queue.member(), queue.member()];
    queue.write(3);
    expect(await first.fetch()).toBe('0-2:1');
    const forgottenTopicsData = [{ topicId: queue.topicId, partitions: [0] }];
    await first.fetch({ topics: [], forgottenTopicsData });
    second.send({ maxWaitMs: 10_000 });
    await advance();
    await first.disconnect();
    expect(textOf(await second.response())).toBe('0-2:2');
  });

  test('a session that has moved keeps its locks when the old connection closes (KAFKA-19950)', async () => {
    const queue = await newQueue();
    const [old, moved] = [queue.member('same'), queue.member('same')];
    queue.write(3);
    await old.fetch();
    await moved.fetch();
    await old.disconnect();
    expect(await moved.say(['accept', 0, 2])).toBe('NONE');
  });

  test('the last request acknowledges, releases the rest and fetches nothing', async () => {
    const queue = await newQueue();
    const member = queue.member();
    queue.write(3, 3);
    await member.fetch({ maxRecords: 3 });
    expect(await member.fetch({ shareSessionEpoch: -1 }, ['accept', 0, 0])).toBe('');
    expect(await member.say()).toBe('SHARE_SESSION_NOT_FOUND');
    expect(await queue.member().fetch()).toBe('1-2:2 3-5:1');
  });
});

describe('records', () => {
  test('a response has only the batches with acquired records, and at least one (KAFKA-19823)', async () => {
    const queue = await newQueue();
    const member = queue.member();
    queue.write(2, 2, 2, 2);
    expect(await member.fetch({ maxBytes: 1 })).toBe('0-1:1');
    member.send({ maxRecords: 1, shareAcquireMode: 1 });
    const response = await member.response();
    expect(textOf(response)).toBe('2-2:1');
    const { length } = buildBatch([RECORD, RECORD]);
    expect(response.responses[0]?.partitions[0]?.records).toHaveLength(length);
  });

  test('new records end as many waiting fetches as they can serve, the oldest first', async () => {
    const queue = await newQueue();
    const members = [queue.member(), queue.member(), queue.member()];
    for (const member of members) {
      member.send({ maxWaitMs: 10_000, maxRecords: 2 });
      await advance();
    }
    queue.write(2, 2);
    expect(textOf(await (members[0] as Member).response())).toBe('0-1:1');
    expect(textOf(await (members[1] as Member).response())).toBe('2-3:1');
    expect(members[2]?.client.responses()).toEqual([]);
  });

  test('a fetch waits for MinBytes, and takes what there is when its time is over', async () => {
    const queue = await newQueue();
    const member = queue.member();
    queue.write(1);
    member.send({ maxWaitMs: 300, minBytes: 10_000 });
    await advance(200);
    expect(member.client.responses()).toEqual([]);
    expect(textOf(await member.response(200))).toBe('0-0:1');
  });

  test('a fetch that waits at a full window gets records when it moves, or is raised', async () => {
    const queue = await newQueue({ 'share.partition.max.record.locks': '100' });
    const [first, second] = [queue.member(), queue.member()];
    queue.write(100, 100, 100);
    expect(await first.fetch()).toBe('0-99:1');
    second.send({ maxWaitMs: 10_000 });
    await first.say(['accept', 0, 99]);
    expect(textOf(await second.response())).toBe('100-199:1');
    first.send({ maxWaitMs: 10_000 });
    await queue.set('share.partition.max.record.locks', '200');
    expect(textOf(await first.response())).toBe('200-299:1');
  });

  async function newQueueWithTwoPartitions() {
    const queue = await newQueue();
    const topics = [{ name: queue.name, count: 2, assignments: null }];
    await shared.node.ask(CreatePartitions, 3, { topics, timeoutMs: 1000 });
    const { share } = queue.services;
    await shared.node.world.outcome(
      share.persister.initialize({ ...queue.key, partition: 1 }, 1, 0),
    );
    return queue;
  }

  test('MaxRecords spans all partitions, and each request starts with another one', async () => {
    const queue = await newQueueWithTwoPartitions();
    const { replicas } = queue.services;
    const member = queue.member();
    await member.fetch({ topics: topicsOf(queue.topicId, [0, 1], []) });
    queue.write(3, 3);
    for (const _ of [1, 2]) replicas.get(queue.name, 1)?.appendAsLeader(buildBatch([RECORD]), true);
    expect(await member.fetch({ maxRecords: 1 })).toBe('0-0:1');
    expect(await member.fetch({ maxRecords: 3 })).toBe('0-2:1');
    expect(await member.fetch({ maxRecords: 2, shareAcquireMode: 1 })).toBe('1-1:1 3-3:1');
    // After a pause, both partitions ask the coordinator first. One response still has both.
    replicas.get(queue.name, 1)?.appendAsLeader(buildBatch([RECORD]), true);
    await advance(5000);
    expect(await member.fetch()).toBe('4-5:1 2-2:1');
  });

  test('the first fetch of a group responds as soon as one partition is loaded', async () => {
    const queue = await newQueueWithTwoPartitions();
    const { replicas } = queue.services;
    queue.write(3);
    replicas.get(queue.name, 1)?.appendAsLeader(buildBatch([RECORD]), true);
    const member = queue.member();
    const first = await member.fetch({ topics: topicsOf(queue.topicId, [0, 1], []) });
    expect([first, await member.fetch()].sort()).toEqual(['0-0:1', '0-2:1']);
  });

  test.each([
    [3, 3],
    [20, 16],
  ])('on a slow machine, a response for %i partitions has records of %i', async (count, read) => {
    const queue = await newQueue();
    const topics = [{ name: queue.name, count, assignments: null }];
    await shared.node.ask(CreatePartitions, 3, { topics, timeoutMs: 1000 });
    const { share, replicas, clock } = queue.services;
    const all = Array.from({ length: count }, (_, partition) => partition);
    const initialized = all.map((partition) =>
      share.persister.initialize({ ...queue.key, partition }, 1, 0),
    );
    await shared.node.world.outcome(Promise.all(initialized));
    const member = queue.member();
    await member.fetch({ topics: topicsOf(queue.topicId, all, []) });
    for (const one of all)
      replicas.get(queue.name, one)?.appendAsLeader(buildBatch([RECORD]), true);
    // Each partition takes 10 ms to read.
    const reads = jest.spyOn(LeaderSharePartition.prototype, 'acquire');
    jest.spyOn(clock, 'preciseMs').mockImplementation(() => 10 * reads.mock.calls.length);
    expect((await member.fetch()).split(' ')).toHaveLength(read);
  });

  test('a lock expires unless it is renewed', async () => {
    const queue = await newQueue({ 'share.record.lock.duration.ms': '15000' });
    const member = queue.member();
    queue.write(2);
    await member.fetch();
    await advance(10_000);
    expect(await member.say(['renew', 1, 1])).toBe('NONE');
    await advance(6_000);
    expect(await member.say(['accept', 0, 1])).toBe('INVALID_RECORD_STATE');
    expect(await member.fetch({}, ['accept', 1, 1])).toBe('0-0:2');
  });

  test('if the write fails, the acknowledgement fails and can be repeated', async () => {
    const queue = await newQueue();
    const member = queue.member();
    queue.write(6);
    await member.fetch();
    const failure = { errorCode: Errors.NOT_COORDINATOR, errorMessage: null };
    jest.spyOn(queue.services.share.persister, 'write').mockResolvedValueOnce(failure);
    expect(await member.say(['accept', 0, 5])).toBe('COORDINATOR_NOT_AVAILABLE');
    expect(await member.say(['accept', 0, 5])).toBe('NONE');
    expect(await queue.stored()).toMatchObject({ startOffset: 6, deliveryCompleteCount: 0 });
  });

  test('a fetch never gets an error of the coordinator', async () => {
    const queue = await newQueue();
    const member = queue.member();
    queue.write(1);
    const failure = { errorCode: Errors.COORDINATOR_LOAD_IN_PROGRESS, errorMessage: null };
    jest.spyOn(queue.services.share.persister, 'read').mockResolvedValueOnce(failure);
    expect([await member.fetch(), await member.fetch()]).toEqual(['', '0-0:1']);
    expect(await queue.member().fetch({ groupId: 'never-initialized' })).toBe(
      'UNKNOWN_SERVER_ERROR',
    );
  });

  test('a client above its quota gets its records, and then acquires none', async () => {
    const queue = await newQueue();
    const member = queue.member();
    const setQuota = (remove: boolean) => {
      const entity = [{ entityType: 'user', entityName: null }];
      const ops = [{ key: 'consumer_byte_rate', value: 100, remove }];
      return shared.node.ask(AlterClientQuotas, 1, { entries: [{ entity, ops }] });
    };
    await setQuota(false);
    queue.write(200, 200);
    member.send();
    const response = await member.response();
    expect([textOf(response), response.throttleTimeMs > 0]).toEqual(['0-199:1', true]);
    expect(await queue.member().fetch()).toBe('');
    await setQuota(true);
    expect(await queue.member().fetch()).toBe('200-399:1');
    // The broker reads from a throttled connection only afterwards, and so misses its end.
    await advance(response.throttleTimeMs);
  });
});

describe('the log', () => {
  test('read_committed omits aborted batches, and stops at an open transaction', async () => {
    const queue = await newQueue({ 'share.isolation.level': 'read_committed' });
    const add = (producerId: number, baseSequence: number): void => {
      const options = { producerId, producerEpoch: 0, baseSequence, isTransactional: true };
      queue.partition.appendAsCoordinator(buildBatch([RECORD, RECORD], options));
    };
    const end = (producerId: number, outcome: 'commit' | 'abort'): void => {
      const marker = { producerId, producerEpoch: 0, coordinatorEpoch: 0, transactionVersion: 0 };
      appendTransactionMarker(queue.partition, { ...marker, outcome }, wallMs(1));
    };
    add(1, 0);
    add(2, 0);
    end(1, 'abort');
    add(1, 2);
    end(2, 'commit');
    const member = queue.member();
    expect(await member.fetch()).toBe('2-4:1');
    member.send({ maxWaitMs: 10_000 });
    await advance();
    end(1, 'commit');
    expect(textOf(await member.response())).toBe('5-8:1');
  });

  test('the start offset follows the log start, also into a batch', async () => {
    const queue = await newQueue();
    const member = queue.member();
    queue.write(5, 4);
    await member.fetch({ maxRecords: 5 });
    const topics = [{ name: queue.name, partitions: [{ partitionIndex: 0, offset: 7n }] }];
    await shared.node.ask(DeleteRecords, 2, { topics, timeoutMs: 1000 });
    expect(await queue.stored()).toMatchObject({ startOffset: 7 });
    expect(await member.fetch({}, ['release', 0, 4])).toBe('7-8:1');
  });

  test('offsets that compaction has removed do not hold the start offset', async () => {
    const queue = await newQueue();
    const member = queue.member();
    const values = { 'cleanup.policy': 'compact', 'segment.ms': '100' };
    const configs = Object.entries(values).map(([name, value]) => ({
      name,
      value,
      configOperation: 0,
    }));
    const resources = [{ resourceType: 2, resourceName: queue.name, configs }];
    await shared.node.ask(IncrementalAlterConfigs, 1, { resources });
    const add = (key: string, timestamp: number) =>
      queue.partition.appendAsLeader(
        buildBatch([{ ...RECORD, timestamp, key: Buffer.from(key) }]),
        true,
      );
    for (const key of 'abab') add(key, 0);
    await member.fetch({ maxRecords: 1 });
    await member.say(['release', 0, 0]);
    add('c', 1000);
    await advance(20_000);
    expect(await member.fetch()).toBe('2-3:1');
    expect(await queue.stored()).toMatchObject({ startOffset: 2 });
  });

  test('a waiting fetch learns that its topic is deleted', async () => {
    const queue = await newQueue();
    const member = queue.member();
    member.send({ maxWaitMs: 10_000 });
    await advance();
    await shared.node.ask(DeleteTopics, 5, { topicNames: [queue.name], timeoutMs: 1000 });
    expect(textOf(await member.response())).toBe('UNKNOWN_TOPIC_ID');
  });
});

describe('the start offset', () => {
  test.each(['latest', 'by_duration:PT1S'])('%s stores the end at once', async (reset) => {
    const queue = await newQueue({ 'share.auto.offset.reset': reset }, -1);
    queue.write(3);
    const first = queue.member();
    expect(await first.fetch()).toBe('');
    await first.disconnect();
    queue.write(2);
    expect(await queue.member().fetch()).toBe('3-4:1');
  });

  test.each([
    ['at the first record that is young enough', undefined, '2-2:1'],
    ['with the batch if the worker thread is lost', new WorkerLostError(), '0-2:1'],
    [
      'with the batch if that is damaged',
      structuredClone(new CorruptRecordError('damaged')),
      '0-2:1',
    ],
  ])('by_duration in a large batch starts %s', async (_name, failure, expected) => {
    const queue = await newQueue({ 'share.auto.offset.reset': 'by_duration:PT1M' }, -1);
    const { clock, offload } = queue.services;
    const value = Buffer.alloc(600_000);
    const timestamps = [0, 0, clock.wallMs()];
    const records = timestamps.map((timestamp) => ({ timestamp, key: null, value }));
    queue.partition.appendAsLeader(buildBatch(records, { compression: 'gzip' }), true);
    if (failure !== undefined) jest.spyOn(offload, 'run').mockRejectedValueOnce(failure);
    expect(await queue.member().fetch()).toBe(expected);
  });

  test.each([
    ['a higher', 2],
    ['the same', 1],
  ])('a reset with %s state epoch takes effect in an open session', async (_name, epoch) => {
    const queue = await newQueue();
    const member = queue.member();
    queue.write(4);
    await member.fetch();
    await member.say(['accept', 0, 3]);
    await queue.initialize(epoch, 1);
    expect(await member.fetch()).toBe('1-3:1');
  });
});

describe('failures while the state loads', () => {
  const HUGE = Number.MAX_SAFE_INTEGER;
  const batch = (
    firstOffset: number,
    lastOffset: number,
    deliveryState = 2,
    deliveryCount = 1,
  ) => ({
    firstOffset,
    lastOffset,
    deliveryState,
    deliveryCount,
  });

  // A power failure or an unclean election leaves such state, and WriteShareGroupState can store
  // any.
  test.each([
    ['the start offset', 9, [], ''],
    ['accepted records', 0, [batch(1, 1), batch(3, 5), batch(7, 7)], '0-0:1 2-2:1'],
    ['accepted records up to the highest offset', 0, [batch(0, HUGE)], ''],
    ['more finished records than 32 bits can count', 0, [batch(1, 2 ** 40)], '0-0:1'],
    ['dead letters without end', 0, [batch(0, HUGE, 3)], ''],
  ])('new records are delivered if the log ends before %s', async (_, start, batches, old) => {
    const queue = await newQueue();
    queue.write(4);
    await queue.store(start, batches);
    const first = queue.member();
    expect(await first.fetch()).toBe(old);
    await first.disconnect();
    queue.write(8);
    const again = old.replaceAll(':1', ':2');
    expect(await queue.member().fetch()).toBe(`${again} 4-11:1`.trim());
  });

  test('a record with the highest delivery count can be delivered and accepted', async () => {
    const queue = await newQueue();
    const member = queue.member();
    queue.write(2);
    await queue.store(0, [batch(1, 1, 0, 32_767)]);
    expect([await member.fetch(), await member.fetch()]).toEqual(['0-0:1', '1-1:32767']);
    expect(await member.say(['accept', 1, 1])).toBe('NONE');
  });

  test('a fetch does not load the state repeatedly if each write is rejected', async () => {
    const queue = await newQueue();
    queue.write(2);
    await queue.store(0, [batch(0, 0)]);
    const write = jest.spyOn(queue.services.share.persister, 'write');
    const refusal = { errorCode: Errors.INVALID_REQUEST, errorMessage: null };
    for (let count = 0; count < 100; count++) write.mockResolvedValueOnce(refusal);
    const member = queue.member();
    member.send({ maxWaitMs: 100, minBytes: 10_000 });
    expect(textOf(await member.response(200))).toBe('');
    expect(write).toHaveBeenCalledTimes(2);
  });

  test('a corrupt batch fails the search for by_duration, and not the broker', async () => {
    const queue = await newQueue({ 'share.auto.offset.reset': 'by_duration:PT1S' }, -1);
    jest.spyOn(queue.partition, 'offsetForTimestamp').mockImplementationOnce(() => {
      throw new CorruptRecordError('damaged');
    });
    expect(await queue.member().fetch()).toBe('CORRUPT_MESSAGE');
  });

  test('if the worker thread dies in that search, the group starts with the batch', async () => {
    const queue = await newQueue({ 'share.auto.offset.reset': 'by_duration:P99999D' }, -1);
    const large = { ...RECORD, value: Buffer.alloc(1_100_000) };
    queue.partition.appendAsLeader(buildBatch([large, large]), true);
    const run = jest.spyOn(queue.services.offload, 'run');
    run.mockRejectedValueOnce(new WorkerLostError('the worker has ended'));
    expect(await queue.member().fetch()).toBe('0-1:1');
    expect(run).toHaveBeenCalledTimes(1);
  });
});
