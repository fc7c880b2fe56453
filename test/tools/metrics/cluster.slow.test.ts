import { startCluster } from '../../../src/testing/embed/start-cluster';
import { createTopics, deleteTopic } from '../../../src/tools/admin/topics';
import { eventually } from '../../support/eventually';
import { adminOf, commit } from './admin';
import { type Series, scrape, valuesOf } from './scrape';

const SETTINGS = { 'ottla.http.port': 0, 'offsets.topic.num.partitions': 3 };
const LAG = 'kafka_consumergroup_lag';

/** Broker 1 coordinates the group `g`, and broker n + 1 leads partition n, with a lag of 1. */
async function withLag(replicas: number[][], settings = {}) {
  const cluster = await startCluster({ settings: { ...SETTINGS, ...settings } });
  const admin = adminOf(`localhost:${cluster.node(1).port}`);
  await createTopics(admin, [{ topic: 't', replicas }]);
  await cluster.produce(
    't',
    [0, 1, 2].map((partition) => ({ value: 'v', partition })),
  );
  await commit(admin, 'g', 't', [0, 0, 0]);
  await cluster.moveCoordinator({ group: 'g', to: 1 });
  admin.close();
  await eventually(async () => valuesOf(await scrape(cluster.node(1)), `${LAG}_sum`)[0] === 3);
  return cluster;
}

const aboutTheCluster = (all: readonly Series[]): string[] =>
  all
    .filter(({ name }) => /^kafka_(broker|topic_)|consumergroup/.test(name))
    .map(({ name, labels }) => name + JSON.stringify(labels));

test('a broker that is cut off leaves the series of the cluster to the others', async () => {
  const replicas = [
    [1, 2, 3],
    [2, 3, 1],
    [3, 1, 2],
  ];
  await using cluster = await withLag(replicas, {
    'broker.session.timeout.ms': 3000,
    'broker.heartbeat.interval.ms': 300,
  });
  const [one, two, three] = [cluster.node(1), cluster.node(2), cluster.node(3)];
  const eachComesOnce = async (brokers: number) => {
    const all = await scrape(...cluster.nodes);
    expect(valuesOf(all, 'kafka_brokers')).toEqual([brokers]);
    expect(valuesOf(all, LAG)).toEqual([1, 1, 1]);
    expect(valuesOf(all, 'kafka_topic_partition_current_offset', { topic: 't' })).toEqual([
      1, 1, 1,
    ]);
    expect(aboutTheCluster(all)).toEqual([...new Set(aboutTheCluster(all))]);
    return true;
  };
  await eventually(() => eachComesOnce(3));

  one.partition(2, 3);
  await eventually(async () => valuesOf(await scrape(two, three), 'kafka_brokers').length > 0);
  // Each side measures the session for itself, so either can be the first to notice its end.
  await eventually(async () => aboutTheCluster(await scrape(one)).length === 0);
  const alone = await scrape(one);
  expect(valuesOf(alone, 'kafka_server_replicamanager_partitioncount')).toEqual([6]);
  await eventually(() => eachComesOnce(2));

  cluster.heal();
  await eventually(() => eachComesOnce(3));
});

test('a leader that hangs or is dead has no lag, and the scrape succeeds', async () => {
  await using cluster = await withLag([[1], [2], [3]], { 'broker.session.timeout.ms': 60_000 });
  const isUnknownOnlyThere = async () => {
    const all = await scrape(cluster.node(1));
    expect(valuesOf(all, LAG, { partition: '2' })).toEqual([]);
    expect(valuesOf(all, `${LAG}_sum`)).toEqual([]);
    expect(valuesOf(all, 'ottla_consumergroup_lag_seconds')).toEqual([]);
    expect(valuesOf(all, 'kafka_consumergroup_current_offset')).toEqual([0, 0, 0]);
    return valuesOf(all, LAG).length === 2;
  };
  cluster.node(3).pause();
  await isUnknownOnlyThere();
  cluster.node(3).kill();
  await eventually(isUnknownOnlyThere);

  await cluster.node(3).restart();
  await eventually(async () => valuesOf(await scrape(...cluster.nodes), `${LAG}_sum`)[0] === 3);
});

test('the active controller counts partitions without a leader, and unclean elections', async () => {
  const settings = {
    ...SETTINGS,
    'unclean.leader.election.enable': true,
    'min.insync.replicas': 1,
  };
  await using cluster = await startCluster({ controllers: 1, settings });
  const admin = adminOf(`localhost:${cluster.node(1).port}`);
  await createTopics(admin, [{ topic: 't', replicas: [[2, 3]] }]);
  admin.close();
  const reaches = (name: string, value: number) =>
    eventually(async () => valuesOf(await scrape(cluster.node(1)), name)[0] === value);
  const states = valuesOf(
    await scrape(...cluster.nodes),
    'kafka_server_raftmetrics_current_state',
    {
      current_state: 'observer',
    },
  );
  expect(states).toEqual([1, 1]);

  await cluster.node(3).stop();
  await cluster.node(2).stop();
  await reaches('kafka_controller_kafkacontroller_offlinepartitionscount', 1);
  await reaches('kafka_topic_partition_leader', -1);
  await cluster.node(3).restart();
  await reaches('kafka_controller_controllerstats_uncleanleaderelections_total', 1);
  await reaches('kafka_controller_kafkacontroller_offlinepartitionscount', 0);
});

test('a scrape describes whole topics, although they come and go meanwhile', async () => {
  await using cluster = await startCluster({ nodes: 1, settings: SETTINGS });
  const admin = adminOf(cluster.bootstrapServers);
  let isChanging = true;
  const changes = (async () => {
    for (let round = 0; round < 3; round++) {
      await createTopics(admin, [{ topic: 't', partitions: 1000 }]);
      await deleteTopic(admin, 't');
    }
  })().finally(() => {
    isChanging = false;
    admin.close();
  });
  while (isChanging) {
    const all = await scrape(...cluster.nodes);
    const [count = 0] = valuesOf(all, 'kafka_topic_partitions');
    expect(valuesOf(all, 'kafka_topic_partition_leader')).toHaveLength(count);
  }
  await changes;
});
