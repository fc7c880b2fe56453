/**
 * Restrictions on dynamic settings. A user with ALTER_CONFIGS is not the operator of the machine,
 * so only the properties of a node decide which files, environment variables and URLs it uses.
 */
import { dirname, resolve } from 'node:path';
import { OperatorError } from '../base/operator-error';
import { allowedFile, existingPath, type NamedFiles } from './allowed-paths';
import { findBrokerSetting } from './broker-synonyms';
import {
  ConfigProviders,
  hasPlaceholder,
  isProviderSetting,
  type SecretSources,
} from './config-providers';
import { readList } from './definition';
import { ignoredSecurityProblem } from './ignored-security';

type Properties = ReadonlyMap<string, string>;

const URLS = ['sasl.oauthbearer.jwks.endpoint.url', 'sasl.oauthbearer.token.endpoint.url'];
const STORES = ['ssl.keystore.location', 'ssl.truststore.location'];

/** Why no node accepts this dynamic setting, whatever its properties allow. */
export function unsafeDynamicProblem(name: string, text: string): string | undefined {
  const type = findBrokerSetting(name)?.type ?? 'password';
  // Errors and DescribeConfigs show the values of all other settings.
  if (type !== 'password' && hasPlaceholder(text)) {
    return `${name} has a placeholder. In dynamic settings, only passwords can have one.`;
  }
  return ignoredSecurityProblem(name, text);
}

export class DynamicLimits {
  /** `sources` are for placeholders. Throws an OperatorError if the limits are not valid. */
  constructor(
    private readonly properties: Properties,
    private readonly sources: SecretSources | undefined,
  ) {
    this.#providers();
  }

  /** Returns the allowed settings, without placeholders. Adds the others to `rejected`. */
  accept(given: Properties, rejected: Map<string, string>): Properties {
    const accepted = new Map<string, string>();
    let providers: ConfigProviders | undefined;
    for (const [name, text] of given) {
      const problem = unsafeDynamicProblem(name, text) ?? this.#problem(name, text);
      if (problem !== undefined) {
        rejected.set(name, problem);
      } else if (hasPlaceholder(text) && findBrokerSetting(name) !== undefined) {
        const value = unlessRejected(() => {
          providers ??= this.#providers();
          return providers?.resolve(name, text);
        });
        if (value === undefined) rejected.set(name, `${name} ${WITHOUT_VALUE}`);
        else accepted.set(name, value);
      } else {
        accepted.set(name, text);
      }
    }
    return accepted;
  }

  /** Whether the properties name this key store or trust store. */
  isOwnStore(path: string): boolean {
    return this.#values(STORES).includes(path);
  }

  /**
   * Reads a store that the properties name, one in the same directory, or one in an allowed
   * directory. Throws the same error for a file elsewhere as for one that does not exist.
   */
  readStore(path: string, files: NamedFiles): Buffer {
    if (this.isOwnStore(path)) return files.readFile(path);
    // A store can be a link to the directory in which its next version will appear.
    const stores = this.#values(STORES).flatMap((own) => [own, existingPath(own, files) ?? own]);
    const dirs = stores.map((store) => dirname(resolve(store)));
    const file = allowedFile(path, [...dirs, ...this.#list('ottla.dynamic.allowed.paths')], files);
    if (file === undefined) throw new Error('there is no such file in the allowed directories');
    return files.readFile(file);
  }

  #problem(name: string, text: string): string | undefined {
    if (isProviderSetting(name) && text.trim() !== this.properties.get(name)?.trim()) {
      return `${name} can be changed only in the properties of the node.`;
    }
    const setting = findBrokerSetting(name)?.name ?? '';
    if (!URLS.includes(setting)) return undefined;
    const allowed = [...this.#values([setting]), ...this.#list('ottla.dynamic.allowed.urls')];
    if (allowed.includes(text.trim())) return undefined;
    return `${name} has a URL that is not allowed: add it to ottla.dynamic.allowed.urls.`;
  }

  /** Providers cache the files that they have read, so each change of settings gets new ones. */
  #providers(): ConfigProviders | undefined {
    const allowed = this.#list('ottla.dynamic.allowed.providers');
    return this.sources && new ConfigProviders(this.properties, this.sources, allowed);
  }

  /** The values of these settings in the properties, for any listener or for all. */
  #values(settings: readonly string[]): string[] {
    return [...this.properties]
      .filter(([name]) => settings.includes(findBrokerSetting(name)?.name ?? ''))
      .map(([, text]) => text.trim())
      .filter((text) => text !== '');
  }

  #list(setting: string): string[] {
    return readList(this.properties.get(setting) ?? '').filter((item) => item !== '');
  }
}

/** All causes get the same error, so that a client cannot probe for variables and files. */
const WITHOUT_VALUE =
  'has a placeholder without a value: check that ottla.dynamic.allowed.providers of the node ' +
  'contains its provider, and that the provider has the value and may read it.';

function unlessRejected(resolveText: () => string | undefined): string | undefined {
  try {
    return resolveText();
  } catch (error) {
    if (error instanceof OperatorError) return undefined;
    throw error;
  }
}
