/** The environment variables that `ottla exec` gives its command (docs/reference/commands.md). */

import { REGISTRY_PORT, REGISTRY_URL } from '../../settings/http-port';
import type { BrokerOptions } from '../../testing/options/types';
import { collectSettings, parseUsers } from '../../testing/options/values';
import type { ClientFiles } from '../client-files';
import { ExitError, USAGE } from '../shared/output';
import type { Running } from '../start/run-embedded';

/** What `--export NAME=…` can contain, and whether the options provide it. */
const PLACEHOLDERS = {
  brokers: () => true,
  host: () => true,
  port: () => true,
  protocol: (options: BrokerOptions) => hasUsers(options) || options.tls === true,
  user: hasUsers,
  password: hasUsers,
  properties: ({ users }: BrokerOptions) => parseUsers(users).size > 0,
  ca: ({ tls }: BrokerOptions) => tls === true,
  registry: (options: BrokerOptions) => {
    const settings = collectSettings(options);
    return settings.has(REGISTRY_PORT) || settings.has(REGISTRY_URL);
  },
};
const PLACEHOLDER = /\{(\w+)\}/g;

/** The files of `users` and `tls`. Variables without a value are not set. */
const FILE_VARIABLES = {
  KAFKA_SSL_CA_LOCATION: 'ca',
  KAFKA_COMMAND_CONFIG: 'properties',
} as const;

function hasUsers(options: BrokerOptions): boolean {
  return parseUsers(options.users).size > 0 || options.usersFile !== undefined;
}

/** A name without a value stands for the addresses of the brokers. */
function parseExport(text: string): readonly [name: string, template: string] {
  const [name = '', ...value] = text.split('=');
  return [name, value.length === 0 ? '{brokers}' : value.join('=')];
}

/** Call it before the broker starts. Throws ExitError. */
export function checkExports(options: BrokerOptions): void {
  const usable = Object.entries(PLACEHOLDERS)
    .filter(([, isProvided]) => isProvided(options))
    .map(([name]) => `{${name}}`);
  for (const [name, template] of (options.export ?? []).map(parseExport)) {
    if (!/^[\w.-]+$/.test(name)) {
      throw new ExitError(USAGE, `ottla: --export needs one NAME or NAME=value, not '${name}'.`);
    }
    const unknown = template.match(PLACEHOLDER)?.find((one) => !usable.includes(one));
    if (unknown === undefined) continue;
    throw new ExitError(
      USAGE,
      `ottla: --export ${name} has ${unknown}, but these options offer only ${usable.join(', ')}.`,
    );
  }
}

/** `{host}` and `{port}` are those of the first broker, and `{user}` is the first user. */
export function commandVariables(
  options: BrokerOptions,
  { env, bootstrapServers, registryUrl }: NonNullable<Running['helpers']>,
  files: ClientFiles | undefined,
): Record<string, string> {
  const [, host, port] = /^(.*?):(\d+)(?:,|$)/.exec(bootstrapServers) ?? [];
  const user = env.KAFKA_SASL_USERNAME;
  const values: Record<string, string | undefined> = {
    brokers: bootstrapServers,
    host,
    port,
    protocol: env.KAFKA_SECURITY_PROTOCOL,
    user,
    password: env.KAFKA_SASL_PASSWORD,
    properties: user && files?.clientProperties[user],
    ca: files?.caCertificate,
    registry: registryUrl,
  };
  const variables = { ...env };
  for (const [name, placeholder] of Object.entries(FILE_VARIABLES)) {
    const value = values[placeholder];
    if (value !== undefined) variables[name] = value;
  }
  for (const [name, template] of (options.export ?? []).map(parseExport)) {
    variables[name] = template.replace(PLACEHOLDER, (all, key: string) => values[key] ?? all);
  }
  return variables;
}
