/** Listens and connects with real sockets, with or without TLS. */
import * as net from 'node:net';
import timers from 'node:timers';
import { descriptorOf, reopenWithOnRead } from '../node-internals';
import type {
  ConnectOptions,
  DownloadOptions,
  Link,
  LinkOwner,
  ListeningSocket,
  ListenOptions,
  Logger,
  Network,
  TlsSettings,
} from '../platform';
import { FileDescriptors } from '../process/file-descriptors';
import { AcceptBursts, TLS_CONNECTION_WEIGHT } from './accept-bursts';
import { type LinkAddresses, NodeLink } from './node-link';

const { setImmediate } = timers;

export interface NodeNetworkOptions {
  readonly log: Logger;
  /** Whether open sockets keep the process running; false for an embedded broker. */
  readonly keepsProcessAlive: boolean;
  /** New connections are closed if they would use descriptors that are reserved for files. */
  readonly descriptors?: FileDescriptors;
  /** Whether sockets read directly into the owner's memory. Tests turn it off. */
  readonly readsInPlace?: boolean;
}

export function nodeNetwork(options: NodeNetworkOptions): Network {
  return new NodeNetwork(options);
}

/** How many connections can wait to be accepted, if the system allows it. */
const BACKLOG = 1024;

/**
 * Windows starts reads in advance, so links that share memory would overwrite each other. Bun
 * cannot move an accepted connection to a new socket with `onread`.
 */
const CAN_READ_IN_PLACE = process.platform !== 'win32' && process.versions.bun === undefined;

/** In Deno, `node:fs` does not know the descriptors of sockets. */
const CAN_WRITE_TO_DESCRIPTORS = process.versions.deno === undefined;

type Accept = (link: Link) => LinkOwner;

class NodeNetwork implements Network {
  readonly #log: Logger;
  readonly #keepsProcessAlive: boolean;
  readonly #readsInPlace: boolean;
  readonly #descriptors: FileDescriptors;
  readonly #bursts = new AcceptBursts();

  constructor(options: NodeNetworkOptions) {
    this.#log = options.log;
    this.#keepsProcessAlive = options.keepsProcessAlive;
    this.#descriptors = options.descriptors ?? new FileDescriptors();
    this.#readsInPlace = options.readsInPlace ?? CAN_READ_IN_PLACE;
  }

  get isAccepting(): boolean {
    return this.#bursts.isPastFirstTurn;
  }

  listen(options: ListenOptions, accept: Accept): Promise<ListeningSocket> {
    const { host, port, keepsProcessAlive = this.#keepsProcessAlive } = options;
    const server =
      options.tls === undefined ? this.#plainServer(accept) : this.#tlsServer(options.tls, accept);
    return new Promise((resolve, reject) => {
      server.once('error', reject);
      server.once('listening', () => {
        server.off('error', reject);
        // Usually no file descriptor is free. The listener accepts connections again later.
        server.on('error', (error) =>
          this.#log.recurring('warn', 'cannot accept connection', { error }, error.message),
        );
        if (!keepsProcessAlive) server.unref();
        const address = server.address() as net.AddressInfo;
        resolve({ host: address.address, port: address.port, close: () => closeServer(server) });
      });
      // Exclusive: workers of `node:cluster` must not share the port of their brokers.
      server.listen({ host, port, backlog: BACKLOG, exclusive: true });
    });
  }

  connect(options: ConnectOptions, owner: LinkOwner): Link {
    const { host, port, tls } = options;
    const addresses = { remoteAddress: host, remotePort: port, localAddress: '', localPort: 0 };
    const link = new NodeLink(addresses, this.#log, this.#bursts);
    link.own(owner);
    const usesDataEvents = tls !== undefined || !this.#readsInPlace;
    let socket: net.Socket;
    if (tls !== undefined) {
      socket = loadTls().connectWithTls(options, tls).setNoDelay();
    } else {
      const onread = usesDataEvents ? {} : { onread: link.onRead };
      socket = new net.Socket({ allowHalfOpen: true, ...onread } as net.SocketConstructorOpts);
      const { sharedLookup }: typeof import('./host-names') = require('./host-names');
      socket.connect({ host, port, noDelay: true, lookup: sharedLookup });
    }
    this.#release(socket);
    // Node forgets `unref` when it tries another address of the host, so repeat it once connected.
    socket.once('connect', () => this.#release(socket));
    link.attach(socket, usesDataEvents);
    socket.once(tls === undefined ? 'connect' : 'secureConnect', () => {
      if (tls !== undefined && this.#readsInPlace) loadTls().decryptIntoSharedMemory(socket, link);
      link.opened(addressesOf(socket) ?? {});
      link.start();
    });
    return link;
  }

  download(url: string, options: DownloadOptions): Promise<Buffer> {
    const { download }: typeof import('./download') = require('./download');
    return download(url, options, (socket) => this.#release(socket));
  }

  #plainServer(accept: Accept): net.Server {
    const settings = { pauseOnConnect: true, allowHalfOpen: true, noDelay: true };
    return net.createServer(settings, (accepted) => this.#acceptPlain(accepted, accept));
  }

  #acceptPlain(accepted: net.Socket, accept: Accept): void {
    const link = this.#linkOf(accepted, accept);
    if (link === undefined) return;
    const reopened = this.#readsInPlace ? reopenWithOnRead(accepted, link.onRead) : undefined;
    const socket = reopened ?? accepted;
    this.#release(socket);
    const descriptor = reopened && CAN_WRITE_TO_DESCRIPTORS ? descriptorOf(reopened) : -1;
    link.attach(socket, reopened === undefined, descriptor);
    link.start();
  }

  #tlsServer(settings: () => TlsSettings, accept: Accept): net.Server {
    const { TlsAcceptor, decryptIntoSharedMemory } = loadTls();
    const acceptor = new TlsAcceptor(settings, (link, socket) => {
      if (this.#readsInPlace) decryptIntoSharedMemory(socket, link);
      link.attach(socket, true);
      link.opened(addressesOf(socket) ?? {});
      link.start();
    });
    return net.createServer({ pauseOnConnect: true, noDelay: true }, (socket) => {
      const link = this.#linkOf(socket, accept, TLS_CONNECTION_WEIGHT);
      if (link === undefined) return;
      this.#release(socket);
      // A handshake costs as much as ten accepted connections.
      this.#bursts.afterwards(() => acceptor.accept(socket, link));
    });
  }

  /** Undefined if the peer has already disconnected or `accept` failed. */
  #linkOf(socket: net.Socket, accept: Accept, weight = 1): NodeLink | undefined {
    this.#bursts.onAccepted(weight);
    const addresses = addressesOf(socket);
    if (addresses === undefined || !this.#hasRoomFor(socket)) {
      socket.destroy();
      return undefined;
    }
    const link = new NodeLink(addresses, this.#log, this.#bursts);
    try {
      link.own(accept(link));
      return link;
    } catch (error) {
      const event = 'cannot handle new connection';
      this.#log.recurring('error', event, { error }, String(error));
      socket.destroy();
      return undefined;
    }
  }

  /** Without free descriptors the broker could not open log files. */
  #hasRoomFor(socket: net.Socket): boolean {
    const hasRoom = this.#descriptors.allowsConnection(descriptorOf(socket));
    if (!hasRoom) {
      const event = 'new connections are rejected: too many are open, raise ulimit -n';
      this.#log.recurring('warn', event, { limit: this.#descriptors.limit });
    }
    return hasRoom;
  }

  #release(socket: net.Socket): void {
    if (!this.#keepsProcessAlive) socket.unref();
  }
}

const loadTls = (): typeof import('../crypto/node-tls') => require('../crypto/node-tls');

function addressesOf(socket: net.Socket): LinkAddresses | undefined {
  const { remoteAddress, remotePort, localAddress = '', localPort = 0 } = socket;
  if (remoteAddress === undefined || remotePort === undefined) return undefined;
  return { remoteAddress, remotePort, localAddress, localPort };
}

/** Closes the port, but not the accepted connections, and does not wait for them. */
function closeServer(server: net.Server): Promise<void> {
  return new Promise((resolve) => {
    server.close();
    setImmediate(resolve);
  });
}
