/** What a node logs if something is retried all the time, or happens to many partitions. */
import { CreateTopics } from '../../src/protocol/apis/create-topics';
import { FindCoordinator } from '../../src/protocol/apis/find-coordinator';
import { InitProducerId } from '../../src/protocol/apis/init-producer-id';
import { OffsetCommit } from '../../src/protocol/apis/offset-commit';
import { Errors } from '../../src/protocol/errors';
import { BrokerCluster } from '../support/broker-cluster';

const THREE = ['broker,controller', 'broker,controller', 'broker,controller'] as const;

/** How often each node has logged each event since the last call. */
function timesLogged(cluster: BrokerCluster): ReadonlyMap<string, number> {
  const times = new Map<string, number>();
  for (const { nodeId, level, event } of cluster.lines.splice(0)) {
    const name = `${nodeId}: ${event}`;
    if (level !== 'debug') times.set(name, (times.get(name) ?? 0) + 1);
  }
  return times;
}

test('a problem that lasts is logged once when it starts and once when it has ended', async () => {
  const settings = { 'min.insync.replicas': '3' };
  const cluster = await BrokerCluster.start({ roles: THREE, settings });
  const created = await cluster.ask(1, CreateTopics, {
    topics: [{ name: 't', numPartitions: 1, replicationFactor: 3, assignments: [], configs: [] }],
    timeoutMs: 30_000,
    validateOnly: false,
  });
  const topicId = created.topics[0]?.topicId as string;
  const find = () => cluster.ask(1, FindCoordinator, { keyType: 0, coordinatorKeys: ['g'] });
  await find();
  await cluster.advance(1000);
  const coordinator = (await find()).coordinators[0]?.nodeId as number;
  const commit = async (): Promise<number | undefined> => {
    const partition = { partitionIndex: 0, committedOffset: 1n, committedMetadata: null };
    const { topics } = await cluster.ask(coordinator, OffsetCommit, {
      groupId: 'g',
      generationIdOrMemberEpoch: -1,
      memberId: '',
      topics: [{ topicId, partitions: [partition] }],
    });
    return topics[0]?.partitions[0]?.errorCode;
  };
  expect(await commit()).toBe(Errors.NONE);

  const killed = cluster.ids.find((id) => id !== coordinator) as number;
  cluster.kill(killed);
  await cluster.until(() => cluster.running.length === 2);
  await cluster.advance(10_000);
  timesLogged(cluster);
  for (let tries = 0; tries < 900; tries += 1) {
    expect(await commit()).toBe(Errors.COORDINATOR_NOT_AVAILABLE);
    await cluster.advance(100);
  }
  const event = 'records could not be written to a log';
  const during = timesLogged(cluster);
  expect(during.get(`${coordinator}: ${event}`)).toBe(1);
  expect(Math.max(...during.values())).toBe(1);

  await cluster.outcome(cluster.boot(killed));
  await cluster.advance(60_000);
  const ended = cluster.lines.filter((line) => line.event === `resolved: ${event}`);
  expect(ended).toMatchObject([{ nodeId: coordinator, fields: { times: expect.any(Number) } }]);
  expect(ended[0]?.fields.times).toBeGreaterThanOrEqual(900);
  expect(await commit()).toBe(Errors.NONE);
});

test('a voter without a majority does not log each election that it cannot win', async () => {
  const cluster = await BrokerCluster.start({ roles: THREE });
  cluster.kill(1);
  cluster.kill(2);
  timesLogged(cluster);
  await cluster.advance(90_000);
  const times = timesLogged(cluster);
  expect(times.get('3: election timed out')).toBe(1);
  expect(Math.max(...times.values())).toBeLessThanOrEqual(3);
});

test.each([1, 3])('a restart of %i killed nodes logs no line per partition', async (nodes) => {
  const settings = {
    'transaction.state.log.replication.factor': String(nodes),
    'transaction.state.log.min.isr': '1',
  };
  const cluster = await BrokerCluster.start({ roles: THREE.slice(0, nodes), settings });
  // These ids put records into most of the 50 partitions of the transaction log.
  const coordinatorKeys = Array.from({ length: 100 }, (_, index) => `tx-${index}`);
  const { coordinators } = await cluster.ask(1, FindCoordinator, { keyType: 1, coordinatorKeys });
  await cluster.advance(1000);
  for (const { nodeId, key } of coordinators) {
    await cluster.ask(nodeId, InitProducerId, { transactionalId: key, transactionTimeoutMs: 1000 });
  }
  for (const id of cluster.ids) cluster.kill(id);
  timesLogged(cluster);

  await cluster.outcome(Promise.all(cluster.ids.map((id) => cluster.boot(id))));
  await cluster.advance(10_000);
  const elections = cluster.lines.filter(({ event }) => event.includes('leader elected'));
  expect([...timesLogged(cluster)].filter(([, times]) => times > 10)).toEqual([]);
  expect(elections).toMatchObject([{ fields: { partitions: 50 } }]);
});
