/** What `startBroker` and `startCluster` have in common: options, and fields of their results. */
import { workerFile } from '../../broker/worker-file';
import { nodePlatform } from '../../platform/node';
import {
  BOOLEAN,
  IDLE_OPTIONS,
  integer,
  isObject,
  MILLISECONDS,
  NAME,
  oneOf,
  rule,
} from '../helpers/arguments';
import type { ClientSecurity, TopicOptions } from '../types';
import type { HelperOptions, WithHelpers } from '../with-helpers';
import type { SecurityOptions } from './client-security';
import type { RegistryOption } from './topics';

export interface SharedOptions extends SecurityOptions, HelperOptions {
  /** Topics to create during startup. `orders:6` has six partitions. */
  readonly topics?: readonly (string | TopicOptions)[];
  /** The directory for the data. By default, the data is in memory and lost after `stop()`. */
  readonly dataDir?: string;
  /** Kafka's broker settings, for all brokers: `{ 'num.partitions': 3 }`. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>;
  /** Opens the web console on a free port of 127.0.0.1. The link is `consoleUrl`. */
  readonly console?: boolean;
  /**
   * Opens a schema registry, by default on a free port. Its URL is `registryUrl`. With `url`, the
   * helpers and the console use that registry instead.
   */
  readonly registry?: RegistryOption;
  /** The lowest level that is logged to standard error; `silent` by default. */
  readonly logLevel?: 'debug' | 'info' | 'warn' | 'error' | 'silent';
  /** Receives each log line as JSON, instead of standard error. It needs a `logLevel`. */
  readonly onLog?: (line: string) => void;
}

export const SHARED_OPTIONS = {
  topics: rule("an array like ['orders:6']", Array.isArray),
  dataDir: rule('a path', (value) => NAME(value) === undefined),
  settings: rule("an object like { 'num.partitions': 3 }", isObject),
  users: rule(
    "names like ['alice'], or passwords by name",
    (value) =>
      (Array.isArray(value) || isObject(value)) &&
      Object.values(value).every((text) => typeof text === 'string'),
  ),
  acls: rule(
    "lines like ['billing read topic orders']",
    (value) => Array.isArray(value) && value.every((line) => typeof line === 'string'),
  ),
  tls: BOOLEAN,
  control: BOOLEAN,
  console: BOOLEAN,
  registry: rule(
    "true, false, { port: 8081 } or { url: 'http://localhost:8081' }",
    (value) =>
      typeof value === 'boolean' ||
      (isObject(value) && /^(port|url)$/.test(Object.keys(value).join())),
  ),
  strict: BOOLEAN,
  seed: integer(0),
  waitTimeout: MILLISECONDS,
  groups: IDLE_OPTIONS.groups,
  ignoreGroups: IDLE_OPTIONS.ignoreGroups,
  ignoreTopics: IDLE_OPTIONS.ignoreTopics,
  resetQuietPeriod: MILLISECONDS,
  logLevel: oneOf(['debug', 'info', 'warn', 'error', 'silent']),
  onLog: rule('a function', (value) => typeof value === 'function'),
};

export interface Running extends WithHelpers {
  /** `host:port` of every broker, running or not: the `brokers` option of KafkaJS. */
  readonly brokers: string[];
  /** The same as one string: the `bootstrap.servers` option of other clients. */
  readonly bootstrapServers: string;
  /** What clients need to connect. */
  readonly security: ClientSecurity;
  readonly clusterId: string;
  /** Rejects if a node stops because of a bug, or a full or broken disk. Never resolves. */
  readonly failed: Promise<never>;
  createTopics(topics: readonly (string | TopicOptions)[]): Promise<void>;
}

export const clusterOptionsFor = ({ dataDir, logLevel }: SharedOptions) => ({
  isInMemory: dataDir === undefined,
  printsWarnings: logLevel === undefined,
});

export const platformFor = ({ logLevel = 'silent', onLog }: SharedOptions) =>
  nodePlatform({ level: logLevel, onLog, workerFile, keepsProcessAlive: false });
