/**
 * Replaces placeholders such as `${env:PASSWORD}` in the values of settings, like Kafka's providers
 * for environment variables, files and directories (KIP-297, KIP-421, KIP-887, KIP-993).
 *
 * Kafka keeps a placeholder that it cannot replace, and the placeholder then works as a password.
 * Here it is an error. No error contains a value that a provider has read.
 */
import { isAbsolute, join } from 'node:path';
import { OperatorError } from '../base/operator-error';
import { errorMessage } from '../base/system-error';
import { allowedFile, existingPath, type NamedFiles } from './allowed-paths';
import { findBrokerSetting } from './broker-synonyms';
import { isSettingProblem, parseSetting, readList } from './definition';
import { decodeTextFile } from './text-file';

type Properties = ReadonlyMap<string, string>;

/** Where providers find their values. A `Platform` has both. */
export interface SecretSources {
  readonly files: NamedFiles;
  /** The environment variables. */
  readonly variables: Readonly<Record<string, string | undefined>>;
}

/** Throws an Error that says why there is no value. */
type Lookup = (path: string, key: string) => string;

interface ProviderClass {
  /** The only parameter. It limits what the provider may read. */
  readonly limit: string;
  /** Throws an Error if the limit is invalid. */
  create(limit: string | undefined, sources: SecretSources): Lookup;
}

const PACKAGE = 'org.apache.kafka.common.config.provider';
const CLASSES = new Map<string, ProviderClass>([
  [`${PACKAGE}.EnvVarConfigProvider`, { limit: 'allowlist.pattern', create: variableLookup }],
  [`${PACKAGE}.FileConfigProvider`, { limit: 'allowed.paths', create: fileLookup }],
  [`${PACKAGE}.DirectoryConfigProvider`, { limit: 'allowed.paths', create: dirLookup }],
]);

/** `${provider:key}` or `${provider:path:key}`. The path can start with a drive letter. */
const PLACEHOLDER = /\$\{([\w\s.-]*):(?:((?:[A-Za-z]:[\\/])?[^{}:]*):)?([^{}]*)\}/g;
const PLACEHOLDER_START = /\$\{([\w\s.-]*):/g;
const PROVIDER_NAME = /^[\w.-]+$/;

export const hasPlaceholder = (text: string): boolean => text.search(PLACEHOLDER_START) >= 0;

/** Whether the setting is `config.providers` or describes one of the providers. */
export const isProviderSetting = (name: string): boolean => /^config\.providers(\.|$)/.test(name);

export class ConfigProviders {
  readonly #names: readonly string[];
  readonly #lookups = new Map<string, Lookup>();

  /**
   * The providers that `properties` define. With `only`, just these, and each must have a limit.
   * Throws an OperatorError if a definition is invalid.
   */
  constructor(properties: Properties, sources: SecretSources, only?: readonly string[]) {
    const names = readList(properties.get('config.providers') ?? '');
    this.#names = names;
    const invalid = names.find((name) => name !== '' && !PROVIDER_NAME.test(name));
    if (invalid !== undefined) {
      throw new OperatorError(
        `config.providers contains '${invalid}': use letters, digits, _, . and -.`,
      );
    }
    // As in Kafka, a provider without a class does no harm until a placeholder needs it.
    const defined = names.filter((name) => properties.has(`config.providers.${name}.class`));
    for (const name of only ?? defined) {
      if (!names.includes(name)) {
        throw new OperatorError(`The provider ${name} is missing in config.providers: add it.`);
      }
      this.#lookups.set(name, createLookup(name, properties, sources, only !== undefined));
    }
  }

  /** Resolves the placeholders in a value. `name` is for errors. Throws OperatorError. */
  resolve(name: string, text: string): string {
    if (!hasPlaceholder(text)) return text;
    // A password can contain `${a:`. That is an error only if it is closed or `a` is a provider.
    const rest = text.replace(PLACEHOLDER, '_');
    const starts = Array.from(rest.matchAll(PLACEHOLDER_START), ([, provider = '']) => provider);
    if (rest.search(PLACEHOLDER) >= 0 || starts.some((one) => this.#names.includes(one.trim()))) {
      throw new OperatorError(
        `${name} has an incomplete or nested placeholder: write \${provider:key} or ` +
          `\${provider:path:key}.`,
      );
    }
    return text.replace(PLACEHOLDER, (all, provider: string, path = '', key: string) => {
      const lookup = this.#lookups.get(provider);
      // The text may be a password that only looks like a placeholder, so do not show it.
      if (lookup === undefined) {
        throw new OperatorError(
          `${name} has a placeholder whose provider is missing in config.providers: add it, and ` +
            'set config.providers.<name>.class. A password that only looks like a placeholder ' +
            'must come from a provider.',
        );
      }
      try {
        return lookup(path, key);
      } catch (error) {
        throw new OperatorError(`${all} in ${name} has no value: ${errorMessage(error)}.`);
      }
    });
  }

  /**
   * Resolves all values. Call it once: a secret can contain text that looks like a placeholder.
   * `isUsed` selects the settings; by default, those of brokers.
   */
  resolveAll(properties: Properties, isUsed = isUsedByBrokers): Map<string, string> {
    const resolved = new Map(properties);
    for (const [name, text] of properties) {
      if (!hasPlaceholder(text) || isProviderSetting(name) || !isUsed(name)) continue;
      const value = this.resolve(name, text);
      const definition = findBrokerSetting(name);
      if (definition !== undefined && isSettingProblem(parseSetting(definition, value))) {
        // The text around the placeholders can be a password.
        const shown = text.match(PLACEHOLDER)?.join(' and ');
        throw new OperatorError(`The value of ${shown} is not valid for ${name}: correct it.`);
      }
      resolved.set(name, value);
    }
    return resolved;
  }
}

const isUsedByBrokers = (name: string): boolean => findBrokerSetting(name) !== undefined;

/** Replaces the placeholders in the properties of a node. Throws OperatorError. */
export const resolvePlaceholders = (properties: Properties, sources: SecretSources): Properties =>
  new ConfigProviders(properties, sources).resolveAll(properties);

function createLookup(
  name: string,
  properties: Properties,
  sources: SecretSources,
  needsLimit: boolean,
): Lookup {
  const prefix = `config.providers.${name}.`;
  const className = properties.get(`${prefix}class`)?.trim();
  const providerClass = CLASSES.get(className ?? '');
  if (providerClass === undefined) {
    throw new OperatorError(
      `${prefix}class is ${className ?? 'not set'}: set it to ${[...CLASSES.keys()].join(' or ')}.`,
    );
  }
  const setting = `${prefix}param.${providerClass.limit}`;
  // With a typo in the name of the limit, the provider could read everything.
  const unknown = [...properties.keys()].find(
    (other) => other.startsWith(prefix) && other !== setting && other !== `${prefix}class`,
  );
  if (unknown !== undefined) {
    throw new OperatorError(`${unknown} does not exist: the only parameter is ${setting}.`);
  }
  const limit = properties.get(setting)?.trim();
  if (needsLimit && !limit) {
    throw new OperatorError(`Clients may use the provider ${name}, so it needs ${setting}.`);
  }
  try {
    return providerClass.create(limit, sources);
  } catch (error) {
    throw new OperatorError(`${setting} is invalid: ${errorMessage(error)}.`);
  }
}

function variableLookup(pattern: string | undefined, { variables }: SecretSources): Lookup {
  const allowed = pattern === undefined ? undefined : compile(pattern);
  return (path, name) => {
    if (path !== '') throw new Error('the name of an environment variable cannot contain a colon');
    const value = Object.hasOwn(variables, name) ? variables[name] : undefined;
    if (value === undefined) throw new Error('set this environment variable');
    if (allowed?.matches(name) === false) throw new Error('allowlist.pattern does not allow it');
    return value;
  };
}

function compile(pattern: string) {
  const { RE2JS }: typeof import('re2js') = require('re2js');
  return RE2JS.compile(pattern);
}

/** The path names a properties file. */
function fileLookup(allowedPaths: string | undefined, { files }: SecretSources): Lookup {
  const read = textReader(allowedPaths, files);
  const { parse }: typeof import('dot-properties') = require('dot-properties');
  const parsed = new Map<string, object>();
  return (path, key) => {
    const values = parsed.get(path) ?? parse(read(path));
    parsed.set(path, values);
    if (Object.hasOwn(values, key)) return String(Reflect.get(values, key));
    throw new Error('the file has no such key');
  };
}

/** The key names a file in the directory. As in Kafka, a trailing newline is part of the value. */
function dirLookup(allowedPaths: string | undefined, { files }: SecretSources): Lookup {
  const read = textReader(allowedPaths, files);
  return (path, key) => {
    if (path !== '' && !/[\\/]/.test(key)) return read(join(path, key));
    throw new Error('write the directory, a colon and the name of a file');
  };
}

function textReader(allowedPaths: string | undefined, files: NamedFiles): (path: string) => string {
  const allowed = readList(allowedPaths ?? '');
  const wrong = allowed.find((path) => !isAbsolute(path) || !existingPath(path, files));
  if (wrong !== undefined) throw new Error(`'${wrong}' must be an absolute path that exists`);
  return (path) => {
    const file = allowed.length === 0 ? path : allowedFile(path, allowed, files);
    if (file === undefined) throw new Error('there is no such file inside allowed.paths');
    return decodeTextFile(files.readFile(file));
  };
}
