/** `kafka-get-offsets`. */
import type { TopicPartition } from '../../base/ids';
import { partitionName } from '../../tools/admin/cluster-client';
import { listOffsets, partitionsOfAll } from '../../tools/admin/partitions';
import { type Arguments, flag, integerOf, string, UsageError } from './arguments';
import { CONNECTION_OPTIONS } from './connection';
import { ToolError } from './java-errors';
import { byCodeUnits } from './java-order';
import type { Tool } from './tool';
import { topicPattern } from './topic-pattern';

/** The special timestamps of ListOffsets. */
const TIMES = new Map([
  ['latest', -1],
  ['earliest', -2],
  ['max-timestamp', -3],
  ['earliest-local', -4],
  ['latest-tiered', -5],
  ['earliest-pending-upload', -6],
]);

export const GET_OFFSETS: Tool = {
  summary: 'prints offsets of partitions, as topic:partition:offset',
  options: {
    ...CONNECTION_OPTIONS,
    'bootstrap-server': string(CONNECTION_OPTIONS['bootstrap-server'].describe, 'broker-list'),
    topic: string('a regular expression (all topics)'),
    partitions: string('comma-separated numbers (all partitions)'),
    'topic-partitions': string('instead of those two: a:1,b:2-5,:0,c'),
    time: string(`milliseconds since 1970, or ${[...TIMES.keys()].join(', ')}`),
    'exclude-internal-topics': flag('exclude internal topics'),
  },
  async run(args, { connect, print, warn }) {
    const time = args.string('time') ?? 'latest';
    const timestamp = TIMES.get(time) ?? integerOf('--time', time);
    const isWanted = filterOf(args);
    const client = await connect();
    const { topics } = await client.retry(() => client.metadata(null));
    const names = topics
      .filter(({ isInternal }) => !(isInternal && args.has('exclude-internal-topics')))
      .map(({ name }) => name ?? '');
    const lines = await client.retry(async () => {
      const all = (await partitionsOfAll(client, names)).filter(isWanted);
      if (all.length === 0) throw new ToolError('no partition matches these options');
      const led = all.filter(({ leader }) => leader >= 0);
      if (led.length < all.length) warn('Partitions without a leader are left out.');
      const offsets = await listOffsets(client, led, timestamp, 'uncommitted');
      // The original sorts the names as strings, so partition 10 comes before partition 2.
      return led
        .filter((one) => offsets.has(partitionName(one)))
        .sort((one, other) => byCodeUnits(partitionName(one), partitionName(other)))
        .map((one) => `${one.topic}:${one.partition}:${offsets.get(partitionName(one))}`);
    });
    if (lines.length > 0) await print(lines.join('\n'));
  },
};

function filterOf(args: Arguments): (one: TopicPartition) => boolean {
  args.forbid('topic-partitions', 'topic', 'partitions');
  const rules = args.string('topic-partitions')?.split(',').map(ruleOf);
  if (rules !== undefined) return (one) => rules.some((matches) => matches(one));
  const pattern = topicPattern(args.string('topic') ?? '.*');
  const written = args.string('partitions');
  const numbers = written ? written.split(',').map((one) => integerOf('--partitions', one)) : null;
  return ({ topic, partition }) => pattern.test(topic) && (numbers?.includes(partition) ?? true);
}

/** The end of a range is not part of it. */
function ruleOf(rule: string): (one: TopicPartition) => boolean {
  const [match, topics, only, from, to] = /^([^:]*)(?::(?:(\d*)|(\d*)-(\d*)))?$/.exec(rule) ?? [];
  if (match === undefined) throw new UsageError(`'${rule}' is not of the form topic:partitions`);
  const pattern = topicPattern(topics || '.*');
  const first = Number(only || from || 0);
  const end = only ? first + 1 : Number(to || Number.POSITIVE_INFINITY);
  return ({ topic, partition }) => pattern.test(topic) && partition >= first && partition < end;
}
