/**
 * The address that a broker gives to each client. A client bootstraps with one address, gets the
 * advertised one, and uses only that from then on. If it is wrong, the broker sees no error, so
 * this file also recognizes such clients and logs the fix.
 */
import { isLoopback, toHostKey } from '../base/addresses';
import { BoundedMap } from '../base/bounded-map';
import type { MonotonicMs } from '../base/times';
import { ContainerNetwork } from '../platform/network/container-network';
import type { Platform, Timer } from '../platform/platform';
import type { RequestOf } from '../protocol/api';
import { ApiVersions } from '../protocol/apis/api-versions';
import { FindCoordinator } from '../protocol/apis/find-coordinator';
import { GetTelemetrySubscriptions } from '../protocol/apis/get-telemetry-subscriptions';
import { InitProducerId } from '../protocol/apis/init-producer-id';
import { Metadata } from '../protocol/apis/metadata';
import { PushTelemetry } from '../protocol/apis/push-telemetry';
import { SaslAuthenticate } from '../protocol/apis/sasl-authenticate';
import { SaslHandshake } from '../protocol/apis/sasl-handshake';
import {
  type Address,
  hostAndPort,
  isSameAddress,
  isWildcardAddress,
  publishedPorts,
  type SecurityProtocol,
  usesTls,
} from '../settings/listeners';
import type { Settings } from '../settings/settings';
import type { InFlightRequest } from './connection/in-flight-request';
import type { Services } from './services';
import type { OwnAddress, Session } from './session';

/** Clients send these to any broker, so also to the address with which they bootstrap. */
const BOOTSTRAP_APIS: ReadonlySet<number> = new Set(
  [
    ApiVersions,
    SaslHandshake,
    SaslAuthenticate,
    Metadata,
    FindCoordinator,
    InitProducerId,
    GetTelemetrySubscriptions,
    PushTelemetry,
  ].map(({ key }) => key),
);
/** A client that can reach its brokers connects before it has sent this many Metadata requests. */
const MAX_LOOKUPS = 5;
const LOOKUP_WINDOW_MS = 60_000;
/** A client that got an address that looks wrong has this long to prove that it works. */
const CONNECT_TIMEOUT_MS = 5_000;
const MAX_CLIENTS = 1_000;

interface Bootstrapping {
  /** How often the client has looked up the leader of a topic since `sinceMs`. */
  lookups: number;
  sinceMs: MonotonicMs;
  /** The client has connected, or the warning is logged. */
  isSettled: boolean;
  timer?: Timer;
}

interface Listener {
  readonly host: string;
  readonly protocol: SecurityProtocol;
}

export class ClientAddresses {
  readonly #network: ContainerNetwork;
  /** By the port in the container. */
  readonly #published: ReadonlyMap<number, number>;
  /** By host and client id, oldest first. */
  readonly #clients = new BoundedMap<string, Bootstrapping>(MAX_CLIENTS, (old) =>
    old.timer?.cancel(),
  );

  /** Throws an OperatorError if `ottla.published.ports` is wrong. */
  constructor(
    private readonly platform: Pick<Platform, 'clock' | 'files' | 'variables' | 'log'>,
    private readonly settings: Settings,
  ) {
    this.#network = new ContainerNetwork(platform);
    this.#published = publishedPorts(settings);
  }

  /** The address of this broker for a new connection. Undefined if the registered one applies. */
  ownAddress(listener: Listener, client: string, local: Address): OwnAddress | undefined {
    if (!this.#isAutomatic) return undefined;
    const { nodeId } = this.settings;
    const place = this.#network.locationOf(client, local.host);
    if (place === 'host') {
      return { nodeId, host: 'localhost', port: this.#published.get(local.port) ?? local.port };
    }
    if (!isWildcardAddress(listener.host)) return undefined;
    if (isLoopback(client)) return { nodeId, host: 'localhost', port: local.port };
    // The registered name may be in the certificate. The IP address of a container never is.
    return usesTls(listener.protocol) ? undefined : { nodeId, ...local };
  }

  /** Call this for each request of a connection until `session.isBootstrapping` is false. */
  observe({ handler, body, session, clientId }: InFlightRequest, services: Services): void {
    if (!BOOTSTRAP_APIS.has(handler.api.key)) {
      session.isBootstrapping = false;
      this.#clientOf(session, clientId).isSettled = true;
    } else if (handler.api === Metadata) {
      this.#onMetadata(body as RequestOf<typeof Metadata>, session, clientId, services);
    }
  }

  get #isAutomatic(): boolean {
    const { settings } = this;
    return (
      settings.get('ottla.advertised.listeners.auto') && !settings.isSet('advertised.listeners')
    );
  }

  #onMetadata(
    { topics }: RequestOf<typeof Metadata>,
    session: Session,
    clientId: string | null,
    services: Services,
  ): void {
    const image = services.image();
    const self = image.broker(services.nodeId);
    const advertised = self && session.endpointOf(self);
    const { local, clientHost } = session;
    if (advertised === undefined || local === undefined || isSameAddress(advertised, local)) return;
    const client = this.#clientOf(session, clientId);
    if (client.isSettled) return;
    const { clock, log } = this.platform;
    const place = this.#network.locationOf(clientHost, local.host);
    const warn = (): void => {
      if (client.isSettled) return;
      client.isSettled = true;
      const fields = { ...session.logFields, clientId, advertised: hostAndPort(advertised) };
      const fix = fixFor(place === 'host', isLoopback(advertised.host), this.#isAutomatic);
      const event = 'client bootstraps, but never connects to the advertised address';
      log.warnOncePerMinute(event, { ...fields, fix }, `${session.listener} ${place}`);
    };
    // `localhost` is another container, and a name without a dot exists only in Docker's network.
    const looksWrong = isLoopback(advertised.host)
      ? place === 'network'
      : place === 'host' && !/[.:]/.test(advertised.host);
    // Some clients bootstrap only once, and then try the advertised address forever.
    if (looksWrong) client.timer ??= clock.setTimer(CONNECT_TIMEOUT_MS, warn);
    // In a cluster, a client may need only the other brokers.
    if (image.brokers.size > 1) return;

    // Health checks list all topics repeatedly, and other clients wait for a missing topic.
    // Neither has a reason to connect.
    const first = topics?.[0]?.name;
    // Health checks in containers also ask only for the brokers, as admin clients do.
    const mayBeAdmin = place === 'host' || (place === 'network' && advertised.port !== local.port);
    const hasReason = first
      ? image.topicByName(first) !== undefined
      : topics !== null && mayBeAdmin;
    if (!hasReason || clock.monotonicMs() - client.sinceMs > LOOKUP_WINDOW_MS) {
      client.lookups = 0;
      client.sinceMs = clock.monotonicMs();
    }
    if (hasReason) client.lookups += 1;
    if (client.lookups >= MAX_LOOKUPS) warn();
  }

  #clientOf({ clientHost }: Session, clientId: string | null): Bootstrapping {
    const key = `${toHostKey(clientHost)} ${clientId?.slice(0, 100)}`;
    const known = this.#clients.get(key);
    if (known !== undefined) return known;
    const client = { lookups: 0, sinceMs: this.platform.clock.monotonicMs(), isSettled: false };
    this.#clients.set(key, client);
    return client;
  }
}

function fixFor(isOnHost: boolean, isLocalhost: boolean, isAutomatic: boolean): string {
  if (isAutomatic) {
    return isOnHost
      ? 'if the port is published under another number, set OTTLA_PUBLISHED_PORT to it; for a ' +
          'client that is not on the host, set advertised.listeners to the address that it uses'
      : 'set advertised.listeners to the address with which the client bootstraps';
  }
  const problem = isLocalhost && !isOnHost ? "localhost is each client's own machine: " : '';
  return (
    `${problem}put the address with which the client bootstraps into advertised.listeners, ` +
    "or remove KAFKA_ADVERTISED_LISTENERS in ottla's image to give each client one that works"
  );
}
