/**
 * The commands of Redpanda's `rpk` with which compose files check health and create topics. The
 * real `rpk` asks Redpanda's admin API for the health. This one derives it from Kafka's metadata.
 */
import { parseArgs } from 'node:util';
import type { NodeId } from '../../base/ids';
import { errorMessage } from '../../base/system-error';
import { errorName } from '../../protocol/errors';
import {
  type ClusterClient,
  type ClusterMetadata,
  ResponseError,
} from '../../tools/admin/cluster-client';
import { NO_LEADER } from '../../tools/admin/partitions';
import { createTopics, listTopics, type TopicListing } from '../../tools/admin/topics';
import { RPK_OPTIONS } from '../container/redpanda/rpk-options';
import { splitRpkArgs } from '../container/redpanda/settings';
import { FAILED } from '../shared/output';
import { parseSettingPairs } from '../shared/values';
import { parseSignedInteger, UsageError } from './arguments';
import { buildClientProperties, type ConnectionFlags, type RedpandaApi } from './rpk-connection';
import { alignCells } from './table';
import type { Print, Tool } from './tool';

/** All commands accept all flags, and ignore those that they do not use. */
interface Flags extends ConnectionFlags {
  readonly watch?: boolean;
  readonly 'exit-when-healthy'?: boolean;
  readonly partitions?: string;
  readonly replicas?: string;
  readonly 'topic-config'?: readonly string[];
  readonly 'if-not-exists'?: boolean;
}

interface CommandContext {
  readonly client: ClusterClient;
  readonly print: Print;
  readonly flags: Flags;
  /** The arguments after the name of the command. Only the `topic` commands read them. */
  readonly topics: readonly string[];
}

interface Command {
  readonly api: RedpandaApi;
  /** Resolves with the exit code. */
  run(context: CommandContext): Promise<number>;
}

/** Redpanda's name for a partition: `kafka/topic/index`. */
type PartitionPath = string;

interface Health {
  /** The reasons why the cluster is unhealthy, as Redpanda names them. */
  readonly reasons: readonly string[];
  readonly controllerId: NodeId;
  readonly allNodes: readonly NodeId[];
  readonly downNodes: readonly NodeId[];
  readonly leaderlessPartitions: readonly PartitionPath[];
  readonly underReplicatedPartitions: readonly PartitionPath[];
}

const SUMMARY =
  'ottla supports rpk cluster health, cluster info, topic create, topic list and redpanda start';
const UNHEALTHY_EXIT_CODE = 10;
const WATCH_INTERVAL_MS = 500;
const MIN_COLUMN_WIDTH = 4;
/** As a number of partitions or replicas, this selects the default of the broker. */
const BROKER_DEFAULT = '-1';

const COMMANDS = new Map<string, Command>([
  ['cluster health', { api: 'admin', run: runClusterHealth }],
  ['cluster info', { api: 'kafka', run: runClusterInfo }],
  ['cluster metadata', { api: 'kafka', run: runClusterInfo }],
  ['cluster status', { api: 'kafka', run: runClusterInfo }],
  ['topic create', { api: 'kafka', run: runTopicCreate }],
  ['topic list', { api: 'kafka', run: runTopicList }],
  ['topic ls', { api: 'kafka', run: runTopicList }],
]);
const WORDS_PER_COMMAND = 2;
/** Matches the global flags without a value that ottla does not support. */
const UNSUPPORTED_SWITCH = /tls-enabled$|^ignore-profile$/;

export const RPK: Tool = {
  summary: SUMMARY,
  async run(args, { connect, print, env }) {
    const commandLine = splitRpkArgs(args.positionals);
    // The command comes first, because the flags of an unsupported one are unknown too.
    const { name, wantsHelp } = findCommandName(commandLine);
    if (wantsHelp) return printSummary(print);
    const command = COMMANDS.get(name);
    if (name !== '' && command === undefined) throw new UsageError(`${SUMMARY}, but not '${name}'`);

    const { flags, words } = parseCommandLine(commandLine);
    if (command === undefined) return printSummary(print);
    const client = await connect(buildClientProperties(flags, env, command.api));
    return command.run({ client, print, flags, topics: words.slice(WORDS_PER_COMMAND) });
  },
};

async function printSummary(print: Print): Promise<number> {
  await print(`${SUMMARY}.`);
  return 0;
}

/** Accepts any flags. The word after an unknown flag counts as its value. */
function findCommandName(args: string[]): { name: string; wantsHelp: boolean } {
  const { values, tokens } = parseArgs({ args, options: RPK_OPTIONS, strict: false, tokens: true });
  const words: string[] = [];
  let expectsValue = false;
  for (const token of tokens) {
    if (token.kind === 'positional' && !expectsValue) words.push(token.value);
    expectsValue = token.kind === 'option' && !token.inlineValue && mayTakeValue(token.name);
  }
  const name = words.slice(0, WORDS_PER_COMMAND).join(' ');
  return { name, wantsHelp: values.help === true };
}

/** `parseArgs` has already taken the value of a supported flag. */
function mayTakeValue(flag: string): boolean {
  return !Object.hasOwn(RPK_OPTIONS, flag) && !UNSUPPORTED_SWITCH.test(flag);
}

function parseCommandLine(args: string[]): { flags: Flags; words: string[] } {
  try {
    const result = parseArgs({ args, options: RPK_OPTIONS, allowPositionals: true });
    return { flags: result.values, words: result.positionals };
  } catch (error) {
    // The options are constant, so only the user's arguments can make `parseArgs` throw.
    const message = errorMessage(error);
    // Node.js names an unknown option only in its message.
    const unknownOption = /^Unknown option '(-[^' ]+)/.exec(message)?.[1];
    throw new UsageError(unknownOption ? `ottla does not support ${unknownOption}` : message);
  }
}

/** Prints the health. With `--watch` or `--exit-when-healthy`, prints it again when it changes. */
async function runClusterHealth({ client, print, flags }: CommandContext): Promise<number> {
  let previousReport = '';
  for (;;) {
    const metadata = await client.retry(() => client.fetchMetadata(null));
    const health = assessHealth(metadata);
    const report = formatHealth(health);
    if (report !== previousReport) await print(report);
    previousReport = report;

    const isHealthy = health.reasons.length === 0;
    const isDone = flags['exit-when-healthy'] ? isHealthy : !flags.watch;
    if (isDone) return isHealthy ? 0 : UNHEALTHY_EXIT_CODE;
    await client.platform.clock.sleep(WATCH_INTERVAL_MS);
  }
}

function assessHealth({ brokers, topics, controllerId }: ClusterMetadata): Health {
  // Metadata omits fenced brokers, unless all are fenced. They are known from their replicas.
  const runningNodes = new Set(brokers.map(({ nodeId }) => nodeId));
  const knownNodes = new Set(runningNodes);
  const leaderlessPartitions: PartitionPath[] = [];
  const underReplicatedPartitions: PartitionPath[] = [];
  for (const topic of topics) {
    for (const { partitionIndex, leaderId, replicaNodes, isrNodes } of topic.partitions) {
      const path = `kafka/${topic.name}/${partitionIndex}`;
      if (leaderId === NO_LEADER) leaderlessPartitions.push(path);
      if (isrNodes.length < replicaNodes.length) underReplicatedPartitions.push(path);
      for (const nodeId of replicaNodes) knownNodes.add(nodeId);
    }
  }
  const allNodes = [...knownNodes].sort((left, right) => left - right);
  const downNodes = allNodes.filter((nodeId) => !runningNodes.has(nodeId));

  const reasons: string[] = [];
  if (downNodes.length > 0) reasons.push('nodes_down');
  if (leaderlessPartitions.length > 0) reasons.push('leaderless_partitions');
  if (underReplicatedPartitions.length > 0) reasons.push('under_replicated_partitions');
  return {
    reasons,
    controllerId,
    allNodes,
    downNodes,
    leaderlessPartitions,
    underReplicatedPartitions,
  };
}

function formatHealth(health: Health): string {
  const { reasons, leaderlessPartitions, underReplicatedPartitions } = health;
  const formatList = (items: readonly (string | number)[]): string => `[${items.join(' ')}]`;
  const table = formatRows([
    ['Healthy:', String(reasons.length === 0)],
    ['Unhealthy reasons:', formatList(reasons)],
    ['Controller ID:', String(health.controllerId)],
    ['All nodes:', formatList(health.allNodes)],
    ['Nodes down:', formatList(health.downNodes)],
    [`Leaderless partitions (${leaderlessPartitions.length}):`, formatList(leaderlessPartitions)],
    [
      `Under-replicated partitions (${underReplicatedPartitions.length}):`,
      formatList(underReplicatedPartitions),
    ],
  ]);
  return formatSection('CLUSTER HEALTH OVERVIEW', table);
}

async function runClusterInfo({ client, print }: CommandContext): Promise<number> {
  const { clusterId, brokers, controllerId } = await client.retry(() => client.fetchMetadata([]));
  const topics = await client.retry(() => listTopics(client));
  const brokerRows = brokers.map(({ nodeId, host, port }) => {
    const controllerMark = nodeId === controllerId ? '*' : '';
    return [`${nodeId}${controllerMark}`, host, String(port)];
  });

  const sections = [
    formatSection('CLUSTER', clusterId ?? ''),
    formatSection('BROKERS', formatRows([['ID', 'HOST', 'PORT'], ...brokerRows])),
  ];
  if (topics.length > 0) sections.push(formatSection('TOPICS', formatTopics(topics)));
  await print(sections.join('\n\n'), '');
  return 0;
}

async function runTopicList({ client, print, topics }: CommandContext): Promise<number> {
  const allTopics = await client.retry(() => listTopics(client));
  const matches = allTopics.filter(({ topic }) => topics.length === 0 || topics.includes(topic));
  await print(formatTopics(matches));
  return 0;
}

async function runTopicCreate({ client, print, flags, topics }: CommandContext): Promise<number> {
  if (topics.length === 0) throw new UsageError('name at least one topic');
  const template = {
    partitions: parseSignedInteger('--partitions', flags.partitions ?? BROKER_DEFAULT),
    replicationFactor: parseSignedInteger('--replicas', flags.replicas ?? BROKER_DEFAULT),
    settings: parseSettingPairs(flags['topic-config'] ?? [], '--topic-config'),
    ifNotExists: flags['if-not-exists'],
  };

  const rows = [['TOPIC', 'STATUS']];
  let exitCode = 0;
  for (const topic of topics) {
    try {
      const createdNames = await client.retry(() => createTopics(client, [{ ...template, topic }]));
      rows.push([topic, createdNames.length > 0 ? 'OK' : 'OK (topic already exists)']);
    } catch (error) {
      if (!(error instanceof ResponseError)) throw error;
      rows.push([topic, `${errorName(error.code)}: ${error.brokerMessage ?? error.message}`]);
      exitCode = FAILED;
    }
  }
  await print(formatRows(rows));
  return exitCode;
}

function formatTopics(topics: readonly TopicListing[]): string {
  const rows = topics.map(({ topic, partitions, replicationFactor }) => [
    topic,
    String(partitions),
    String(replicationFactor),
  ]);
  return formatRows([['NAME', 'PARTITIONS', 'REPLICAS'], ...rows]);
}

function formatSection(title: string, body: string): string {
  return [title, '='.repeat(title.length), body].join('\n');
}

function formatRows(rows: readonly (readonly string[])[]): string {
  return alignCells(rows, MIN_COLUMN_WIDTH)
    .map((cells) => cells.join('  ').trimEnd())
    .join('\n');
}
