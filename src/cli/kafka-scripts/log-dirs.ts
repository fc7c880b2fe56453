/** What `ottla storage` and `kafka-storage` do. They print the results. */

import { readFileSync } from 'node:fs';
import {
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
import { flag, string } from './arguments';

export const FORMAT_OPTIONS = {
  config: string('the server.properties file of the node', 'c'),
  'cluster-id': string('the id of the cluster', 't'),
  'add-scram': string(
    'a user: SCRAM-SHA-256=[name=alice,password=… or password-file=FILE]; can be repeated',
    'S',
  ),
  'ignore-formatted': flag('skip directories that are already formatted', 'g'),
  'release-version': string('use the features of this Kafka release', 'r'),
  feature: string('the level of a feature, name=level; can be repeated', 'f'),
  standalone: flag('start a new quorum with this controller only', 's'),
  'initial-controllers': string(
    'the controllers of a new quorum: id@host:port:directory-id,…',
    'I',
  ),
  'no-initial-controllers': flag('this controller joins an existing quorum later', 'N'),
};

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

export async function storageFormat(
  flags: FormatFlags,
  properties = readProperties(flags.config),
): Promise<FormatReport> {
  const platform = nodePlatform();
  const providers = new ConfigProviders(properties, platform);
  const settings = dirSettings(properties, providers);
  const dirs = logDirs(platform.disk, settings);
  const [controllerListenerName = ''] = settings.get('controller.listener.names');
  return formatDirs(platform, {
    dirs: dirs.all,
    metadataDir: dirs.metadata,
    nodeId: settings.nodeId,
    clusterId: flags['cluster-id'],
    isController: settings.hasRole('controller'),
    hasStaticVoters: settings.get('controller.quorum.voters').length > 0,
    controllerListenerName,
    initial: initialOf(flags, settings),
    ignoreFormatted: flags['ignore-formatted'] === true,
    releaseVersion: flags['release-version'],
    features: parseFeatures(flags.feature ?? []),
    scramUsers: (flags['add-scram'] ?? []).map((text) =>
      parseScramUser(providers.resolve('--add-scram', text), platform.random, readPassword),
    ),
  });
}

export function storageInfoOf(properties: Properties): ReturnType<typeof storageInfo> {
  const platform = nodePlatform();
  const { disk } = platform;
  const providers = new ConfigProviders(properties, platform);
  const { all } = logDirs(disk, dirSettings(properties, providers));
  return storageInfo(disk, all);
}

export const newUuid = (): string => randomUuid(nodePlatform().random);

/** These commands use no password, so they also work where the secrets of the node are missing. */
function dirSettings(properties: Properties, providers: ConfigProviders): Settings {
  const needed = [...properties].filter(([name]) => findBrokerSetting(name)?.type !== 'password');
  return new Settings(providers.resolveAll(new Map(needed)));
}

/** `-` means standard input. */
function readPassword(file: string): string {
  try {
    return readFileSync(file === '-' ? 0 : file, 'utf8');
  } catch (error) {
    throw new ExitError(USAGE, `ottla: cannot read ${file}: ${(error as Error).message}`);
  }
}

function initialOf(flags: FormatFlags, settings: Settings) {
  const controllers = flags['initial-controllers'];
  const given = [
    flags.standalone === true,
    controllers !== undefined,
    flags['no-initial-controllers'] === true,
  ];
  if (given.filter(Boolean).length > 1) {
    throw new ExitError(
      USAGE,
      'ottla: use only one of --standalone, --initial-controllers and --no-initial-controllers.',
    );
  }
  if (controllers !== undefined) {
    return { kind: 'initial', controllers: parseInitialControllers(controllers) } as const;
  }
  if (flags['no-initial-controllers'] === true) return { kind: 'none' } as const;
  if (flags.standalone !== true) return undefined;
  const plan = readListeners(settings, () => 'localhost').find((one) => one.isForControllers);
  const { host = 'localhost', port = 0 } = plan?.advertised ?? {};
  return { kind: 'standalone', host, port } as const;
}
