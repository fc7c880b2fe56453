/**
 * Translates the connection settings of Redpanda's `rpk` into the properties of a Kafka client.
 * Flags override `-X name=value`, which overrides the `RPK_*` environment variables.
 */
import { existsSync } from 'node:fs';
import { splitList } from '../../base/split-list';
import type { Properties } from '../../settings/settings';
import { DEFAULT_MECHANISM, readBootstrapUser } from '../container/redpanda/settings';
import { readProperties } from '../shared/properties-file';
import { getPrivateFilePath } from '../shared/ready-file';
import { parseSettingPairs } from '../shared/values';
import { UsageError } from './arguments';
import type { Environment } from './tool';

export interface ConnectionFlags {
  /** The values of `-X`. */
  readonly 'config-opt'?: readonly string[];
  readonly brokers?: string;
  readonly 'api-urls'?: string;
  readonly user?: string;
  readonly password?: string;
  readonly 'sasl-mechanism'?: string;
}

/** The API of Redpanda that the real `rpk` calls for a command. ottla always uses Kafka's. */
export type RedpandaApi = 'admin' | 'kafka';

/** The settings of `-X` that ottla supports, each with its environment variable. */
const VARIABLES_BY_SETTING = new Map([
  ['brokers', 'RPK_BROKERS'],
  ['admin.hosts', 'RPK_ADMIN_HOSTS'],
  ['user', 'RPK_USER'],
  ['pass', 'RPK_PASS'],
  ['sasl.mechanism', 'RPK_SASL_MECHANISM'],
]);

/** Health checks expect a quick response. */
const TIMEOUT_MS = 5_000;
const SCHEME_OR_PORT = /^\w+:\/\/|:\d+$/g;

/** Builds the properties of the client. Throws a UsageError for TLS and unsupported settings. */
export function buildClientProperties(
  flags: ConnectionFlags,
  env: Environment,
  api: RedpandaApi,
): Properties {
  const settings = readSettings(flags, env);
  rejectTlsVariables(env);

  const localBroker = readLocalBroker(env);
  // The hosts of the admin API come last, because they do not reveal the port of Kafka's API.
  const servers =
    flags.brokers ??
    settings.get('brokers') ??
    env.REDPANDA_BROKERS ??
    localBroker.get('address') ??
    toBootstrapServers(flags['api-urls'] ?? settings.get('admin.hosts'));
  const properties = new Map([
    ['bootstrap.servers', servers],
    ['default.api.timeout.ms', String(TIMEOUT_MS)],
  ]);

  // Redpanda's admin API needs no login, so a health check names no user. If the broker of this
  // container requires one, the client logs in as the user in RP_BOOTSTRAP_USER.
  const usesBootstrapUser = api === 'admin' && localBroker.get('protocol') === 'SASL_PLAINTEXT';
  const defaultLogin = usesBootstrapUser ? readBootstrapUser(env) : undefined;
  const user = flags.user ?? settings.get('user') ?? defaultLogin?.user;
  if (user === undefined) return properties;

  const password = flags.password ?? settings.get('pass') ?? defaultLogin?.password ?? '';
  const mechanism =
    flags['sasl-mechanism'] ??
    settings.get('sasl.mechanism') ??
    defaultLogin?.mechanism ??
    DEFAULT_MECHANISM;
  properties.set('security.protocol', 'SASL_PLAINTEXT');
  properties.set('sasl.mechanism', mechanism.toUpperCase());
  properties.set('sasl.jaas.config', formatJaasConfig(user, password));
  return properties;
}

function readSettings(flags: ConnectionFlags, env: Environment): Properties {
  const settings = new Map<string, string>();
  for (const [name, variable] of VARIABLES_BY_SETTING) {
    const value = env[variable];
    if (value !== undefined) settings.set(name, value);
  }
  for (const [name, value] of parseSettingPairs(flags['config-opt'] ?? [], '-X')) {
    if (!VARIABLES_BY_SETTING.has(name)) throw new UsageError(`ottla does not support -X ${name}`);
    settings.set(name, value);
  }
  return settings;
}

function rejectTlsVariables(env: Environment): void {
  for (const [name, value] of Object.entries(env)) {
    if (name.startsWith('RPK_TLS_') && value && value !== 'false') {
      throw new UsageError(`ottla does not support ${name}`);
    }
  }
}

/** Reads the `address` and `protocol` of this container's broker. Empty if none has started. */
function readLocalBroker(env: Environment): Properties {
  const file = getPrivateFilePath(env, 'address');
  return file !== undefined && existsSync(file) ? readProperties(file) : new Map();
}

/** Drops the ports of the admin API, which ottla lacks, so that Kafka's usual port applies. */
function toBootstrapServers(adminUrls: string | undefined): string {
  const hosts = splitList(adminUrls).map((url) => url.replace(SCHEME_OR_PORT, ''));
  return hosts.join(',') || '127.0.0.1';
}

function formatJaasConfig(user: string, password: string): string {
  const login = `username=${JSON.stringify(user)} password=${JSON.stringify(password)}`;
  return `org.apache.kafka.common.security.scram.ScramLoginModule required ${login};`;
}
