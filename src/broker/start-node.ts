/** Starts a node from its properties. `ottla start`, embedded brokers and tests all use this. */

import type { Logger, Platform } from '../platform/platform';
import type { RequestInterceptor } from '../server/dispatch';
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
  for (const name of unknownNames) {
    // A password or a line of a PEM key that stands alone in a properties file becomes a name.
    if (!name.includes('.') && /^=?$/.test(properties.get(name) ?? '')) {
      const fix = 'Remove that line, or end the line before it with a backslash.';
      log.warnOncePerMinute('unknown setting without a value', { fix });
    } else {
      log.warn('unknown setting', { setting: name, closest: closestSetting(name) });
    }
  }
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
