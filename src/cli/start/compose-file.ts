/** `ottla start docker-compose.yml`: finds the Kafka service and its variables. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { errorMessage } from '../../base/system-error';
import { isWildcardAddress } from '../../settings/listeners';
import type { Properties } from '../../settings/settings';
import { ExitError, USAGE } from '../output';
import { endpointsOf, isLoopback, setEndpoints } from './lists';

type Variables = NodeJS.ProcessEnv;

/** The fields that ottla reads. Source: the Compose Specification. */
interface Service {
  readonly image?: string;
  readonly hostname?: string;
  readonly container_name?: string;
  readonly environment?: string[] | Record<string, unknown>;
  readonly env_file?: string | (string | { path: string; required?: boolean })[];
  readonly extends?: unknown;
  readonly command?: unknown;
  readonly entrypoint?: unknown;
}

export interface KafkaService {
  readonly variables: Variables;
  /** The names of the container, which exist only in Docker's network. */
  readonly hosts: readonly string[];
}

const BROKER_IMAGE = /(^|\/)(kafka|kafka-native|cp-kafka|cp-server|confluent-local)([:@]|$)/;
const BROKER_VARIABLE = /^KAFKA_(CFG_)?(PROCESS_ROLES|(ADVERTISED_)?LISTENERS)$/;
/** These are paths in the container. On this machine, they could belong to something else. */
const FOLDER_VARIABLE = /^KAFKA_(CFG_)?(METADATA_)?LOG_DIRS?$/;
/** `$$`, `$NAME`, `${NAME}` or `${NAME:-text}`. The text can contain one more level of braces. */
const REFERENCE = /\$(?:\$|([a-z_]\w*)|\{(\w+)(?:(:?)([-+?])((?:\{[^}]*\}|[^{}])*))?\})/gi;

/** `shell` has the values for `${NAME}`. Throws ExitError unless there is exactly one broker. */
export function readComposeFile(file: string, shell: Variables): KafkaService {
  try {
    const { parse }: typeof import('yaml') = require('yaml');
    const content = parse(readFileSync(file, 'utf8'), { merge: true, intAsBigInt: true });
    const [name, service] = findBroker(content?.services ?? {});
    if (service.extends !== undefined) {
      throw new Error(`${name} has \`extends\`. Use the output of \`docker compose config\`.`);
    }
    return {
      variables: variablesOf(service, dirname(file), shell),
      hosts: [name, service.hostname ?? name, service.container_name ?? name],
    };
  } catch (error) {
    throw new ExitError(USAGE, `ottla: cannot use ${file}: ${errorMessage(error)}`);
  }
}

function findBroker(services: Record<string, Service>): [string, Service] {
  const all = Object.entries(services);
  const configured = all.filter(([, service]) =>
    environmentOf(service).some(([name]) => BROKER_VARIABLE.test(name)),
  );
  // A container that creates topics has the same image, but a command of its own.
  const withImage = all.filter(
    ([, { image = '', command, entrypoint }]) =>
      BROKER_IMAGE.test(image) && !command && !entrypoint,
  );
  const brokers = configured.length > 0 ? configured : withImage;
  const [broker] = brokers;
  if (broker === undefined) {
    throw new Error('it has no Kafka service. Run `ottla start` without the file.');
  }
  if (brokers.length === 1) return broker;
  throw new Error(
    `it has several Kafka services (${brokers.map(([name]) => name).join(', ')}). ` +
      `Run \`ottla cluster --nodes ${brokers.length}\` instead.`,
  );
}

/** The value is null if the file leaves it to the shell. */
function environmentOf({ environment }: Service): [string, unknown][] {
  if (!Array.isArray(environment)) return Object.entries(environment ?? {});
  return environment.map((line) => {
    const [name = '', ...value] = line.split('=');
    return [name, value.length === 0 ? null : value.join('=')];
  });
}

function variablesOf(service: Service, folder: string, shell: Variables): Variables {
  const read = (name: string, isRequired = true): Variables => {
    const path = resolve(folder, name);
    return isRequired || existsSync(path) ? { ...parseEnv(readFileSync(path, 'utf8')) } : {};
  };
  const outside = { ...read('.env', false), ...shell };
  const fromFiles = [service.env_file ?? []]
    .flat()
    .map((one) => (typeof one === 'string' ? read(one) : read(one.path, one.required)))
    .flatMap((variables) => Object.entries(variables));
  const own = environmentOf(service).map(
    ([name, value]) =>
      [name, value === null ? outside[name] : interpolate(String(value), outside)] as const,
  );
  return Object.fromEntries(
    [...fromFiles, ...own].filter(
      ([name, value]) => value !== undefined && !FOLDER_VARIABLE.test(name),
    ),
  );
}

function interpolate(text: string, variables: Variables): string {
  return text.replace(REFERENCE, (all, ...[bare, name = bare, colon, operator, other = '']) => {
    if (all === '$$') return '$';
    const value = variables[name];
    const isSet = colon ? Boolean(value) : value !== undefined;
    if (operator === '+') return isSet ? interpolate(other, variables) : '';
    if (isSet) return value ?? '';
    if (operator === '?') throw new Error(`set the variable ${name}. ${other}`);
    return interpolate(other, variables);
  });
}

/**
 * Advertises `localhost` instead of the container. Docker kept other machines away from ports that
 * it did not publish, so only listeners that are advertised under another name stay open to them.
 */
export function onLocalhost(given: Properties, { hosts }: KafkaService): Properties {
  const advertised = endpointsOf(given, 'advertised.listeners').map((one) =>
    one.host === '' || hosts.includes(one.host) ? { ...one, host: 'localhost' } : one,
  );
  const listeners = endpointsOf(given, 'listeners').map((one) => {
    const host = advertised.find(({ name }) => name === one.name)?.host ?? 'localhost';
    const isOfContainer = isWildcardAddress(one.host) || hosts.includes(one.host);
    return isOfContainer && isLoopback(host) ? { ...one, host } : one;
  });
  const properties = new Map(given);
  setEndpoints(properties, 'listeners', listeners);
  setEndpoints(properties, 'advertised.listeners', advertised);
  return properties;
}
