/** The options of `ottla start`. */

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
import { MAX_PARTITIONS, parseInteger } from '../shared/values';

type Value<Option> = Option extends { type: 'boolean' }
  ? boolean
  : Option extends { multiple: true } | { array: true }
    ? readonly string[]
    : string;
/** The values for a table of options, as the user typed them. */
export type OptionsOf<Table> = { readonly [Name in keyof Table]?: Value<Table[Name]> };

/** The flags of `ottla start`, and what only the options of a test broker can say. */
export type StartOptions = OptionsOf<typeof START_OPTIONS> & {
  readonly file?: string;
  readonly acls?: readonly string[];
  /** They replace `--topics`, which cannot have settings. */
  readonly plannedTopics?: readonly PlannedTopic[];
  /** Passwords for the names in `--user`. The missing ones are generated. */
  readonly passwords?: ReadonlyMap<string, string | undefined>;
};

/** Used by `parseArgs` and by yargs. */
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

/** Undefined if yargs must print the help or an error. */
export function parseStart(args: readonly string[]): StartOptions | undefined {
  try {
    const { values, positionals } = parseArgs({
      args: [...args],
      options: START_OPTIONS,
      allowPositionals: true,
    });
    if (positionals.length > 1) return undefined;
    return { ...values, ...(positionals[0] === undefined ? {} : { file: positionals[0] }) };
  } catch {
    return undefined;
  }
}

export const isComposeFile = (file = ''): boolean => /\.ya?ml$/i.test(file);

/** The settings that `--http-port`, `--no-http` and `--console` stand for. Throws ExitError. */
export function httpFlags(options: StartOptions): Map<string, string> {
  const { 'http-port': port, 'no-http': isRefused, console: hasConsole } = options;
  const properties = new Map<string, string>();
  if (port !== undefined) properties.set(HTTP_PORT, `${parseInteger('--http-port', port, 65_535)}`);
  if (hasConsole === true) properties.set(CONSOLE_ENABLE, 'true');
  if (isRefused !== true) return properties;
  if (properties.size === 0) return new Map([[HTTP_PORT, NO_HTTP_PORT]]);
  throw new ExitError(USAGE, 'ottla: --no-http cannot be used with --http-port or --console.');
}

/** The settings that `--registry-port` stands for. */
export function registryFlags({ 'registry-port': port, host }: StartOptions): Map<string, string> {
  if (port === undefined) return new Map();
  const properties = new Map([[REGISTRY_PORT, `${parseInteger('--registry-port', port, 65_535)}`]]);
  return host === undefined ? properties : properties.set(REGISTRY_HOST, host);
}

/**
 * Parses the values of `--topics`: lists of `name` or `name:partitions`. Throws ExitError. Topics
 * that exist stay as they are, so that the same command works again with the same data.
 */
export function topicsOf(lists: readonly string[] = []): PlannedTopic[] {
  return lists.flatMap(splitList).map((item) => {
    const [topic = '', ...rest] = item.split(':');
    if (rest.length === 0) return { topic, ifNotExists: true };
    const partitions = parseInteger(`--topics ${topic}:`, rest.join(':'), MAX_PARTITIONS, 1);
    return { topic, partitions, ifNotExists: true };
  });
}

/** Parses the value of `--log-level`. Throws ExitError. */
export function logLevelOf(text: string): (typeof LOG_LEVELS)[number] {
  const level = LOG_LEVELS.find((known) => known === text);
  if (level !== undefined) return level;
  throw new ExitError(USAGE, `ottla: --log-level must be one of ${LOG_LEVELS.join(', ')}.`);
}
