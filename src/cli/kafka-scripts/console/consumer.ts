/**
 * `kafka-console-consumer` prints the messages of topics, as a member of a group or from a single
 * partition. This file turns its options into a subscription, and `print-messages.ts` runs it.
 */
import { randomInt } from 'node:crypto';
import type { Properties } from '../../../settings/settings';
import { Subscriber, type SubscriberOptions } from '../../../tools/admin/subscriber';
import { type Arguments, defineFlag, defineValue, UsageError } from '../arguments';
import { getBooleanProperty, getIntegerProperty } from '../properties';
import type { Tool } from '../tool';
import { compileFullMatch } from '../topic-pattern';
import { defineConsumerOptions, findGroupId } from './consumer-options';
import { type ClientSyntax, readConsoleProperties, warnOfIgnored } from './options';
import { printMessages } from './print-messages';

type Subscription = Omit<SubscriberOptions, 'warn'>;
type Source = SubscriberOptions['source'];

const SYNTAX: ClientSyntax = {
  defaultClientId: 'console-consumer',
  configOption: { name: 'command-config', deprecatedName: 'consumer.config' },
  propertyOption: { name: 'command-property', deprecatedName: 'consumer-property' },
};

/** These change what Java's consumer does, so users get a warning that this one ignores them. */
const IGNORED_PROPERTIES = [
  'group.protocol',
  'group.instance.id',
  'partition.assignment.strategy',
  'exclude.internal.topics',
  'interceptor.classes',
];

const ISOLATION_LEVELS = ['read_uncommitted', 'read_committed'] as const;
const NAMED_OFFSETS = ['earliest', 'latest'] as const;
const RESET_POLICIES = ['latest', 'earliest', 'none'] as const;
const DEFAULT_SESSION_TIMEOUT_MS = 45_000;
const DEFAULT_COMMIT_INTERVAL_MS = 5_000;
/** As in Kafka, the name of a generated group ends with a random number below this one. */
const GROUP_SUFFIX_LIMIT = 100_000;
/** Up to 15 digits are always a safe integer. */
const NUMERIC_OFFSET = /^\d{1,15}$/;

export const CONSUMER: Tool = {
  summary: 'prints the messages of topics',
  options: {
    ...defineConsumerOptions(SYNTAX),
    include: defineValue('a regular expression for the topics to read', 'whitelist'),
    group: defineValue('the group to join; its offsets are committed'),
    'from-beginning': defineFlag('without a committed offset, start with the first message'),
    partition: defineValue('read only this partition, without a group'),
    offset: defineValue('where to start in that partition: earliest, latest or a number'),
    'isolation-level': defineValue('read_uncommitted or read_committed'),
    'skip-message-on-error': defineFlag('continue if a message cannot be deserialized'),
  },
  unsupported: ['enable-systest-events', 'blacklist', 'new-consumer'],
  async run(args, context) {
    const properties = readConsoleProperties(args, SYNTAX);
    const subscription = parseSubscription(args, properties);
    const ignoredProperties = IGNORED_PROPERTIES.filter((name) => properties.has(name));
    warnOfIgnored(ignoredProperties, context.warn);

    return printMessages(args, context, {
      syntax: SYNTAX,
      properties,
      skipsInvalidMessages: args.has('skip-message-on-error'),
      createReader: (client, warn) => new Subscriber(client, { ...subscription, warn }),
    });
  },
};

function parseSubscription(args: Arguments, properties: Properties): Subscription {
  args.checkExcludes('include', ['topic', 'partition']);
  args.checkExcludes('offset', ['from-beginning']);
  if (args.has('offset')) args.checkPresent('partition');

  const pattern = args.get('include');
  const resetPolicy = properties.get('auto.offset.reset')?.trim() ?? getDefaultStartPosition(args);
  if (args.has('from-beginning') && resetPolicy !== 'earliest') {
    throw new UsageError(`--from-beginning contradicts auto.offset.reset=${resetPolicy}`);
  }

  const isolationText =
    args.get('isolation-level') ?? properties.get('isolation.level')?.trim() ?? 'read_uncommitted';
  const isolationLevel = parseChoice('the isolation level', isolationText, ISOLATION_LEVELS);
  return {
    topics: pattern === undefined ? args.getRequired('topic') : compileFullMatch(pattern),
    mayCreate: getBooleanProperty(properties, 'allow.auto.create.topics') ?? true,
    source: parseSource(args, properties),
    reset: parseChoice('auto.offset.reset', resetPolicy, RESET_POLICIES),
    isReadCommitted: isolationLevel === 'read_committed',
  };
}

function getDefaultStartPosition(args: Arguments): 'earliest' | 'latest' {
  return args.has('from-beginning') ? 'earliest' : 'latest';
}

/** Decides whether the consumer joins a group or reads a single partition without one. */
function parseSource(args: Arguments, properties: Properties): Source {
  const group = findGroupId(args, properties);
  const partition = args.getInteger('partition');
  if (partition === undefined) return parseGroupSource(group, properties);
  if (group !== undefined) throw new UsageError('--partition cannot be used with a group');

  const offsetText = args.get('offset')?.toLowerCase() ?? getDefaultStartPosition(args);
  if (NUMERIC_OFFSET.test(offsetText)) return { partition, offset: Number(offsetText) };
  const offset = parseChoice('an --offset that is not a number', offsetText, NAMED_OFFSETS);
  return { partition, offset };
}

function parseGroupSource(group: string | undefined, properties: Properties): Source {
  // Nobody resumes a group with a generated name, so by default it commits nothing.
  const hasNamedGroup = group !== undefined;
  const isAutoCommit = getBooleanProperty(properties, 'enable.auto.commit') ?? hasNamedGroup;
  return {
    group: group ?? `console-consumer-${randomInt(GROUP_SUFFIX_LIMIT)}`,
    sessionTimeoutMs:
      getIntegerProperty(properties, 'session.timeout.ms') ?? DEFAULT_SESSION_TIMEOUT_MS,
    commitIntervalMs: isAutoCommit
      ? (getIntegerProperty(properties, 'auto.commit.interval.ms') ?? DEFAULT_COMMIT_INTERVAL_MS)
      : undefined,
  };
}

function parseChoice<Choice extends string>(
  label: string,
  text: string,
  choices: readonly Choice[],
): Choice {
  const choice = choices.find((candidate) => candidate === text);
  if (choice !== undefined) return choice;
  throw new UsageError(`${label} must be ${choices.join(' or ')}, not '${text}'`);
}
