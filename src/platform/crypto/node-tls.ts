/**
 * TLS for accepted and outgoing connections. `node-network.ts` loads this file only if it is
 * needed, because `node:tls` makes startup about 10 ms slower.
 *
 * Never destroy a socket here. `NodeLink.destroy` waits until OpenSSL has returned.
 */
import { constants } from 'node:crypto';
import { isIP, type Socket } from 'node:net';
import * as tls from 'node:tls';
import { sharedLookup } from '../network/host-names';
import type { NodeLink } from '../network/node-link';
import {
  allowPartialTrustChain,
  decryptInto,
  hasUnderlyingSocket,
  stopReadingAhead,
  underlyingSocket,
} from '../node-internals';
import type { ConnectOptions, TlsSettings } from '../platform';
import { distinguishedName } from './distinguished-name';
import { allowsWeakCertificates, weakCertificateError } from './weak-tls';

/** The owners of links close handshakes that take too long, so Node's own limit is long. */
const HANDSHAKE_TIMEOUT_MS = 600_000;

/** Kafka does not renegotiate either. It would let a peer trigger any number of handshakes. */
const NO_RENEGOTIATION = { secureOptions: constants.SSL_OP_NO_RENEGOTIATION };

/** TLS 1.3 needs new keys after gigabytes of data (RFC 8446 §5.5). */
const MAX_NEW_KEYS_PER_SECOND = 100;

/** Runs the handshakes of one listener. */
export class TlsAcceptor {
  #settings: TlsSettings;
  #server: tls.Server;
  readonly #links = new WeakMap<Socket, NodeLink>();
  readonly #sharesServer = hasUnderlyingSocket(tls);

  /** `current` returns another object if the settings have changed. */
  constructor(
    private readonly current: () => TlsSettings,
    private readonly opened: (link: NodeLink, socket: Socket) => void,
  ) {
    this.#settings = current();
    this.#server = this.#createServer(this.#settings);
  }

  /** Starts the handshake on an accepted socket. */
  accept(socket: Socket, link: NodeLink): void {
    const settings = this.current();
    if (settings !== this.#settings) {
      this.#server = this.#createServer(settings);
      this.#settings = settings;
    }
    this.#links.set(socket, link);
    if (!link.startHandshake(socket)) return;
    const server = this.#sharesServer ? this.#server : this.#createServer(settings, socket);
    // Node's documented way to let a TLS server use a socket that it did not accept itself.
    server.emit('connection', socket);
  }

  /**
   * This server never listens. It keeps its settings for the handshakes that it has started. Pass
   * `only` if it serves a single socket.
   */
  #createServer(settings: TlsSettings, only?: Socket): tls.Server {
    const server = tls.createServer({
      ...settings,
      ...NO_RENEGOTIATION,
      // Bun's TLS library has no DHE cipher suites and rejects this option.
      ...(process.versions.bun === undefined && { dhparam: 'auto' }),
      handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
    });
    if (settings.ca !== undefined) allowPartialTrustChain(server);
    server.on('secureConnection', (socket) => {
      const link = this.#linkOf(only ?? underlyingSocket(socket));
      if (link === undefined) return;
      const { authorized, authorizationError } = socket;
      const weakness =
        authorized &&
        allowsWeakCertificates(settings) &&
        weakCertificateError(socket.getPeerCertificate(true));
      if (weakness) {
        link.handshakeFailed(weakness);
        return;
      }
      const certificate = socket.getPeerX509Certificate();
      if (certificate !== undefined && !authorized) {
        link.handshakeFailed(withCode(authorizationError));
        return;
      }
      if (certificate !== undefined) link.peerName = distinguishedName(certificate.subject);
      // Half-open was off during the handshake, so that the socket closed with the client.
      socket.allowHalfOpen = true;
      // OpenSSL only declines each attempt. This makes the first one an error.
      socket.disableRenegotiation();
      limitKeyUpdates(socket, link);
      stopReadingAhead(socket);
      this.opened(link, socket);
    });
    server.on('tlsClientError', (error, socket) => {
      const { authorizationError } = socket;
      const failure = authorizationError ? withCode(authorizationError) : error;
      const below = only ?? underlyingSocket(socket);
      // Load balancers check whether the port is open, without sending anything.
      const isCheck = below?.bytesRead === 0;
      this.#linkOf(below)?.handshakeFailed(isCheck ? undefined : failure);
    });
    return server;
  }

  #linkOf(below: Socket | undefined): NodeLink | undefined {
    return below && this.#links.get(below);
  }
}

/**
 * A KeyUpdate message has 27 bytes and makes OpenSSL derive new keys, so a flood of them would
 * block all other clients. Node reveals these messages only through its log of keys.
 */
function limitKeyUpdates(socket: tls.TLSSocket, link: NodeLink): void {
  let sinceMs = 0;
  let keys = 0;
  socket.on('keylog', () => {
    const nowMs = performance.now();
    if (nowMs - sinceMs >= 1000) [sinceMs, keys] = [nowMs, 0];
    if (++keys !== MAX_NEW_KEYS_PER_SECOND) return;
    link.fail(Object.assign(new Error('too many key updates'), { code: 'TOO_MANY_KEY_UPDATES' }));
  });
}

/** All sockets share it. It holds one TLS record, and is empty again before the next read. */
const DECRYPTED = Buffer.allocUnsafeSlow(16 * 1024);

export function decryptIntoSharedMemory(socket: Socket, link: NodeLink): void {
  decryptInto(socket, DECRYPTED, (length) => link.decrypted(DECRYPTED.subarray(0, length)));
}

/** Node reports an invalid client certificate only as a code, for example `CERT_HAS_EXPIRED`. */
function withCode(code: unknown): Error {
  return Object.assign(new Error('the certificate of the client is invalid'), { code });
}

const contexts = new WeakMap<TlsSettings, tls.SecureContext>();

export function connectWithTls({ host, port }: ConnectOptions, settings: TlsSettings): Socket {
  let secureContext = contexts.get(settings);
  if (secureContext === undefined) {
    secureContext = tls.createSecureContext({
      ...settings,
      ...NO_RENEGOTIATION,
      allowPartialTrustChain: settings.ca !== undefined,
    });
    contexts.set(settings, secureContext);
  }
  return tls.connect({
    lookup: sharedLookup,
    // The server name in a handshake must not be an IP address (RFC 6066 §3).
    servername: isIP(host) === 0 ? host : '',
    ...settings,
    checkServerIdentity: (name, peer) =>
      (allowsWeakCertificates(settings) ? weakCertificateError(peer) : undefined) ??
      (settings.checksHostName === false ? undefined : tls.checkServerIdentity(name, peer)),
    secureContext,
    host,
    port,
  });
}
