/**
 * The clusters of a substitute for ZooKeeper, one for each chroot path, and their controllers. A
 * cluster is created when its first broker joins, because only brokers know its settings.
 * A cluster's record is the stored `Cluster` object, with its id, settings and brokers.
 *
 * In an ensemble, each server runs a voter of each cluster. Only the first server changes the
 * records of the clusters, so that no two brokers get the same id. The others copy them.
 */

import { isDeepStrictEqual } from 'node:util';
import { invariant } from '../../../base/invariant';
import { Mutex } from '../../../base/mutex';
import { OperatorError } from '../../../base/operator-error';
import { errorMessage } from '../../../base/system-error';
import { randomUuid } from '../../../broker/format/random-uuid';
import { FIRST_GENERATED_ID } from '../../../broker/plan/complete-plans';
import { generateCertificate } from '../../../platform/crypto/generate-certificate';
import type { Address } from '../../../settings/listeners';
import { ClusterStore } from './cluster-store';
import type { EnsembleServer } from './config';
import {
  type ClusterOptions,
  Controllers,
  deriveNodePassword,
  needsCertificate,
  toVoter,
} from './controllers';
import {
  type Admission,
  type Cluster,
  type JoinRequest,
  type JoinResponse,
  type PendingPassword,
  sendRequest,
} from './messages';
import { CONTROLLER_CERTIFICATE_NAME } from './node-properties';
import { storePasswords } from './pending-passwords';
import { SET_SECRET_HINT } from './secret';

/** The distance between the ports of two clusters. Servers on one host often have adjacent ones. */
const PORT_STEP = 10;
const CREATED_WITHOUT_SECRET =
  'the cluster was created without a secret, so anybody could have changed it: start a ' +
  'broker that has data of that cluster, or delete the volume of the ZooKeeper service';

/** Decides how joining brokers and other servers change the clusters, one change at a time. */
export class Clusters {
  readonly #options: ClusterOptions;
  readonly #store: ClusterStore;
  readonly #controllers: Controllers;
  /** The servers whose clusters this one knows. */
  readonly #syncedServers: Set<EnsembleServer>;
  readonly #changeMutex = new Mutex();
  /** Set by the first call of `stop`. */
  #shutdown: Promise<void> | undefined;

  constructor(options: ClusterOptions) {
    this.#options = options;
    this.#store = new ClusterStore(options.platform.disk, options.dir);
    this.#controllers = new Controllers(options);
    this.#syncedServers = new Set([options.config.self]);
  }

  /** Starts the controllers of the stored clusters. Changes wait for that. */
  load(): Promise<void> {
    return this.#enqueue(async () => {
      this.#store.load();
      const { records } = this;
      if (this.#options.secret === undefined && records.some(({ certificate }) => certificate)) {
        throw new OperatorError(
          `The cluster in ${this.#options.dir} requires its secret. ${SET_SECRET_HINT}`,
        );
      }
      for (const cluster of records) await this.#controllers.start(cluster);
    });
  }

  get records(): readonly Cluster[] {
    return this.#store.records;
  }

  /** Until a majority has responded, a cluster can exist that this server does not know. */
  get hasMajority(): boolean {
    return this.#syncedServers.size > this.#options.config.ensemble.length / 2;
  }

  /** Whether this server leads the first cluster that has a controller, or would create one. */
  get isLeader(): boolean {
    const controller = this.records
      .map(({ chroot }) => this.#controllers.get(chroot))
      .find(Boolean);
    if (controller === undefined) return this.#options.config.self === this.#firstServer;
    return controller.quorum.leaderId === controller.nodeId;
  }

  find(chroot: string): Cluster | undefined {
    return this.#store.get(chroot);
  }

  /**
   * Admits a broker, and creates its cluster if necessary. `ownIp` is the address at which the
   * broker has reached this server. Rejects with an OperatorError if a limit is exceeded, or if the
   * controller cannot start with the broker's settings.
   */
  async join(request: JoinRequest, ownIp: string): Promise<JoinResponse> {
    // Another server may already have the cluster.
    if (this.find(request.chroot) === undefined) await this.sync();
    const refusal = this.#findRefusal(request);
    if (refusal !== undefined) return refusal;

    const brokerId = await this.#registerAtFirstServer(request);
    // This spreads the changed record from the first server.
    await this.sync();

    const cluster = this.find(request.chroot);
    const isRegistered =
      cluster !== undefined && brokerId !== undefined && cluster.brokers[brokerId] !== undefined;
    if (!isRegistered || needsCertificate(cluster, this.#options.secret)) {
      // Only the first server adds brokers and certificates, and its change has not arrived.
      const reason = `a new broker needs the first server, ${this.#firstServer.host}`;
      return { kind: 'wait', reason };
    }
    return { kind: 'admitted', admission: this.#buildAdmission(cluster, brokerId, ownIp) };
  }

  /** Sets SCRAM passwords now, or when the first broker has joined. */
  async addPasswords(chroot: string, passwords: readonly PendingPassword[]): Promise<void> {
    // The queue makes this wait for a controller that is starting.
    const controller = await this.#enqueue(async () => this.#controllers.get(chroot));
    if (controller === undefined) this.#controllers.queuePasswords(chroot, passwords);
    else await storePasswords(controller, this.#options.platform, passwords);
  }

  /** Exchanges records with the other servers. Skips failed requests, but rejects like `adopt`. */
  async sync(): Promise<void> {
    const { ensemble, self } = this.#options.config;
    const peers = ensemble.filter((server) => server !== self);
    await Promise.all(peers.map((server) => this.#syncWith(server)));
  }

  /** Adopts another server's newer records. Rejects with an OperatorError if one is unusable. */
  adopt(clusters: readonly Cluster[]): Promise<void> {
    return this.#enqueue(async () => {
      for (const cluster of clusters) {
        // An attacker must not plant a cluster that later looks protected by the secret.
        if (this.#options.secret === undefined && cluster.certificate) {
          throw new OperatorError(SET_SECRET_HINT);
        }
        const current = this.find(cluster.chroot);
        if (current === undefined || isNewer(cluster, current)) await this.#applyRecord(cluster);
      }
    });
  }

  /** Stops the controllers after the queued changes. Later changes never settle. */
  stop(): Promise<void> {
    this.#shutdown ??= this.#enqueue(() => this.#controllers.stopAll());
    return this.#shutdown;
  }

  get #firstServer(): EnsembleServer {
    const [server] = this.#options.config.ensemble;
    invariant(server !== undefined, 'the ensemble includes this server');
    return server;
  }

  #enqueue<T>(change: () => Promise<T>): Promise<T> {
    // A request during shutdown gets no response, so that its broker retries.
    if (this.#shutdown !== undefined) return new Promise(() => undefined);
    return this.#changeMutex.run(change);
  }

  async #syncWith(server: EnsembleServer): Promise<void> {
    const { secret, platform } = this.#options;
    const address = toElectionAddress(server);
    const request = { clusters: this.records };
    const response = await sendRequest(address, 'sync', request, secret).catch((error: unknown) => {
      const reason = errorMessage(error);
      platform.log.recurring('error', 'cannot sync with another server', { reason });
      return undefined;
    });
    if (response === undefined) return;

    await this.adopt(response.clusters);
    this.#syncedServers.add(server);
  }

  #findRefusal({ chroot, clusterId }: JoinRequest): JoinResponse | undefined {
    const cluster = this.find(chroot);
    if (cluster === undefined && !this.hasMajority) {
      return { kind: 'wait', reason: 'the ensemble has no majority' };
    }

    const hasData = clusterId !== undefined;
    if (hasData && clusterId !== cluster?.id) return { kind: 'unknown-cluster' };
    // Only a broker with data of the cluster shows that no attacker has created it.
    if (!hasData && cluster !== undefined && needsCertificate(cluster, this.#options.secret)) {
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
      password: deriveNodePassword(cluster, this.#options.secret),
      authority: cluster.certificate?.authority,
      controllers,
    };
  }

  /**
   * Returns the id of the broker. If the first server is down, or responds with `wait` or
   * `unknown-cluster`, that is the id in the request. `join` accepts it only if the record has it,
   * so a broker that has registered before can still start.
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
    const previous: Cluster = this.find(chroot) ?? {
      chroot,
      id: randomUuid(random),
      version: 0,
      // Records are never removed, so no other cluster has this offset.
      portOffset: this.records.length * PORT_STEP,
      settings,
      brokers: {},
    };

    const id = brokerId ?? chooseBrokerId(previous, address);
    const updated = { ...previous, settings, brokers: { ...previous.brokers, [id]: address } };
    if (needsCertificate(previous, this.#options.secret)) {
      updated.certificate = generateCertificate([CONTROLLER_CERTIFICATE_NAME], clock.wallMs());
    }
    if (!isDeepStrictEqual(updated, previous)) {
      await this.#applyRecord({ ...updated, version: previous.version + 1 });
    }
    return id;
  }

  /** Restarts the controller if needed, then saves the record, so bad settings never persist. */
  async #applyRecord(cluster: Cluster): Promise<void> {
    const previous = this.find(cluster.chroot);
    this.#store.checkLimits(cluster);

    const needsNewController =
      previous === undefined ||
      !isDeepStrictEqual(previous.settings, cluster.settings) ||
      !isDeepStrictEqual(previous.certificate, cluster.certificate);
    if (!needsNewController) return this.#store.save(cluster);

    await this.#controllers.close(cluster.chroot);
    try {
      await this.#controllers.start(cluster);
      await this.#store.save(cluster);
    } catch (error) {
      await this.#restoreController(cluster.chroot).catch(this.#options.onFailure);
      throw new OperatorError(errorMessage(error), { cause: error });
    }
    this.#controllers.flushPasswords(cluster.chroot);
  }

  /** Makes the controller match the stored record again, after a change has failed. */
  async #restoreController(chroot: string): Promise<void> {
    await this.#controllers.close(chroot);
    const cluster = this.find(chroot);
    if (cluster !== undefined) await this.#controllers.start(cluster);
  }
}

function chooseBrokerId({ brokers }: Cluster, address: string): number {
  const ids = Object.keys(brokers).map(Number);
  // A new container at the address of a broker replaces that broker.
  const replacedId = ids.find((id) => brokers[id] === address);
  return replacedId ?? Math.max(FIRST_GENERATED_ID, ...ids.map((id) => id + 1));
}

function isNewer(candidate: Cluster, current: Cluster): boolean {
  // A different cluster at the same chroot path never replaces the one that brokers have joined.
  if (candidate.id !== current.id) return false;
  // Without a secret, anybody could choose the version. So a record with a certificate wins.
  const isCandidateSecured = candidate.certificate !== undefined;
  const isCurrentSecured = current.certificate !== undefined;
  if (isCandidateSecured !== isCurrentSecured) return isCandidateSecured;
  return candidate.version > current.version;
}

function toElectionAddress({ host, electionPort }: EnsembleServer): Address {
  return { host, port: electionPort };
}
