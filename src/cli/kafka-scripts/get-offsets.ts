/** `kafka-get-offsets` prints an offset of each selected partition, as Kafka's script does. */
import type { TopicPartition } from '../../base/ids';
import { type ClusterClient, toPartitionName } from '../../tools/admin/cluster-client';
import {
  EARLIEST,
  fetchPartitionsOfTopics,
  hasLeader,
  LATEST,
  listOffsets,
  type PartitionState,
} from '../../tools/admin/partitions';
import {
  type Arguments,
  defineFlag,
  defineValue,
  parseSignedInteger,
  UsageError,
} from './arguments';
import { CONNECTION_OPTIONS } from './connection';
import { ToolError } from './java-errors';
import { compareStrings } from './java-order';
import type { Tool } from './tool';
import { compileTopicPattern } from './topic-pattern';

type PartitionFilter = (partition: TopicPartition) => boolean;

/** The timestamps that have a special meaning in a ListOffsets request. */
const SPECIAL_TIMESTAMPS = new Map([
  ['latest', LATEST],
  ['earliest', EARLIEST],
  ['max-timestamp', -3],
  ['earliest-local', -4],
  ['latest-tiered', -5],
  ['earliest-pending-upload', -6],
]);

/** Matches `topics`, `topics:index` and `topics:start-end`. An empty part sets no limit. */
const PARTITION_RULE = /^(?<topics>[^:]*)(?::(?:(?<index>\d*)|(?<start>\d*)-(?<end>\d*)))?$/;

export const GET_OFFSETS: Tool = {
  summary: 'prints offsets of partitions, as topic:partition:offset',
  options: {
    ...CONNECTION_OPTIONS,
    'bootstrap-server': { ...CONNECTION_OPTIONS['bootstrap-server'], aliases: ['broker-list'] },
    topic: defineValue('a regular expression (all topics)'),
    partitions: defineValue('comma-separated numbers (all partitions)'),
    'topic-partitions': defineValue('instead of those two: a:1,b:2-5,:0,c'),
    time: defineValue(`milliseconds since 1970, or ${[...SPECIAL_TIMESTAMPS.keys()].join(', ')}`),
    'exclude-internal-topics': defineFlag('exclude internal topics'),
  },
  async run(args, { connect, print, warn }) {
    const time = args.get('time') ?? 'latest';
    const timestamp = SPECIAL_TIMESTAMPS.get(time) ?? parseSignedInteger('--time', time);
    const isSelected = parseFilter(args);

    const client = await connect();
    const topics = await fetchTopicNames(client, args);
    const lines = await client.retry(async () => {
      const allPartitions = await fetchPartitionsOfTopics(client, topics);
      const partitions = allPartitions.filter(isSelected);
      if (partitions.length === 0) throw new ToolError('no partition matches these options');
      if (!partitions.every(hasLeader)) warn('Partitions without a leader are left out.');
      return fetchOffsetLines(client, partitions.filter(hasLeader), timestamp);
    });
    if (lines.length > 0) await print(lines.join('\n'));
  },
};

async function fetchTopicNames(client: ClusterClient, args: Arguments): Promise<string[]> {
  const includesInternal = !args.has('exclude-internal-topics');
  const { topics } = await client.retry(() => client.fetchMetadata(null));
  // A name is null only in the response to a request by topic id.
  return topics
    .filter(({ isInternal }) => includesInternal || !isInternal)
    .map(({ name }) => name ?? '');
}

async function fetchOffsetLines(
  client: ClusterClient,
  partitions: readonly PartitionState[],
  timestamp: number,
): Promise<string[]> {
  const offsets = await listOffsets(client, partitions, timestamp, 'uncommitted');

  // Kafka sorts the names as strings, so partition 10 comes before partition 2.
  const sortedPartitions = [...partitions].sort((left, right) =>
    compareStrings(toPartitionName(left), toPartitionName(right)),
  );
  const lines: string[] = [];
  for (const { topic, partition } of sortedPartitions) {
    const offset = offsets.get(toPartitionName({ topic, partition }));
    // A partition has no offset for a time after its last record.
    if (offset !== undefined) lines.push(`${topic}:${partition}:${offset}`);
  }
  return lines;
}

function parseFilter(args: Arguments): PartitionFilter {
  args.checkExcludes('topic-partitions', ['topic', 'partitions']);
  const rules = args.get('topic-partitions')?.split(',').map(parseRule);
  if (rules !== undefined) return (partition) => rules.some((matches) => matches(partition));

  const pattern = compileTopicPattern(args.get('topic'));
  const partitionList = args.get('partitions');
  if (!partitionList) return ({ topic }) => pattern.test(topic);

  const indexes = partitionList.split(',').map((text) => parseSignedInteger('--partitions', text));
  return ({ topic, partition }) => pattern.test(topic) && indexes.includes(partition);
}

/** Parses one item of `--topic-partitions`. The end of a range is exclusive. */
function parseRule(rule: string): PartitionFilter {
  const parts = PARTITION_RULE.exec(rule)?.groups;
  if (parts === undefined) throw new UsageError(`'${rule}' is not of the form topic:partitions`);

  const pattern = compileTopicPattern(parts.topics || '.*');
  if (parts.index) {
    const index = Number(parts.index);
    return ({ topic, partition }) => pattern.test(topic) && partition === index;
  }

  const start = parts.start ? Number(parts.start) : 0;
  const end = parts.end ? Number(parts.end) : Number.POSITIVE_INFINITY;
  return ({ topic, partition }) => pattern.test(topic) && partition >= start && partition < end;
}
