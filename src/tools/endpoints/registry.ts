/** Opens the schema registry of a node. The request handlers load on the first request. */
import {
  REGISTRY_COMPATIBILITY,
  REGISTRY_HOST,
  REGISTRY_MAX_BYTES,
  REGISTRY_PORT,
} from '../../settings/http-port';
import { Settings, staticSetting } from '../../settings/settings';
import { openRegistry, type RegistryPort } from '../registry/port';
import type * as Clients from './clients';
import { type HttpPortOptions, hostRules, listenError, listenersWithLogin } from './options';
import type * as Access from './registry-access';

/** Long enough for a failover after a crash, which takes up to 10 s with Kafka's defaults. */
const TIMEOUT_MS = 30_000;

/**
 * Like the HTTP port, it opens before its node and outlives it. Undefined for a node that is only
 * a controller, because it does not know the logins of the brokers. Rejects with an OperatorError.
 */
export async function openRegistryPort(
  options: HttpPortOptions,
): Promise<RegistryPort | undefined> {
  const { platform, properties } = options;
  const settings = new Settings(properties);
  if (!settings.hasRole('broker')) return undefined;
  if (listenersWithLogin({ settings, listeners: [] }).length > 0) {
    const { requirePasswords }: typeof Access = require('./registry-access');
    requirePasswords(settings);
  }
  const host = staticSetting(properties, REGISTRY_HOST);
  const port = staticSetting(properties, REGISTRY_PORT) ?? 0;
  const closed = new AbortController();
  let clients: ReturnType<typeof Clients.nodeClients> | undefined;
  let check: ReturnType<typeof Access.accessCheck> | undefined;
  const registry = await openRegistry({
    platform,
    host,
    port,
    hosts: hostRules(properties, host, options.node),
    compatibility: staticSetting(properties, REGISTRY_COMPATIBILITY),
    maxBytes: staticSetting(properties, REGISTRY_MAX_BYTES),
    client() {
      const { nodeClients }: typeof Clients = require('./clients');
      clients ??= nodeClients(options, closed.signal, TIMEOUT_MS);
      return clients.sharedClient();
    },
    authorize(request, operation) {
      const { accessCheck }: typeof Access = require('./registry-access');
      check ??= accessCheck(options);
      return check(request, operation);
    },
  }).catch((error: unknown) => {
    throw listenError('registry', { host, port }, error);
  });
  return {
    ...registry,
    close() {
      closed.abort();
      return registry.close();
    },
  };
}
