/**
 * The substitute for ZooKeeper. On ZooKeeper's port it serves health checks and the requests in
 * `messages.ts`. It does not speak ZooKeeper's own protocol. See docs/decisions/zookeeper.md.
 */
import { once } from 'node:events';
import type { Server, Socket } from 'node:net';
import { OperatorError } from '../../../base/operator-error';
import { errorMessage } from '../../../base/system-error';
import type { Platform } from '../../../platform/platform';
import { Clusters } from './clusters';
import {
  ANNOUNCE_INTERVAL_MS,
  CONTROLLER_IDS,
  MAX_MESSAGE_BYTES,
  MAX_REQUEST_BYTES,
  type Request,
  type RunningBroker,
  VERSION_LINE,
} from './messages';
import { createRequestServer } from './port';
import { dataDirOf, type Role } from './role';
import { SET_SECRET, secretOf } from './secret';

const FOR_CLIENTS = { maxConnections: 256, maxRequestBytes: MAX_REQUEST_BYTES };
const FOR_SERVERS = { maxConnections: 32, maxRequestBytes: MAX_MESSAGE_BYTES };
const MAX_ANNOUNCEMENTS = 100;
const MAX_ANNOUNCEMENT_BYTES = 4096;
/** One command sets a password for each of the two SCRAM mechanisms. Each costs milliseconds. */
const MAX_PASSWORDS = 2;
const SYNC_INTERVAL_MS = 250;
/** A broker counts as running for this long after it has announced itself. */
const ANNOUNCEMENT_MS = 3 * ANNOUNCE_INTERVAL_MS;
const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n';

interface Announcement {
  readonly chroot: string;
  readonly broker: RunningBroker;
  readonly atMs: number;
}

export class ZooKeeperSubstitute {
  /** Rejects if a controller has stopped because of a bug or its disk. Never resolves. */
  readonly failed: Promise<never>;
  readonly #clusters: Clusters;
  readonly #servers: Server[] = [];
  readonly #announcements = new Map<string, Announcement>();
  #fail: (error: unknown) => void = () => undefined;
  #isStopped = false;

  private constructor(
    private readonly role: Role,
    private readonly platform: Platform,
    private readonly secret: string | undefined,
  ) {
    this.failed = new Promise((_resolve, reject) => {
      this.#fail = reject;
    });
    const dir = dataDirOf(role, platform.log);
    this.#clusters = new Clusters(role, dir, secret, platform, this.#fail);
  }

  /** Rejects with an OperatorError without a needed secret, or if a part cannot start. */
  static async start(role: Role, platform: Platform): Promise<ZooKeeperSubstitute> {
    const secret = secretOf(platform.variables);
    if (secret === undefined && role.securedBy.length > 0) {
      throw new OperatorError(
        `ZooKeeper has SASL or TLS (${role.securedBy.join(', ')}). Instead, ottla restricts ` +
          `access with a shared secret. ${SET_SECRET}`,
      );
    }
    const substitute = new ZooKeeperSubstitute(role, platform, secret);
    try {
      await substitute.#start();
      return substitute;
    } catch (error) {
      await substitute.stop();
      throw error;
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const server of this.#servers) server.close();
    await this.#clusters.stop();
  }

  async #start(): Promise<void> {
    const { clientPort, adminPort, self, ensemble } = this.role;
    await this.#clusters.load();
    await this.#listen(this.#newServer(false), clientPort);
    if (ensemble.length > 1) await this.#listen(this.#newServer(true), self.electionPort);
    this.#findMajority().catch(this.#fail);
    if (adminPort === undefined) return;
    const respond = (text: string) => this.#respondToHttp(text);
    await this.#listen(
      createRequestServer({ ...FOR_CLIENTS, secret: undefined, respond }),
      adminPort,
    ).catch((error: unknown) =>
      this.platform.log.warn('the AdminServer is off', { reason: errorMessage(error) }),
    );
  }

  async #findMajority(): Promise<void> {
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

  #newServer(isForServers: boolean): Server {
    return createRequestServer({
      ...(isForServers ? FOR_SERVERS : FOR_CLIENTS),
      secret: this.secret,
      respond: (text, socket, hasSecret) =>
        text.startsWith('{')
          ? this.#respond(text, socket, isForServers, hasSecret)
              .catch((error: unknown) => ({ error: errorMessage(error) }))
              .then((response) => `${JSON.stringify(response)}\n`)
          : this.#respondToCommand(text.slice(0, 4), socket),
    });
  }

  async #respond(text: string, socket: Socket, isForServers: boolean, hasSecret: boolean) {
    // Only other servers send large requests, and untrusted ones must be cheap to parse.
    const isUntrusted = this.secret !== undefined && !hasSecret;
    const request: Request | undefined = isUntrusted && isForServers ? undefined : JSON.parse(text);
    // As in ZooKeeper, everybody may read the addresses of the brokers.
    const onlyReads = request?.kind === 'list' && request.self === undefined;
    if (request === undefined || (isUntrusted && !onlyReads)) {
      this.platform.log.warnOncePerMinute('rejected a request without the secret', {
        client: plainIp(socket.remoteAddress),
        fix: SET_SECRET,
      });
      throw new OperatorError(`The service requires a shared secret. ${SET_SECRET}`);
    }
    if (request.kind === 'sync' && isForServers) {
      await this.#clusters.adopt(request.clusters);
      return { clusters: this.#clusters.all };
    }
    if (request.kind === 'join' && isJoin(request)) {
      return this.#clusters.join(request, plainIp(socket.localAddress));
    }
    if (request.kind === 'passwords' && request.passwords.length <= MAX_PASSWORDS) {
      await this.#clusters.addPasswords(request.chroot, request.passwords);
      return {};
    }
    if (request.kind !== 'list' || !isList(request, text)) {
      throw new OperatorError('The request is not valid.');
    }
    const { chroot, self } = request;
    const atMs = this.platform.clock.monotonicMs();
    for (const [key, { atMs: thenMs }] of this.#announcements) {
      if (atMs - thenMs > ANNOUNCEMENT_MS) this.#announcements.delete(key);
    }
    const key = `${chroot} ${self?.address}`;
    const hasRoom = this.#announcements.has(key) || this.#announcements.size < MAX_ANNOUNCEMENTS;
    if (self !== undefined && hasRoom) {
      const ip = plainIp(socket.remoteAddress);
      const listeners = self.listeners.map((one) => ({ ...one, host: one.host || ip }));
      const broker = { ...self, listeners };
      this.#announcements.set(key, { chroot, broker, atMs });
    }
    const brokers = [...this.#announcements.values()]
      .filter((one) => one.chroot === chroot)
      .map(({ broker }) => broker)
      .sort((one, other) => one.id - other.id);
    return { clusterId: this.#clusters.idOf(chroot), brokers };
  }

  /** `standalone`, `leader` or `follower`. Undefined while an ensemble has no majority. */
  get #mode(): string | undefined {
    if (this.role.ensemble.length === 1) return 'standalone';
    if (!this.#clusters.hasMajority) return undefined;
    return this.#clusters.isLeader ? 'leader' : 'follower';
  }

  /** ZooKeeper's four-letter commands. They report only what exists here. */
  #respondToCommand(word: string, { remoteAddress }: Socket): string {
    const mode = this.#mode;
    const ifServing = (response: string) => (mode === undefined ? NOT_SERVING : response);
    switch (word) {
      case 'ruok':
        return 'imok';
      case 'isro':
        return mode === undefined ? 'null' : 'rw';
      case 'srvr':
      case 'stat':
        return `${VERSION_LINE}\n${ifServing(`Mode: ${mode}\n`)}`;
      case 'mntr':
        return ifServing(`zk_version\tottla\nzk_server_state\t${mode}\n`);
      case 'conf':
        return `clientPort=${this.role.clientPort}\nserverId=${this.role.self.id}\n`;
    }
    if (/^[a-z]{4}$/.test(word))
      return `${word} is not executed because ottla does not support it.\n`;
    this.platform.log.warnOncePerMinute('a client needs a real ZooKeeper, but this is ottla', {
      client: plainIp(remoteAddress),
      fix: 'give that client the address of a broker, or keep the ZooKeeper image for it',
    });
    return '';
  }

  /** The AdminServer. It reads only the first line, and then closes the connection. */
  #respondToHttp(text: string): string {
    const command = /^\w+ \/commands\/(ruok|srvr|stats?|mntr|monitor|server_stats)\b/.exec(
      text,
    )?.[1];
    const mode = this.#mode;
    const problem = mode === undefined && command !== 'ruok' ? NOT_SERVING.trim() : null;
    const error = command === undefined ? 'ottla does not support this command' : problem;
    // Health checks search the text, so it has the spaces of ZooKeeper's JSON.
    const json = JSON.stringify({ server_state: mode, command, error }, null, 2);
    const body = json.replaceAll('": ', '" : ');
    return [
      `HTTP/1.1 ${command === undefined ? '404 Not Found' : '200 OK'}`,
      'Content-Type: application/json',
      `Content-Length: ${body.length}`,
      'Connection: close',
      '',
      text.startsWith('HEAD') ? '' : body,
    ].join('\r\n');
  }
}

const plainIp = (address = ''): string => address.replace(/^::ffff:/, '');

/** A join is stored, so it must be validated. */
function isJoin({ chroot, address, brokerId = 0, settings }: Request & { kind: 'join' }): boolean {
  const strings = [chroot, address, ...Object.values(settings)];
  const isId = Number.isInteger(brokerId) && brokerId >= 0 && brokerId < CONTROLLER_IDS;
  return isId && strings.every((text) => typeof text === 'string');
}

/** All brokers receive each announcement, so it must be validated too. */
function isList({ chroot, self }: Request & { kind: 'list' }, text: string): boolean {
  if (self === undefined) return true;
  const strings = [chroot, self.address, ...self.listeners.map(({ host }) => host)];
  const numbers = [self.id, ...self.listeners.map(({ port }) => port)];
  return (
    text.length <= MAX_ANNOUNCEMENT_BYTES &&
    strings.every((one) => typeof one === 'string') &&
    numbers.every(Number.isInteger)
  );
}
