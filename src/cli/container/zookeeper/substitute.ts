/**
 * The substitute for ZooKeeper. On ZooKeeper's port it serves health checks and the requests in
 * `messages.ts`. It does not speak ZooKeeper's own protocol. See docs/decisions/zookeeper.md.
 */

import { once } from 'node:events';
import type { Server, Socket } from 'node:net';
import { plainAddress } from '../../../base/addresses';
import { deferred } from '../../../base/deferred';
import { OperatorError } from '../../../base/operator-error';
import { errorMessage } from '../../../base/system-error';
import type { MonotonicMs } from '../../../base/times';
import type { Platform } from '../../../platform/platform';
import { ApiError } from '../../../protocol/errors';
import { Clusters } from './clusters';
import { prepareSubstituteDir, type ZooKeeperConfig } from './config';
import { type Mode, respondToFourLetterWord, respondToHttp } from './health-checks';
import {
  ANNOUNCE_INTERVAL_MS,
  type Listing,
  type ListRequest,
  MAX_MESSAGE_BYTES,
  MAX_REQUEST_BYTES,
  type Request,
  type Response,
  type RunningBroker,
} from './messages';
import { parseRequest } from './parse';
import { COMMAND_LENGTH, createRequestServer, type Peer } from './port';
import { readSecret, SET_SECRET_HINT } from './secret';

/** Brokers, tools and health checks use the client port. Other servers use the election port. */
type PortKind = 'client' | 'election';

const PORT_LIMITS = {
  client: { maxConnections: 256, maxRequestBytes: MAX_REQUEST_BYTES },
  election: { maxConnections: 32, maxRequestBytes: MAX_MESSAGE_BYTES },
};
const MAX_ANNOUNCEMENTS = 100;
const SYNC_INTERVAL_MS = 250;
/** A broker counts as running for this long after it has announced itself. */
const ANNOUNCEMENT_TTL_MS = 3 * ANNOUNCE_INTERVAL_MS;

interface Announcement {
  readonly chroot: string;
  readonly broker: RunningBroker;
  readonly receivedMs: MonotonicMs;
}

/** One server in place of ZooKeeper. It owns the ports and tracks which brokers are running. */
export class ZooKeeperSubstitute {
  /** Rejects if a controller has stopped because of a bug or its disk. Never resolves. */
  readonly failed: Promise<never>;
  readonly #clusters: Clusters;
  readonly #servers: Server[] = [];
  readonly #announcements = new Map<string, Announcement>();
  readonly #failure = deferred<never>();
  #isStopped = false;

  private constructor(
    private readonly config: ZooKeeperConfig,
    private readonly platform: Platform,
    private readonly secret: string | undefined,
  ) {
    this.failed = this.#failure.promise;
    const dir = prepareSubstituteDir(config, platform.log);
    this.#clusters = new Clusters({
      config,
      dir,
      secret,
      platform,
      onFailure: this.#failure.reject,
    });
  }

  /**
   * Starts the controllers of the stored clusters and opens the ports. Rejects with an
   * OperatorError if that fails, or if ZooKeeper was secured and there is no shared secret.
   */
  static async start(config: ZooKeeperConfig, platform: Platform): Promise<ZooKeeperSubstitute> {
    const secret = readSecret(platform.variables);
    if (secret === undefined && config.securedBy.length > 0) {
      throw new OperatorError(
        `ZooKeeper has SASL or TLS (${config.securedBy.join(', ')}). Instead, ottla restricts ` +
          `access with a shared secret. ${SET_SECRET_HINT}`,
      );
    }
    const substitute = new ZooKeeperSubstitute(config, platform, secret);
    try {
      await substitute.#start();
      return substitute;
    } catch (error) {
      await substitute.stop();
      throw error;
    }
  }

  /** Stops accepting connections, and resolves when the controllers have stopped. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const server of this.#servers) server.close();
    await this.#clusters.stop();
  }

  async #start(): Promise<void> {
    const { clientPort, adminPort, self, ensemble } = this.config;
    await this.#clusters.load();
    await this.#listen(this.#createServer('client'), clientPort);
    if (ensemble.length > 1) await this.#listen(this.#createServer('election'), self.electionPort);
    this.#syncUntilMajority().catch(this.#failure.reject);
    if (adminPort !== undefined) await this.#startAdminServer(adminPort);
  }

  /** Brokers do not need the AdminServer, so a port that is in use only causes a warning. */
  async #startAdminServer(port: number): Promise<void> {
    const server = createRequestServer({
      ...PORT_LIMITS.client,
      secret: undefined,
      respond: (text) => respondToHttp(text, this.#mode),
    });
    try {
      await this.#listen(server, port);
    } catch (error) {
      this.platform.log.warn('the AdminServer is off', { reason: errorMessage(error) });
    }
  }

  async #syncUntilMajority(): Promise<void> {
    while (!this.#isStopped && !this.#clusters.hasMajority) {
      await this.#clusters.sync();
      await this.platform.clock.sleep(SYNC_INTERVAL_MS);
    }
  }

  async #listen(server: Server, port: number): Promise<void> {
    await once(server.listen(port), 'listening').catch((error: unknown) => {
      throw new OperatorError(`Cannot use ZooKeeper's port ${port}: ${errorMessage(error)}.`);
    });
    this.#servers.push(server);
  }

  #createServer(portKind: PortKind): Server {
    return createRequestServer({
      ...PORT_LIMITS[portKind],
      secret: this.secret,
      respond: (text, peer) => this.#respond(text, peer, portKind),
    });
  }

  async #respond(text: string, peer: Peer, portKind: PortKind): Promise<string> {
    const isJson = text.startsWith('{');
    if (!isJson) return this.#respondToCommand(text.slice(0, COMMAND_LENGTH), peer.socket);

    const response = await this.#handleRequest(text, peer, portKind).catch((error: unknown) => {
      const isRefusal = error instanceof OperatorError || error instanceof ApiError;
      if (!isRefusal) this.platform.log.recurring('error', 'cannot handle a request', { error });
      return { error: errorMessage(error) };
    });
    return `${JSON.stringify(response)}\n`;
  }

  /** Rejects if the request is malformed or not allowed. The peer then gets the message. */
  async #handleRequest(text: string, peer: Peer, portKind: PortKind): Promise<Response> {
    const isTrusted = this.secret === undefined || peer.hasSecret;
    const request = isTrusted ? parseRequest(text) : this.#parsePublicRequest(text, peer, portKind);
    if (request === undefined || (request.kind === 'sync' && portKind !== 'election')) {
      throw new OperatorError('The request is not valid.');
    }

    switch (request.kind) {
      case 'sync':
        await this.#clusters.adopt(request.clusters);
        return { clusters: this.#clusters.records };
      case 'join':
        return this.#clusters.join(request, formatIp(peer.socket.localAddress));
      case 'passwords':
        await this.#clusters.addPasswords(request.chroot, request.passwords);
        return {};
      case 'list':
        return this.#handleList(request, formatIp(peer.socket.remoteAddress));
    }
  }

  /** Parses the only request that needs no secret. Throws an OperatorError for any other text. */
  #parsePublicRequest(text: string, peer: Peer, portKind: PortKind): Request {
    // The election port allows large requests, so an untrusted one is not even parsed there.
    if (portKind === 'client') {
      const request = parseRequest(text);
      // As in ZooKeeper, everybody may read the addresses of the brokers.
      if (request?.kind === 'list' && request.self === undefined) return request;
    }
    this.platform.log.warnOncePerMinute('rejected a request without the secret', {
      client: formatIp(peer.socket.remoteAddress),
      fix: SET_SECRET_HINT,
    });
    throw new OperatorError(`The service requires a shared secret. ${SET_SECRET_HINT}`);
  }

  #handleList({ chroot, self }: ListRequest, peerIp: string): Listing {
    this.#expireAnnouncements();
    if (self !== undefined) this.#recordAnnouncement(chroot, self, peerIp);

    const brokers = [...this.#announcements.values()]
      .filter((announcement) => announcement.chroot === chroot)
      .map(({ broker }) => broker)
      .sort((left, right) => left.id - right.id);
    const cluster = this.#clusters.find(chroot);
    if (cluster !== undefined) return { clusterId: cluster.id, brokers };
    // Null tells brokers that their cluster is gone, which only a majority can know.
    return this.#clusters.hasMajority ? { clusterId: null, brokers } : { brokers };
  }

  #expireAnnouncements(): void {
    const nowMs = this.platform.clock.monotonicMs();
    for (const [key, { receivedMs }] of this.#announcements) {
      if (nowMs - receivedMs > ANNOUNCEMENT_TTL_MS) this.#announcements.delete(key);
    }
  }

  /** At the limit, new brokers stay unlisted, so that a flood cannot displace the known ones. */
  #recordAnnouncement(chroot: string, broker: RunningBroker, peerIp: string): void {
    const key = `${chroot} ${broker.address}`;
    if (!this.#announcements.has(key) && this.#announcements.size >= MAX_ANNOUNCEMENTS) return;

    const listeners = broker.listeners.map((listener) => ({
      ...listener,
      host: listener.host || peerIp,
    }));
    const receivedMs = this.platform.clock.monotonicMs();
    this.#announcements.set(key, { chroot, broker: { ...broker, listeners }, receivedMs });
  }

  get #mode(): Mode {
    if (this.config.ensemble.length === 1) return 'standalone';
    if (!this.#clusters.hasMajority) return 'no-majority';
    return this.#clusters.isLeader ? 'leader' : 'follower';
  }

  #respondToCommand(word: string, { remoteAddress }: Socket): string {
    const response = respondToFourLetterWord(word, this.#mode, this.config);
    if (response !== undefined) return response;

    // Anything else is most likely ZooKeeper's binary protocol.
    this.platform.log.warnOncePerMinute('a client needs a real ZooKeeper, but this is ottla', {
      client: formatIp(remoteAddress),
      fix: 'give that client the address of a broker, or keep the ZooKeeper image for it',
    });
    return '';
  }
}

/** A socket that has closed may have no address. */
function formatIp(socketAddress: string | undefined): string {
  return plainAddress(socketAddress ?? '');
}
