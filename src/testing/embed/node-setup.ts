/** The input and the result of `planNodes`. */
import type { NodePlan } from '../../broker/plan/node-plan';
import type { Platform } from '../../platform/platform';
import type { Properties } from '../../settings/settings';
import type { BrokerOptions } from '../options/types';
import type { DuplicateOptions } from '../traffic/duplicates';

/** The log directory of a node whose disk is in memory. It does not exist on the real disk. */
export const MEMORY_DIR = '/ottla';
/** The log directory of `ottla start`, unless an option or a setting names another. */
export const DEFAULT_DIR = 'ottla-data';

/** The options of a test broker, or those into which `ottla start` has converted its flags. */
export interface NodeOptions extends BrokerOptions, DuplicateOptions {
  /** A test broker has a free port, a journal of requests and faster defaults. */
  readonly isForTests: boolean;
  readonly isInMemory: boolean;
}

/** What a command has read for the options `file` and `env`. All other options override it. */
export interface Source {
  /** The placeholders of config providers, such as `${env:NAME}`, are already replaced. */
  readonly plan: NodePlan;
  /** The environment of the node. With a compose file, it is that of the service. */
  readonly variables: NodeJS.ProcessEnv;
  /** The listener for applications, if the source says which one that is. */
  readonly mainListener?: string | undefined;
  /** The settings of the properties file, if there is one. */
  readonly fileSettings?: Properties | undefined;
  /** Whether Kafka's defaults apply, as for an image's variables or a file with `process.roles`. */
  readonly usesKafkaDefaults: boolean;
}

/** Everything that a node needs to start. It stays the same across restarts. */
export interface NodeSetup extends Partial<Pick<Source, 'variables' | 'mainListener'>> {
  /** The node's id, roles, listeners and settings, with all defaults. */
  readonly plan: NodePlan;
  /** Returns the host to advertise for a listener that is bound to all interfaces. */
  readonly localHost: () => string;
  /** The name of the service, if the node comes from a compose file. */
  readonly service?: string;
  /** Whether its data is in `DEFAULT_DIR` or below it, because the user has named no directory. */
  readonly usesDefaultDir?: boolean | undefined;
  /** Formats the log directories, if the node cannot do that itself. Runs before each start. */
  readonly format?: (platform: Platform) => Promise<void>;
  /** Adds the source of the settings to an error of the first start. */
  readonly explainError?: ((error: unknown) => unknown) | undefined;
}

/** A test broker keeps its data in memory unless it has a `dataDir`. */
export function toTestOptions(options: BrokerOptions & DuplicateOptions): NodeOptions {
  return { ...options, isForTests: true, isInMemory: options.dataDir === undefined };
}
