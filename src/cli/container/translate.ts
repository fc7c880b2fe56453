/** Turns the variables and mounted files of a container into settings. It also works outside one. */
import { nodeFiles } from '../../platform/node';
import type { Logger } from '../../platform/platform';
import { ConfigProviders } from '../../settings/config-providers';
import type { Properties } from '../../settings/settings';
import type { TopicOptions } from '../../testing/types';
import { environmentTopics, readEnvironment, variablesAsSettings } from '../start/environment';

export interface Container {
  readonly variables: NodeJS.ProcessEnv;
  /** Where a path of the container is on this machine. Undefined if no volume provides it. */
  readonly locate: (path: string) => string | undefined;
  /** The properties file that the command names. The variables override it. */
  readonly file?: Properties | undefined;
  /** These override everything else. */
  readonly overrides?: Properties | undefined;
}

export interface Translation {
  /** What the user has asked for, without placeholders and without the defaults of a node. */
  readonly properties: Properties;
  readonly topics: readonly TopicOptions[];
  /** The value of `zookeeper.connect`, which is not in `properties`. */
  readonly zookeeper: string | undefined;
}

/** Throws ExitError or OperatorError. */
export function translate(container: Container, log: Logger): Translation {
  const { variables, file = new Map(), overrides = new Map() } = container;
  const all = new Map([...file, ...variablesAsSettings(variables), ...overrides]);
  const providers = new ConfigProviders(all, { files: nodeFiles, variables });
  const inFile = providers.resolveAll(file);
  const properties = new Map([
    ...inFile,
    ...readEnvironment(variables, inFile, providers, log),
    ...providers.resolveAll(overrides),
  ]);
  properties.delete('zookeeper.connect');
  const zookeeper = all.get('zookeeper.connect') || undefined;
  return { properties, topics: environmentTopics(variables), zookeeper };
}
