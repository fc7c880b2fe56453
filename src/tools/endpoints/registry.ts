/**
 * Connects the schema registry to a node. To keep startup fast, its Kafka client and its access
 * check load on the first request. Only a node with logins loads the access check at startup.
 */
import {
  REGISTRY_COMPATIBILITY,
  REGISTRY_HOST,
  REGISTRY_MAX_BYTES,
  REGISTRY_PORT,
} from '../../settings/http-port';
import { Settings, staticSetting } from '../../settings/settings';
import { openRegistry, type RegistryPort } from '../registry/port';
import type * as Clients from './clients';
import {
  createListenError,
  type HttpPortOptions,
  listLoginListeners,
  readHostRules,
} from './options';
import type * as Access from './registry-access';

/** Long enough for a failover after a crash, which takes up to 10 s with Kafka's defaults. */
const RETRY_TIMEOUT_MS = 30_000;

/**
 * Opens the registry's port, which can open before its node and outlives it. Resolves with
 * undefined for a node that is only a controller, which does not know the brokers' logins.
 * Rejects with an OperatorError if the port cannot open, or if nobody could log in to it.
 */
export async function openRegistryPort(
  options: HttpPortOptions,
): Promise<RegistryPort | undefined> {
  const { platform, properties } = options;
  const settings = new Settings(properties);
  if (!settings.hasRole('broker')) return undefined;
  // The node may not have opened its listeners yet, so only the configured ones count.
  const needsLogin = listLoginListeners({ settings, listeners: [] }).length > 0;
  if (needsLogin) {
    const { requirePasswordLogin }: typeof Access = require('./registry-access');
    requirePasswordLogin(settings);
  }

  const host = staticSetting(properties, REGISTRY_HOST);
  const port = staticSetting(properties, REGISTRY_PORT) ?? 0;
  const lifetime = new AbortController();
  let clients: Clients.NodeClients | undefined;
  let checkAccess: Access.AccessCheck | undefined;
  const registry = await openRegistry({
    platform,
    host,
    port,
    hosts: readHostRules(properties, host, options.getNode),
    compatibility: staticSetting(properties, REGISTRY_COMPATIBILITY),
    maxBytes: staticSetting(properties, REGISTRY_MAX_BYTES),
    client() {
      const { createNodeClients }: typeof Clients = require('./clients');
      clients ??= createNodeClients(options, lifetime.signal, RETRY_TIMEOUT_MS);
      return clients.getSharedClient();
    },
    authorize(request, operation) {
      const { createAccessCheck }: typeof Access = require('./registry-access');
      checkAccess ??= createAccessCheck(options);
      return checkAccess(request, operation);
    },
  }).catch((error: unknown) => {
    throw createListenError('registry', { host, port }, error);
  });

  return {
    ...registry,
    close() {
      lifetime.abort();
      return registry.close();
    },
  };
}
