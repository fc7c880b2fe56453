/**
 * Finds the topics that services create with `kafka-topics` or `rpk topic create`, and reports what
 * else their commands could do to a cluster.
 */
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { errorMessage } from '../../base/system-error';
import type { PlannedTopic } from '../../broker/plan/node-plan';
import { RPK_OPTIONS } from '../container/redpanda/rpk-options';
import { splitRpkArgs } from '../container/redpanda/settings';
import { settingsOf } from '../shared/values';
import { hasKafkaImage, START_PROGRAM } from './brokers';
import type { Service } from './file';
import { type Call, type Condition, callsOf } from './shell';
import { UNKNOWN } from './shell-words';

export interface CreatedTopic extends PlannedTopic {
  /** The first host that the command connects to. Empty if it names none. */
  readonly host: string;
}

export interface ServiceTopics {
  readonly topics: readonly CreatedTopic[];
  /** What ottla did not understand or does not do, in complete sentences. */
  readonly notes: readonly string[];
}

interface Request {
  readonly names: readonly string[];
  readonly partitions: string | undefined;
  readonly replicas: string | undefined;
  readonly settings: readonly string[];
  readonly servers: string | undefined;
}

const TEXT = { type: 'string' } as const;
const FLAG = { type: 'boolean' } as const;
const KAFKA_OPTIONS = {
  create: FLAG,
  'if-not-exists': FLAG,
  topic: TEXT,
  partitions: TEXT,
  'replication-factor': TEXT,
  config: { ...TEXT, multiple: true },
  'bootstrap-server': TEXT,
  zookeeper: TEXT,
  'command-config': TEXT,
} as const;
/** These programs change no cluster, so skipping them needs no warning. */
const HARMLESS = new Set(
  `: [ [[ test true false echo printf set shopt trap shift exit return break continue cd pushd popd
  wait sleep tail head cat grep egrep fgrep awk cut tr sort uniq wc seq date ls pwd which type mkdir
  touch chmod chown rm ps kill nc ncat netstat ss ping cub dub ub kafka-topics kafka-storage
  kafka-cluster kafka-broker-api-versions kafka-metadata-quorum kafka-console-consumer
  kafka-get-offsets kafka-server-stop zookeeper-server-start`.split(/\s+/),
);
const RPK_CHANGE = /^(create|delete|set|import|alter-config|add-partitions|produce)$/;
const RPK_COMMAND = /^(topic|group|cluster|redpanda|config|security|acl|user|registry|schema)$/;
/** The start scripts of the images, whose work ottla does. */
const SCRIPT_OF_IMAGE = /^\/(etc\/(confluent|kafka)\/docker|opt\/bitnami\/scripts)\//;

/** `usesBroker` is true if the service would connect to a broker of the file. */
export function topicsOf(service: Service, usesBroker: boolean): ServiceTopics {
  const calls = [service.command, ...service.hooks].flatMap((command) => callsOf(service, command));
  const isTool = ({ program }: Call) => /^(kafka-|rpk$)/.test(program);
  const hasTools = hasKafkaImage(service) || calls.some(isTool);
  // An application runs many programs, but only a shell script is likely to call Kafka's tools.
  const mayChangeCluster = (call: Call): boolean =>
    hasTools ? !isUnderstood(call) : usesBroker && call.path.endsWith('.sh');
  const notes = new Set<string>();
  const starts = calls.filter(({ program, args }) => isStart(program, args));
  if (hasTools && starts.filter(({ conditions }) => conditions.length > 0).length > 1) {
    notes.add(
      'ottla cannot tell which branch of its command starts the broker. Check its settings.',
    );
  }
  const created = new CreatedTopics();
  // Some health checks create a topic. Their other commands are read-only.
  const checks = callsOf(service, service.healthCheck);
  for (const call of [...calls, ...checks]) {
    try {
      const request = requestOf(call);
      if (request !== undefined) created.add(topicsIn(request), call.conditions);
      else if (mayChangeCluster(call) && !checks.includes(call)) notes.add(notRun(call));
    } catch (error) {
      const text = [call.program, ...call.args]
        .join(' ')
        .replaceAll(UNKNOWN, '…')
        .replace(/\s+/g, ' ');
      // The rest of the command can contain a password.
      const topic = /(--topic[= ]|topic create )\S+/.exec(text)?.[0] ?? 'a topic';
      notes.add(
        `ottla does not understand the command with ${topic}: ` +
          `${errorMessage(error)}. Use --topics.`,
      );
    }
  }
  return { topics: created.all, notes: [...notes] };
}

/** The first command for a topic wins, even if ottla cannot tell whether it runs. */
class CreatedTopics {
  readonly #first = new Map<string, { topic: CreatedTopic; isInBranch: boolean }>();
  readonly #unclear = new Set<string>();

  get all(): CreatedTopic[] {
    return [...this.#first].flatMap(([key, { topic }]) => (this.#unclear.has(key) ? [] : topic));
  }

  /** Throws if the conditions make one of the topics ambiguous. */
  add(topics: readonly CreatedTopic[], conditions: readonly Condition[]): void {
    const isInBranch = conditions.length > 0;
    const count = this.#unclear.size;
    for (const topic of topics) {
      const key = `${topic.host} ${topic.topic}`;
      const first = this.#first.get(key);
      if (first === undefined) this.#first.set(key, { topic, isInBranch });
      const isClear =
        first === undefined
          ? conditions.every((condition) => checksForTopic(condition, topic.topic))
          : !first.isInBranch || isDeepStrictEqual(first.topic, topic);
      if (!isClear) this.#unclear.add(key);
    }
    if (this.#unclear.size > count) {
      throw new Error('it depends on a condition that is known only at run time');
    }
  }
}

const isStart = (program: string, args: readonly string[]): boolean =>
  START_PROGRAM.test(program) ||
  (/^(rpk|redpanda|start)$/.test(program) && [program, ...args].includes('start'));

const isUnderstood = ({ program, path, args }: Call): boolean =>
  SCRIPT_OF_IMAGE.test(path) ||
  // A script of the user can have the same name as one of an image.
  (isStart(program, args) && (path === program || !/^(run|launch|entrypoint)$/.test(program))) ||
  path === '/entrypoint.sh' ||
  isReadOnly(program, args);

function isReadOnly(program: string, args: readonly string[]): boolean {
  if (program === 'rpk') return !args.some((word) => RPK_CHANGE.test(word));
  if (program === 'sed' || program === 'tee') {
    return !args.some((word) => /^-[a-z]*i|^--in-place|\.properties$/.test(word));
  }
  const isQuery = args.includes('--list') || args.includes('--describe');
  return HARMLESS.has(program) || (program.startsWith('kafka-') && isQuery);
}

function notRun({ program, path, args }: Call): string {
  if (program === '>') return `ottla does not see what its command writes into ${args[0]}.`;
  if (path.includes(UNKNOWN)) return 'ottla does not understand a part of its command.';
  if (program === 'rpk') {
    // The other arguments can contain a password.
    const end = args.findIndex((word) => RPK_CHANGE.test(word)) + 1;
    const words = args.slice(0, end).filter((word) => RPK_COMMAND.test(word));
    return `ottla does not run its rpk ${[...words, args[end - 1]].join(' ')}.`;
  }
  if (program.startsWith('kafka-') || !/\.sh$|^\./.test(path)) {
    return `ottla does not run its ${program}.`;
  }
  return (
    `ottla cannot read its script ${path}, and creates no topics for it. It reads only mounted ` +
    'shell scripts, and after cd only those with an absolute path. Use --topics.'
  );
}

/** A script that first checks for a topic creates it if it is missing, as ottla does. */
const checksForTopic = (condition: Condition, topic: string): boolean =>
  !condition.some(({ program }) => /^(\[\[?|test)$/.test(program)) &&
  condition.some(
    ({ program, args }, at) =>
      /^([ef]?grep|kafka-topics|rpk)$/.test(program) &&
      !(program.endsWith('grep') && (namesFile(args) || printsKnownText(condition[at - 1]))) &&
      args.some((word) => word.split(/[^\w.-]+/).includes(topic)),
  );

// A file or a literal string does not list existing topics, but perhaps the desired ones.
const namesFile = (args: readonly string[]): boolean =>
  args.filter((word) => !word.startsWith('-')).length > 1;
const printsKnownText = (call: Call | undefined): boolean =>
  /^(echo|printf)$/.test(call?.program ?? '') && !call?.args.join().includes(UNKNOWN);

/** Undefined if the call creates no topic. Throws if it does, but is ambiguous. */
function requestOf({ program, args }: Call): Request | undefined {
  const words = splitRpkArgs([program, ...args]).filter((word, at) => at > 0 || word !== 'rpk');
  if (program === 'kafka-topics') {
    if (words.includes('--alter') || words.includes('--delete'))
      throw new Error('ottla only creates topics');
    if (!words.includes('--create')) return undefined;
    const { values, positionals } = parse(words.slice(1), KAFKA_OPTIONS);
    if (positionals.length > 0 || values.topic === undefined)
      throw new Error('it has unexpected arguments');
    return {
      names: [values.topic],
      partitions: values.partitions,
      replicas: values['replication-factor'],
      settings: values.config ?? [],
      servers: values['bootstrap-server'],
    };
  }
  const creates = /kafka-topics.* --create|^\0.* --create|(^|rpk .*)topic create/;
  const isText = program === 'echo' || program === 'printf';
  if (isText || !creates.test(splitRpkArgs([program, ...args]).join(' '))) return undefined;
  if (program !== 'rpk' && words[0] !== 'topic')
    throw new Error('it cannot tell how that command is run');
  const { values, positionals } = parse(words, RPK_OPTIONS);
  return {
    names: positionals.slice(2),
    partitions: values.partitions,
    replicas: values.replicas,
    settings: values['topic-config'] ?? [],
    servers: values.brokers ?? settingsOf(values['config-opt'] ?? []).get('brokers'),
  };
}

function parse<Options extends typeof KAFKA_OPTIONS | typeof RPK_OPTIONS>(
  args: string[],
  options: Options,
) {
  try {
    return parseArgs({ args, options, allowPositionals: true });
  } catch (error) {
    throw new Error(errorMessage(error).replace(/\. .*|\.?\n.*/s, ''));
  }
}

function topicsIn({
  names,
  partitions,
  replicas,
  settings,
  servers = '',
}: Request): CreatedTopic[] {
  if ([...names, partitions, replicas, ...settings].join().includes(UNKNOWN)) {
    throw new Error('one of its values is known only at run time');
  }
  const count = (text: string): number => {
    if (/^[1-9]\d{0,3}$/.test(text)) return Number(text);
    throw new Error(`'${text}' is not a number from 1 to 9999`);
  };
  // Settings of Confluent's and Redpanda's own features would make the topic fail.
  const ofKafka = [...settingsOf(settings, '--config')].filter(
    ([name]) => !/^(confluent|redpanda)\./.test(name),
  );
  return names.map((topic) => {
    if (!/^[\w.-]+$/.test(topic)) throw new Error('the topic name is invalid');
    return {
      topic,
      ...(partitions !== undefined && { partitions: count(partitions) }),
      ...(replicas !== undefined && { replicationFactor: count(replicas) }),
      settings: Object.fromEntries(ofKafka),
      ifNotExists: true,
      host: servers.replace(/^\w+:\/\//, '').replace(/[:,].*/, ''),
    };
  });
}
