/**
 * The clusters of a stand-in for ZooKeeper, one for each chroot path, and their controllers. A
 * cluster begins when its first broker joins, because only brokers know its settings.
 *
 * In an ensemble, each server runs a voter of each cluster. Only the first server changes the
 * records of the clusters, so that no two brokers get the same id. The others copy them.
 */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { isDeepStrictEqual } from 'node:util';
import { OperatorError } from '../../base/operator-error';
import { errorMessage } from '../../base/system-error';
import { randomPassword } from '../../broker/client-access';
import { randomUuid } from '../../broker/format/random-uuid';
import type { KafkaNode } from '../../broker/node';
import { startNode } from '../../broker/start-node';
import type { Platform } from '../../platform/platform';
import { isWildcardAddress } from '../../settings/listeners';
import { FIRST_GENERATED_ID } from '../complete-node';
import { storePasswords } from './early-passwords';
import {
  ask,
  type Cluster,
  CONTROLLER_IDS,
  type EarlyPassword,
  type Join,
  type JoinAnswer,
} from './messages';
import { controllerProperties } from './node-properties';
import type { Role, Server } from './role';

const MAX_CLUSTERS = 16;
const MAX_BROKERS = 1000;
const MAX_EARLY_PASSWORDS = 1000;
/** Servers on one host often have adjacent ports. */
const PORT_STEP = 10;

export class Clusters {
  readonly #clusters = new Map<string, Cluster>();
  readonly #controllers = new Map<string, KafkaNode>();
  /** The servers whose clusters this one knows. */
  readonly #heard: Set<Server>;
  /** For chroot paths that have no cluster yet. */
  #passwords: { readonly chroot: string; readonly password: EarlyPassword }[] = [];
  #lastChange: Promise<unknown> = Promise.resolve();
  #isStopped = false;

  constructor(
    private readonly role: Role,
    private readonly folder: string,
    private readonly platform: Platform,
    private readonly failed: (error: unknown) => void,
  ) {
    this.#heard = new Set([role.self]);
  }

  /** Starts the controllers of the stored clusters. Changes wait for that. */
  load(): Promise<void> {
    return this.#inTurn(async () => {
      if (!existsSync(this.#file)) return;
      const stored: Cluster[] = JSON.parse(readFileSync(this.#file, 'utf8'));
      for (const cluster of stored) this.#clusters.set(cluster.chroot, cluster);
      for (const cluster of stored) await this.#startController(cluster);
    });
  }

  get all(): readonly Cluster[] {
    return [...this.#clusters.values()];
  }

  /** Until a majority has answered, a cluster can exist that this server does not know. */
  get hasMajority(): boolean {
    return this.#heard.size > this.role.ensemble.length / 2;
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
  async join(request: Join, ownIp: string): Promise<JoinAnswer> {
    const { self, ensemble } = this.role;
    const { chroot, clusterId } = request;
    const [first = self] = ensemble;
    if (!this.#clusters.has(chroot)) await this.sync();
    const known = this.idOf(chroot);
    if (known === undefined) return { kind: 'wait', reason: 'most servers are not running' };
    if (clusterId !== undefined && clusterId !== known) return { kind: 'unknown-cluster' };
    let { brokerId } = request;
    if (first === self) {
      brokerId = await this.#inTurn(() => this.#register(request));
    } else {
      const answer = await ask({ host: first.host, port: first.electionPort }, 'join', request);
      if (answer?.kind === 'admitted') brokerId = answer.admission.brokerId;
    }
    await this.sync();
    const cluster = this.#clusters.get(chroot);
    if (brokerId === undefined || cluster?.brokers[brokerId] === undefined) {
      return { kind: 'wait', reason: `a new broker needs the first server, ${first.host}` };
    }
    const admission = {
      clusterId: cluster.id,
      brokerId,
      isOnlyBroker: Object.keys(cluster.brokers).length === 1,
      password: cluster.password,
      controllers: ensemble.map((server) => ({
        ...voterOf(server, cluster),
        ...(server === self && { host: ownIp }),
        isSelf: server === self,
      })),
    };
    return { kind: 'admitted', admission };
  }

  /** Sets SCRAM passwords now, or when the first broker has joined. */
  async addPasswords(chroot: string, passwords: readonly EarlyPassword[]): Promise<void> {
    const controller = await this.#inTurn(async () => this.#controllers.get(chroot));
    if (controller !== undefined) return storePasswords(controller, this.platform, passwords);
    if (this.#passwords.length + passwords.length > MAX_EARLY_PASSWORDS) {
      throw new OperatorError('Too many passwords wait for a broker: start one first.');
    }
    this.#passwords.push(...passwords.map((password) => ({ chroot, password })));
  }

  /** Exchanges the clusters with those other servers that are running. */
  async sync(): Promise<void> {
    const others = this.role.ensemble.filter((server) => server !== this.role.self);
    await Promise.all(
      others.map(async (server) => {
        const address = { host: server.host, port: server.electionPort };
        const answer = await ask(address, 'sync', { clusters: this.all });
        if (answer === undefined) return;
        await this.adopt(answer.clusters);
        this.#heard.add(server);
      }),
    );
  }

  /** Takes over the records of another server that are newer. */
  adopt(clusters: readonly Cluster[]): Promise<void> {
    return this.#inTurn(async () => {
      for (const cluster of clusters) {
        const own = this.#clusters.get(cluster.chroot);
        if (own === undefined || (own.id === cluster.id && own.version < cluster.version)) {
          await this.#store(cluster);
        }
      }
    });
  }

  stop(): Promise<unknown> {
    return this.#inTurn(() => {
      this.#isStopped = true;
      return Promise.all([...this.#controllers.values()].map((node) => node.stop()));
    });
  }

  get #file(): string {
    return `${this.folder}/clusters.json`;
  }

  #inTurn<T>(change: () => Promise<T>): Promise<T> {
    // A request during the stop gets no answer, so that its broker asks again.
    const result = this.#lastChange.then(() =>
      this.#isStopped ? new Promise<never>(() => undefined) : change(),
    );
    // The caller gets the error.
    this.#lastChange = result.catch(() => undefined);
    return result;
  }

  /** Returns the id of the broker. */
  async #register({ chroot, brokerId, address, settings }: Join): Promise<number> {
    const { random } = this.platform;
    const old = this.#clusters.get(chroot) ?? {
      chroot,
      id: randomUuid(random),
      version: 0,
      portOffset: this.#clusters.size * PORT_STEP,
      password: randomPassword(random),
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
    if (!isDeepStrictEqual(next, old)) await this.#store({ ...next, version: old.version + 1 });
    return id;
  }

  /** Only a cluster whose controller has started is stored, so wrong settings do not stay. */
  async #store(cluster: Cluster): Promise<void> {
    const old = this.#clusters.get(cluster.chroot);
    const isTooMany = old === undefined && this.#clusters.size >= MAX_CLUSTERS;
    if (isTooMany || Object.keys(cluster.brokers).length > MAX_BROKERS) {
      throw new OperatorError(`It serves ${MAX_CLUSTERS} chroot paths of ${MAX_BROKERS} brokers.`);
    }
    if (!isDeepStrictEqual(old?.settings, cluster.settings)) {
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
    // The records contain passwords.
    mkdirSync(this.folder, { recursive: true, mode: 0o700 });
    const properties = controllerProperties(
      cluster,
      voterOf(self, cluster),
      ensemble.map((server) => voterOf(server, cluster)),
      `${this.folder}/${cluster.id}`,
    );
    const node = await startNode({ platform: this.platform, properties, localHost: hostname });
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

/** In the list of an ensemble, a server can call itself 0.0.0.0. */
const voterOf = ({ id, host, quorumPort }: Server, { portOffset }: Cluster) => ({
  id: CONTROLLER_IDS + id,
  host: isWildcardAddress(host) ? hostname() : host,
  port: quorumPort + portOffset,
});
