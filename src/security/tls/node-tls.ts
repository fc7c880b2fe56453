/** TLS of all listeners that this node has or connects to. */
import { OperatorError } from '../../base/operator-error';
import {
  interBrokerListenerName,
  type ListenerConfig,
  securityProtocolOf,
  usesTls,
} from '../../settings/listeners';
import type { Settings } from '../../settings/settings';
import type { ListenerTls, TlsListener, TlsPlatform } from './listener-tls';

export class NodeTls {
  readonly #listeners = new Map<string, ListenerTls>();

  /** Throws an OperatorError that says which setting or file is wrong. */
  constructor(
    private readonly platform: TlsPlatform,
    private readonly settings: Settings,
    listeners: readonly ListenerConfig[],
  ) {
    for (const listener of listeners) this.add(listener);
    for (const name of listenersOfNodes(settings)) {
      this.#load({ name, protocol: securityProtocolOf(settings, name), isRemote: true });
    }
  }

  /** Returns TLS for a listener that this node opens. Throws like the constructor. */
  add(listener: TlsListener): ListenerTls | undefined {
    const tls = this.#load(listener);
    if (tls === undefined || tls.server.cert !== undefined) return tls;
    throw new OperatorError(
      `The listener ${listener.name} uses ${listener.protocol}, but has no certificate: set ` +
        'ssl.keystore.location and ssl.keystore.password, or use PEM files ' +
        '(docs/guides/security.md#use-your-own-tls-ssl-certificate).',
    );
  }

  remove(name: string): void {
    this.#listeners.delete(name);
  }

  /** Undefined if the listener does not use TLS. */
  ofListener(name: string): ListenerTls | undefined {
    return this.#listeners.get(name);
  }

  /** Lets new connections use changed certificates. */
  reload(): void {
    for (const tls of this.#listeners.values()) tls.reload();
  }

  /** Throws an OperatorError if `reload` could not change to these settings. */
  check(settings: Settings): void {
    for (const tls of this.#listeners.values()) tls.check(settings);
  }

  #load(listener: TlsListener): ListenerTls | undefined {
    if (!usesTls(listener.protocol)) return undefined;
    const loaded: typeof import('./listener-tls') = require('./listener-tls');
    const tls =
      this.ofListener(listener.name) ??
      new loaded.ListenerTls(this.platform, this.settings, listener);
    this.#listeners.set(listener.name, tls);
    return tls;
  }
}

function listenersOfNodes(settings: Settings): readonly string[] {
  const [controllers = ''] = settings.get('controller.listener.names');
  const isBroker = settings.hasRole('broker');
  return [controllers, ...(isBroker ? [interBrokerListenerName(settings)] : [])];
}
