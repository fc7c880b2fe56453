/** Declares and parses the options of `ottla start`. `cluster` and `exec` share some of them. */
import { parseArgs } from 'node:util';
import { toKebabCase } from '../../base/kebab-case';
import { type Language, NODE } from '../../base/language';
import { splitList } from '../../base/split-list';
import type { PlannedTopic } from '../../broker/plan/node-plan';
import {
  CONSOLE_ENABLE,
  HTTP_PORT,
  NO_HTTP_PORT,
  REGISTRY_HOST,
  REGISTRY_PORT,
} from '../../settings/http-port';
import type { NodeOptions } from '../../testing/embed/node-setup';
import { ExitError, USAGE } from '../shared/output';
import {
  MAX_PARTITIONS,
  parseInteger,
  parseOptionalInteger,
  parsePort,
  parseSettingPairs,
} from '../shared/values';

/** `parseArgs` and yargs have different names for an option that can be repeated. */
type Repeatable = { multiple: true } | { array: true };
type TextValue<Option> = Option extends Repeatable ? readonly string[] : string;
type Value<Option> = Option extends { type: 'boolean' } ? boolean : TextValue<Option>;
/** The values for a table of options, as the user typed them. */
export type OptionValues<Table> = { readonly [Name in keyof Table]?: Value<Table[Name]> };

/** The arguments of `ottla start`. */
export type StartFlags = OptionValues<typeof START_OPTIONS> & {
  /** The path of a properties file or a compose file. */
  readonly file?: string;
};

/** Both `parseArgs` and yargs, which prints the help, read this table. */
export const START_OPTIONS = {
  port: { type: 'string', describe: 'port for clients; 0 chooses a free port (9092)' },
  host: { type: 'string', describe: 'host to listen on (localhost)' },
  'advertised-host': { type: 'string', describe: 'host that clients connect to' },
  data: { type: 'string', describe: 'directory for the data (./ottla-data)' },
  memory: { type: 'boolean', describe: 'keep everything in memory' },
  topics: { type: 'string', multiple: true, describe: 'topics to create: orders:6,events' },
  env: { type: 'boolean', describe: 'read KAFKA_* variables as the Docker images of Kafka do' },
  control: { type: 'boolean', describe: 'serve the test helpers over HTTP, on loopback only' },
  'http-port': {
    type: 'string',
    describe: 'port for the console, metrics and health (on a terminal, a free one)',
  },
  'no-http': { type: 'boolean', describe: 'open no port for the console, metrics and health' },
  console: { type: 'boolean', describe: 'serve the web console, even with authentication or ACLs' },
  'registry-port': { type: 'string', describe: 'port for a schema registry, usually 8081 (off)' },
  durable: { type: 'boolean', describe: 'call fsync before each acknowledgement' },
  user: {
    type: 'string',
    multiple: true,
    describe: 'clients must log in; generates a password for this user; can be repeated',
  },
  'users-file': { type: 'string', describe: 'the same for the users in a file: name=password' },
  tls: { type: 'boolean', describe: 'clients must use TLS; generates a certificate' },
  'client-files': {
    type: 'string',
    describe:
      'directory for the files of --user and --tls (the data directory, or a temporary one)',
  },
  set: { type: 'string', multiple: true, describe: 'a setting, key=value; can be repeated' },
  strict: { type: 'boolean', describe: 'be as strict as Apache Kafka' },
  'node-id': { type: 'string', describe: 'id of this node (1)' },
  'log-level': { type: 'string', describe: 'debug, info, warn, error or silent (warn)' },
  json: { type: 'boolean', describe: 'print the ready message as JSON' },
  'stop-at-eof': { type: 'boolean', describe: 'shut down cleanly when standard input closes' },
} as const;

/** The flags whose names do not follow from those of their options. */
const FLAG_NAMES: Readonly<Record<string, string>> = { dataDir: 'data', users: 'user' };

/** For the errors with which `ottla start` fails to start. They name only options of the broker. */
export const START_LANGUAGE: Language = {
  ...NODE,
  formatName: (name) => `--${FLAG_NAMES[name] ?? toKebabCase(name)}`,
};

/** No program has these extensions, so such an argument is a file even without `--file`. */
export const SETTINGS_FILE = /\.(ya?ml|properties)$/i;

const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent'] as const;

/** Parses the arguments after `start`. Returns undefined if they are invalid or ask for help. */
export function parseStartArgs(args: readonly string[]): StartFlags | undefined {
  try {
    const { values, positionals } = parseArgs({
      args: [...args],
      options: START_OPTIONS,
      allowPositionals: true,
    });
    if (positionals.length > 1) return undefined;
    const [file] = positionals;
    if (file === undefined) return values;
    // In `start -- ./tests.sh`, the script is meant to run, and not to be read as settings.
    return args.at(-2) === '--' && !SETTINGS_FILE.test(file) ? undefined : { ...values, file };
  } catch {
    // The caller passes the arguments on to yargs, which prints the help or a better error.
    return undefined;
  }
}

/**
 * Converts the flags to the options that test brokers have too. Throws ExitError if a value is
 * invalid, or if flags contradict each other.
 */
export function toNodeOptions(flags: StartFlags): NodeOptions {
  const { port, memory = false, data, durable, 'node-id': nodeId } = flags;
  if (memory && data !== undefined) {
    throw new ExitError(USAGE, 'ottla: --data and --memory cannot be used together.');
  }
  if (memory && durable) {
    throw new ExitError(USAGE, 'ottla: --durable and --memory cannot be used together.');
  }
  // A password in an argument would be visible to all users of the machine.
  if (flags.user?.some((name) => name.includes('='))) {
    throw new ExitError(USAGE, 'ottla: --user needs a name. For passwords, use --users-file.');
  }

  const settings = new Map([...parseSettingPairs(flags.set ?? []), ...toHttpSettings(flags)]);
  if (durable) settings.set('log.flush.interval.messages', '1');
  const options = {
    isForTests: false,
    isInMemory: memory,
    file: flags.file,
    env: flags.env,
    settings: Object.fromEntries(settings),
    topics: parseTopicLists(flags.topics),
    port: port === undefined ? undefined : parsePort('--port', port),
    host: flags.host,
    advertisedHost: flags['advertised-host'],
    nodeId: parseOptionalInteger('--node-id', nodeId),
    dataDir: data,
    strict: flags.strict,
    users: flags.user,
    usersFile: flags['users-file'],
    tls: flags.tls,
    clientFiles: flags['client-files'],
    control: flags.control,
    logLevel: parseLogLevel(flags['log-level'] ?? 'warn'),
  } satisfies { [Name in keyof NodeOptions]: NodeOptions[Name] | undefined };
  // The type allows only missing fields, but its readers treat undefined ones alike.
  return options as NodeOptions;
}

/**
 * Converts `--http-port`, `--no-http`, `--console` and `--registry-port` to settings. Throws
 * ExitError if a port is invalid, or if the flags contradict each other.
 */
export function toHttpSettings(options: StartFlags): Map<string, string> {
  const { 'http-port': httpPort, 'registry-port': registryPort, host } = options;
  const settings = new Map<string, string>();
  if (httpPort !== undefined) settings.set(HTTP_PORT, String(parsePort('--http-port', httpPort)));
  if (options.console) settings.set(CONSOLE_ENABLE, 'true');
  if (options['no-http']) {
    if (httpPort !== undefined || options.console) {
      throw new ExitError(USAGE, 'ottla: --no-http cannot be used with --http-port or --console.');
    }
    settings.set(HTTP_PORT, NO_HTTP_PORT);
  }

  if (registryPort !== undefined) {
    settings.set(REGISTRY_PORT, String(parsePort('--registry-port', registryPort)));
    if (host !== undefined) settings.set(REGISTRY_HOST, host);
  }
  return settings;
}

/**
 * Parses the values of `--topics`: lists of `name` or `name:partitions`. Topics that exist stay as
 * they are, so that the same command works again with the same data. Throws ExitError for an
 * invalid number of partitions.
 */
export function parseTopicLists(lists: readonly string[] = []): PlannedTopic[] {
  return lists.flatMap(splitList).map((item) => {
    const [topic = '', ...rest] = item.split(':');
    if (rest.length === 0) return { topic, ifNotExists: true };
    const partitions = parseInteger(`--topics ${topic}:`, rest.join(':'), MAX_PARTITIONS, 1);
    return { topic, partitions, ifNotExists: true };
  });
}

/** Parses the value of `--log-level`. Throws ExitError for an unknown level. */
function parseLogLevel(text: string): (typeof LOG_LEVELS)[number] {
  const level = LOG_LEVELS.find((name) => name === text);
  if (level !== undefined) return level;
  throw new ExitError(USAGE, `ottla: --log-level must be one of ${LOG_LEVELS.join(', ')}.`);
}
