/** Starts a node from its properties. `ottla start`, embedded brokers and tests all use this. */

import type { Logger, Platform } from '../platform/platform';
import type { RequestInterceptor } from '../server/dispatch';
import { BROKER_SETTINGS } from '../settings/broker-settings';
import { closestSetting } from '../settings/closest-setting';
import { readListeners } from '../settings/listeners';
import { type Properties, Settings } from '../settings/settings';
import type { InitialAccess } from './initial-access';
import { KafkaNode, type NodeOptions } from './node';
import type { ClientAccess } from './plan/client-access';
import { checkSettings } from './settings-check';

export interface StartNodeOptions {
  readonly platform: Platform;
  /** Without placeholders: see `resolvePlaceholders`. */
  readonly properties: Properties;
  /** The address to advertise for a listener that is bound to all interfaces. */
  readonly localHost: () => string;
  /** Set only if the broker runs with test helpers. */
  readonly interceptor?: RequestInterceptor | undefined;
  /** Without an observer, `explain` and the console learn nothing about this node's clients. */
  readonly createObserver?: NodeOptions['createObserver'];
  /** Gets the node before its start, to watch `whyNotReady`. */
  readonly onCreated?: ((node: KafkaNode) => void) | undefined;
  /** Runs once the node is running, before it opens its fixed ports for clients. */
  readonly beforeClients?: ((node: KafkaNode) => Promise<void>) | undefined;
}

/** Rejects with an OperatorError if a setting is wrong, and like `KafkaNode.start`. */
export async function startNode(options: StartNodeOptions): Promise<KafkaNode> {
  const { platform, properties, localHost } = options;
  const { log } = platform;
  const settings = new Settings(properties, platform);
  const listeners = readListeners(settings, localHost);
  checkSettings(settings);
  warnOfIgnoredSettings(settings, log);
  return KafkaNode.start({
    platform,
    settings,
    listeners,
    interceptor: options.interceptor,
    createObserver: options.createObserver,
    onCreated: options.onCreated,
    beforeClients: options.beforeClients,
  });
}

function warnOfIgnoredSettings(settings: Settings, log: Logger): void {
  const { unknownNames, ignoredNames, properties } = settings;
  if (ignoredNames.length > 0) {
    log.warn('settings have no effect in ottla', { settings: ignoredNames });
  }
  // A missing backslash or equals sign in a properties file turns a secret into a name.
  const fix = 'Remove that line, or end the line before it with a backslash.';
  for (const name of unknownNames) {
    const value = properties.get(name)?.trim() ?? '';
    if (!name.includes('.') && value === '') {
      log.warnOncePerMinute('unknown setting without a value', { fix });
    } else if (!name.includes('.') && isRestOfPemKey(name, value)) {
      log.warnOncePerMinute('unknown setting that looks like a part of a key', { fix });
    } else {
      const setting = hidePasswordInName(name, value);
      log.warn('unknown setting', { setting, closest: closestSetting(setting) });
    }
  }
}

/** The rest of a key starts with a long line of base64, or has its padding or its end marker. */
const isRestOfPemKey = (name: string, value: string): boolean =>
  /^[a-z\d+/]{48}/i.test(name) || value === '=' || value.includes('-----');

/** Shortens `ssl.key.passwordsecret`, but not the name in `ssl.key.password.file=secret.txt`. */
function hidePasswordInName(name: string, value: string): string {
  const setting = BROKER_SETTINGS.definitions.find(
    (known) => known.type === 'password' && name.includes(known.name),
  );
  if (setting === undefined) return name;
  const end = name.indexOf(setting.name) + setting.name.length;
  const isOnlyName = end === name.length || (name[end] === '.' && value !== '');
  return isOnlyName ? name : `${name.slice(0, end)}…`;
}

/** For `beforeClients`. Undefined if there are no users, so that other nodes load no code. */
export function loadInitialAccess(
  access: ClientAccess | undefined,
  platform: StartNodeOptions['platform'],
): InitialAccess | undefined {
  if (access === undefined || access.passwords.size === 0) return undefined;
  const loaded: typeof import('./initial-access') = require('./initial-access');
  return new loaded.InitialAccess(access, platform);
}
