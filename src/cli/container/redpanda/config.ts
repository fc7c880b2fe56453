/**
 * Reads the configuration of a Redpanda container from its flags, variables and YAML files, in
 * Redpanda's own terms. `settings.ts` translates it to Kafka's.
 */

import { existsSync, readFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { OperatorError } from '../../../base/operator-error';
import { splitList } from '../../../base/split-list';
import { errorMessage } from '../../../base/system-error';
import type { Endpoint } from '../../../settings/listeners';
import { toList } from '../../shared/values';
import { parseYaml } from '../../shared/yaml';
import type { Container, Variables } from '../container';

/** Redpanda's properties by name, or another YAML mapping. The values are not validated. */
export type Config = Readonly<Record<string, unknown>>;

/** An address from a flag or from `redpanda.yaml`. */
export interface RedpandaListener extends Endpoint {
  /** For example `sasl` or `http_basic`. Undefined if the listener does not specify it. */
  readonly authentication: string | undefined;
}

/** Where a list of addresses is set. The flag wins over the variable, then the YAML property. */
export interface AddressSource {
  readonly flag: string;
  readonly shortFlag?: string;
  readonly variable: string;
  readonly property: string;
  readonly defaultPort: number;
}

/** Everything that configures a node. */
export interface RedpandaInput {
  readonly flags: readonly string[];
  readonly variables: Variables;
  readonly config: Config;
}

const CONFIG_DIR = '/etc/redpanda';
/** Matches the value of `--set`, such as `redpanda.rack=a`, with optional quotes around it. */
const ASSIGNMENT = /^["']?(?:redpanda|schema_registry)\.(?<name>[^=]+)=(?<value>.*?)["']?$/;
/** Matches a path into a listener, such as `kafka_api[0].authentication_method`. */
const LISTENER_PART = /^(kafka|schema_registry)_api(_tls)?\W/;
/** Matches `[name://]host[:port][|authentication]`. An IPv6 address is in brackets. */
const ADDRESS = /^(?:([\w-]+):\/\/)?(?:\[(.+)\]|([\w.-]*))(?::(\d{1,5}))?(?:\|(\w+))?$/;

/**
 * Merges the properties of the mounted files, of `--set` and of `--node-id`. Throws an
 * OperatorError for invalid YAML, and if `--set` changes only a part of a listener. An unreadable
 * file causes the error of the file system. Only the first `--config` counts.
 */
export function readConfig(flags: readonly string[], locate: Container['locate']): Config {
  const overrides = readOverrides(flags);
  const [path = `${CONFIG_DIR}/redpanda.yaml`] = readFlagValues(flags, '--config');
  const { redpanda, schema_registry: registry } = readYamlFile(path, locate);

  // Redpanda's default file has a registry. A file that replaces it must have that section too.
  const usesDefaultFile = redpanda === undefined;
  const hasRegistry = usesDefaultFile || registry !== undefined;
  const defaults = hasRegistry ? { schema_registry_api: { address: '0.0.0.0' } } : {};
  return {
    ...defaults,
    ...toMapping(registry),
    ...readYamlFile(`${CONFIG_DIR}/.bootstrap.yaml`, locate),
    ...toMapping(redpanda),
    ...overrides,
  };
}

function readOverrides(flags: readonly string[]): Config {
  const overrides = new Map<string, unknown>();
  for (const assignment of readFlagValues(flags, '--set')) {
    const { name, value } = ASSIGNMENT.exec(assignment)?.groups ?? {};
    // Other sections, such as `pandaproxy` and `rpk`, configure nothing that ottla serves.
    if (name === undefined || value === undefined) continue;
    // Such a path usually sets the listener's security, so ignoring it would be unsafe.
    if (LISTENER_PART.test(name)) {
      throw new OperatorError(`--set of ${name} is not supported: set the whole listener.`);
    }
    const isCollection = value.startsWith('[') || value.startsWith('{');
    overrides.set(name, isCollection ? parseConfig(`--set ${name}`, value) : value);
  }

  for (const id of readFlagValues(flags, '--node-id')) overrides.set('node_id', id);
  return Object.fromEntries(overrides);
}

/** Returns the values of each `--flag value` and `--flag=value`. */
function readFlagValues(words: readonly string[], flag: string, shortFlag?: string): string[] {
  const prefix = `${flag}=`;
  const values: string[] = [];
  for (const [index, word] of words.entries()) {
    const isFlag = word === flag || word === shortFlag;
    const nextWord = words[index + 1];
    if (isFlag && nextWord !== undefined) values.push(nextWord);
    else if (word.startsWith(prefix)) values.push(word.slice(prefix.length));
  }
  return values;
}

function readYamlFile(path: string, locate: Container['locate']): Config {
  const localPath = locate(path);
  if (localPath === undefined || !existsSync(localPath)) return {};
  return toMapping(parseConfig(path, readFileSync(localPath, 'utf8')));
}

function parseConfig(source: string, text: string): unknown {
  try {
    return parseYaml(text);
  } catch (error) {
    throw new OperatorError(`${source} is not valid YAML: ${errorMessage(error)}`, {
      cause: error,
    });
  }
}

/**
 * Reads addresses from the first place that has any. A malformed one is an OperatorError, which
 * always names the flag.
 */
export function readAddresses(
  { flags, variables, config }: RedpandaInput,
  { flag, shortFlag, variable, property, defaultPort }: AddressSource,
): RedpandaListener[] {
  const list = readFlagValues(flags, flag, shortFlag).join(',') || variables[variable];
  if (!list) return parseYamlAddresses(flag, config[property], defaultPort);
  const unquotedList = list.replace(/["']/g, '');
  return splitList(unquotedList).map((text) => parseAddress(flag, text, defaultPort));
}

/** Parses one YAML address or a list. An OperatorError names `label` as their source. */
export function parseYamlAddresses(
  label: string,
  value: unknown,
  defaultPort: number,
): RedpandaListener[] {
  return toList(value).map((entry) => parseAddress(label, formatAsFlag(entry), defaultPort));
}

/** Writes an address of `redpanda.yaml` in the syntax of the flags, so one parser checks both. */
function formatAsFlag(entry: unknown): string {
  // An entry of `seed_servers` can have its address under `host`.
  const fields = toMapping(toMapping(entry).host ?? entry);
  const address = String(fields.address ?? '');
  const port = String(fields.port ?? '');
  let text = isIPv6(address) ? `[${address}]` : address;
  if (fields.name) text = `${fields.name}://${text}`;
  if (port !== '') text += `:${port}`;
  if (fields.authentication_method) text += `|${fields.authentication_method}`;
  return text;
}

function parseAddress(label: string, text: string, defaultPort: number): RedpandaListener {
  const [, name, ipv6, hostName, port, authentication] = ADDRESS.exec(text) ?? [];
  const host = ipv6 ?? hostName;
  if (host === undefined) throw new OperatorError(`${label} has '${text}': use name://host:port.`);
  return {
    name: name?.toUpperCase() ?? 'PLAINTEXT',
    host,
    port: Number(port ?? defaultPort),
    authentication,
  };
}

/** Whether Redpanda's YAML parser reads the value as true. */
export function isTrue(value: unknown): boolean {
  return /^(true|yes|y|on)$/i.test(String(value));
}

/** Whether a property such as `kafka_api_tls` enables TLS for any listener. */
export function hasTls(listeners: unknown): boolean {
  return toList(listeners).some((listener) => isTrue(toMapping(listener).enabled));
}

/** Makes it safe to read fields of any YAML value. A missing value becomes an empty mapping. */
function toMapping(value: unknown): Config {
  return Object(value);
}
