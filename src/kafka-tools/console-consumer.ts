/** `kafka-console-consumer`: prints the messages of topics. */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Received, Subscriber, type SubscriberOptions } from '../admin/subscriber';
import { errorMessage } from '../base/system-error';
import { explain } from '../command/connect';
import { prepareZstd } from '../protocol/records/compression/zstd';
import type { Properties } from '../settings/settings';
import { type Arguments, flag, integerOf, text, UsageError } from './arguments';
import { CONNECTION_OPTIONS } from './connection';
import {
  deprecatedAmong,
  fileOf,
  isTrue,
  pairsOf,
  type Renamed,
  warnOfUnused,
} from './console-options';
import { ToolError } from './java-errors';
import { formatterOf } from './message-formatter';
import type { Tool, ToolContext } from './tool';
import { wholePattern } from './topic-pattern';

const PROPERTY: Renamed = ['command-property', 'consumer-property'];
const CONFIG: Renamed = ['command-config', 'consumer.config'];
const FORMATTER_PROPERTY: Renamed = ['formatter-property', 'property'];

const UNUSED_PROPERTIES = [
  ...['group.protocol', 'group.instance.id', 'partition.assignment.strategy'],
  ...['exclude.internal.topics', 'interceptor.classes'],
];
/** Docker kills a container ten seconds after it has asked it to stop. */
const CLOSE_MS = 5_000;
const MAX_TIMER_MS = 2 ** 31 - 1;

export const CONSUMER: Tool = {
  summary: 'prints the messages of topics',
  options: {
    ...CONNECTION_OPTIONS,
    topic: text('the topic to read'),
    include: text('a regular expression for the topics to read', 'whitelist'),
    group: text('the group to join; its offsets are committed'),
    'from-beginning': flag('without a committed offset, start with the first message'),
    partition: text('read only this partition, without a group'),
    offset: text('where to start in that partition: earliest, latest or a number'),
    'max-messages': text('stop after this many messages'),
    'timeout-ms': text('stop if no message arrives for this long'),
    'isolation-level': text('read_uncommitted or read_committed'),
    'formatter-property': text('what to print, such as print.key=true; can be repeated'),
    'formatter-config': text('a file with such properties'),
    formatter: text('only DefaultMessageFormatter'),
    'key-deserializer': text("one of Kafka's classes for strings, UUIDs and whole numbers"),
    'value-deserializer': text('the same for values'),
    'skip-message-on-error': flag('go on if a deserializer refuses a message'),
    'command-property': text('a setting of the client, name=value; can be repeated'),
    property: text('the old name of --formatter-property'),
    'consumer-property': text('the old name of --command-property'),
    'consumer.config': text('the old name of --command-config'),
  },
  unsupported: ['enable-systest-events', 'blacklist', 'new-consumer'],
  async run(args, context) {
    const properties = new Map([
      ['client.id', 'console-consumer'],
      ...fileOf(args, ...CONFIG),
      ...pairsOf(args, PROPERTY),
      ['bootstrap.servers', args.required('bootstrap-server')],
    ]);
    const options = subscriptionOf(args, properties);
    for (const [current, old] of deprecatedAmong(args, PROPERTY, CONFIG, FORMATTER_PROPERTY)) {
      await context.print(
        `Option --${old} is deprecated and will be removed in a future version. ` +
          `Use --${current} instead.`,
      );
    }
    const unused = UNUSED_PROPERTIES.filter((name) => properties.has(name));
    warnOfUnused(unused, context.warn);
    await prepareZstd();
    const client = context.open(properties);
    const told = new Set<string>();
    const warn = (message: string): void => {
      if (!told.has(message)) context.warn(`WARN ${message}`);
      told.add(message);
    };
    const report = (error: unknown): Received[] => {
      const sentence = explain(error, client, { commandConfig: args.among(...CONFIG)[0] });
      if (sentence === undefined) throw error;
      context.warn(`ERROR ${sentence}`);
      return [];
    };
    return printMessages(new Subscriber(client, { ...options, warn }), args, context, report);
  },
};

/** As in the original, the exit code is 0 after a timeout, and also if the cluster refuses. */
async function printMessages(
  subscriber: Subscriber,
  args: Arguments,
  { write, isOutputClosed, warn, onStop }: ToolContext,
  report: (error: unknown) => Received[],
): Promise<number> {
  const format = formatOf(args, warn);
  const [max = -1, timeoutMs = -1] = [args.integer('max-messages'), args.integer('timeout-ms')];
  const limit = max === -1 ? Number.POSITIVE_INFINITY : max;
  let [count, exitCode] = [0, 0];
  onStop((code) => {
    exitCode = code;
    subscriber.stop();
  });
  const timeOut = (): void => {
    warn(`ERROR no message has arrived for ${timeoutMs} ms (TimeoutException)`);
    subscriber.stop();
  };
  // Messages that were fetched but not printed must not be committed.
  let isAllPrinted = true;
  try {
    while (count < limit && isAllPrinted) {
      const timer =
        timeoutMs < 0 ? undefined : setTimeout(timeOut, Math.min(timeoutMs, MAX_TIMER_MS));
      const messages = await subscriber.poll(limit - count).catch(report);
      clearTimeout(timer);
      if (messages.length === 0) break;
      isAllPrinted = false;
      const lines: Buffer[] = [];
      try {
        for (const message of messages) lines.push(format(message));
      } finally {
        await write(Buffer.concat(lines));
      }
      count += lines.length;
      isAllPrinted = isOutputClosed?.() !== true;
    }
  } finally {
    // A member that does not leave blocks its group until its session ends.
    const closed = subscriber.close({ commits: isAllPrinted });
    await Promise.race([closed, sleep(CLOSE_MS, null, { ref: false })]).catch(report);
  }
  warn(`Processed a total of ${count} messages`);
  return exitCode;
}

function formatOf(args: Arguments, warn: ToolContext['warn']): (message: Received) => Buffer {
  const formatter = args.text('formatter');
  if (formatter !== undefined && !formatter.endsWith('.DefaultMessageFormatter')) {
    throw new UsageError(`ottla does not support the formatter ${formatter}`);
  }
  const deserializers = args
    .among('key-deserializer', 'value-deserializer')
    .map((name) => [name.replace('-', '.'), args.required(name)] as const);
  const format = formatterOf(
    new Map([
      ...fileOf(args, 'formatter-config'),
      ...deserializers,
      ...pairsOf(args, FORMATTER_PROPERTY),
    ]),
  );
  return (message) => {
    try {
      return format(message);
    } catch (error) {
      if (!(error instanceof ToolError && args.has('skip-message-on-error'))) throw error;
      warn(`ERROR a message is skipped: ${errorMessage(error)}`);
      return Buffer.alloc(0);
    }
  };
}

function subscriptionOf(args: Arguments, properties: Properties): Omit<SubscriberOptions, 'warn'> {
  args.forbid('include', 'topic', 'partition');
  args.forbid('offset', 'from-beginning');
  if (args.has('offset')) args.required('partition');
  const include = args.text('include');
  const given = properties.get('auto.offset.reset')?.trim();
  if (args.has('from-beginning') && (given ?? 'earliest') !== 'earliest') {
    throw new UsageError(`--from-beginning contradicts auto.offset.reset=${given}`);
  }
  const start = args.has('from-beginning') ? 'earliest' : 'latest';
  const isolation = args.text('isolation-level') ?? properties.get('isolation.level')?.trim();
  const level = oneOf('the isolation level', isolation, 'read_uncommitted', 'read_committed');
  return {
    topics: include === undefined ? args.required('topic') : wholePattern(include),
    mayCreate: isTrue(properties, 'allow.auto.create.topics', true),
    source: sourceOf(args, properties, start),
    reset: oneOf('auto.offset.reset', given ?? start, 'latest', 'earliest', 'none'),
    isCommitted: level === 'read_committed',
  };
}

function sourceOf(
  args: Arguments,
  properties: Properties,
  start: 'earliest' | 'latest',
): SubscriberOptions['source'] {
  const named = [args.text('group'), properties.get('group.id')];
  const [group, other] = new Set(named.filter((one) => one !== undefined));
  if (other !== undefined) throw new UsageError(`--group ${group} contradicts group.id=${other}`);
  const partition = args.integer('partition');
  if (partition !== undefined) {
    if (group !== undefined) throw new UsageError('--partition cannot be used with a group');
    const offset = args.text('offset')?.toLowerCase() ?? start;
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
