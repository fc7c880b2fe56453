/**
 * A broker must not get slower or larger with the clients that it has had. These tests watch its
 * Maps and count its requests. `npm run bench -- --soak` measures the time and the heap.
 */
import { consume, join, transact, withClient } from '../../../bench/soak/clients';
import { type RunningBroker, startBroker, startCluster } from '../../../src';
import { nodePlatform } from '../../../src/platform/node';
import { ConsumerGroupHeartbeat } from '../../../src/protocol/apis/consumer-group-heartbeat';
import { ShareGroupHeartbeat } from '../../../src/protocol/apis/share-group-heartbeat';
import { MetadataLog } from '../../../src/raft/log/metadata-log';
import { ClusterClient, checkResult } from '../../../src/tools/admin/cluster-client';
import { deleteGroup } from '../../../src/tools/admin/groups';
import { commitOffsets } from '../../../src/tools/admin/offsets';
import { RecordCounter } from '../../../src/tools/admin/record-counter';
import { collectGarbage } from '../../support/garbage';
import { clientOf } from '../../tools/registry/support';
import { LONG_TIMEOUT } from '../helpers/support';

const TOPIC = 'orders';
type AnyMap = Map<unknown, unknown>;
type MapMethod = 'set' | 'keys' | 'values' | 'entries' | 'forEach' | typeof Symbol.iterator;

let broker: RunningBroker;

beforeEach(async () => {
  broker = await startBroker({ waitTimeout: LONG_TIMEOUT.timeout });
  await broker.produce(TOPIC, [{ value: 'first' }]);
});

afterEach(async () => {
  jest.restoreAllMocks();
  await broker.stop();
});

/** Reports the calls of these methods of any Map during `work`. A mock would keep the Maps alive. */
async function watchMaps(
  methods: readonly MapMethod[],
  onCall: (map: AnyMap, firstArgument: unknown) => void,
  work: () => Promise<unknown>,
): Promise<void> {
  const originals = methods.map((method) => ({ method, original: Map.prototype[method] }));
  for (const { method, original } of originals) {
    Reflect.set(Map.prototype, method, function (this: AnyMap, ...args: unknown[]) {
      onCall(this, args[0]);
      return Reflect.apply(original, this, args);
    });
  }
  try {
    await work();
  } finally {
    for (const { method, original } of originals) Reflect.set(Map.prototype, method, original);
  }
}

/** The code that has called the method of a Map, for the message of a failed test. */
const findCaller = () => new Error().stack?.split('\n').slice(4, 6).join('\n');

const asClient = (work: (client: ClusterClient) => Promise<unknown>) =>
  withClient(broker, 'service', work);

test.each<[string, () => Promise<unknown>]>([
  ['a new consumer', () => asClient((client) => consume(client, 'new', TOPIC))],
  ['waitForGroup()', () => broker.waitForGroup('current', { members: 0 })],
  ['waitForIdle() for one group', () => broker.waitForIdle('current')],
])('%s does not iterate over earlier groups and transactional ids', async (_, operation) => {
  await broker.createTopics(['other']);
  await asClient(async (client) => {
    await transact(client, 'old', 'other');
    await consume(client, 'old', TOPIC);
  });
  await asClient((client) => consume(client, 'current', TOPIC));
  await broker.waitForMessages('other', 1);
  const callers = new Set<string | undefined>();
  await watchMaps(
    ['keys', 'values', 'entries', 'forEach', Symbol.iterator],
    (map) => map.has('old') && callers.add(findCaller()),
    operation,
  );
  expect([...callers]).toEqual([]);
});

test('restarts keep the metadata log short, and lose no topic', async () => {
  const open = jest.spyOn(MetadataLog, 'open');
  // Each restart writes metadata records for each partition.
  await broker.createTopics([{ topic: 'wide', partitions: 60 }]);
  const topics = Array.from({ length: 12 }, (_, index) => `topic-${index}`);
  for (const topic of topics) {
    await broker.produce(topic, [{ value: topic }]);
    await broker.kill();
    await broker.restart();
  }
  for (const topic of topics) expect(await broker.messages(topic)).toHaveLength(1);
  const metadataLog: MetadataLog = await open.mock.results.at(-1)?.value;
  const { log } = metadataLog;
  expect(log.segments.at(0).baseOffset).toBeGreaterThan(log.endOffset / 2);
});

describe('no Map keeps a group', () => {
  const groupId = 'temporary';
  const heartbeat = { groupId, memberId: 'member', memberEpoch: 0, subscribedTopicNames: [TOPIC] };

  /** Returns the code that has added the group to a Map that still has it after `work`. */
  async function findLeaks(work: () => Promise<unknown>) {
    const insertions: { map: WeakRef<AnyMap>; caller: string | undefined }[] = [];
    await watchMaps(
      ['set'],
      (map, key) =>
        key === groupId && insertions.push({ map: new WeakRef(map), caller: findCaller() }),
      work,
    );
    expect(insertions).not.toEqual([]);
    await collectGarbage();
    return insertions.filter(({ map }) => map.deref()?.has(groupId)).map(({ caller }) => caller);
  }

  test('after DeleteGroups', async () => {
    const leaks = await findLeaks(async () => {
      await asClient((client) => consume(client, groupId, TOPIC));
      await asClient((client) => deleteGroup(client, groupId));
    });
    // `explain` reports the last 500 members that have left.
    expect(leaks).toEqual([expect.stringContaining('IncidentLog')]);
  });

  test.each<[string, (client: ClusterClient) => Promise<unknown>]>([
    ['classic', (client) => join(client, groupId, TOPIC)],
    [
      'KIP-848',
      async (client) => {
        const request = { ...heartbeat, rebalanceTimeoutMs: 600_000, topicPartitions: [] };
        checkResult(
          await client.sendToCoordinator('group', groupId, ConsumerGroupHeartbeat, request),
          groupId,
        );
      },
    ],
    [
      'share',
      async (client) =>
        checkResult(
          await client.sendToCoordinator('group', groupId, ShareGroupHeartbeat, heartbeat),
          groupId,
        ),
    ],
  ])('after a reset, if its %s member has exited without leaving', async (_, joinGroup) => {
    const leaks = await findLeaks(async () => {
      await asClient((client) => client.retry(() => joinGroup(client)));
      await broker.reset();
    });
    // Failed waits report the last 100 groups that have stopped before a reset.
    expect(leaks).toEqual([expect.stringContaining('BoundedMap')]);
  });
});

describe('groups()', () => {
  const COUNT = 200;
  const groupIds = Array.from({ length: COUNT }, (_, index) => `group-${1000 + index}`);
  const messages = groupIds.map((value) => ({ value }));

  async function commitAll(brokers: string[], offsetOf: (index: number) => number): Promise<void> {
    const client = clientOf(nodePlatform(), brokers);
    try {
      for (const [index, groupId] of groupIds.entries()) {
        const offsets = [{ topic: 'events', partition: 0, newOffset: offsetOf(index) }];
        await client.retry(() => commitOffsets(client, groupId, offsets));
      }
    } finally {
      client.close();
    }
  }

  test('batches its requests for groups that have the same offset', async () => {
    await broker.produce('events', messages);
    await commitAll(broker.brokers, () => 1);
    const spies = (['sendToAny', 'sendToBroker'] as const).map((method) =>
      jest.spyOn(ClusterClient.prototype, method),
    );
    expect(await broker.groups()).toHaveLength(COUNT);
    // A busy machine can need several attempts, and each one has its own client.
    const senders = spies.flatMap(({ mock }) => mock.contexts);
    expect(senders.filter((client) => client === senders.at(-1)).length).toBeLessThan(COUNT);
  });

  test('counts each record once for all groups, on all coordinators', async () => {
    const cluster = await startCluster({ settings: { 'offsets.topic.num.partitions': 3 } });
    try {
      await cluster.produce('events', messages, LONG_TIMEOUT);
      await commitAll(cluster.brokers, (index) => index);
      const count = jest.spyOn(RecordCounter.prototype, 'count');
      const groups = await cluster.groups(LONG_TIMEOUT);
      expect(groups).toMatchObject(
        groupIds.map((groupId, index) => ({ groupId, lag: COUNT - index, unread: COUNT - index })),
      );
      const lengths = count.mock.calls.flat(2).map(({ from, to }) => to - from);
      expect(Math.max(...lengths)).toBe(1);
    } finally {
      await cluster.stop();
    }
  });
});
