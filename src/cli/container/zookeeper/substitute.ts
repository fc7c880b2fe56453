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
import { Clusters } from './clusters';
import { prepareSubstituteDir, type ZooKeeperConfig } from './config';
import {
  ANNOUNCE_INTERVAL_MS,
  CONTROLLER_ID_BASE,
  type JoinRequest,
  type Listing,
  type ListRequest,
  MAX_MESSAGE_BYTES,
  MAX_REQUEST_BYTES,
  type Request,
  type Response,
  type RunningBroker,
  VERSION_LINE,
} from './messages';
import { COMMAND_LENGTH, createRequestServer, type Peer } from './port';
import { readSecret, SET_SECRET_HINT } from './secret';

/** Brokers, tools and health checks use the client port. Other servers use the election port. */
type PortKind = 'client' | 'election';

const PORT_LIMITS = {
  client: { maxConnections: 256, maxRequestBytes: MAX_REQUEST_BYTES },
  election: { maxConnections: 32, maxRequestBytes: MAX_MESSAGE_BYTES },
};
const MAX_ANNOUNCEMENTS = 100;
const MAX_ANNOUNCEMENT_BYTES = 4096;
/** Hashing is slow, and `kafka-configs` sends at most one password for each SCRAM mechanism. */
const MAX_PASSWORDS_PER_REQUEST = 2;
const SYNC_INTERVAL_MS = 250;
/** A broker counts as running for this long after it has announced itself. */
const ANNOUNCEMENT_TTL_MS = 3 * ANNOUNCE_INTERVAL_MS;
const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n';
const FOUR_LETTER_WORD = /^[a-z]{4}$/;
/** Captures a supported command from the first line of a request to the AdminServer. */
const ADMIN_COMMAND = /^\w+ \/commands\/(ruok|srvr|stats?|mntr|monitor|server_stats)\b/;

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
      respond: (text) => this.#respondToHttp(text),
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

    const response = await this.#handleRequest(text, peer, portKind).catch((error: unknown) => ({
      error: errorMessage(error),
    }));
    return `${JSON.stringify(response)}\n`;
  }

  /** Rejects if the request is malformed or not allowed. The peer then gets the message. */
  async #handleRequest(text: string, peer: Peer, portKind: PortKind): Promise<Response> {
    const request = this.#parseAndAuthorize(text, peer, portKind);
    if (!isValidRequest(request, text, portKind)) {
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

  #parseAndAuthorize(text: string, peer: Peer, portKind: PortKind): Request {
    const isTrusted = this.secret === undefined || peer.hasSecret;
    if (isTrusted) return JSON.parse(text);

    // The election port allows large requests, so an untrusted one is not even parsed there.
    if (portKind === 'client') {
      const request: Request | null = JSON.parse(text);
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
    const nowMs = this.platform.clock.monotonicMs();
    for (const [key, { receivedMs }] of this.#announcements) {
      if (nowMs - receivedMs > ANNOUNCEMENT_TTL_MS) this.#announcements.delete(key);
    }

    if (self !== undefined) {
      const listeners = self.listeners.map((listener) => ({
        ...listener,
        host: listener.host || peerIp,
      }));
      this.#recordAnnouncement({ chroot, broker: { ...self, listeners }, receivedMs: nowMs });
    }

    const brokers = [...this.#announcements.values()]
      .filter((announcement) => announcement.chroot === chroot)
      .map(({ broker }) => broker)
      .sort((left, right) => left.id - right.id);
    return { clusterId: this.#clusters.findClusterId(chroot), brokers };
  }

  #recordAnnouncement(announcement: Announcement): void {
    const key = `${announcement.chroot} ${announcement.broker.address}`;
    const hasRoom = this.#announcements.has(key) || this.#announcements.size < MAX_ANNOUNCEMENTS;
    if (hasRoom) this.#announcements.set(key, announcement);
  }

  /** The state that health checks see. It is undefined while an ensemble has no majority. */
  get #mode(): 'standalone' | 'leader' | 'follower' | undefined {
    if (this.config.ensemble.length === 1) return 'standalone';
    if (!this.#clusters.hasMajority) return undefined;
    return this.#clusters.isLeader ? 'leader' : 'follower';
  }

  /** Responds to ZooKeeper's four-letter commands, with only the fields that exist here. */
  #respondToCommand(word: string, { remoteAddress }: Socket): string {
    const mode = this.#mode;
    const isServing = mode !== undefined;
    switch (word) {
      case 'ruok':
        return 'imok';
      case 'isro':
        return isServing ? 'rw' : 'null';
      case 'srvr':
      case 'stat':
        return isServing ? `${VERSION_LINE}\nMode: ${mode}\n` : `${VERSION_LINE}\n${NOT_SERVING}`;
      case 'mntr':
        return isServing ? `zk_version\tottla\nzk_server_state\t${mode}\n` : NOT_SERVING;
      case 'conf':
        return `clientPort=${this.config.clientPort}\nserverId=${this.config.self.id}\n`;
    }
    if (FOUR_LETTER_WORD.test(word)) {
      return `${word} is not executed because ottla does not support it.\n`;
    }

    // Anything else is most likely ZooKeeper's binary protocol.
    this.platform.log.warnOncePerMinute('a client needs a real ZooKeeper, but this is ottla', {
      client: formatIp(remoteAddress),
      fix: 'give that client the address of a broker, or keep the ZooKeeper image for it',
    });
    return '';
  }

  /** Responds as ZooKeeper's AdminServer. Only the first line of the request counts. */
  #respondToHttp(request: string): string {
    const command = ADMIN_COMMAND.exec(request)?.[1];
    const mode = this.#mode;
    // ZooKeeper reports success as `"error" : null`.
    let error: string | null = null;
    if (command === undefined) error = 'ottla does not support this command';
    else if (mode === undefined && command !== 'ruok') error = NOT_SERVING.trim();

    // Health checks search the text, so it has the spaces of ZooKeeper's JSON.
    const json = JSON.stringify({ server_state: mode, command, error }, null, 2);
    const body = json.replaceAll('": ', '" : ');
    const status = command === undefined ? '404 Not Found' : '200 OK';
    return [
      `HTTP/1.1 ${status}`,
      'Content-Type: application/json',
      `Content-Length: ${body.length}`,
      'Connection: close',
      '',
      request.startsWith('HEAD') ? '' : body,
    ].join('\r\n');
  }
}

/** A socket that has closed may have no address. */
function formatIp(socketAddress: string | undefined): string {
  return plainAddress(socketAddress ?? '');
}

function isValidRequest(request: Request, text: string, portKind: PortKind): boolean {
  switch (request.kind) {
    case 'sync':
      return portKind === 'election';
    case 'join':
      return isValidJoin(request);
    case 'passwords':
      return request.passwords.length <= MAX_PASSWORDS_PER_REQUEST;
    case 'list':
      return isValidList(request, text);
    default:
      // The request is untrusted JSON, so it can have any kind.
      return false;
  }
}

/** Checks the types in a join request, because it is untrusted JSON and gets stored. */
function isValidJoin({ chroot, address, brokerId = 0, settings }: JoinRequest): boolean {
  const strings = [chroot, address, ...Object.values(settings)];
  const isValidId = Number.isInteger(brokerId) && brokerId >= 0 && brokerId < CONTROLLER_ID_BASE;
  return isValidId && strings.every((text) => typeof text === 'string');
}

/** Checks the size and types of an announcement, because it is passed on to all brokers. */
function isValidList({ chroot, self }: ListRequest, text: string): boolean {
  if (self === undefined) return true;
  const strings = [chroot, self.address, ...self.listeners.map(({ host }) => host)];
  const numbers = [self.id, ...self.listeners.map(({ port }) => port)];
  return (
    text.length <= MAX_ANNOUNCEMENT_BYTES &&
    strings.every((value) => typeof value === 'string') &&
    numbers.every(Number.isInteger)
  );
}
