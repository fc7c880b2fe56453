/** The environment variables that `ottla exec` gives its command (docs/reference/commands.md). */

import { REGISTRY_PORT, REGISTRY_URL } from '../../settings/http-port';
import type { BrokerOptions } from '../../testing/options/types';
import { collectSettings, parseUsers } from '../../testing/options/values';
import type { ClientFiles } from '../client-files';
import { ExitError, USAGE } from '../shared/output';
import type { TestBroker } from '../start/run-embedded';

/** A value of `--export`, such as `URL={host}:{port}`. */
interface Export {
  readonly name: string;
  readonly template: string;
}

const PLACEHOLDER = /\{(\w+)\}/g;
const VARIABLE_NAME = /^[\w.-]+$/;
/** Captures the first `host:port` of a comma-separated list. An IPv6 host contains colons. */
const FIRST_SERVER = /^(?<host>.*?):(?<port>\d+)(?:,|$)/;

/**
 * Checks the values of `--export` before the broker starts. Throws ExitError for an invalid name,
 * or for a placeholder that has no value with these options.
 */
export function checkExports(options: BrokerOptions): void {
  const placeholders = listPlaceholders(options);
  for (const { name, template } of parseExports(options)) {
    if (!VARIABLE_NAME.test(name)) {
      throw new ExitError(USAGE, `ottla: --export needs one NAME or NAME=value, not '${name}'.`);
    }
    for (const [placeholder] of template.matchAll(PLACEHOLDER)) {
      if (placeholders.includes(placeholder)) continue;
      throw new ExitError(
        USAGE,
        `ottla: --export ${name} has ${placeholder}, ` +
          `but these options offer only ${placeholders.join(', ')}.`,
      );
    }
  }
}

/**
 * Returns the broker's usual variables, the paths of the files for clients, and the variables of
 * `--export`. `{host}` and `{port}` are those of the first broker, and `{user}` is the first user.
 */
export function buildCommandVariables(
  options: BrokerOptions,
  { env, bootstrapServers, registryUrl }: TestBroker,
  files: ClientFiles | undefined,
): Record<string, string> {
  const { host, port } = FIRST_SERVER.exec(bootstrapServers)?.groups ?? {};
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
  if (values.ca !== undefined) variables.KAFKA_SSL_CA_LOCATION = values.ca;
  if (values.properties !== undefined) variables.KAFKA_COMMAND_CONFIG = values.properties;
  for (const { name, template } of parseExports(options)) {
    // `checkExports` sees only the options. A placeholder that still has no value stays as it is.
    variables[name] = template.replace(PLACEHOLDER, (match, key: string) => values[key] ?? match);
  }
  return variables;
}

/** Returns the placeholders for which a broker with these options will have a value. */
function listPlaceholders(options: BrokerOptions): string[] {
  const hasUsers = parseUsers(options.users).size > 0;
  const hasLogin = hasUsers || options.usersFile !== undefined;
  const settings = collectSettings(options);

  const placeholders = ['{brokers}', '{host}', '{port}'];
  if (hasLogin || options.tls) placeholders.push('{protocol}');
  if (hasLogin) placeholders.push('{user}', '{password}');
  if (hasUsers) placeholders.push('{properties}');
  if (options.tls) placeholders.push('{ca}');
  if (settings.has(REGISTRY_PORT) || settings.has(REGISTRY_URL)) placeholders.push('{registry}');
  return placeholders;
}

/** A name without a value stands for the addresses of the brokers. */
function parseExports({ export: texts = [] }: BrokerOptions): Export[] {
  return texts.map((text) => {
    const nameEnd = text.indexOf('=');
    if (nameEnd < 0) return { name: text, template: '{brokers}' };
    return { name: text.slice(0, nameEnd), template: text.slice(nameEnd + 1) };
  });
}
