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
import { invariant } from '../../../base/invariant';
import { Mutex } from '../../../base/mutex';
import { OperatorError } from '../../../base/operator-error';
import { errorMessage } from '../../../base/system-error';
import { randomUuid } from '../../../broker/format/random-uuid';
import type { KafkaNode } from '../../../broker/node';
import { FIRST_GENERATED_ID } from '../../../broker/plan/complete-plans';
import { startNode } from '../../../broker/start-node';
import { generateCertificate } from '../../../platform/crypto/generate-certificate';
import type { Platform } from '../../../platform/platform';
import { type Address, isWildcardAddress } from '../../../settings/listeners';
import { createObserver } from '../../../tools/observer/observer';
import { CLUSTERS_FILE, type EnsembleServer, type ZooKeeperConfig } from './config';
import {
  type Admission,
  type Cluster,
  CONTROLLER_ID_BASE,
  type JoinRequest,
  type JoinResponse,
  MAX_REQUEST_BYTES,
  type PendingPassword,
  sendRequest,
} from './messages';
import {
  buildControllerProperties,
  CONTROLLER_CERTIFICATE_NAME,
  type Voter,
} from './node-properties';
import { storePasswords } from './pending-passwords';
import { deriveKey, SET_SECRET_HINT } from './secret';

const MAX_CLUSTERS = 16;
/** The limit for a cluster's JSON record. The records of all clusters must fit into one message. */
const MAX_CLUSTER_BYTES = 60 * 1024;
/** The distance between the ports of two clusters. Servers on one host often have adjacent ones. */
const PORT_STEP = 10;
/** An id can come from another server and names a directory, so it must not contain a path. */
const SAFE_CLUSTER_ID = /^[\w-]+$/;
const CREATED_WITHOUT_SECRET =
  'the cluster was created without a secret, so anybody could have changed it: start a ' +
  'broker that has data of that cluster, or delete the volume of the ZooKeeper service';

interface ClustersOptions {
  readonly config: ZooKeeperConfig;
  /** The directory for the records and for the controllers' data. */
  readonly dir: string;
  /** The secret that the servers and brokers share, or undefined if anyone may join. */
  readonly secret: string | undefined;
  readonly platform: Platform;
  /** Called if a controller has stopped permanently. */
  readonly onFailure: (error: unknown) => void;
}

/** Stores the record of each cluster and runs its controller. Changes happen one at a time. */
export class Clusters {
  readonly #options: ClustersOptions;
  readonly #clustersByChroot = new Map<string, Cluster>();
  readonly #controllersByChroot = new Map<string, KafkaNode>();
  /** The servers whose clusters this one knows. */
  readonly #syncedServers: Set<EnsembleServer>;
  /** The passwords for chroot paths that have no controller yet. */
  #pendingPasswords: { readonly chroot: string; readonly password: PendingPassword }[] = [];
  readonly #changeMutex = new Mutex();
  #isStopped = false;

  constructor(options: ClustersOptions) {
    this.#options = options;
    this.#syncedServers = new Set([options.config.self]);
  }

  /** Starts the controllers of the stored clusters. Changes wait for that. */
  load(): Promise<void> {
    return this.#enqueue(async () => {
      if (!existsSync(this.#file)) return;
      const records: Cluster[] = JSON.parse(readFileSync(this.#file, 'utf8'));
      if (this.#options.secret === undefined && records.some(({ certificate }) => certificate)) {
        throw new OperatorError(
          `The cluster in ${this.#options.dir} requires its secret. ${SET_SECRET_HINT}`,
        );
      }
      for (const cluster of records) this.#clustersByChroot.set(cluster.chroot, cluster);
      for (const cluster of records) await this.#startController(cluster);
    });
  }

  get records(): readonly Cluster[] {
    return [...this.#clustersByChroot.values()];
  }

  /** Until a majority has responded, a cluster can exist that this server does not know. */
  get hasMajority(): boolean {
    return this.#syncedServers.size > this.#options.config.ensemble.length / 2;
  }

  /** Whether this server leads the first cluster, or would create it. */
  get isLeader(): boolean {
    const [controller] = this.#controllersByChroot.values();
    if (controller === undefined) return this.#options.config.self === this.#firstServer;
    return controller.quorum.leaderId === controller.nodeId;
  }

  /**
   * Returns the id of the chroot's cluster, or null if it has none. Returns undefined while that is
   * unknown, because too few servers have responded.
   */
  findClusterId(chroot: string): string | null | undefined {
    const cluster = this.#clustersByChroot.get(chroot);
    if (cluster !== undefined) return cluster.id;
    return this.hasMajority ? null : undefined;
  }

  /**
   * Admits a broker, and creates its cluster if necessary. `ownIp` is the address at which the
   * broker has reached this server. Rejects with an OperatorError if a limit is exceeded, or if the
   * controller cannot start with the broker's settings.
   */
  async join(request: JoinRequest, ownIp: string): Promise<JoinResponse> {
    // Another server may already have the cluster.
    if (!this.#clustersByChroot.has(request.chroot)) await this.sync();
    const refusal = this.#findRefusal(request);
    if (refusal !== undefined) return refusal;

    const brokerId = await this.#registerAtFirstServer(request);
    // This spreads the changed record from the first server.
    await this.sync();

    const cluster = this.#clustersByChroot.get(request.chroot);
    const isRegistered =
      cluster !== undefined && brokerId !== undefined && cluster.brokers[brokerId] !== undefined;
    if (!isRegistered || this.#predatesSecret(cluster)) {
      const reason = `a new broker needs the first server, ${this.#firstServer.host}`;
      return { kind: 'wait', reason };
    }
    return { kind: 'admitted', admission: this.#buildAdmission(cluster, brokerId, ownIp) };
  }

  /** Sets SCRAM passwords now, or when the first broker has joined. */
  async addPasswords(chroot: string, passwords: readonly PendingPassword[]): Promise<void> {
    // The queue makes this wait for a controller that is starting.
    const controller = await this.#enqueue(async () => this.#controllersByChroot.get(chroot));
    if (controller !== undefined) {
      return storePasswords(controller, this.#options.platform, passwords);
    }

    const entries = [
      ...this.#pendingPasswords,
      ...passwords.map((password) => ({ chroot, password })),
    ];
    if (JSON.stringify(entries).length > MAX_REQUEST_BYTES) {
      throw new OperatorError('Too many passwords are pending: start a broker first.');
    }
    this.#pendingPasswords = entries;
  }

  /** Exchanges the records with those other servers that are running. */
  async sync(): Promise<void> {
    const { ensemble, self } = this.#options.config;
    const peers = ensemble.filter((server) => server !== self);
    await Promise.all(peers.map((server) => this.#syncWith(server)));
  }

  /** Adopts those records of another server that are newer. */
  adopt(clusters: readonly Cluster[]): Promise<void> {
    return this.#enqueue(async () => {
      for (const cluster of clusters) {
        const current = this.#clustersByChroot.get(cluster.chroot);
        // An attacker must not plant a cluster that later looks protected by the secret.
        if (this.#options.secret === undefined && cluster.certificate) {
          throw new OperatorError(SET_SECRET_HINT);
        }
        if (current === undefined || isNewer(cluster, current)) await this.#applyRecord(cluster);
      }
    });
  }

  /** Stops the controllers after the queued changes. Later changes never settle. */
  stop(): Promise<void> {
    return this.#enqueue(async () => {
      this.#isStopped = true;
      await Promise.all([...this.#controllersByChroot.values()].map((node) => node.stop()));
    });
  }

  get #firstServer(): EnsembleServer {
    const [server] = this.#options.config.ensemble;
    invariant(server !== undefined, 'the ensemble includes this server');
    return server;
  }

  get #file(): string {
    return `${this.#options.dir}/${CLUSTERS_FILE}`;
  }

  /** Whether the cluster was created before the secret was set. Its controller does not run. */
  #predatesSecret({ certificate }: Cluster): boolean {
    return this.#options.secret !== undefined && certificate === undefined;
  }

  /** The password is derived, not stored, so changing the secret revokes the old password. */
  #deriveNodePassword({ id }: Cluster): string {
    // Without a secret, anyone may join, so the password only tells nodes from anonymous clients.
    return deriveKey(`nodes of ${id}`, this.#options.secret ?? '').toString('base64url');
  }

  #enqueue<T>(change: () => Promise<T>): Promise<T> {
    // A request during shutdown gets no response, so that its broker retries.
    return this.#changeMutex.run(() =>
      this.#isStopped ? new Promise<never>(() => undefined) : change(),
    );
  }

  async #syncWith(server: EnsembleServer): Promise<void> {
    const { secret, platform } = this.#options;
    const address = toElectionAddress(server);
    const request = { clusters: this.records };
    const response = await sendRequest(address, 'sync', request, secret).catch((error: unknown) => {
      const reason = errorMessage(error);
      platform.log.recurring('error', 'cannot sync with another server', { reason });
    });
    if (response === undefined) return;

    await this.adopt(response.clusters);
    this.#syncedServers.add(server);
  }

  #findRefusal({ chroot, clusterId }: JoinRequest): JoinResponse | undefined {
    const currentId = this.findClusterId(chroot);
    if (currentId === undefined) return { kind: 'wait', reason: 'the ensemble has no majority' };
    const hasData = clusterId !== undefined;
    if (hasData && clusterId !== currentId) return { kind: 'unknown-cluster' };

    const cluster = this.#clustersByChroot.get(chroot);
    if (!hasData && cluster !== undefined && this.#predatesSecret(cluster)) {
      return { kind: 'wait', reason: CREATED_WITHOUT_SECRET };
    }
    return undefined;
  }

  #buildAdmission(cluster: Cluster, brokerId: number, ownIp: string): Admission {
    const controllers = this.#options.config.ensemble.map((server) => {
      const voter = toVoter(server, cluster);
      const isSelf = server === this.#options.config.self;
      return { ...voter, host: isSelf ? ownIp : voter.host, isSelf };
    });
    return {
      clusterId: cluster.id,
      brokerId,
      isOnlyBroker: Object.keys(cluster.brokers).length === 1,
      password: this.#deriveNodePassword(cluster),
      authority: cluster.certificate?.authority,
      controllers,
    };
  }

  /**
   * Returns the id of the broker. If the first server is down, that is the id in the request, so
   * that a broker that has registered before can still start.
   */
  async #registerAtFirstServer(request: JoinRequest): Promise<number | undefined> {
    if (this.#firstServer === this.#options.config.self) {
      return this.#enqueue(() => this.#register(request));
    }
    const address = toElectionAddress(this.#firstServer);
    const response = await sendRequest(address, 'join', request, this.#options.secret);
    return response?.kind === 'admitted' ? response.admission.brokerId : request.brokerId;
  }

  /** Adds the broker and its settings to the record of its cluster, and returns its id. */
  async #register({ chroot, brokerId, address, settings }: JoinRequest): Promise<number> {
    const { random, clock } = this.#options.platform;
    const previous: Cluster = this.#clustersByChroot.get(chroot) ?? {
      chroot,
      id: randomUuid(random),
      version: 0,
      portOffset: this.#clustersByChroot.size * PORT_STEP,
      settings,
      brokers: {},
    };

    const id = brokerId ?? chooseBrokerId(previous, address);
    const updated = { ...previous, settings, brokers: { ...previous.brokers, [id]: address } };
    if (this.#predatesSecret(previous)) {
      updated.certificate = generateCertificate([CONTROLLER_CERTIFICATE_NAME], clock.wallMs());
    }
    if (!isDeepStrictEqual(updated, previous)) {
      await this.#applyRecord({ ...updated, version: previous.version + 1 });
    }
    return id;
  }

  /** Restarts the controller if needed, then saves the record, so bad settings never persist. */
  async #applyRecord(cluster: Cluster): Promise<void> {
    const previous = this.#clustersByChroot.get(cluster.chroot);
    if (previous === undefined && this.#clustersByChroot.size >= MAX_CLUSTERS) {
      throw new OperatorError(`At most ${MAX_CLUSTERS} chroot paths are supported.`);
    }
    if (Buffer.byteLength(JSON.stringify(cluster)) > MAX_CLUSTER_BYTES) {
      throw new OperatorError(
        'Too many brokers are registered: give each broker a fixed broker.id.',
      );
    }

    const needsNewController =
      previous === undefined ||
      !isDeepStrictEqual(previous.settings, cluster.settings) ||
      !isDeepStrictEqual(previous.certificate, cluster.certificate);
    if (needsNewController) await this.#replaceController(cluster, previous);

    this.#clustersByChroot.set(cluster.chroot, cluster);
    const content = Buffer.from(JSON.stringify(this.records));
    await this.#options.platform.disk.replace(this.#file, content);
  }

  /** If the new controller cannot start, this restores the previous one and rejects. */
  async #replaceController(cluster: Cluster, previous: Cluster | undefined): Promise<void> {
    await this.#controllersByChroot.get(cluster.chroot)?.close();
    try {
      await this.#startController(cluster);
    } catch (error) {
      if (previous !== undefined) {
        await this.#startController(previous).catch(this.#options.onFailure);
      }
      throw new OperatorError(errorMessage(error), { cause: error });
    }
  }

  async #startController(cluster: Cluster): Promise<void> {
    const { platform, config, dir, onFailure } = this.#options;
    if (!SAFE_CLUSTER_ID.test(cluster.id)) throw new OperatorError('The cluster id is not valid.');
    if (this.#predatesSecret(cluster)) return;

    mkdirSync(dir, { recursive: true });
    // The records contain passwords and keys.
    platform.disk.makePrivate?.(dir);

    const properties = buildControllerProperties(cluster, {
      password: this.#deriveNodePassword(cluster),
      self: toVoter(config.self, cluster),
      controllers: config.ensemble.map((server) => toVoter(server, cluster)),
      dataDir: `${dir}/${cluster.id}`,
    });
    const node = await startNode({ createObserver, platform, properties, localHost: hostname });
    node.failed.catch(onFailure);
    this.#controllersByChroot.set(cluster.chroot, node);
    this.#flushPasswords(cluster.chroot, node);
  }

  #flushPasswords(chroot: string, controller: KafkaNode): void {
    const passwords = this.#pendingPasswords
      .filter((entry) => entry.chroot === chroot)
      .map(({ password }) => password);
    if (passwords.length === 0) return;
    this.#pendingPasswords = this.#pendingPasswords.filter((entry) => entry.chroot !== chroot);

    // Waiting would deadlock an ensemble, whose other controllers start only after this change.
    storePasswords(controller, this.#options.platform, passwords).catch((error: unknown) =>
      this.#options.platform.log.error('cannot store the passwords of kafka-configs', { error }),
    );
  }
}

function chooseBrokerId({ brokers }: Cluster, address: string): number {
  const ids = Object.keys(brokers).map(Number);
  // A new container at the address of a broker replaces that broker.
  const replacedId = ids.find((id) => brokers[id] === address);
  return replacedId ?? Math.max(FIRST_GENERATED_ID - 1, ...ids) + 1;
}

function isNewer(candidate: Cluster, current: Cluster): boolean {
  if (candidate.id !== current.id) return false;
  // Without a secret, anybody could choose the version. So a record with a certificate wins.
  const isCandidateSecured = candidate.certificate !== undefined;
  const isCurrentSecured = current.certificate !== undefined;
  if (isCandidateSecured !== isCurrentSecured) return isCandidateSecured;
  return candidate.version > current.version;
}

function toVoter({ id, host, quorumPort }: EnsembleServer, { portOffset }: Cluster): Voter {
  return {
    id: CONTROLLER_ID_BASE + id,
    // In the list of an ensemble, a server can call itself 0.0.0.0.
    host: isWildcardAddress(host) ? hostname() : host,
    port: quorumPort + portOffset,
  };
}

function toElectionAddress({ host, electionPort }: EnsembleServer): Address {
  return { host, port: electionPort };
}
