/**
 * Runs a broker that has `zookeeper.connect`. If ottla's substitute for ZooKeeper is at that
 * address, the broker joins its cluster. Otherwise it runs standalone, as its own controller.
 * docs/decisions/zookeeper.md has the rules.
 */

import { hostname } from 'node:os';
import { isLoopback } from '../../../base/addresses';
import { deferred } from '../../../base/deferred';
import type { Offset } from '../../../base/ids';
import { invariant } from '../../../base/invariant';
import { OperatorError } from '../../../base/operator-error';
import { errorMessage } from '../../../base/system-error';
import type { MonotonicMs } from '../../../base/times';
import { type LogDirs, logDirs } from '../../../broker/format/log-dirs';
import { takeOverMetadata } from '../../../broker/format/metadata-copy';
import type { KafkaNode, StopProgress } from '../../../broker/node';
import { idOf, type NodePlan, toSettings } from '../../../broker/plan/node-plan';
import { silentLogger } from '../../../platform/logging/logger';
import { addressesOf } from '../../../platform/network/host-names';
import type { Platform } from '../../../platform/platform';
import { type Address, interBrokerListenerName } from '../../../settings/listeners';
import { type Properties, Settings } from '../../../settings/settings';
import { isProtected, listClientListeners } from '../../../tools/endpoints/options';
import { CLUSTER_DEFAULTS } from '../cluster-node';
import { completeNode } from '../complete-node';
import { findZooKeeperSecurity } from './config';
import {
  type Admission,
  ANNOUNCE_INTERVAL_MS,
  type JoinResponse,
  type Listing,
  type ProbeResult,
  parseConnect,
  probe,
  type RunningBroker,
  sendRequest,
  WAIT_TIMEOUTS,
  type WaitTimeouts,
} from './messages';
import { buildBrokerProperties, pickControllerSettings } from './node-properties';
import { storeQueuedPasswords } from './pending-passwords';
import { readSecret, SET_SECRET_HINT } from './secret';
import { discardData, hasRecords, readStoredData, type StoredData } from './stored-data';

const RETRY_MS = 100;
const USE_IMAGE_HINT =
  "for a cluster of several brokers, use ottla's image for the ZooKeeper service too";
const RESTORE_CONTROLLER_HINT =
  "Start that service with ottla's image and its old volume. Or delete the volumes of all " +
  'brokers, and give that service a volume too.';

type NodeSecurity = Pick<KafkaNode, 'settings' | 'listeners'>;

export interface ZooKeeperBrokerOptions {
  /** The value of `zookeeper.connect`. */
  readonly connect: string;
  /** Whether the `zookeeper.*` settings turn on ZooKeeper's ACLs or TLS. */
  readonly isZooKeeperSecured: boolean;
  /** What the user has set. */
  readonly userPlan: NodePlan;
  /** Starts the node. It runs again if the broker switches between standalone and cluster mode. */
  readonly start: (properties: Properties) => Promise<KafkaNode>;
  readonly platform: Platform;
  /** Tests replace the default timeouts. */
  readonly timeouts?: WaitTimeouts;
}

/** Owns the node of a broker, and restarts it when it has to join or leave a cluster. */
export class ZooKeeperBroker {
  /** Rejects if the broker has stopped permanently. Never resolves. */
  readonly failed: Promise<never>;
  readonly #options: Required<ZooKeeperBrokerOptions>;
  readonly #servers: readonly Address[];
  readonly #chroot: string;
  /** A member of a cluster also starts from this plan, and keeps its directories. */
  readonly #standalonePlan: NodePlan;
  readonly #settings: Settings;
  readonly #dirs: LogDirs;
  /** Identifies this broker to the substitutes, also in a new container if possible. */
  readonly #identity: string;
  /** Once a real ZooKeeper has responded, the broker stops looking for a substitute. */
  #hasSeenRealZooKeeper = false;
  /** When the broker last had a sign of its controller. */
  #lastContactMs: MonotonicMs;
  readonly #failure = deferred<never>();

  // Only `#startNode` writes the next four fields, which describe the latest startup.
  #currentNode: KafkaNode | undefined;
  #properties: Properties = new Map();
  #isStandalone = false;
  /**
   * The end of the metadata log after a standalone startup with new directories, which shows
   * whether anything was stored since. It is undefined after any other startup.
   */
  #initialMetadataOffset: Offset | undefined;

  /** Restarts never overlap, because only the loop in `#watch` begins them, and awaits each. */
  #lastRestart: Promise<void> = Promise.resolve();
  /** Ends that loop, so that no restart begins after `stop`. */
  #isStopped = false;

  private constructor(options: ZooKeeperBrokerOptions, standalonePlan: NodePlan) {
    const { connect, platform } = options;
    this.#options = { timeouts: WAIT_TIMEOUTS, ...options };
    this.#lastContactMs = platform.clock.monotonicMs();
    this.failed = this.#failure.promise;

    const { servers, chroot } = parseConnect(connect);
    this.#servers = servers;
    this.#chroot = chroot;
    this.#standalonePlan = standalonePlan;
    this.#settings = new Settings(toSettings(standalonePlan));
    this.#dirs = logDirs(platform.disk, this.#settings);
    const advertised = this.#settings.get('advertised.listeners')?.join();
    this.#identity = advertised ?? `${hostname()} ${this.#settings.get('listeners')}`;
  }

  /**
   * Starts the broker, and resolves when it is ready for clients. Rejects with an OperatorError if
   * its settings or directories are unusable, or if its data needs a controller that is gone.
   */
  static async start(options: ZooKeeperBrokerOptions): Promise<ZooKeeperBroker> {
    // The warnings apply only to a standalone broker, so `#prepareStandalone` repeats this call.
    const standalonePlan = await completeNode(options.userPlan, silentLogger, {
      hadZooKeeper: true,
    });
    const broker = new ZooKeeperBroker(options, standalonePlan);
    await broker.#startNode();
    broker.#watch().catch(broker.#failure.reject);
    return broker;
  }

  /** The current node. A restart replaces it. */
  get node(): KafkaNode {
    invariant(this.#currentNode !== undefined, 'the node has started');
    return this.#currentNode;
  }

  /** The settings with which the current node has started. */
  get properties(): Properties {
    return this.#properties;
  }

  /** Stops the node, after any restart in progress. Rejects if that restart fails. */
  async stop(progress?: StopProgress): Promise<void> {
    this.#isStopped = true;
    await this.#lastRestart;
    await this.node.stop(progress);
  }

  async #startNode(): Promise<void> {
    const { start, platform } = this.#options;
    const storedData = readStoredData(platform.disk, this.#dirs);
    const admission = storedData?.mode === 'standalone' ? undefined : await this.#join(storedData);
    this.#properties =
      admission === undefined
        ? await this.#prepareStandalone(storedData)
        : this.#buildMemberProperties(admission, storedData);

    this.#currentNode = await start(this.#properties);
    this.node.failed.catch(this.#failure.reject);
    this.#isStandalone = admission === undefined;
    if (!this.#isStandalone && this.#readSecret() === undefined && isProtected(this.node)) {
      const event = 'anyone who can reach the ZooKeeper service can bypass the ACLs';
      platform.log.warn(event, { fix: SET_SECRET_HINT });
    }

    await storeQueuedPasswords(this.node, platform);
    const isNewStandalone = this.#isStandalone && storedData === undefined;
    this.#initialMetadataOffset = isNewStandalone
      ? this.node.quorum.raftClient.endOffset
      : undefined;
  }

  async #prepareStandalone(storedData: StoredData | undefined): Promise<Properties> {
    const { userPlan, platform, connect } = this.#options;
    if (storedData?.mode === 'only-broker') {
      await takeOverMetadata(platform.disk, this.#dirs.metadata, storedData.nodeId);
    }

    const level = this.#needsOtherBrokers ? 'error' : 'warn';
    const event = 'this broker runs without ZooKeeper, as a single-node cluster';
    const fix = this.#lacksRequiredSecret()
      ? `${USE_IMAGE_HINT}. ${SET_SECRET_HINT}`
      : USE_IMAGE_HINT;
    platform.log.log(level, event, { zookeeper: connect, fix });
    return toSettings(await completeNode(userPlan, platform.log, { hadZooKeeper: true }));
  }

  #buildMemberProperties(admission: Admission, storedData: StoredData | undefined): Properties {
    const { userPlan } = this.#options;
    const defaults = new Map(CLUSTER_DEFAULTS);
    // The only broker is like a single node, which also starts afresh if it has no data.
    if (admission.isOnlyBroker && storedData === undefined) {
      defaults.set('ottla.lost.log.dirs', '*');
    }
    const properties = buildBrokerProperties(this.#standalonePlan, userPlan, admission);
    return new Map([...defaults, ...properties]);
  }

  get #needsOtherBrokers(): boolean {
    const names = ['offsets.topic.replication.factor', 'default.replication.factor'];
    return names.some((name) => Number(this.#options.userPlan.settings.get(name)) > 1);
  }

  /** This is never cached: a substitute in this container creates the secret when it starts. */
  #readSecret(): string | undefined {
    return readSecret(this.#options.platform.variables);
  }

  /**
   * Whether this broker needs a shared secret and has none. Without one, anyone can pose as the
   * controller, or use it to bypass security. Before startup there are no bound listeners, so the
   * default for `node` has only the settings.
   */
  #lacksRequiredSecret(node: NodeSecurity = { settings: this.#settings, listeners: [] }): boolean {
    const { platform, isZooKeeperSecured } = this.#options;
    if (this.#readSecret() !== undefined) return false;
    if (findZooKeeperSecurity(Object.entries(platform.variables)).length > 0) return true;
    // With an open ZooKeeper and ACLs that allow everyone, the original setup was open too.
    return isProtected(node) && (isZooKeeperSecured || !allowsEveryone(node));
  }

  /**
   * Waits until a substitute admits this broker. Resolves with undefined if the broker should run
   * standalone. Rejects if its data needs a controller that is gone.
   */
  async #join(storedData: StoredData | undefined): Promise<Admission | undefined> {
    const { platform, timeouts, connect } = this.#options;
    const { clock, log } = platform;
    // One of several brokers must not take over, because their copies of the metadata can differ.
    const mayRunStandalone = storedData?.mode !== 'one-of-several';
    const startMs = clock.monotonicMs();
    let maxWaitMs = this.#needsOtherBrokers ? timeouts.replicatedBrokerMs : timeouts.missingHostMs;

    for (;;) {
      const probes = await Promise.all(this.#servers.map((server) => this.#probeServer(server)));
      const substitutes = this.#servers.filter((_, index) => probes[index] === 'substitute');
      if (substitutes.length === 0 && probes.includes('zookeeper')) {
        if (mayRunStandalone) return undefined;
        throw this.#createNoControllerError(`${connect} is a real ZooKeeper.`);
      }

      const response = await this.#requestAdmission(substitutes, storedData);
      if (response.kind === 'admitted') return response.admission;
      if (response.kind === 'unknown-cluster') {
        if (mayRunStandalone) return undefined;
        throw this.#createNoControllerError(`${connect} has lost the metadata of that cluster.`);
      }

      // Once a substitute has responded, giving up would split the cluster.
      if (substitutes.length > 0) maxWaitMs = Number.POSITIVE_INFINITY;
      if (probes.includes('silent')) maxWaitMs = Math.max(maxWaitMs, timeouts.silentHostMs);
      const waitedMs = clock.monotonicMs() - startMs;
      if (mayRunStandalone && waitedMs >= maxWaitMs) return undefined;
      // A shorter wait is normal while the containers start, and needs no warning.
      if (waitedMs > timeouts.silentHostMs) {
        log.recurring('warn', 'waiting for the controller', { connect, reason: response.reason });
      }
      await clock.sleep(RETRY_MS);
    }
  }

  /** Asks one substitute after the other, until one gives a final answer. */
  async #requestAdmission(
    substitutes: readonly Address[],
    storedData: StoredData | undefined,
  ): Promise<JoinResponse> {
    let reason = 'the ZooKeeper service does not respond';
    for (const server of substitutes) {
      const response = await this.#sendJoin(server, storedData);
      if (response?.kind === 'admitted') {
        return { kind: 'admitted', admission: await preferHostName(response.admission, server) };
      }
      if (response?.kind === 'unknown-cluster') return response;
      if (response?.kind === 'wait') reason = response.reason;
    }
    return { kind: 'wait', reason };
  }

  async #sendJoin(
    server: Address,
    storedData: StoredData | undefined,
  ): Promise<JoinResponse | undefined> {
    const { userPlan, connect } = this.#options;
    if (this.#lacksRequiredSecret()) {
      throw new OperatorError(
        'With authentication or ACLs, a broker needs a shared secret to join the cluster at ' +
          `${connect}. ${SET_SECRET_HINT} A single broker also runs without the ZooKeeper service.`,
      );
    }

    const secret = this.#readSecret();
    const hasSecret = secret !== undefined;
    const hasConfiguredId = idOf(userPlan) !== undefined;
    const request = {
      chroot: this.#chroot,
      brokerId: hasConfiguredId ? this.#settings.nodeId : storedData?.nodeId,
      clusterId: storedData?.clusterId,
      address: this.#identity,
      settings: pickControllerSettings(this.#settings.properties, { hasSecret }),
    };
    return sendRequest(server, 'join', request, secret);
  }

  /** Also records a real ZooKeeper, which ends the loop in `#watch`. */
  async #probeServer(server: Address): Promise<ProbeResult> {
    const result = await probe(server);
    if (result === 'zookeeper') this.#hasSeenRealZooKeeper = true;
    return result;
  }

  #createNoControllerError(problem: string): OperatorError {
    return new OperatorError(
      `${this.#dirs.metadata} belongs to a cluster of several brokers, but ${problem} ` +
        RESTORE_CONTROLLER_HINT,
    );
  }

  /** Announces this broker to the substitutes, and reacts if one starts, stops or loses data. */
  async #watch(): Promise<void> {
    const { clock, log } = this.#options.platform;
    this.#lastContactMs = clock.monotonicMs();
    while (!this.#isStopped && !this.#hasSeenRealZooKeeper) {
      const listings = await this.#tryAnnounce();
      if (this.#isStopped) return;
      // A dynamic setting can turn on authentication while the broker runs.
      if (!this.#isStandalone && this.#lacksRequiredSecret(this.node)) {
        const event = "anyone can bypass this broker's authentication through its controller";
        log.recurring('error', event, { fix: SET_SECRET_HINT });
      }

      const separatedBrokers = this.#findSeparatedBrokers(listings);
      if (separatedBrokers.length > 0 && this.#isUnused()) {
        await this.#restart('restarting to join the other brokers');
        this.#lastContactMs = clock.monotonicMs();
        continue;
      }
      if (separatedBrokers.length > 0) this.#logSplitCluster(separatedBrokers);

      await this.#handleControllerLoss(listings);
      await clock.sleep(ANNOUNCE_INTERVAL_MS);
    }
  }

  /** Returns the other brokers of this chroot path that are not in this broker's cluster. */
  #findSeparatedBrokers(listings: readonly Listing[]): RunningBroker[] {
    const otherBrokers = listings
      .flatMap(({ brokers }) => brokers)
      .filter(({ address }) => address !== this.#identity);
    return this.#isStandalone ? otherBrokers : otherBrokers.filter(({ isAlone }) => isAlone);
  }

  #logSplitCluster(separatedBrokers: readonly RunningBroker[]): void {
    const brokers = [this.#buildAnnouncement(), ...separatedBrokers];
    const level = this.#isStandalone ? 'error' : 'warn';
    this.#options.platform.log.recurring(level, 'brokers are not in the same cluster', {
      alone: brokers.filter(({ isAlone }) => isAlone).map(({ id }) => id),
      fix: 'delete the data of the standalone brokers, and start them after ZooKeeper',
    });
  }

  /** Reacts if the substitutes no longer have this cluster, or have been silent for too long. */
  async #handleControllerLoss(listings: readonly Listing[]): Promise<void> {
    const { platform, timeouts } = this.#options;
    const nowMs = platform.clock.monotonicMs();
    if (listings.some(({ clusterId }) => clusterId === this.node.clusterId)) {
      this.#lastContactMs = nowMs;
      return;
    }
    // Null or another id shows that the cluster is gone. Undefined means that it is not known yet.
    const hasDefiniteAnswer = listings.some(({ clusterId }) => clusterId !== undefined);
    const isLost = hasDefiniteAnswer || nowMs - this.#lastContactMs > timeouts.lostControllerMs;
    if (this.#isStandalone || !isLost) return;

    // Only a single broker may take over, because several copies of the metadata can differ.
    if (this.node.quorum.metadata.image.brokers.size === 1) {
      await this.#restart('restarting, because the controller is gone');
    } else {
      const fix = 'start the ZooKeeper service with its previous data';
      platform.log.recurring('error', 'the controller of this cluster is gone', { fix });
    }
  }

  async #tryAnnounce(): Promise<Listing[]> {
    const { clock, log } = this.#options.platform;
    try {
      return await this.#announce();
    } catch (error) {
      if (!(error instanceof OperatorError)) throw error;
      // A rejection can come from anyone, so it must neither stop this broker nor restart it.
      const reason = errorMessage(error);
      log.recurring('error', 'this broker cannot use the ZooKeeper service', { reason });
      this.#lastContactMs = clock.monotonicMs();
      return [];
    }
  }

  async #announce(): Promise<Listing[]> {
    const request = { chroot: this.#chroot, self: this.#buildAnnouncement() };
    const listings = await Promise.all(
      this.#servers.map(async (server) => {
        const probeResult = await this.#probeServer(server);
        if (probeResult !== 'substitute') return undefined;
        if (this.#isStandalone && this.#lacksRequiredSecret(this.node)) {
          throw new OperatorError(`This secured broker has no shared secret. ${SET_SECRET_HINT}`);
        }
        return sendRequest(server, 'list', request, this.#readSecret());
      }),
    );
    return listings.filter((listing) => listing !== undefined);
  }

  #buildAnnouncement(): RunningBroker {
    const interBrokerName = interBrokerListenerName(this.#settings);
    const brokerListeners = this.node.listeners.filter((listener) => !listener.isForControllers);
    const orderedListeners = [
      ...brokerListeners.filter(({ name }) => name === interBrokerName),
      ...brokerListeners.filter(({ name }) => name !== interBrokerName),
    ];
    const listeners = orderedListeners.map(({ advertised, port, protocol }) => {
      // Another container cannot use a loopback address. The substitute fills in an empty host.
      if (isLoopback(advertised.host)) return { host: '', port, protocol };
      return { host: advertised.host, port: advertised.port, protocol };
    });
    return {
      id: this.node.nodeId,
      address: this.#identity,
      isAlone: this.#isStandalone,
      listeners,
    };
  }

  /** Whether nothing was stored since this broker started standalone with new directories. */
  #isUnused(): boolean {
    const { endOffset } = this.node.quorum.raftClient;
    return endOffset === this.#initialMetadataOffset && !hasRecords(this.#dirs);
  }

  #restart(logMessage: string): Promise<void> {
    this.#options.platform.log.warn(logMessage);
    this.#lastRestart = this.#replaceNode();
    return this.#lastRestart;
  }

  async #replaceNode(): Promise<void> {
    const hadNoNewMetadata = this.node.quorum.raftClient.endOffset === this.#initialMetadataOffset;
    await this.node.close();
    // A standalone broker can join only with empty directories. They are checked after the close,
    // because a client can write until then.
    if (hadNoNewMetadata && this.#isUnused()) discardData(this.#dirs);
    await this.#startNode();
  }
}

/**
 * Whether all clients are anonymous, and may do whatever no ACL covers. In a new cluster, that
 * includes creating ACLs. Many compose files have such an authorizer only to try them out.
 */
function allowsEveryone(node: NodeSecurity): boolean {
  const isPlaintext = listClientListeners(node).every(({ protocol }) => protocol === 'PLAINTEXT');
  return isPlaintext && node.settings.get('allow.everyone.if.no.acl.found');
}

/**
 * Replaces the IP address of the responding controller with its name, which still works when the
 * container gets another address. If the name resolves to something else, the broker came through a
 * published port. The controller's port is not published there, so the IP address stays.
 */
async function preferHostName(admission: Admission, { host }: Address): Promise<Admission> {
  const addresses = await addressesOf(host);
  const controllers = admission.controllers.map((controller) =>
    controller.isSelf && addresses.includes(controller.host) ? { ...controller, host } : controller,
  );
  return { ...admission, controllers };
}
