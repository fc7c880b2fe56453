/** `kafka-console-consumer`: prints the messages of topics. */
import { randomInt } from 'node:crypto';
import type { Properties } from '../../settings/settings';
import { Subscriber, type SubscriberOptions } from '../../tools/admin/subscriber';
import { type Arguments, flag, integerOf, string, UsageError } from './arguments';
import { isTrue, warnOfUnused } from './console-options';
import { consumerOptions, consumerProperties, groupOf, printMessages } from './console-reader';
import type { Tool } from './tool';
import { wholePattern } from './topic-pattern';

const OLD_CONFIG = 'consumer.config';
const UNUSED_PROPERTIES = [
  ...['group.protocol', 'group.instance.id', 'partition.assignment.strategy'],
  ...['exclude.internal.topics', 'interceptor.classes'],
];

export const CONSUMER: Tool = {
  summary: 'prints the messages of topics',
  options: {
    ...consumerOptions(OLD_CONFIG),
    include: string('a regular expression for the topics to read', 'whitelist'),
    group: string('the group to join; its offsets are committed'),
    'from-beginning': flag('without a committed offset, start with the first message'),
    partition: string('read only this partition, without a group'),
    offset: string('where to start in that partition: earliest, latest or a number'),
    'isolation-level': string('read_uncommitted or read_committed'),
    'skip-message-on-error': flag('continue if a message cannot be deserialized'),
  },
  unsupported: ['enable-systest-events', 'blacklist', 'new-consumer'],
  async run(args, context) {
    const properties = consumerProperties(args, 'console-consumer', OLD_CONFIG);
    const options = subscriptionOf(args, properties);
    const unused = UNUSED_PROPERTIES.filter((name) => properties.has(name));
    warnOfUnused(unused, context.warn);
    return printMessages(args, context, {
      properties,
      oldConfig: OLD_CONFIG,
      skipsErrors: args.has('skip-message-on-error'),
      open: (client, warn) => new Subscriber(client, { ...options, warn }),
    });
  },
};

function subscriptionOf(args: Arguments, properties: Properties): Omit<SubscriberOptions, 'warn'> {
  args.forbid('include', 'topic', 'partition');
  args.forbid('offset', 'from-beginning');
  if (args.has('offset')) args.required('partition');
  const include = args.string('include');
  const given = properties.get('auto.offset.reset')?.trim();
  if (args.has('from-beginning') && (given ?? 'earliest') !== 'earliest') {
    throw new UsageError(`--from-beginning contradicts auto.offset.reset=${given}`);
  }
  const start = args.has('from-beginning') ? 'earliest' : 'latest';
  const isolation = args.string('isolation-level') ?? properties.get('isolation.level')?.trim();
  const level = oneOf('the isolation level', isolation, 'read_uncommitted', 'read_committed');
  return {
    topics: include === undefined ? args.required('topic') : wholePattern(include),
    mayCreate: isTrue(properties, 'allow.auto.create.topics', true),
    source: sourceOf(args, properties, start),
    reset: oneOf('auto.offset.reset', given ?? start, 'latest', 'earliest', 'none'),
    isReadCommitted: level === 'read_committed',
  };
}

function sourceOf(
  args: Arguments,
  properties: Properties,
  start: 'earliest' | 'latest',
): SubscriberOptions['source'] {
  const group = groupOf(args, properties);
  const partition = args.integer('partition');
  if (partition !== undefined) {
    if (group !== undefined) throw new UsageError('--partition cannot be used with a group');
    const offset = args.string('offset')?.toLowerCase() ?? start;
    if (/^\d{1,15}$/.test(offset)) return { partition, offset: Number(offset) };
    return {
      partition,
      offset: oneOf('an --offset that is not a number', offset, 'earliest', 'latest'),
    };
  }
  const number = (name: string, otherwise: string): number =>
    integerOf(name, properties.get(name)?.trim() ?? otherwise);
  const commits = isTrue(properties, 'enable.auto.commit', group !== undefined);
  return {
    group: group ?? `console-consumer-${randomInt(100_000)}`,
    sessionTimeoutMs: number('session.timeout.ms', '45000'),
    commitIntervalMs: commits ? number('auto.commit.interval.ms', '5000') : undefined,
  };
}

/** The first choice is the default. */
function oneOf<const T extends string>(
  what: string,
  value: string | undefined,
  ...choices: T[]
): T {
  const choice = choices.find((one) => one === (value ?? choices[0]));
  if (choice !== undefined) return choice;
  throw new UsageError(`${what} must be ${choices.join(' or ')}, not '${value}'`);
}
