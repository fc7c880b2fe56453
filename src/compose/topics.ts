/** Finds the topics that services create with `kafka-topics` or `rpk topic create`. */
import { parseArgs } from 'node:util';
import { errorMessage } from '../base/system-error';
import { settingsOf } from '../command/values';
import { RPK_OPTIONS } from '../image/redpanda/rpk-options';
import { rpkWords } from '../image/redpanda/settings';
import type { TopicOptions } from '../testing/types';
import type { Service } from './file';
import { type Call, callsOf } from './shell';
import { UNKNOWN } from './shell-words';

export interface CreatedTopic extends TopicOptions {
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
/** These change a cluster in other ways. */
const NOT_RUN = /^kafka-(acls|configs|console-producer)$/;

export function topicsOf(service: Service): ServiceTopics {
  const notes = new Set<string>();
  const calls = [service.command, ...service.hooks].flatMap((command) => callsOf(service, command));
  const topics = calls.flatMap((call) => {
    if (NOT_RUN.test(call.program)) notes.add(`ottla does not run its ${call.program}.`);
    try {
      const request = requestOf(call);
      return request === undefined ? [] : topicsIn(request);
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
      return [];
    }
  });
  return { topics, notes: [...notes] };
}

/** Undefined if the call creates no topic. Throws if it does, but is not clear. */
function requestOf({ program, args }: Call): Request | undefined {
  const words = rpkWords([program, ...args]).filter((word, at) => at > 0 || word !== 'rpk');
  if (program === 'kafka-topics') {
    if (words.includes('--alter') || words.includes('--delete'))
      throw new Error('ottla only creates topics');
    if (!words.includes('--create')) return undefined;
    const { values, positionals } = parse(words.slice(1), KAFKA_OPTIONS);
    if (positionals.length > 0 || values.topic === undefined)
      throw new Error('it has unknown words');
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
  if (isText || !creates.test(rpkWords([program, ...args]).join(' '))) return undefined;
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
    throw new Error('only a running shell knows one of its values');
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
    if (!/^[\w.-]+$/.test(topic)) throw new Error('that is not the name of a topic');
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
