/**
 * The clusters of a substitute for ZooKeeper, one for each chroot path, and their controllers. A
 * cluster is created when its first broker joins, because only brokers know its settings.
 *
 * In an ensemble, each server runs a voter of each cluster. Only the first server changes the
 * records of the clusters, so that no two brokers get the same id. The others copy them.
 */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { isDeepStrictEqual } from 'node:util';
import { OperatorError } from '../../../base/operator-error';
import { errorMessage } from '../../../base/system-error';
import { randomUuid } from '../../../broker/format/random-uuid';
import type { KafkaNode } from '../../../broker/node';
import { FIRST_GENERATED_ID } from '../../../broker/plan/complete-plans';
import { startNode } from '../../../broker/start-node';
import { generateCertificate } from '../../../platform/crypto/generate-certificate';
import type { Platform } from '../../../platform/platform';
import { isWildcardAddress } from '../../../settings/listeners';
import { createObserver } from '../../../tools/observer/observer';
import {
  type Cluster,
  CONTROLLER_IDS,
  type Join,
  type JoinResponse,
  MAX_REQUEST_BYTES,
  type PendingPassword,
  sendRequest,
} from './messages';
import { CONTROLLER_NAME, controllerProperties } from './node-properties';
import { storePasswords } from './pending-passwords';
import type { Role, Server } from './role';
import { keyFor, SET_SECRET } from './secret';

const MAX_CLUSTERS = 16;
/** The limit for a cluster's JSON record. The records of all clusters must fit into one message. */
const MAX_CLUSTER_BYTES = 60 * 1024;
/** Servers on one host often have adjacent ports. */
const PORT_STEP = 10;
const CREATED_WITHOUT_SECRET =
  'the cluster was created without a secret, so anybody could have changed it: start a ' +
  'broker that has data of that cluster, or delete the volume of the ZooKeeper service';

export class Clusters {
  readonly #clusters = new Map<string, Cluster>();
  readonly #controllers = new Map<string, KafkaNode>();
  /** The servers whose clusters this one knows. */
  readonly #syncedServers: Set<Server>;
  /** For chroot paths that have no cluster yet. */
  #passwords: { readonly chroot: string; readonly password: PendingPassword }[] = [];
  #lastChange: Promise<unknown> = Promise.resolve();
  #isStopped = false;

  constructor(
    private readonly role: Role,
    private readonly dir: string,
    private readonly secret: string | undefined,
    private readonly platform: Platform,
    private readonly failed: (error: unknown) => void,
  ) {
    this.#syncedServers = new Set([role.self]);
  }

  /** Starts the controllers of the stored clusters. Changes wait for that. */
  load(): Promise<void> {
    return this.#enqueue(async () => {
      if (!existsSync(this.#file)) return;
      const stored: Cluster[] = JSON.parse(readFileSync(this.#file, 'utf8'));
      if (this.secret === undefined && stored.some(({ certificate }) => certificate)) {
        throw new OperatorError(`The cluster in ${this.dir} requires its secret. ${SET_SECRET}`);
      }
      for (const cluster of stored) this.#clusters.set(cluster.chroot, cluster);
      for (const cluster of stored) await this.#startController(cluster);
    });
  }

  get all(): readonly Cluster[] {
    return [...this.#clusters.values()];
  }

  /** Until a majority has responded, a cluster can exist that this server does not know. */
  get hasMajority(): boolean {
    return this.#syncedServers.size > this.role.ensemble.length / 2;
  }

  /** Whether this server leads the first cluster, or would create it. */
  get isLeader(): boolean {
    const [controller] = this.#controllers.values();
    if (controller === undefined) return this.role.self === this.role.ensemble[0];
    return controller.quorum.leaderId === controller.nodeId;
  }

  idOf(chroot: string): string | null | undefined {
    return this.#clusters.get(chroot)?.id ?? (this.hasMajority ? null : undefined);
  }

  /** `ownIp` is the address at which the broker has reached this server. */
  async join(request: Join, ownIp: string): Promise<JoinResponse> {
    const { self, ensemble } = this.role;
    const { chroot, clusterId } = request;
    const [first = self] = ensemble;
    if (!this.#clusters.has(chroot)) await this.sync();
    const known = this.idOf(chroot);
    if (known === undefined) return { kind: 'wait', reason: 'the ensemble has no majority' };
    if (clusterId !== undefined && clusterId !== known) return { kind: 'unknown-cluster' };
    const before = this.#clusters.get(chroot);
    if (before !== undefined && this.#awaitsSecret(before) && clusterId === undefined) {
      return { kind: 'wait', reason: CREATED_WITHOUT_SECRET };
    }
    let { brokerId } = request;
    if (first === self) {
      brokerId = await this.#enqueue(() => this.#register(request));
    } else {
      const address = { host: first.host, port: first.electionPort };
      const response = await sendRequest(address, 'join', request, this.secret);
      if (response?.kind === 'admitted') brokerId = response.admission.brokerId;
    }
    await this.sync();
    const cluster = this.#clusters.get(chroot);
    if (
      brokerId === undefined ||
      cluster?.brokers[brokerId] === undefined ||
      this.#awaitsSecret(cluster)
    ) {
      return { kind: 'wait', reason: `a new broker needs the first server, ${first.host}` };
    }
    const admission = {
      clusterId: cluster.id,
      brokerId,
      isOnlyBroker: Object.keys(cluster.brokers).length === 1,
      password: this.#passwordOf(cluster),
      authority: cluster.certificate?.authority,
      controllers: ensemble.map((server) => ({
        ...voterOf(server, cluster),
        ...(server === self && { host: ownIp }),
        isSelf: server === self,
      })),
    };
    return { kind: 'admitted', admission };
  }

  /** Sets SCRAM passwords now, or when the first broker has joined. */
  async addPasswords(chroot: string, passwords: readonly PendingPassword[]): Promise<void> {
    const controller = await this.#enqueue(async () => this.#controllers.get(chroot));
    if (controller !== undefined) return storePasswords(controller, this.platform, passwords);
    const all = [...this.#passwords, ...passwords.map((password) => ({ chroot, password }))];
    if (JSON.stringify(all).length > MAX_REQUEST_BYTES) {
      throw new OperatorError('Too many passwords are pending: start a broker first.');
    }
    this.#passwords = all;
  }

  /** Exchanges the clusters with those other servers that are running. */
  async sync(): Promise<void> {
    const others = this.role.ensemble.filter((server) => server !== this.role.self);
    await Promise.all(
      others.map(async (server) => {
        const address = { host: server.host, port: server.electionPort };
        const response = await sendRequest(
          address,
          'sync',
          { clusters: this.all },
          this.secret,
        ).catch((error: unknown) =>
          this.platform.log.recurring('error', 'cannot sync with another server', {
            reason: errorMessage(error),
          }),
        );
        if (response === undefined) return;
        await this.adopt(response.clusters);
        this.#syncedServers.add(server);
      }),
    );
  }

  /** Adopts those records of another server that are newer. */
  adopt(clusters: readonly Cluster[]): Promise<void> {
    return this.#enqueue(async () => {
      for (const cluster of clusters) {
        const own = this.#clusters.get(cluster.chroot);
        // Otherwise an attacker could plant a cluster that later looks protected by the secret.
        if (this.secret === undefined && cluster.certificate) throw new OperatorError(SET_SECRET);
        if (own === undefined || isNewer(cluster, own)) await this.#store(cluster);
      }
    });
  }

  stop(): Promise<unknown> {
    return this.#enqueue(() => {
      this.#isStopped = true;
      return Promise.all([...this.#controllers.values()].map((node) => node.stop()));
    });
  }

  get #file(): string {
    return `${this.dir}/clusters.json`;
  }

  /** Whether the cluster was created before the secret was set. Its controller does not run. */
  #awaitsSecret({ certificate }: Cluster): boolean {
    return this.secret !== undefined && certificate === undefined;
  }

  /** The password is derived, not stored, so changing the secret revokes the old password. */
  #passwordOf({ id }: Cluster): string {
    return keyFor(`nodes of ${id}`, this.secret ?? '').toString('base64url');
  }

  #enqueue<T>(change: () => Promise<T>): Promise<T> {
    // A request during shutdown gets no response, so that its broker retries.
    const result = this.#lastChange.then(() =>
      this.#isStopped ? new Promise<never>(() => undefined) : change(),
    );
    // The caller gets the error.
    this.#lastChange = result.catch(() => undefined);
    return result;
  }

  /** Returns the id of the broker. */
  async #register({ chroot, brokerId, address, settings }: Join): Promise<number> {
    const { random, clock } = this.platform;
    const old: Cluster = this.#clusters.get(chroot) ?? {
      chroot,
      id: randomUuid(random),
      version: 0,
      portOffset: this.#clusters.size * PORT_STEP,
      settings,
      brokers: {},
    };
    const ids = Object.keys(old.brokers).map(Number);
    // A new container at the address of a broker replaces that broker.
    const id =
      brokerId ??
      ids.find((one) => old.brokers[one] === address) ??
      Math.max(FIRST_GENERATED_ID - 1, ...ids) + 1;
    const next = { ...old, settings, brokers: { ...old.brokers, [id]: address } };
    if (this.#awaitsSecret(old)) {
      next.certificate = generateCertificate([CONTROLLER_NAME], clock.wallMs());
    }
    if (!isDeepStrictEqual(next, old)) await this.#store({ ...next, version: old.version + 1 });
    return id;
  }

  /** Only a cluster whose controller has started is stored, so invalid settings do not persist. */
  async #store(cluster: Cluster): Promise<void> {
    const old = this.#clusters.get(cluster.chroot);
    if (old === undefined && this.#clusters.size >= MAX_CLUSTERS) {
      throw new OperatorError(`At most ${MAX_CLUSTERS} chroot paths are supported.`);
    }
    if (Buffer.byteLength(JSON.stringify(cluster)) > MAX_CLUSTER_BYTES) {
      throw new OperatorError(
        'Too many brokers are registered: give each broker a fixed broker.id.',
      );
    }
    const { settings, certificate } = cluster;
    if (!isDeepStrictEqual(old && [old.settings, old.certificate], [settings, certificate])) {
      await this.#controllers.get(cluster.chroot)?.close();
      await this.#startController(cluster).catch(async (error: unknown) => {
        if (old !== undefined) await this.#startController(old).catch(this.failed);
        throw new OperatorError(errorMessage(error), { cause: error });
      });
    }
    this.#clusters.set(cluster.chroot, cluster);
    await this.platform.disk.replace(this.#file, Buffer.from(JSON.stringify(this.all)));
  }

  async #startController(cluster: Cluster): Promise<void> {
    const { self, ensemble } = this.role;
    if (!/^[\w-]+$/.test(cluster.id)) throw new OperatorError('The cluster id is not valid.');
    if (this.#awaitsSecret(cluster)) return;
    // The records contain passwords and keys.
    mkdirSync(this.dir, { recursive: true });
    this.platform.disk.makePrivate?.(this.dir);
    const properties = controllerProperties(
      cluster,
      this.#passwordOf(cluster),
      voterOf(self, cluster),
      ensemble.map((server) => voterOf(server, cluster)),
      `${this.dir}/${cluster.id}`,
    );
    const node = await startNode({
      createObserver,
      platform: this.platform,
      properties,
      localHost: hostname,
    });
    node.failed.catch(this.failed);
    this.#controllers.set(cluster.chroot, node);
    const waiting = this.#passwords.filter(({ chroot }) => chroot === cluster.chroot);
    if (waiting.length === 0) return;
    this.#passwords = this.#passwords.filter((one) => !waiting.includes(one));
    // In an ensemble this needs the other controllers, which start only after this change.
    const passwords = waiting.map(({ password }) => password);
    storePasswords(node, this.platform, passwords).catch((error: unknown) =>
      this.platform.log.error('cannot store the passwords of kafka-configs', { error }),
    );
  }
}

/** Without a secret, anybody could choose the version. So a record with a certificate wins. */
function isNewer(cluster: Cluster, own: Cluster): boolean {
  const gain = Number(cluster.certificate !== undefined) - Number(own.certificate !== undefined);
  return cluster.id === own.id && (gain || cluster.version - own.version) > 0;
}

/** In the list of an ensemble, a server can call itself 0.0.0.0. */
const voterOf = ({ id, host, quorumPort }: Server, { portOffset }: Cluster) => ({
  id: CONTROLLER_IDS + id,
  host: isWildcardAddress(host) ? hostname() : host,
  port: quorumPort + portOffset,
});
