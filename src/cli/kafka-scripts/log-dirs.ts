/**
 * Formats and describes the log directories of a node. `ottla storage` and `kafka-storage` share
 * this code, and each of them parses its own command line and prints the results.
 */
import { readFileSync } from 'node:fs';
import { errorMessage } from '../../base/system-error';
import {
  type FormatOptions,
  type FormatReport,
  formatDirs,
  parseFeatures,
  parseInitialControllers,
  parseScramUser,
  randomUuid,
  storageInfo,
} from '../../broker/format/format';
import { logDirs } from '../../broker/format/log-dirs';
import { nodePlatform } from '../../platform/node';
import { findBrokerSetting } from '../../settings/broker-synonyms';
import { ConfigProviders } from '../../settings/config-providers';
import { readListeners } from '../../settings/listeners';
import { type Properties, Settings } from '../../settings/settings';
import { ExitError, USAGE } from '../shared/output';
import { readProperties } from '../shared/properties-file';
import { defineFlag, defineValue } from './arguments';

const STDIN_DESCRIPTOR = 0;

export const FORMAT_OPTIONS = {
  config: defineValue('the server.properties file of the node', 'c'),
  'cluster-id': defineValue('the id of the cluster', 't'),
  'add-scram': defineValue(
    'a user: SCRAM-SHA-256=[name=alice,password=… or password-file=FILE]; can be repeated',
    'S',
  ),
  'ignore-formatted': defineFlag('skip directories that are already formatted', 'g'),
  'release-version': defineValue('use the features of this Kafka release', 'r'),
  feature: defineValue('the level of a feature, name=level; can be repeated', 'f'),
  standalone: defineFlag('start a new quorum with this controller only', 's'),
  'initial-controllers': defineValue(
    'the controllers of a new quorum: id@host:port:directory-id,…',
    'I',
  ),
  'no-initial-controllers': defineFlag('this controller joins an existing quorum later', 'N'),
};

/** The values of `FORMAT_OPTIONS`. */
export interface FormatFlags {
  readonly config: string;
  readonly 'cluster-id': string;
  readonly standalone?: boolean | undefined;
  readonly 'initial-controllers'?: string | undefined;
  readonly 'no-initial-controllers'?: boolean | undefined;
  readonly 'ignore-formatted'?: boolean | undefined;
  readonly 'release-version'?: string | undefined;
  readonly feature?: readonly string[] | undefined;
  readonly 'add-scram'?: readonly string[] | undefined;
}

interface StorageReport {
  /** The lines to print. */
  readonly lines: readonly string[];
  readonly hasProblems: boolean;
}

/**
 * Formats the log directories of the node that `properties` configure, by default those in the file
 * of `--config`. Rejects with an ExitError if the flags contradict each other or a password file is
 * unreadable, and with an OperatorError if they do not fit the node's settings.
 */
export async function formatStorage(
  flags: FormatFlags,
  properties = readProperties(flags.config),
): Promise<FormatReport> {
  const platform = nodePlatform();
  const providers = new ConfigProviders(properties, platform);
  const settings = resolveWithoutPasswords(properties, providers);
  const dirs = logDirs(platform.disk, settings);
  // The name may be missing, because only the endpoints of the initial voters use it.
  const [controllerListenerName = ''] = settings.get('controller.listener.names');

  return formatDirs(platform, {
    dirs: dirs.all,
    metadataDir: dirs.metadata,
    nodeId: settings.nodeId,
    clusterId: flags['cluster-id'],
    isController: settings.hasRole('controller'),
    hasStaticVoters: settings.get('controller.quorum.voters').length > 0,
    controllerListenerName,
    initial: parseInitialVoters(flags, settings),
    ignoreFormatted: flags['ignore-formatted'] === true,
    releaseVersion: flags['release-version'],
    features: parseFeatures(flags.feature ?? []),
    scramUsers: (flags['add-scram'] ?? []).map((text) =>
      parseScramUser(providers.resolve('--add-scram', text), platform.random, readPassword),
    ),
  });
}

/** Reports the state of the log directories of the node that `properties` configure. */
export function describeStorage(properties: Properties): StorageReport {
  const platform = nodePlatform();
  const settings = resolveWithoutPasswords(properties, new ConfigProviders(properties, platform));
  const dirs = logDirs(platform.disk, settings);
  return storageInfo(platform.disk, dirs.all);
}

/** Generates a random id for a cluster or a directory. */
export function generateUuid(): string {
  return randomUuid(nodePlatform().random);
}

/** Omits the passwords, so that `format` and `info` work where the node's secrets are missing. */
function resolveWithoutPasswords(properties: Properties, providers: ConfigProviders): Settings {
  const entries = [...properties].filter(([name]) => findBrokerSetting(name)?.type !== 'password');
  return new Settings(providers.resolveAll(new Map(entries)));
}

/** Reads a password from a file, or from standard input if the file is `-`. */
function readPassword(file: string): string {
  try {
    return readFileSync(file === '-' ? STDIN_DESCRIPTOR : file, 'utf8');
  } catch (error) {
    throw new ExitError(USAGE, `ottla: cannot read ${file}: ${errorMessage(error)}`);
  }
}

/** Returns the first voters of a dynamic quorum, or undefined if no flag concerns them. */
function parseInitialVoters(flags: FormatFlags, settings: Settings): FormatOptions['initial'] {
  const controllers = flags['initial-controllers'];
  const joinsLater = flags['no-initial-controllers'];
  const voterFlags = [flags.standalone, controllers !== undefined, joinsLater].filter(Boolean);
  if (voterFlags.length > 1) {
    throw new ExitError(
      USAGE,
      'ottla: use only one of --standalone, --initial-controllers and --no-initial-controllers.',
    );
  }

  if (controllers !== undefined) {
    return { kind: 'initial', controllers: parseInitialControllers(controllers) };
  }
  if (joinsLater) return { kind: 'none' };
  if (!flags.standalone) return undefined;

  // A listener without a host name is recorded as `localhost`.
  const listeners = readListeners(settings, () => 'localhost');
  const controllerListener = listeners.find((listener) => listener.isForControllers);
  // A plain broker has no such listener. `formatDirs` rejects it before it uses the address.
  const { host = 'localhost', port = 0 } = controllerListener?.advertised ?? {};
  return { kind: 'standalone', host, port };
}
