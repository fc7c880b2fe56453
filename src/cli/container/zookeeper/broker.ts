/**
 * Runs a broker that has `zookeeper.connect`. If a substitute is at that address, the broker joins
 * its cluster. Otherwise it is its own controller. docs/decisions/zookeeper.md has the rules.
 */

import { hostname } from 'node:os';
import { isLoopback } from '../../../base/addresses';
import { OperatorError } from '../../../base/operator-error';
import { errorMessage } from '../../../base/system-error';
import { type LogDirs, logDirs } from '../../../broker/format/log-dirs';
import { takeOverMetadata } from '../../../broker/format/metadata-copy';
import type { KafkaNode, StopProgress } from '../../../broker/node';
import { idOf, type NodePlan, toSettings } from '../../../broker/plan/node-plan';
import { addressesOf } from '../../../platform/network/host-names';
import { nodePlatform } from '../../../platform/node';
import type { Platform } from '../../../platform/platform';
import { type Address, interBrokerListenerName } from '../../../settings/listeners';
import { type Properties, Settings } from '../../../settings/settings';
import { isProtected, listClientListeners } from '../../../tools/endpoints/options';
import { CLUSTER_DEFAULTS } from '../cluster-node';
import { completeNode } from '../complete-node';
import {
  type Admission,
  ANNOUNCE_INTERVAL_MS,
  type Listing,
  parseConnect,
  probe,
  type RunningBroker,
  sendRequest,
  WAIT_TIMEOUTS,
} from './messages';
import { brokerProperties, settingsForController } from './node-properties';
import { storeQueuedPasswords } from './pending-passwords';
import { zooKeeperSecurity } from './role';
import { SET_SECRET, secretOf } from './secret';
import { discardData, hasRecords, readStoredData, type StoredData } from './stored-data';

const RETRY_MS = 100;
const FIX = "for a cluster of several brokers, use ottla's image for the ZooKeeper service too";

type NodeSecurity = Pick<KafkaNode, 'settings' | 'listeners'>;

export interface ZooKeeperBrokerOptions {
  /** The value of `zookeeper.connect`. */
  readonly connect: string;
  /** Whether the `zookeeper.*` settings turn on ZooKeeper's ACLs or TLS. */
  readonly isZooKeeperSecured: boolean;
  /** What the user has set. */
  readonly given: NodePlan;
  /** Called again if the broker switches between standalone and cluster mode. */
  readonly start: (properties: Properties) => Promise<KafkaNode>;
  readonly platform: Platform;
  readonly timeouts?: typeof WAIT_TIMEOUTS;
}

export class ZooKeeperBroker {
  /** Rejects if the broker has stopped permanently. Never resolves. */
  readonly failed: Promise<never>;
  readonly #options: Required<ZooKeeperBrokerOptions>;
  readonly #servers: readonly Address[];
  readonly #chroot: string;
  readonly #single: NodePlan;
  readonly #settings: Settings;
  readonly #dirs: LogDirs;
  readonly #address: string;
  /** The servers that are known to be a real ZooKeeper. */
  readonly #real = new Set<Address>();
  #fail: (error: unknown) => void = () => undefined;
  #node!: KafkaNode;
  #properties: Properties = new Map();
  #isAlone = false;
  /** The metadata end offset after a standalone startup with new directories. */
  #unusedOffset: number | undefined;
  #restarted: Promise<void> = Promise.resolve();
  #isStopped = false;

  private constructor(options: ZooKeeperBrokerOptions, single: NodePlan) {
    const { connect, platform } = options;
    this.#options = { timeouts: WAIT_TIMEOUTS, ...options };
    this.failed = new Promise((_resolve, reject) => {
      this.#fail = reject;
    });
    ({ servers: this.#servers, chroot: this.#chroot } = parseConnect(connect));
    this.#single = single;
    this.#settings = new Settings(toSettings(single));
    this.#dirs = logDirs(platform.disk, this.#settings);
    const advertised = this.#settings.get('advertised.listeners')?.join();
    this.#address = advertised ?? `${hostname()} ${this.#settings.get('listeners')}`;
  }

  /** Resolves when the broker is ready for clients. Rejects like `startNode`. */
  static async start(options: ZooKeeperBrokerOptions): Promise<ZooKeeperBroker> {
    // The warnings apply only if the broker really runs standalone, and are logged then.
    const single = await completeNode(options.given, nodePlatform().log, true);
    const broker = new ZooKeeperBroker(options, single);
    await broker.#start();
    broker.#watch().catch(broker.#fail);
    return broker;
  }

  get node(): KafkaNode {
    return this.#node;
  }

  get properties(): Properties {
    return this.#properties;
  }

  async stop(progress?: StopProgress): Promise<void> {
    this.#isStopped = true;
    await this.#restarted;
    await this.#node.stop(progress);
  }

  async #start(): Promise<void> {
    const { given, start, platform, connect } = this.#options;
    const { disk, log } = platform;
    const stored = readStoredData(disk, this.#dirs);
    const id = idOf(given) === undefined ? stored?.nodeId : this.#settings.nodeId;
    const admission = stored?.was === 'alone' ? undefined : await this.#join(id, stored);
    if (admission !== undefined) {
      // The only broker is like a single node, which also starts afresh if it has no data.
      const mayBeEmpty = admission.isOnlyBroker && stored === undefined;
      this.#properties = new Map([
        ...CLUSTER_DEFAULTS,
        ...(mayBeEmpty ? [['ottla.lost.log.dirs', '*'] as const] : []),
        ...brokerProperties(this.#single, given, admission),
      ]);
    } else {
      if (stored?.was === 'only') await takeOverMetadata(disk, this.#dirs.metadata, stored.nodeId);
      const event = 'this broker runs without ZooKeeper, as a single-node cluster';
      const fix = this.#lacksSecret() ? `${FIX}. ${SET_SECRET}` : FIX;
      log.log(this.#needsOthers ? 'error' : 'warn', event, { zookeeper: connect, fix });
      this.#properties = toSettings(await completeNode(given, log, true));
    }
    this.#node = await start(this.#properties);
    this.#node.failed.catch(this.#fail);
    this.#isAlone = admission === undefined;
    if (!this.#isAlone && this.#secret === undefined && isProtected(this.#node)) {
      log.warn('anyone who can reach the ZooKeeper service can bypass the ACLs', {
        fix: SET_SECRET,
      });
    }
    const isUnused = this.#isAlone && stored === undefined;
    await storeQueuedPasswords(this.#node, platform);
    this.#unusedOffset = isUnused ? this.#node.quorum.raftClient.endOffset : undefined;
  }

  get #needsOthers(): boolean {
    const names = ['offsets.topic.replication.factor', 'default.replication.factor'];
    return names.some((name) => Number(this.#options.given.settings.get(name)) > 1);
  }

  /** A substitute in this container creates its secret only when it starts. */
  get #secret(): string | undefined {
    return secretOf(this.#options.platform.variables);
  }

  /** Without a secret, anyone can pose as the controller, or use it to bypass security. */
  #lacksSecret(node: NodeSecurity = { settings: this.#settings, listeners: [] }): boolean {
    if (this.#secret !== undefined) return false;
    if (zooKeeperSecurity(Object.entries(this.#options.platform.variables)).length > 0) return true;
    return isProtected(node) && (this.#options.isZooKeeperSecured || !allowsEveryone(node));
  }

  /** Undefined if the broker should run standalone. Rejects if its data needs a lost controller. */
  async #join(brokerId?: number, stored?: StoredData): Promise<Admission | undefined> {
    const { platform, timeouts, connect } = this.#options;
    const { clock, log } = platform;
    const request = {
      chroot: this.#chroot,
      brokerId,
      clusterId: stored?.clusterId,
      address: this.#address,
    };
    const mayRunAlone = stored?.was !== 'one-of-several';
    const startMs = clock.monotonicMs();
    let maxWaitMs = this.#needsOthers ? timeouts.needsOthers : timeouts.missing;
    for (;;) {
      const probes = await Promise.all(this.#servers.map((server) => this.#probe(server)));
      let reason = 'the ZooKeeper service does not respond';
      for (const server of this.#servers.filter((_, index) => probes[index] === 'substitute')) {
        maxWaitMs = Number.POSITIVE_INFINITY;
        if (this.#lacksSecret()) {
          throw new OperatorError(
            'With authentication or ACLs, a broker needs a shared secret to join the cluster at ' +
              `${connect}. ${SET_SECRET} A single broker also runs without the ZooKeeper service.`,
          );
        }
        const secret = this.#secret;
        const settings = settingsForController(this.#settings.properties, secret !== undefined);
        const response = await sendRequest(server, 'join', { ...request, settings }, secret);
        if (response?.kind === 'admitted') return withHostName(response.admission, server);
        if (response?.kind === 'wait') reason = response.reason;
        if (response?.kind !== 'unknown-cluster') continue;
        if (mayRunAlone) return undefined;
        throw this.#withoutController('has lost the metadata of that cluster');
      }
      if (probes.includes('zookeeper') && !probes.includes('substitute')) {
        if (mayRunAlone) return undefined;
        throw this.#withoutController('is a real ZooKeeper');
      }
      if (probes.includes('silent')) maxWaitMs = Math.max(maxWaitMs, timeouts.silent);
      const waitedMs = clock.monotonicMs() - startMs;
      if (mayRunAlone && waitedMs >= maxWaitMs) return undefined;
      if (waitedMs > timeouts.silent) {
        log.recurring('warn', 'waiting for the controller', { connect, reason });
      }
      await clock.sleep(RETRY_MS);
    }
  }

  async #probe(server: Address) {
    const result = await probe(server);
    if (result === 'zookeeper') this.#real.add(server);
    return result;
  }

  #withoutController(problem: string): OperatorError {
    return new OperatorError(
      `${this.#dirs.metadata} belongs to a cluster of several brokers, but ` +
        `${this.#options.connect} ${problem}. Start that service with ottla's image and its old ` +
        'volume. Or delete the volumes of all brokers, and give that service a volume too.',
    );
  }

  /** Announces this broker to the substitutes, and reacts if one starts, stops or loses data. */
  async #watch(): Promise<void> {
    const { platform, timeouts } = this.#options;
    const { clock, log } = platform;
    let contactMs = clock.monotonicMs();
    while (!this.#isStopped && this.#real.size === 0) {
      // A rejection can come from anyone, so it must neither stop this broker nor restart it.
      const listings = await this.#announce().catch((error: unknown) => {
        if (!(error instanceof OperatorError)) throw error;
        const reason = errorMessage(error);
        log.recurring('error', 'this broker cannot use the ZooKeeper service', { reason });
        contactMs = clock.monotonicMs();
        return [];
      });
      if (this.#isStopped) return;
      if (!this.#isAlone && this.#lacksSecret(this.#node)) {
        const event = "anyone can bypass this broker's authentication through its controller";
        log.recurring('error', event, { fix: SET_SECRET });
      }
      const others = listings
        .flatMap(({ brokers }) => brokers)
        .filter(({ address, isAlone }) => address !== this.#address && (isAlone || this.#isAlone));
      const ids = listings.map(({ clusterId }) => clusterId).filter((id) => id !== undefined);
      if (ids.includes(this.#node.clusterId)) contactMs = clock.monotonicMs();
      const isLost = ids.length > 0 || clock.monotonicMs() - contactMs > timeouts.lost;
      if (others.length > 0 && this.#isUnused) {
        await this.#restart();
        contactMs = clock.monotonicMs();
        continue;
      }
      if (others.length > 0) {
        log.recurring(this.#isAlone ? 'error' : 'warn', 'brokers are not in the same cluster', {
          alone: [this.#describe(), ...others].filter((one) => one.isAlone).map(({ id }) => id),
          fix: 'delete the data of the standalone brokers, and start them after ZooKeeper',
        });
      }
      if (!this.#isAlone && !ids.includes(this.#node.clusterId) && isLost) {
        if (this.#node.quorum.metadata.image.brokers.size === 1) await this.#restart();
        else {
          const fix = 'start the ZooKeeper service with its previous data';
          log.recurring('error', 'the controller of this cluster is gone', { fix });
        }
      }
      await clock.sleep(ANNOUNCE_INTERVAL_MS);
    }
  }

  async #announce(): Promise<Listing[]> {
    const request = { chroot: this.#chroot, self: this.#describe() };
    const listings = await Promise.all(
      this.#servers.map(async (server) => {
        if ((await this.#probe(server)) !== 'substitute') return undefined;
        if (this.#isAlone && this.#lacksSecret(this.#node)) {
          throw new OperatorError(`This secured broker has no shared secret. ${SET_SECRET}`);
        }
        return sendRequest(server, 'list', request, this.#secret);
      }),
    );
    return listings.filter((listing) => listing !== undefined);
  }

  #describe(): RunningBroker {
    const forBrokers = interBrokerListenerName(this.#settings);
    const listeners = this.#node.listeners
      .filter(({ isForControllers }) => !isForControllers)
      .sort((one, other) => Number(other.name === forBrokers) - Number(one.name === forBrokers))
      .map(({ advertised, port, protocol }) =>
        // Another container cannot use a loopback address.
        isLoopback(advertised.host)
          ? { host: '', port, protocol }
          : { host: advertised.host, port: advertised.port, protocol },
      );
    return { id: this.#node.nodeId, address: this.#address, isAlone: this.#isAlone, listeners };
  }

  /** Whether nothing was stored since this broker started standalone with new directories. */
  get #isUnused(): boolean {
    const { endOffset } = this.#node.quorum.raftClient;
    return endOffset === this.#unusedOffset && !hasRecords(this.#dirs);
  }

  #restart(): Promise<void> {
    this.#restarted = (async () => {
      const { log } = this.#options.platform;
      log.warn(
        this.#isAlone
          ? 'restarting to join the other brokers'
          : 'restarting, because the controller is gone',
      );
      const offset = this.#node.quorum.raftClient.endOffset;
      await this.#node.close();
      // A client may have written data just before the close.
      if (offset === this.#unusedOffset && this.#isUnused) discardData(this.#dirs);
      await this.#start();
    })();
    return this.#restarted;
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
 * A name still works when the container has another IP address. But if the broker has reached the
 * substitute through a published port, the controller's port is not published at that name.
 */
async function withHostName(admission: Admission, { host }: Address): Promise<Admission> {
  const addresses = await addressesOf(host);
  const controllers = admission.controllers.map((one) =>
    one.isSelf && addresses.includes(one.host) ? { ...one, host } : one,
  );
  return { ...admission, controllers };
}
