/** Declares and parses the options of `ottla start`. `cluster` and `exec` share some of them. */
import { parseArgs } from 'node:util';
import { splitList } from '../../base/split-list';
import type { PlannedTopic } from '../../broker/plan/node-plan';
import {
  CONSOLE_ENABLE,
  HTTP_PORT,
  NO_HTTP_PORT,
  REGISTRY_HOST,
  REGISTRY_PORT,
} from '../../settings/http-port';
import { ExitError, USAGE } from '../shared/output';
import { MAX_PARTITIONS, parseInteger, parsePort } from '../shared/values';

/** `parseArgs` and yargs have different names for an option that can be repeated. */
type Repeatable = { multiple: true } | { array: true };
type TextValue<Option> = Option extends Repeatable ? readonly string[] : string;
type Value<Option> = Option extends { type: 'boolean' } ? boolean : TextValue<Option>;
/** The values for a table of options, as the user typed them. */
export type OptionValues<Table> = { readonly [Name in keyof Table]?: Value<Table[Name]> };

/** The arguments of `ottla start`. A test broker also sets fields for which there is no flag. */
export type StartOptions = OptionValues<typeof START_OPTIONS> & {
  /** The path of a properties file or a compose file. */
  readonly file?: string;
  /** The option `acls` of a test broker. */
  readonly acls?: readonly string[];
  /** Replaces `--topics`, which cannot express the settings of a topic. */
  readonly plannedTopics?: readonly PlannedTopic[];
  /** Passwords for the names in `--user`. The missing ones are generated. */
  readonly passwords?: ReadonlyMap<string, string | undefined>;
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

const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent'] as const;

/** Parses the arguments after `start`. Returns undefined if they are invalid or ask for help. */
export function parseStartArgs(args: readonly string[]): StartOptions | undefined {
  try {
    const { values, positionals } = parseArgs({
      args: [...args],
      options: START_OPTIONS,
      allowPositionals: true,
    });
    if (positionals.length > 1) return undefined;
    const [file] = positionals;
    return file === undefined ? values : { ...values, file };
  } catch {
    // The caller passes the arguments on to yargs, which prints the help or a better error.
    return undefined;
  }
}

/** Whether the file argument names a docker-compose file, judging by its extension. */
export const isComposeFile = (file: string | undefined): boolean =>
  file !== undefined && /\.ya?ml$/i.test(file);

/**
 * Converts `--http-port`, `--no-http`, `--console` and `--registry-port` to settings. Throws
 * ExitError if a port is invalid, or if the flags contradict each other.
 */
export function toHttpSettings(options: StartOptions): Map<string, string> {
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
export function parseLogLevel(text: string): (typeof LOG_LEVELS)[number] {
  const level = LOG_LEVELS.find((name) => name === text);
  if (level !== undefined) return level;
  throw new ExitError(USAGE, `ottla: --log-level must be one of ${LOG_LEVELS.join(', ')}.`);
}
