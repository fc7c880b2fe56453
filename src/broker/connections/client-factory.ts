/**
 * Creates every client with which this node sends requests to other nodes. Whatever all of these
 * connections have in common is configured here, and only here: timeouts, memory and security.
 */
import { ChannelError, channelBuffers } from '../../client/channel';
import {
  NetworkClient,
  type NetworkClientContext,
  type NetworkClientOptions,
} from '../../client/network-client';
import type { MetadataImage } from '../../metadata/image/image';
import type { Platform } from '../../platform/platform';
import { nodeLogin } from '../../security/sasl/node-login';
import { connectFailure } from '../../security/tls/handshake-failure';
import type { NodeTls } from '../../security/tls/node-tls';
import { interBrokerListenerName } from '../../settings/listeners';
import type { Settings } from '../../settings/settings';
import { InterBrokerClient } from './inter-broker-client';

/** The options that differ between clients. */
export type ClientOptions = Pick<
  NetworkClientOptions,
  'clientId' | 'requestTimeoutMs' | 'reconnectBackoffMs' | 'reconnectBackoffMaxMs' | 'counters'
>;

export class ClientFactory {
  readonly #context: NetworkClientContext;
  /** By listener. Its clients share one login, so that they share an OAUTHBEARER token. */
  readonly #logins = new Map<string, NetworkClientOptions['sasl']>();

  constructor(
    private readonly platform: Pick<Platform, 'clock' | 'network' | 'random' | 'log' | 'files'>,
    private readonly settings: Settings,
    private readonly tls: Pick<NodeTls, 'ofListener'>,
    private readonly image: () => MetadataImage,
  ) {
    const buffers = channelBuffers();
    const { clock, network, random } = platform;
    this.#context = { clock, network, random, buffers };
    // This throws for a wrong login, which would otherwise stop the node when it first follows a
    // leader. A node that is only a broker may be the only one, and then needs no login.
    if (settings.hasRole('broker') && settings.hasRole('controller')) {
      nodeLogin(settings, interBrokerListenerName(settings), platform);
    }
  }

  /** A client for requests to the listener of controllers. */
  toControllers(options: ClientOptions): NetworkClient {
    const [listenerName = ''] = this.settings.get('controller.listener.names');
    return this.#client(listenerName, options);
  }

  /** A client for requests to the inter-broker listener of brokers. */
  toBrokers(options: ClientOptions): InterBrokerClient {
    const listenerName = interBrokerListenerName(this.settings);
    return new InterBrokerClient(this.#client(listenerName, options), listenerName, this.image);
  }

  /** Uses the listener's security settings, as in Kafka. Throws OperatorError if one is wrong. */
  #client(listenerName: string, options: ClientOptions): NetworkClient {
    const setupTimeoutMs = this.settings.get('socket.connection.setup.timeout.ms');
    const connectTimeoutMs = Math.min(setupTimeoutMs, options.requestTimeoutMs);
    const tls = () => this.tls.ofListener(listenerName)?.client;
    const sasl =
      this.#logins.get(listenerName) ?? nodeLogin(this.settings, listenerName, this.platform);
    this.#logins.set(listenerName, sasl);
    return new NetworkClient(this.#context, {
      ...options,
      connectTimeoutMs,
      tls,
      sasl,
      connectionFailed: ({ host, port }, error) => {
        const reason = securityProblemOf(error, tls() !== undefined);
        if (reason === undefined) return;
        const fields = { listener: listenerName, host, port, reason };
        const event = 'security settings prevent a connection to another node';
        this.platform.log.recurring('warn', event, fields, `${host}:${port}`);
      },
    });
  }
}

/** Undefined if the security settings are not the reason, such as when the node is not running. */
function securityProblemOf(error: unknown, usesTls: boolean): string | undefined {
  if (!(error instanceof ChannelError)) return undefined;
  if (error.failure === 'unauthenticated') return error.message;
  return usesTls ? connectFailure(error.cause) : undefined;
}
