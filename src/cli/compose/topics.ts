/**
 * Finds the topics that services create with `kafka-topics` or `rpk topic create`, and reports what
 * else their commands could do to a cluster.
 */
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { invariant } from '../../base/invariant';
import { OperatorError } from '../../base/operator-error';
import { errorMessage } from '../../base/system-error';
import type { PlannedTopic } from '../../broker/plan/node-plan';
import { RPK_OPTIONS } from '../container/redpanda/rpk-options';
import { extractStartFlags, splitRpkArgs } from '../container/redpanda/settings';
import { ExitError } from '../shared/output';
import { parseSettingPairs } from '../shared/values';
import { hasKafkaImage, START_PROGRAM } from './brokers';
import type { Service } from './file';
import { type Call, type Condition, findCalls } from './shell';
import { UNKNOWN } from './shell-words';
import { IMAGE_ADVICE } from './written-settings';

interface CreatedTopic extends PlannedTopic {
  /** The first host that the command connects to. Empty if it names none. */
  readonly host: string;
}

/** What the commands of one compose service would do to a cluster. */
export interface ServiceTopics {
  readonly service: Service;
  readonly topics: readonly CreatedTopic[];
  /** What ottla did not understand or does not do, in complete sentences. */
  readonly notes: readonly string[];
}

/** The arguments of a command that creates topics, before validation. */
interface CreateCommand {
  readonly names: readonly string[];
  readonly partitions: string | undefined;
  readonly replicas: string | undefined;
  readonly settings: readonly string[];
  readonly servers: string | undefined;
}

const STRING_OPTION = { type: 'string' } as const;
const FLAG_OPTION = { type: 'boolean' } as const;
const KAFKA_TOPICS_OPTIONS = {
  create: FLAG_OPTION,
  'if-not-exists': FLAG_OPTION,
  topic: STRING_OPTION,
  partitions: STRING_OPTION,
  'replication-factor': STRING_OPTION,
  config: { ...STRING_OPTION, multiple: true },
  'bootstrap-server': STRING_OPTION,
  zookeeper: STRING_OPTION,
  'command-config': STRING_OPTION,
} as const;
/** These programs change no cluster, so skipping them needs no warning. */
const HARMLESS_PROGRAMS = new Set(
  `: [ [[ test true false echo printf set shopt trap shift exit return break continue cd pushd popd
  wait sleep tail head cat grep egrep fgrep awk cut tr sort uniq wc seq date ls pwd which type mkdir
  touch chmod chown rm ps kill nc ncat netstat ss ping cub dub ub kafka-topics kafka-storage
  kafka-cluster kafka-broker-api-versions kafka-metadata-quorum kafka-console-consumer
  kafka-get-offsets kafka-server-stop zookeeper-server-start`.split(/\s+/),
);
/** Scripts change settings and users with these programs, which ottla's image has. */
const IMAGE_PROGRAMS = new Set(['sed', 'tee', 'cp', 'kafka-configs']);
const GREP_PROGRAMS = new Set(['grep', 'egrep', 'fgrep']);
const PRINT_PROGRAMS = new Set(['echo', 'printf']);
const COMPARISON_PROGRAMS = new Set(['[', '[[', 'test']);

const RPK_WRITE_VERB = /^(create|delete|set|import|alter-config|add-partitions|produce)$/;
const RPK_SUBCOMMAND = /^(topic|group|cluster|redpanda|config|security|acl|user|registry|schema)$/;
/** Matches the start scripts of the images, whose work ottla does. */
const IMAGE_SCRIPT = /^\/(etc\/(confluent|kafka)\/docker|opt\/bitnami\/scripts)\//;
/** Matches an argument with which `sed` or `tee` may change a settings file. */
const FILE_EDIT_ARGUMENT = /^-[a-z]*i|^--in-place|\.properties$/;
/** Matches a command that creates a user, also if it is the argument of another program. */
const USER_CREATION = /kafka-configs.*--add-config.*SCRAM-SHA|kafka-storage.* (--add-scram|-S)/s;
const TOPIC_ARGUMENT = /(--topic[= ]|topic create )\S+/;
const TOPIC_NAME = /^[\w.-]+$/;
const TOPIC_NAME_DELIMITER = /[^\w.-]+/;
/** The settings of Confluent's and Redpanda's own features would make a topic fail. */
const VENDOR_SETTING = /^(confluent|redpanda)\./;
const AFTER_FIRST_SENTENCE = /\. .*|\.?\n.*/s;

/**
 * Finds the topics that the command, hooks and health check of a service create. `usesBroker` says
 * whether the service would connect to a broker of the file.
 */
export function findCreatedTopics(
  service: Service,
  { usesBroker }: { usesBroker: boolean },
): ServiceTopics {
  const calls = [service.command, ...service.hooks].flatMap((command) =>
    findCalls(service, command),
  );
  const healthCheckCalls = findCalls(service, service.healthCheck);
  const hasKafkaTools = hasKafkaImage(service) || calls.some(isKafkaTool);
  const canChangeCluster = (call: Call): boolean => {
    // Some health checks create a topic. Their other commands are read-only.
    if (healthCheckCalls.includes(call)) return false;
    if (hasKafkaTools) return !isImageStartup(call) && !isHarmless(call);
    // An application runs many programs, but only a shell script is likely to call Kafka's tools.
    return usesBroker && call.path.endsWith('.sh');
  };

  const notes = new Set<string>();
  if (hasKafkaTools && hasAlternativeStarts(calls)) {
    notes.add(
      'ottla cannot tell which branch of its command starts the broker. Check its settings.',
    );
  }

  const collector = new TopicCollector();
  const skippedCalls: Call[] = [];
  for (const call of [...calls, ...healthCheckCalls]) {
    try {
      const command = parseCreateCommand(call);
      if (command !== undefined) collector.add(toTopics(command), call.conditions);
      else if (skipsUsers(call, calls)) notes.add(describeSkippedUsers(call));
      else if (canChangeCluster(call)) skippedCalls.push(call);
    } catch (error) {
      if (!(error instanceof OperatorError || error instanceof ExitError)) throw error;
      // The cluster can start without this topic, so the failure is only a warning.
      notes.add(describeRejectedCall(call, error.message));
    }
  }
  for (const call of skippedCalls) notes.add(describeSkippedCall(call, skippedCalls));
  return { service, topics: collector.topics, notes: [...notes] };
}

/** Keeps the first definition of each topic, unless the outcome depends on which branch runs. */
class TopicCollector {
  /** The keys combine host and topic name, because each host can belong to another cluster. */
  readonly #definitions = new Map<string, { topic: CreatedTopic; isConditional: boolean }>();
  readonly #ambiguousKeys = new Set<string>();

  get topics(): CreatedTopic[] {
    return [...this.#definitions]
      .filter(([key]) => !this.#ambiguousKeys.has(key))
      .map(([, { topic }]) => topic);
  }

  /** Adds the topics of one command. If one becomes ambiguous, it keeps the rest and throws. */
  add(topics: readonly CreatedTopic[], conditions: readonly Condition[]): void {
    const previousCount = this.#ambiguousKeys.size;
    for (const topic of topics) this.#addTopic(topic, conditions);
    if (this.#ambiguousKeys.size > previousCount) {
      throw new OperatorError('it depends on a condition that is known only at run time');
    }
  }

  #addTopic(topic: CreatedTopic, conditions: readonly Condition[]): void {
    const key = `${topic.host} ${topic.topic}`;
    const definition = this.#definitions.get(key);
    if (definition === undefined) {
      this.#definitions.set(key, { topic, isConditional: conditions.length > 0 });
      const isCertain = conditions.every((condition) => isExistenceCheck(condition, topic.topic));
      if (!isCertain) this.#ambiguousKeys.add(key);
    } else if (definition.isConditional && !isDeepStrictEqual(definition.topic, topic)) {
      // Either of the two definitions could be the one that runs first.
      this.#ambiguousKeys.add(key);
    }
  }
}

/** A script that first checks for a topic creates it if it is missing, just as ottla does. */
function isExistenceCheck(condition: Condition, topic: string): boolean {
  if (condition.some(({ program }) => COMPARISON_PROGRAMS.has(program))) return false;
  return condition.some(
    (call, index) => searchesTopics(call, condition[index - 1]) && mentionsTopic(call, topic),
  );
}

function searchesTopics({ program, args }: Call, previousCall: Call | undefined): boolean {
  if (!GREP_PROGRAMS.has(program)) return program === 'kafka-topics' || program === 'rpk';

  // A file or a literal string does not list the existing topics, but perhaps the desired ones.
  const searchesFile = args.filter((arg) => !arg.startsWith('-')).length > 1;
  const searchesLiteral = previousCall !== undefined && printsLiteral(previousCall);
  return !searchesFile && !searchesLiteral;
}

function printsLiteral({ program, args }: Call): boolean {
  return PRINT_PROGRAMS.has(program) && !args.some((arg) => arg.includes(UNKNOWN));
}

function mentionsTopic({ args }: Call, topic: string): boolean {
  return args.some((arg) => arg.split(TOPIC_NAME_DELIMITER).includes(topic));
}

/** Returns undefined if the call creates no topic. Throws if ottla cannot reproduce its effect. */
function parseCreateCommand({ program, args }: Call): CreateCommand | undefined {
  // For any program, one argument can hold several words, such as `--topic a`.
  const words = splitRpkArgs([program, ...args]);
  if (program === 'kafka-topics') return parseKafkaTopics(words.slice(1));
  if (PRINT_PROGRAMS.has(program) || !mayCreateTopic(words.join(' '))) return undefined;

  // The entry point of Redpanda's image is rpk, so a command can also start with `topic`.
  const rpkArgs = words[0] === 'rpk' ? words.slice(1) : words;
  if (program === 'rpk' || rpkArgs[0] === 'topic') return parseRpkTopicCreate(rpkArgs);
  throw new OperatorError('it cannot tell how that command is run');
}

/** This also recognizes a tool that another program runs, such as `xargs`. */
function mayCreateTopic(commandLine: string): boolean {
  if (commandLine.startsWith(UNKNOWN) && commandLine.includes(' --create')) return true;
  return /kafka-topics.* --create/.test(commandLine) || /(^|rpk .*)topic create/.test(commandLine);
}

function parseKafkaTopics(args: string[]): CreateCommand | undefined {
  if (args.includes('--alter') || args.includes('--delete')) {
    throw new OperatorError('ottla only creates topics');
  }
  if (!args.includes('--create')) return undefined;

  const { values, positionals } = parseOptions(args, KAFKA_TOPICS_OPTIONS);
  if (positionals.length > 0 || values.topic === undefined) {
    throw new OperatorError('it has unexpected arguments');
  }
  return {
    names: [values.topic],
    partitions: values.partitions,
    replicas: values['replication-factor'],
    settings: values.config ?? [],
    servers: values['bootstrap-server'],
  };
}

function parseRpkTopicCreate(args: string[]): CreateCommand {
  const { values, positionals } = parseOptions(args, RPK_OPTIONS);
  return {
    // The names follow the two words `topic create`.
    names: positionals.slice(2),
    partitions: values.partitions,
    replicas: values.replicas,
    settings: values['topic-config'] ?? [],
    servers: values.brokers ?? parseSettingPairs(values['config-opt'] ?? []).get('brokers'),
  };
}

function parseOptions<Options extends typeof KAFKA_TOPICS_OPTIONS | typeof RPK_OPTIONS>(
  args: string[],
  options: Options,
) {
  try {
    return parseArgs({ args, options, allowPositionals: true });
  } catch (error) {
    // Node.js appends advice about its own syntax, which does not apply to these tools.
    throw new OperatorError(errorMessage(error).replace(AFTER_FIRST_SENTENCE, ''), {
      cause: error,
    });
  }
}

function toTopics(command: CreateCommand): CreatedTopic[] {
  const { names, partitions, replicas, settings, servers = '' } = command;
  if ([...names, partitions, replicas, ...settings].some((value) => value?.includes(UNKNOWN))) {
    throw new OperatorError('one of its values is known only at run time');
  }

  const kafkaSettings = [...parseSettingPairs(settings, '--config')].filter(
    ([name]) => !VENDOR_SETTING.test(name),
  );
  return names.map((topic) => {
    if (!TOPIC_NAME.test(topic)) throw new OperatorError('the topic name is invalid');
    return {
      topic,
      ...(partitions !== undefined && { partitions: parseCount(partitions) }),
      ...(replicas !== undefined && { replicationFactor: parseCount(replicas) }),
      settings: Object.fromEntries(kafkaSettings),
      ifNotExists: true,
      host: parseFirstHost(servers),
    };
  });
}

function parseCount(text: string): number {
  if (/^[1-9]\d{0,3}$/.test(text)) return Number(text);
  throw new OperatorError(`'${text}' is not a number from 1 to 9999`);
}

/** Returns `a` for `PLAINTEXT://a:9092,b:9092`. */
function parseFirstHost(servers: string): string {
  return servers.replace(/^\w+:\/\//, '').replace(/[:,].*/, '');
}

function isKafkaTool({ program }: Call): boolean {
  return program.startsWith('kafka-') || program === 'rpk';
}

function hasAlternativeStarts(calls: readonly Call[]): boolean {
  return calls.filter((call) => startsBroker(call) && call.conditions.length > 0).length > 1;
}

function startsBroker({ program, args }: Call): boolean {
  // A command for Redpanda's image can omit the entry point, and have several words in one item.
  if (extractStartFlags([program, ...args]) !== undefined) return true;
  if (program === 'rpk' || program === 'redpanda') return args.includes('start');
  return START_PROGRAM.test(program);
}

function skipsUsers(call: Call, calls: readonly Call[]): boolean {
  // The users of a broker's own `kafka-storage` are among its settings.
  if (call.program === 'kafka-storage' && calls.some(startsBroker)) return false;
  return USER_CREATION.test([call.program, ...call.args].join(' '));
}

function isImageStartup(call: Call): boolean {
  const { program, path } = call;
  if (IMAGE_SCRIPT.test(path) || path === '/entrypoint.sh') return true;
  // A script of the user can have the same name as one of an image.
  const isUserScript = path !== program && ['run', 'launch', 'entrypoint'].includes(program);
  return startsBroker(call) && !isUserScript;
}

function isHarmless({ program, args }: Call): boolean {
  if (program === 'rpk') return !args.some((arg) => RPK_WRITE_VERB.test(arg));
  if (program === 'sed' || program === 'tee') {
    return !args.some((arg) => FILE_EDIT_ARGUMENT.test(arg));
  }
  const isQuery = args.includes('--list') || args.includes('--describe');
  return HARMLESS_PROGRAMS.has(program) || (program.startsWith('kafka-') && isQuery);
}

function isUnreadScript({ program, path }: Call): boolean {
  const isScript = path.endsWith('.sh') || path.startsWith('.');
  return isScript && !program.startsWith('kafka-') && !path.includes(UNKNOWN);
}

/** All scripts among `skippedCalls` share one note, because its advice is long. */
function describeSkippedCall(call: Call, skippedCalls: readonly Call[]): string {
  const { program, path, args } = call;
  // After a line break without a backslash, an argument such as `password=…` looks like a program.
  if (path.includes(UNKNOWN) || path.includes('=')) {
    return `ottla does not understand a part of its command. ${IMAGE_ADVICE}`;
  }
  if (program === 'rpk') return `ottla does not run its rpk ${formatRpkSubcommand(args)}.`;

  if (IMAGE_PROGRAMS.has(program)) return `ottla does not run its ${program}. ${IMAGE_ADVICE}`;

  if (!isUnreadScript(call)) return `ottla does not run its ${program}.`;
  const paths = [...new Set(skippedCalls.filter(isUnreadScript).map((script) => script.path))];
  const [noun, pronoun] = paths.length === 1 ? ['script', 'it'] : ['scripts', 'them'];
  return (
    `ottla cannot read its ${noun} ${paths.join(', ')}, ` +
    `and creates no topics for ${pronoun}. It reads only mounted ` +
    `shell scripts, and after cd only those with an absolute path. Use --topics. ${IMAGE_ADVICE}`
  );
}

function describeSkippedUsers({ program }: Call): string {
  const command = program.startsWith('kafka-') ? program : 'script';
  return `ottla does not run its ${command}, which creates users. ${IMAGE_ADVICE}`;
}

/** Keeps only words such as `acl user create`, because the others can contain a password. */
function formatRpkSubcommand(args: readonly string[]): string {
  const verbIndex = args.findIndex((arg) => RPK_WRITE_VERB.test(arg));
  invariant(verbIndex >= 0, 'only an rpk command that writes is reported as skipped');
  const subcommands = args.slice(0, verbIndex).filter((arg) => RPK_SUBCOMMAND.test(arg));
  return [...subcommands, args[verbIndex]].join(' ');
}

function describeRejectedCall({ program, args }: Call, reason: string): string {
  const commandLine = [program, ...args].join(' ').replaceAll(UNKNOWN, '…').replace(/\s+/g, ' ');
  // Quote only the topic, because the rest of the command can contain a password.
  const topic = TOPIC_ARGUMENT.exec(commandLine)?.[0] ?? 'a topic';
  return `ottla does not understand the command with ${topic}: ${reason}. Use --topics.`;
}
