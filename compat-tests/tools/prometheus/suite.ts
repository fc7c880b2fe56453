/** A real Prometheus scrapes three nodes under load, with the dashboard and the rules of docs/. */
import { deepStrictEqual, match, ok, strictEqual } from 'node:assert';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { setOffsets } from '../../../src/tools/admin/group-offsets';
import { createTopics } from '../../../src/tools/admin/topics';
import { METRICS } from '../../../src/tools/metrics/catalog';
import { adminOf, commit } from '../../../test/tools/metrics/admin';
import { scrape, valuesOf } from '../../../test/tools/metrics/scrape';
import { freePort } from '../../support/free-port';
import { LocalCluster } from '../../support/local-cluster';
import { COMMAND, formatOttla, startOttlaNode, temporaryDir } from '../../support/ottla';
import { run, runOrThrow } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { untilNoError } from '../../support/until';
import { missingPrometheus, Prometheus, programOf, RULES } from './prometheus';

const TOKEN = 'token-of-the-test';
const HOSTILE_GROUP = 'a"} 1\n\\n\r\0<script>';
const PARTITIONS = 6;

export const suite: OwnBrokersSuite = {
  name: 'prometheus',
  broker: 'own',
  missing: missingPrometheus,
  cases: [
    { name: 'promtool accepts the rules', run: checkRules },
    { name: 'the alerts for lag fire, also if it becomes unknown', run: testLagAlerts },
    {
      name: 'three nodes under load fill the dashboard, lag is exact, and a killed node fires an alert',
      run: () => withMonitoredCluster([hasAllData, isAccepted, countsOnce, hasExactLag, alerts]),
    },
    { name: 'a node that is only a controller reports no broker', run: scrapeController },
  ],
};

interface Monitored {
  readonly cluster: LocalCluster;
  readonly targets: readonly string[];
  readonly prometheus: Prometheus;
  stopLoad(): Promise<void>;
}

async function checkRules(): Promise<void> {
  await runOrThrow(await programOf('promtool'), ['check', 'rules', RULES]);
  const unknown = [...readFileSync(RULES, 'utf8').matchAll(/\b(kafka|ottla|process)_\w+/g)]
    .map(([name]) => name)
    .filter((name) => !(name in METRICS));
  deepStrictEqual(unknown, []);
}

async function testLagAlerts(): Promise<void> {
  const labelsOf = (group: string) => `consumergroup="${group}",job="ottla",topic="orders"`;
  const series = (name: string, group: string, values: string) => ({
    series: `${name}{${labelsOf(group)}}`,
    values,
  });
  const firing = (alert: string, group: string) => ({
    labels: `ALERTS{alertname="${alert}",alertstate="firing",severity="warning",${labelsOf(group)}}`,
    value: 1,
  });
  const test = {
    interval: '1m',
    input_series: [
      ...['partly', 'emptied', 'queue', 'lost'].map((group) =>
        series('ottla_consumergroup_uncommitted_partitions', group, '0+0x20'),
      ),
      series('kafka_consumergroup_lag_sum', 'partly', '10+0x20'),
      series('ottla_consumergroup_unread_offsets', 'partly', '10106+0x20'),
      series('kafka_consumergroup_lag_sum', 'emptied', '1990+0x20'),
      series('ottla_consumergroup_unread_offsets', 'emptied', '0+0x20'),
      series('ottla_sharegroup_unread_offsets', 'queue', '5000+0x20'),
      series('ottla_sharegroup_lag_seconds', 'queue', '600+0x20'),
      series('ottla_consumergroup_unread_offsets', 'lost', '5000 stale'),
    ],
    promql_expr_test: [
      {
        expr: 'ALERTS',
        eval_time: '15m',
        exp_samples: [
          firing('TooLargeConsumerGroupLag', 'partly'),
          firing('TooLargeShareGroupLag', 'queue'),
          firing('ShareGroupIsLate', 'queue'),
          firing('GroupLagIsUnknown', 'lost'),
        ],
      },
    ],
  };
  const dir = temporaryDir();
  try {
    const file = join(dir.path, 'test.yml');
    writeFileSync(file, JSON.stringify({ rule_files: [RULES], tests: [test] }));
    await runOrThrow(await programOf('promtool'), ['test', 'rules', file]);
  } finally {
    dir.end();
  }
}

async function withMonitoredCluster(steps: ((given: Monitored) => Promise<void>)[]): Promise<void> {
  const dir = temporaryDir();
  const cleanUps: (() => unknown)[] = [dir.end];
  try {
    const cluster = await LocalCluster.start(dir.path, {
      nodes: 3,
      // With `flush.messages`, every node has fsyncs to report.
      settings: {
        'ottla.http.port': '0',
        'ottla.metrics.token': TOKEN,
        'log.flush.interval.messages': '50',
      },
    });
    cleanUps.unshift(() => cluster.stop());
    const targets = cluster.nodes.map(({ server }) => new URL(httpUrlOf(server?.stdout)).host);
    const prometheus = await Prometheus.start(dir.path, targets, TOKEN);
    cleanUps.unshift(() => prometheus.stop());
    const stopLoad = await startLoad(cluster);
    cleanUps.unshift(stopLoad);
    for (const step of steps) await step({ cluster, targets, prometheus, stopLoad });
  } finally {
    for (const cleanUp of cleanUps) await cleanUp();
  }
}

const httpUrlOf = (stdout = ''): string => /"httpUrl":"([^"]+)"/.exec(stdout)?.[1] ?? '';

/** A group reads `busy` while it is written. Three other groups are behind in `quiet`. */
async function startLoad({ bootstrapServers }: LocalCluster): Promise<() => Promise<void>> {
  const brokers = bootstrapServers.split(',');
  const admin = adminOf(brokers[0] ?? '');
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  const consumer = kafka.consumer({ groupId: 'live', maxWaitTimeInMs: 100 });
  const messages = (count: number) => Array.from({ length: count }, () => ({ value: 'value' }));
  const shape = { partitions: PARTITIONS, replicationFactor: 3 };
  await createTopics(admin, [
    { topic: 'busy', ...shape },
    { topic: 'quiet', ...shape },
  ]);
  await producer.connect();
  await producer.send({ topic: 'quiet', messages: messages(10 * PARTITIONS) });
  await commit(admin, 'behind', 'quiet', [0, 1, 2, 3, 5, 10]);
  await commit(admin, HOSTILE_GROUP, 'quiet', [4]);
  const start = [{ topic: 'quiet', partition: 0, newOffset: 3 }];
  await admin.retry(() => setOffsets(admin, { group: 'queue', type: 'share' }, start));
  admin.close();
  await consumer.subscribe({ topic: 'busy', fromBeginning: true });
  await consumer.run({ eachBatch: async () => undefined });
  let isStopped = false;
  const writing = (async () => {
    while (!isStopped) {
      await producer.send({ topic: 'busy', messages: messages(60) });
      await sleep(20);
    }
  })();
  // The function that stops the load reports the error.
  writing.catch(() => undefined);
  return async () => {
    isStopped = true;
    await writing.finally(() => Promise.all([producer.disconnect(), consumer.disconnect()]));
  };
}

/** The queries of the panels and of the variables, as Grafana sends them with "All" selected. */
function dashboardQueries(): string[] {
  const { panels, templating } = JSON.parse(
    readFileSync(resolve(__dirname, '../../../docs/grafana-dashboard.json'), 'utf8'),
  ) as { panels: { targets?: { expr: string }[] }[]; templating: { list: { query: string }[] } };
  const ofVariables = templating.list.flatMap(({ query }) => {
    const [, series, label] = /^label_values\((.+), (\w+)\)$/.exec(query) ?? [];
    return series === undefined ? [] : `count by (${label}) (${series})`;
  });
  return [
    ...panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr)),
    ...ofVariables,
  ].map((query) =>
    query
      .replaceAll('$job', 'ottla')
      .replaceAll('$__rate_interval', '1m')
      .replace(/\$(instance|topic|group)/g, '.*'),
  );
}

async function hasAllData({ prometheus }: Monitored): Promise<void> {
  const names = Object.entries(METRICS)
    .filter(([, { help }]) => process.platform === 'linux' || !help.includes('Only on Linux'))
    .map(([name, { type }]) => (type === 'histogram' ? `${name}_bucket` : name));
  const mustRise = [
    // First, because these fall to 0 again after a minute.
    'kafka_server_raftmetrics_fetch_records_rate',
    'kafka_server_raftmetrics_commit_latency_avg',
    'sum(kafka_server_brokertopicmetrics_bytesout_total{topic="busy"})',
    'sum(ottla_consumergroup_rebalances_total{consumergroup="live",cause="member_joined"})',
    'kafka_server_raftchannelmetrics_incoming_byte_total',
    'ottla_consumergroup_lag_seconds{consumergroup="behind"}',
  ].map((query) => `${query} > 0`);
  for (const query of [...mustRise, ...dashboardQueries(), ...names]) {
    await untilNoError(async () => {
      const samples = await prometheus.query(query);
      ok(
        samples.some(({ value }) => Number.isFinite(value)),
        `no data for ${query}`,
      );
    });
  }
}

/** The established names break promtool's rules of style, which gives the exit code 3. */
async function isAccepted({ targets }: Monitored): Promise<void> {
  for (const target of targets) {
    const headers = { authorization: `Bearer ${TOKEN}` };
    const input = await (await fetch(`http://${target}/metrics`, { headers })).text();
    match(input, /^# TYPE ottla_/m);
    const { exitCode, stderr } = await run(await programOf('promtool'), ['check', 'metrics'], {
      input,
    });
    strictEqual(exitCode, 3, stderr);
    deepStrictEqual(
      stderr
        .trim()
        .split('\n')
        .filter((line) => !line.startsWith('kafka_')),
      [],
    );
  }
}

async function countsOnce({ prometheus }: Monitored, brokers = 3): Promise<void> {
  const ofCluster = '{__name__=~"kafka_broker.*|kafka_topic_.*|.*consumergroup.*"}';
  const named = 'count by (__name__, id, topic, partition, consumergroup, cause)';
  const expected = {
    [`max(${named} (${ofCluster}))`]: 1,
    'sum(kafka_brokers)': brokers,
    'sum(kafka_controller_kafkacontroller_activecontrollercount)': 1,
    'count(kafka_topic_partition_current_offset{topic="busy"})': PARTITIONS,
    'sum(kafka_topic_partitions) - sum(kafka_server_replicamanager_leadercount)': 0,
    'sum(kafka_server_brokertopicmetrics_failedproducerequests_total)': 0,
    'count(kafka_consumergroup_members)': 4,
  };
  await untilNoError(async () => {
    for (const [query, value] of Object.entries(expected)) {
      strictEqual((await prometheus.query(query))[0]?.value, value, query);
    }
  });
}

async function hasExactLag({ cluster, prometheus }: Monitored): Promise<void> {
  const args = [COMMAND, 'groups', 'describe', 'behind', '-b', cluster.bootstrapServers, '--json'];
  const described = JSON.parse((await runOrThrow(process.execPath, args)).stdout) as {
    lag: number;
    partitions: { partition: number; lag: number }[];
  };
  strictEqual(described.lag, 39);
  await untilNoError(async () => {
    const lags = await prometheus.query('kafka_consumergroup_lag{consumergroup="behind"}');
    deepStrictEqual(
      new Map(lags.map(({ labels, value }) => [Number(labels.partition), value])),
      new Map(described.partitions.map(({ partition, lag }) => [partition, lag])),
    );
    const [sum] = await prometheus.query(
      'sum(kafka_consumergroup_lag_sum{consumergroup="behind"})',
    );
    strictEqual(sum?.value, described.lag);
    const unread = await prometheus.query('sum(ottla_consumergroup_unread_offsets{topic="quiet"})');
    // The hostile group has committed in one partition of six.
    strictEqual(unread[0]?.value, described.lag + 56);
    const ofShareGroup = await prometheus.query('ottla_sharegroup_lag{consumergroup="queue"}');
    deepStrictEqual(
      ofShareGroup.map(({ value }) => value),
      [7],
    );
  });
}

/** Node 1 has reported the series of the cluster. */
async function alerts(monitored: Monitored): Promise<void> {
  const firing = async () =>
    (await monitored.prometheus.query('ALERTS{alertstate="firing"}')).map(
      ({ labels }) => labels.alertname,
    );
  await monitored.stopLoad();
  await untilNoError(async () => deepStrictEqual(await firing(), []));
  await monitored.cluster.killNode(1);
  await untilNoError(async () =>
    ok((await firing()).includes('UnderReplicatedPartitions'), 'no alert'),
  );
  await countsOnce(monitored, 2);
  await hasExactLag(monitored);
}

async function scrapeController(): Promise<void> {
  const dir = temporaryDir();
  const file = join(dir.path, 'controller.properties');
  const port = await freePort();
  const lines = [
    'process.roles=controller',
    'node.id=1',
    `listeners=CONTROLLER://localhost:${port}`,
    'controller.listener.names=CONTROLLER',
    `controller.quorum.voters=1@localhost:${port}`,
    `log.dirs=${join(dir.path, 'data')}`,
    'ottla.http.port=0',
  ];
  writeFileSync(file, `${lines.join('\n')}\n`);
  await formatOttla(file, 'MkU3OEVBNTcwNTJENDM2Qg');
  const server = await startOttlaNode(file);
  try {
    await untilNoError(async () => {
      const all = await scrape({ httpUrl: httpUrlOf(server.stdout) });
      deepStrictEqual(valuesOf(all, 'kafka_controller_kafkacontroller_activecontrollercount'), [1]);
      deepStrictEqual(valuesOf(all, 'kafka_server_raftmetrics_current_leader'), [1]);
      deepStrictEqual(
        all.filter(({ name }) => /broker|replicamanager/.test(name)),
        [],
      );
    });
  } finally {
    await server.stop();
    dir.end();
  }
}
