/**
 * The commands of Redpanda's `rpk` that health checks and containers for topics use. Redpanda asks
 * its admin API for the health of a cluster. Here it follows from Kafka's metadata.
 */
import { existsSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { splitList } from '../../base/split-list';
import { errorMessage } from '../../base/system-error';
import { errorName } from '../../protocol/errors';
import type { Properties } from '../../settings/settings';
import { type ClusterClient, ResponseError } from '../../tools/admin/cluster-client';
import { createTopics, listTopics } from '../../tools/admin/topics';
import { RPK_OPTIONS } from '../container/redpanda/rpk-options';
import { bootstrapUser, splitRpkArgs } from '../container/redpanda/settings';
import { addressFile } from '../container/redpanda/start';
import { FAILED } from '../shared/output';
import { readProperties } from '../shared/properties-file';
import { settingsOf } from '../shared/values';
import { integerOf, UsageError } from './arguments';
import type { Terminal, Tool, ToolContext } from './tool';

type Options = ReturnType<typeof parse>['values'];
type Command = (
  client: ClusterClient,
  print: ToolContext['print'],
  options: Options,
  names: readonly string[],
) => Promise<number>;

const SUMMARY =
  'ottla supports rpk cluster health, cluster info, topic create, topic list and redpanda start';
const UNHEALTHY = 10;
const WATCH_MS = 500;
/** Health checks expect a quick response. */
const TIMEOUT_MS = '5000';

export const RPK: Tool = {
  summary: SUMMARY,
  async run({ positionals: args }, { connect, print, env }): Promise<number> {
    const { values, positionals } = parse(splitRpkArgs(args));
    if (values.help || positionals.length === 0) return print(`${SUMMARY}.`).then(() => 0);
    const name = positionals.slice(0, 2).join(' ');
    const command = COMMANDS.get(name);
    if (command === undefined) throw new UsageError(`${SUMMARY}, but not '${name}'`);
    const client = await connect(connection(values, env, command === health));
    return command(client, print, values, positionals.slice(2));
  },
};

function parse(args: string[]) {
  try {
    return parseArgs({ args, options: RPK_OPTIONS, allowPositionals: true });
  } catch (error) {
    const option = /'(-[^' ]+)/.exec(errorMessage(error))?.[1];
    const isUnknown = errorMessage(error).startsWith('Unknown');
    throw new UsageError(isUnknown ? `ottla does not support ${option}` : errorMessage(error));
  }
}

/** Flags override `-X`, which overrides the environment variables. */
function connection(options: Options, env: Terminal['env'], isForAdminApi: boolean): Properties {
  const x = settingsOf(options['config-opt'] ?? [], '-X');
  const unknown = [...x.keys()].find(
    (name) => !/^(brokers|admin\.hosts|user|pass|sasl\.mechanism)$/.test(name),
  );
  if (unknown !== undefined) throw new UsageError(`ottla does not support -X ${unknown}`);
  const ofTls = Object.keys(env).find(
    (name) => name.startsWith('RPK_TLS_') && env[name] && env[name] !== 'false',
  );
  if (ofTls !== undefined) throw new UsageError(`ottla does not support ${ofTls}`);
  const get = (name: string) => x.get(name) ?? env[`RPK_${name.toUpperCase().replace('.', '_')}`];
  // The admin API is not served, so its hosts are contacted on Kafka's usual port.
  const adminHosts = splitList(options['api-urls'] ?? get('admin.hosts')).map((host) =>
    host.replace(/^\w+:\/\/|:\d+$/g, ''),
  );
  const own = existsSync(addressFile()) ? readProperties(addressFile()) : new Map<string, string>();
  const servers = options.brokers ?? get('brokers') ?? env.REDPANDA_BROKERS ?? own.get('address');
  // The admin API needs no login, so a health check names no user.
  const first = bootstrapUser(isForAdminApi && own.get('protocol') === 'SASL_PLAINTEXT' ? env : {});
  const user = options.user ?? get('user') ?? first.user;
  const password = options.password ?? get('pass') ?? first.password ?? '';
  const properties = new Map([
    ['bootstrap.servers', servers ?? (adminHosts.join(',') || '127.0.0.1')],
    ['default.api.timeout.ms', TIMEOUT_MS],
  ]);
  if (user === undefined) return properties;
  const login = `username=${JSON.stringify(user)} password=${JSON.stringify(password)}`;
  return properties
    .set('security.protocol', 'SASL_PLAINTEXT')
    .set(
      'sasl.mechanism',
      (options['sasl-mechanism'] ?? get('sasl.mechanism') ?? first.mechanism).toUpperCase(),
    )
    .set(
      'sasl.jaas.config',
      `org.apache.kafka.common.security.scram.ScramLoginModule required ${login};`,
    );
}

const health: Command = async (client, print, options) => {
  for (let former = ''; ; await client.platform.clock.sleep(WATCH_MS)) {
    const { brokers, topics, controllerId } = await client.retry(() => client.metadata(null));
    const partitions = topics.flatMap(({ name, partitions }) =>
      partitions.map((one) => ({ ...one, name: `kafka/${name}/${one.partitionIndex}` })),
    );
    const running = brokers.map(({ nodeId }) => nodeId);
    const all = [
      ...new Set([...running, ...partitions.flatMap(({ replicaNodes }) => [...replicaNodes])]),
    ].sort((a, b) => a - b);
    const down = all.filter((id) => !running.includes(id));
    const leaderless = partitions.filter(({ leaderId }) => leaderId < 0).map(({ name }) => name);
    const behind = partitions
      .filter((one) => one.isrNodes.length < one.replicaNodes.length)
      .map(({ name }) => name);
    const reasons = Object.entries({
      nodes_down: down,
      leaderless_partitions: leaderless,
      under_replicated_partitions: behind,
    })
      .filter(([, items]) => items.length > 0)
      .map(([reason]) => reason);
    const list = (items: readonly unknown[]) => `[${items.join(' ')}]`;
    const lines = section(
      'CLUSTER HEALTH OVERVIEW',
      table([
        ['Healthy:', reasons.length === 0],
        ['Unhealthy reasons:', list(reasons)],
        ['Controller ID:', controllerId],
        ['All nodes:', list(all)],
        ['Nodes down:', list(down)],
        [`Leaderless partitions (${leaderless.length}):`, list(leaderless)],
        [`Under-replicated partitions (${behind.length}):`, list(behind)],
      ]),
    );
    if (lines.join() !== former) await print(...lines);
    former = lines.join();
    if (options['exit-when-healthy'] ? reasons.length === 0 : !options.watch)
      return reasons.length === 0 ? 0 : UNHEALTHY;
  }
};

const info: Command = async (client, print) => {
  const { clusterId, brokers, controllerId } = await client.retry(() => client.metadata([]));
  const rows = brokers.map(({ nodeId, host, port }) => [
    `${nodeId}${nodeId === controllerId ? '*' : ''}`,
    host,
    port,
  ]);
  const topics = await topicTable(client, []);
  await print(
    ...section('CLUSTER', [clusterId ?? '', '']),
    ...section('BROKERS', [...table([['ID', 'HOST', 'PORT'], ...rows]), '']),
    ...(topics.length > 1 ? section('TOPICS', [...topics, '']) : []),
  );
  return 0;
};

const list: Command = async (client, print, _options, names) => {
  await print(...(await topicTable(client, names)));
  return 0;
};

const create: Command = async (client, print, options, names) => {
  if (names.length === 0) throw new UsageError('name at least one topic');
  const request = {
    partitions: integerOf('--partitions', options.partitions ?? '-1'),
    replicationFactor: integerOf('--replicas', options.replicas ?? '-1'),
    settings: settingsOf(options['topic-config'] ?? [], '--topic-config'),
    ifNotExists: options['if-not-exists'],
  };
  const rows = [['TOPIC', 'STATUS']];
  let exitCode = 0;
  for (const topic of names) {
    try {
      const created = await client.retry(() => createTopics(client, [{ ...request, topic }]));
      rows.push([topic, created.length > 0 ? 'OK' : 'OK (topic already exists)']);
    } catch (error) {
      if (!(error instanceof ResponseError)) throw error;
      rows.push([topic, `${errorName(error.code)}: ${error.brokerMessage ?? error.message}`]);
      exitCode = FAILED;
    }
  }
  await print(...table(rows));
  return exitCode;
};

const COMMANDS = new Map([
  ['cluster health', health],
  ['cluster info', info],
  ['cluster metadata', info],
  ['cluster status', info],
  ['topic create', create],
  ['topic list', list],
  ['topic ls', list],
]);

async function topicTable(client: ClusterClient, names: readonly string[]): Promise<string[]> {
  const rows = (await client.retry(() => listTopics(client)))
    .filter(({ topic }) => names.length === 0 || names.includes(topic))
    .map(({ topic, partitions, replicationFactor }) => [topic, partitions, replicationFactor]);
  return table([['NAME', 'PARTITIONS', 'REPLICAS'], ...rows]);
}

const section = (title: string, lines: readonly string[]): string[] => [
  title,
  '='.repeat(title.length),
  ...lines,
];

function table(rows: readonly (readonly unknown[])[]): string[] {
  const width = (column: number) =>
    Math.max(4, ...rows.map((row) => String(row[column]).length)) + 2;
  const widths = (rows[0] ?? []).map((_cell, column) => width(column));
  return rows.map((row) =>
    row
      .map((cell, column) => String(cell).padEnd(widths[column] ?? 0))
      .join('')
      .trimEnd(),
  );
}
