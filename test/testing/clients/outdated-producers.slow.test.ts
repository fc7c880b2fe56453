/** A producer sends its records to node 1, although a reset has moved their leader back to node 2. */
import type { StartClusterOptions } from '../../../src';
import { AddPartitionsToTxn, EndTxn, InitProducerId, Produce } from '../../../src/protocol/apis';
import { errorName } from '../../../src/protocol/errors';
import { type BatchOptions, buildBatch } from '../../../src/protocol/records/builder';
import { createAcls } from '../../../src/tools/admin/acls';
import { checkResult } from '../../../src/tools/admin/cluster-client';
import { toOutcome } from '../idle/simulated-broker';
import { clientOf, contents, startTwoNodes } from '../state/simulated-clients';

const NOT_LEADER = 'NOT_LEADER_OR_FOLLOWER';
/** Enough for a few round trips, and less than any timeout of the cluster. */
const MOMENT_MS = 100;
const KAFKAJS = { skipsApiVersions: true };

interface SendOptions {
  readonly acks?: number;
  readonly version?: number;
  readonly value?: string;
  readonly batch?: BatchOptions;
  /** KafkaJS sends ApiVersions only on some of its connections. */
  readonly skipsApiVersions?: boolean;
}

/** Starts three nodes. Node 2 leads the partition `moved` again, and node 1 leads `unmoved`. */
async function startAfterReset(options: StartClusterOptions = {}) {
  const broker = await startTwoNodes({ nodes: 3, topics: ['t:3'], ...options });
  const partitions = [...(broker.cluster.initialMetadata.topics[0]?.partitions ?? [])];
  const findLedBy = (nodeId: number) => partitions.findIndex(({ leader }) => leader === nodeId);
  const [unmoved, moved] = [findLedBy(1), findLedBy(2)];
  await broker.moveLeader('t', moved, { to: 1 });
  await broker.reset();

  /** Sends one record to each partition on a new connection, and returns the names of the errors. */
  const send = async (indexes: number[], sendOptions: SendOptions = {}) => {
    const { acks = -1, version = 7, value = 'v', batch } = sendOptions;
    const records = buildBatch([{ timestamp: broker.clock.wallMs(), key: 'k', value }], batch);
    const channel = await broker.connect();
    if (!sendOptions.skipsApiVersions) await channel.fetchApiVersions();
    const { responses } = await channel.request(Produce, version, {
      transactionalId: batch?.isTransactional ? 'tx' : null,
      acks,
      timeoutMs: 60_000,
      topicData: [{ name: 't', partitionData: indexes.map((index) => ({ index, records })) }],
    });
    return responses[0]?.partitionResponses.map(({ errorCode }) => errorName(errorCode));
  };
  return { broker, moved, unmoved, send };
}

type Scene = Awaited<ReturnType<typeof startAfterReset>>;

async function initTransactions({ broker }: Scene) {
  const client = clientOf(broker);
  const request = { transactionalId: 'tx', transactionTimeoutMs: 60_000 };
  const { producerId, producerEpoch } = await client.retry(async () =>
    checkResult(await client.sendToCoordinator('transaction', 'tx', InitProducerId, request), 'tx'),
  );
  const { port } = await client.findCoordinator('transaction', 'tx');
  const producer = { producerId: BigInt(producerId), producerEpoch };
  const batch = { ...producer, baseSequence: 0, isTransactional: true };
  return { producer, batch, coordinator: await broker.connect('shop', port) };
}

test('a write with acks=0 reaches the leader', async () => {
  const { broker, moved, send } = await startAfterReset();
  // No response arrives, so this call ends only if the connection closes.
  const sending = toOutcome(send([moved], { acks: 0 }));
  const isOpen = broker.clock.sleep(MOMENT_MS).then(() => 'open');
  expect([await Promise.race([sending, isOpen]), await contents(broker)]).toEqual([
    'open',
    ['0:v'],
  ]);
});

test('the leader counts the write, and the former leader does not', async () => {
  const { broker, moved, send } = await startAfterReset();
  await send([moved]);
  const counts = broker.cluster.runningBrokers.map(
    ({ services }) => services.counters.topics.get('t')?.messagesIn ?? 0,
  );
  expect(counts).toEqual([0, 1, 0]);
});

test('a producer may miss several resets, and the moves of the tests between them', async () => {
  const { broker, moved, send } = await startAfterReset();
  await broker.reset();
  expect(await send([moved])).toEqual(['NONE']);
  await broker.moveLeader('t', moved, { to: 3 });
  expect(await send([moved])).toEqual([NOT_LEADER]);
  await broker.reset();
  expect(await send([moved])).toEqual(['NONE']);
});

test('a producer notices each moveLeader() without a target, also after a reset', async () => {
  const { broker, moved } = await startAfterReset();
  let knownLeader = 1;
  for (const _ of [1, 2, 3]) {
    const newLeader = await broker.moveLeader('t', moved);
    expect([knownLeader, 2]).not.toContain(newLeader);
    knownLeader = newLeader;
    await broker.reset();
  }
});

test('the former leader also accepts writes after a restore', async () => {
  const { broker, moved, send } = await startAfterReset();
  const snapshot = await broker.snapshot();
  await broker.moveLeader('t', moved, { to: 1 });
  await broker.restore(snapshot);
  expect([await send([moved]), await contents(broker)]).toEqual([['NONE'], ['0:v']]);
});

test('the ACLs of the producer apply', async () => {
  const settings = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': true,
  };
  const { broker, moved, send } = await startAfterReset({ settings });
  expect(await send([moved])).toEqual(['NONE']);
  const resource = { resourceType: 'topic', name: 't', patternType: 'literal' } as const;
  const rule = { principal: 'User:*', host: '*', operation: 'write', permission: 'deny' } as const;
  await createAcls(clientOf(broker), [{ ...resource, ...rule }]);
  expect(await send([moved])).toEqual(['TOPIC_AUTHORIZATION_FAILED']);
});

test.each([7, 12])('a transaction with version %i of Produce commits', async (version) => {
  const scene = await startAfterReset();
  const { broker, moved, send } = scene;
  const { producer, batch, coordinator } = await initTransactions(scene);
  // From version 12 on, the broker adds the partition to the transaction (KIP-890).
  if (version < 12) {
    expect(await send([moved], { version, batch })).toEqual(['INVALID_TXN_STATE']);
    await coordinator.request(AddPartitionsToTxn, 1, {
      v3AndBelowTransactionalId: 'tx',
      v3AndBelowProducerId: producer.producerId,
      v3AndBelowProducerEpoch: producer.producerEpoch,
      v3AndBelowTopics: [{ name: 't', partitions: [moved] }],
    });
  }
  expect([await send([moved], { version, batch }), await contents(broker)]).toEqual([['NONE'], []]);
  const request = { transactionalId: 'tx', ...producer, committed: true };
  await coordinator.request(EndTxn, version < 12 ? 1 : 5, request);
  await broker.clock.sleep(MOMENT_MS);
  expect(await contents(broker)).toEqual(['0:v']);
});

describe('a fault', () => {
  test.each([{ loseResponse: true }, { truncateResponse: true }] as const)(
    '%j comes after the write of KafkaJS has taken effect',
    async (effect) => {
      const { broker, moved, unmoved, send } = await startAfterReset();
      await broker.inject({ api: 'Produce', ...effect, times: 1 });
      await expect(send([moved, unmoved], KAFKAJS)).rejects.toMatchObject({ failure: 'closed' });
      expect(await contents(broker)).toEqual(['0:v', '0:v']);
    },
  );

  test('hits the write once, and the retry of an idempotent producer adds no copy', async () => {
    const { broker, moved, send } = await startAfterReset();
    const fault = await broker.inject({ api: 'Produce', loseResponse: true, times: 1 });
    const batch = { producerId: 7n, producerEpoch: 0, baseSequence: 0 };
    await expect(send([moved], { batch })).rejects.toMatchObject({ failure: 'closed' });
    expect(await contents(broker)).toEqual(['0:v']);
    expect(await send([moved], { batch })).toEqual(['NONE']);
    expect([await fault.hits(), await contents(broker)]).toEqual([1, ['0:v']]);
  });

  test('that hits a write of KafkaJS is its only error', async () => {
    const { broker, moved, send } = await startAfterReset();
    await broker.inject({ api: 'Produce', node: 2, error: 'NOT_ENOUGH_REPLICAS', times: 1 });
    expect(await send([moved], KAFKAJS)).toEqual(['NOT_ENOUGH_REPLICAS']);
  });

  test('that makes KafkaJS retry another request fails the write as a whole', async () => {
    const { broker, moved, unmoved, send } = await startAfterReset();
    await broker.inject({ api: 'Produce', node: 1, error: 'NOT_ENOUGH_REPLICAS', times: 1 });
    expect(await send([moved], KAFKAJS)).toEqual([NOT_LEADER]);
    expect(await send([unmoved], KAFKAJS)).toEqual(['NOT_ENOUGH_REPLICAS']);
    expect(await send([moved, unmoved], KAFKAJS)).toEqual([NOT_LEADER, NOT_LEADER]);
    expect(await send([moved])).toEqual(['NONE']);
  });

  test('that is over spares other producers once KafkaJS has refreshed its metadata', async () => {
    const { broker, moved, unmoved, send } = await startAfterReset();
    await broker.inject({ api: 'Produce', error: 'NOT_ENOUGH_REPLICAS', times: 1 });
    await send([unmoved], KAFKAJS);
    await clientOf(broker).fetchMetadata(['t']);
    expect(await send([moved], KAFKAJS)).toEqual(['NONE']);
  });

  test('that causes no retry for its topic lets a write of KafkaJS pass', async () => {
    const { broker, moved, send } = await startAfterReset();
    await broker.inject({ api: 'Produce', latency: 1 });
    await broker.inject({ topic: 'other', loseResponse: true, optional: true });
    await broker.inject({ api: 'Produce', error: 'MESSAGE_TOO_LARGE', times: 1 });
    expect(await send([moved], KAFKAJS)).toEqual(['MESSAGE_TOO_LARGE']);
    expect(await send([moved], KAFKAJS)).toEqual(['NONE']);
  });

  test('duplicates each record once', async () => {
    const { broker, moved, send } = await startAfterReset();
    const fault = await broker.inject({ topic: 't', duplicate: true });
    await send([moved]);
    expect([await fault.hits(), await contents(broker)]).toEqual([1, ['0:v', '1:v']]);
  });

  test('that names a node hits the writes to the partitions of that node, as requests() lists them', async () => {
    const settings = { 'ottla.request.journal.size': 100 };
    const { broker, moved, unmoved, send } = await startAfterReset({ settings });
    const filters = [1, 2, 3].map((node) => ({ api: 'Produce', node }) as const);
    const faults = await Promise.all(
      filters.map((filter) => broker.inject({ ...filter, latency: 1, optional: true })),
    );
    await send([moved]);
    await send([moved, unmoved]);
    expect(await Promise.all(faults.map((fault) => fault.hits()))).toEqual([1, 2, 0]);
    const requests = await Promise.all(filters.map((filter) => broker.requests(filter)));
    expect(requests.map(({ length }) => length)).toEqual([1, 2, 0]);
    const [first] = await broker.requests({ api: 'Produce' });
    expect(first?.node).toBe(2);
    expect(first).not.toHaveProperty('leaderIds');
  });

  test('that holds the requests of the leader holds the write until its removal', async () => {
    const { broker, moved, send } = await startAfterReset();
    const fault = await broker.inject({ api: 'Produce', node: 2, hold: true });
    const sending = send([moved]);
    await broker.clock.sleep(MOMENT_MS);
    expect(await contents(broker)).toEqual([]);
    await fault.remove();
    expect([await sending, await contents(broker)]).toEqual([['NONE'], ['0:v']]);
  });
});

test('after a kill of the leader, the whole request fails and hits no fault', async () => {
  const { broker, moved, unmoved, send } = await startAfterReset();
  const fault = await broker.inject({ api: 'Produce', latency: 1, optional: true });
  broker.cluster.node(2).kill();
  expect(await send([moved, unmoved])).toEqual([NOT_LEADER, NOT_LEADER]);
  expect(await fault.hits()).toBe(0);
  await expect(send([moved], { acks: 0 })).rejects.toMatchObject({ failure: 'closed' });
});

describe('a write that waits for a paused leader', () => {
  async function startWaitingWrite() {
    const { broker, moved, unmoved, send } = await startAfterReset();
    broker.cluster.node(2).pause();
    const outcome = send([moved, unmoved]).catch((error: unknown) => error);
    const isOpen = broker.clock.sleep(MOMENT_MS).then(() => 'open');
    expect(await Promise.race([outcome, isOpen])).toBe('open');
    return { broker, outcome };
  }

  test('succeeds when that resumes', async () => {
    const { broker, outcome } = await startWaitingWrite();
    broker.cluster.node(2).resume();
    expect(await outcome).toEqual(['NONE', 'NONE']);
    expect(await contents(broker)).toEqual(['0:v', '0:v']);
  });

  test.each([1, 2])('loses its connection and has no effect if node %i restarts', async (id) => {
    const { broker, outcome } = await startWaitingWrite();
    broker.cluster.node(id).kill();
    expect(await outcome).toMatchObject({ failure: 'closed' });
    await broker.cluster.repair();
    await broker.clock.sleep(MOMENT_MS);
    expect(await contents(broker)).toEqual([]);
  });
});

test('a write that waits for a disconnected leader is pending, and fails when that has lost its role', async () => {
  const { broker, moved, send } = await startAfterReset();
  broker.cluster.node(2).partition();
  const sending = send([moved]);
  await broker.clock.sleep(MOMENT_MS);
  expect(broker.cluster.traffic.pendingWrites.size).toBe(1);
  await broker.clock.sleep(20_000);
  broker.cluster.node(2).heal();
  expect([await sending, broker.cluster.traffic.pendingWrites.size]).toEqual([[NOT_LEADER], 0]);
});

describe('a kill of the leader closes the connection of a write that waits', () => {
  /** Kills node 2 as soon as the request has arrived. Node 1 must survive that. */
  async function expectClosedByKill({ broker, unmoved }: Scene, sending: Promise<unknown>) {
    const { cluster, clock } = broker;
    const outcome = sending.catch((error: unknown) => error);
    await new Promise<void>((resolve) => {
      cluster.traffic.addStage({
        type: 'outdated',
        handle({ entry }, next) {
          if (entry.api === 'Produce') resolve();
          return next();
        },
      });
    });
    cluster.node(2).kill();
    const isOpen = clock.sleep(MOMENT_MS).then(() => 'open');
    expect(await Promise.race([outcome, isOpen])).toMatchObject({ failure: 'closed' });
    await isOpen;
    expect(cluster.traffic.pendingWrites.size).toBe(0);
    cluster.node(3).resume();
    await broker.write('t', unmoved);
    expect(cluster.node(1).state).toBe('running');
  }

  test('for a follower', async () => {
    const scene = await startAfterReset();
    scene.broker.cluster.node(3).pause();
    await expectClosedByKill(scene, scene.send([scene.moved]));
  });

  test('for a hold', async () => {
    const scene = await startAfterReset();
    await scene.broker.inject({ api: 'Produce', node: 2, hold: true });
    await expectClosedByKill(scene, scene.send([scene.moved]));
  });

  test('for the coordinator of its transaction', async () => {
    const scene = await startAfterReset();
    const { batch } = await initTransactions(scene);
    await scene.broker.moveCoordinator({ transactionalId: 'tx', to: 3 });
    await expectClosedByKill(scene, scene.send([scene.moved], { version: 12, batch }));
  });

  test('for its validation on another thread', async () => {
    const scene = await startAfterReset();
    const options = { value: 'v'.repeat(8 * 1024 * 1024), batch: { compression: 'gzip' } } as const;
    await expectClosedByKill(scene, scene.send([scene.moved], options));
  });
});
