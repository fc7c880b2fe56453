/**
 * One node of a cluster. `start` creates its parts in the order in which they need each other:
 * listeners, logs, metadata quorum, roles. `close` closes them in the opposite order.
 */
import { deferred } from '../base/deferred';
import type { BrokerEpoch, NodeId } from '../base/ids';
import { invariant } from '../base/invariant';
import { OperatorError } from '../base/operator-error';
import { resourceKey } from '../metadata/image/config-resources';
import { MetadataCache } from '../metadata/metadata-cache';
import type { Platform } from '../platform/platform';
import type { AnyApi, RequestDraft, ResponseOf } from '../protocol/api';
import type { ReplicaManager } from '../replication/replica-manager';
import type { StandardAuthorizer } from '../security/authorizer/authorizer';
import { createAuthorizer } from '../security/authorizer/create-authorizer';
import { NodeTls } from '../security/tls/node-tls';
import { ClientAddresses } from '../server/client-addresses';
import type { ClientObserver } from '../server/client-observer';
import { Counters } from '../server/counters';
import type { RequestInterceptor } from '../server/dispatch';
import { REGISTRY } from '../server/handlers';
import { ClientQuotas } from '../server/quotas/client-quotas';
import { ConnectionQuotas } from '../server/quotas/connection-quotas';
import { Server } from '../server/server';
import type { Services } from '../server/services';
import type { ListenerConfig } from '../settings/listeners';
import type { Settings } from '../settings/settings';
import { StorageError } from '../storage/errors';
import type { LogDir } from '../storage/log-dir/log-dir';
import { LogManager } from '../storage/log-manager';
import type { BoundListener } from './bind-listener';
import { BrokerRole } from './broker-role';
import { ClientFactory } from './connections/client-factory';
import { ControllerClient } from './connections/controller-client';
import { ControllerRole } from './controller-role';
import { checkVoters } from './format/existing-dir';
import {
  checkMetadataExists,
  formatAddedDir,
  formatNewDirs,
  type LogDirs,
  logDirs,
  metadataOnlyDir,
} from './format/log-dirs';
import { checkReplicas } from './format/lost-replicas';
import { guardedClock } from './guarded-clock';
import { noControllerError } from './membership/broker-lifecycle-manager';
import { MetadataQuorum } from './metadata-quorum';
import { NodeListeners } from './node-listeners';
import { connectionQuotaOptions, logManagerSettings, serverLimits } from './node-settings';
import { explainUnwritableDir, fatalDiskFailure, openLogs, type UsedDirs } from './open-logs';
import { PartitionSettingsCache } from './partition-settings-cache';
import { createServices } from './services';
import type { TestableNode } from './testable-node';

/** How long a stopping broker waits for other brokers to take over its partitions. */
const CONTROLLED_SHUTDOWN_TIMEOUT_MS = 30_000;

export type StopProgress = (closed: number, total: number) => void;

/** What a `ClientObserver` may use of its node. */
export interface ObservedNode {
  readonly clock: Platform['clock'];
  readonly settings: Settings;
  readonly metadata: Pick<MetadataCache, 'image' | 'subscribe'>;
  /** Available as soon as the node handles requests. */
  services(): Services;
}

export interface NodeOptions {
  readonly platform: Platform;
  readonly settings: Settings;
  readonly listeners: readonly ListenerConfig[];
  /** Set only if the broker runs with test helpers. */
  readonly interceptor?: RequestInterceptor | undefined;
  readonly createObserver?: ((node: ObservedNode) => ClientObserver) | undefined;
  /** Gets the node before its start, to watch `whyNotReady`. */
  readonly onCreated?: ((node: KafkaNode) => void) | undefined;
  /** Runs once the node is running, before it opens its fixed ports for clients. */
  readonly beforeClients?: ((node: KafkaNode) => Promise<void>) | undefined;
}

export class KafkaNode implements TestableNode {
  readonly nodeId: NodeId;
  /** The open listeners. */
  readonly listeners: readonly BoundListener[];
  readonly #failure = deferred<never>();
  /** Rejects if a bug or the failure of an essential disk has stopped this node. Never resolves. */
  readonly failed: Promise<never> = this.#failure.promise;
  readonly counters: Counters;
  readonly observer: ClientObserver | undefined;
  readonly #options: NodeOptions;
  readonly #metadata: MetadataCache;
  readonly #dirs: LogDirs;
  readonly #partitionSettings: PartitionSettingsCache;
  readonly #logs: LogManager;
  readonly #authorizer: StandardAuthorizer | undefined;
  readonly #connectionQuotas: ConnectionQuotas;
  readonly #quotas: ClientQuotas;
  readonly #server: Server;
  readonly #tls: NodeTls;
  readonly #listeners: NodeListeners;
  #clusterId = '';
  #quorum: MetadataQuorum | undefined;
  #clients: ClientFactory | undefined;
  #controller: ControllerClient | undefined;
  #services: Services | undefined;
  #brokerRole: BrokerRole | undefined;
  #controllerRole: ControllerRole | undefined;
  #controlledShutdown: Promise<void> | undefined;
  #closed: Promise<void> | undefined;
  #stopped: Promise<void> | undefined;
  #hasStarted = false;
  #isClosing = false;
  #hasFailed = false;
  /** Rejects if the node's metadata prevents startup, or if the other nodes reject the node. */
  readonly #startupFailure = deferred<never>();

  private constructor(options: NodeOptions) {
    const { settings } = options;
    const clock = guardedClock(options.platform.clock, (error) => this.#failStop(error));
    const platform = { ...options.platform, clock };
    this.#options = { ...options, platform };
    this.nodeId = settings.nodeId;
    this.#metadata = new MetadataCache((run) => clock.afterTurn(run));
    this.#tls = new NodeTls(platform, settings, options.listeners);
    this.#dirs = logDirs(platform.disk, settings);
    this.#partitionSettings = new PartitionSettingsCache(settings);
    const log = platform.log.with({ module: 'storage' });
    this.#logs = new LogManager(
      { ...platform, log },
      {
        ...logManagerSettings(settings, platform.disk.descriptorLimit),
        dirs: this.#dirs.all,
        metadataOnlyDir: metadataOnlyDir(platform.disk, settings),
        cleaner: settings.get('log.cleaner.enable')
          ? { offload: platform.offload, settings }
          : undefined,
        settingsOf: (topic) => this.#partitionSettings.get(topic, this.#metadata.image).log,
      },
    );
    this.#authorizer = createAuthorizer(settings, platform.log.with({ module: 'security' }));
    this.#metadata.subscribe((image, delta) => this.#authorizer?.apply(image, delta));
    this.#quotas = new ClientQuotas(clock, settings);
    this.#connectionQuotas = new ConnectionQuotas({
      clock,
      ...connectionQuotaOptions(settings, options.listeners),
    });
    const image = () => this.#metadata.image;
    this.counters = new Counters(image);
    this.#metadata.subscribe((_image, delta) => this.counters.onMetadataUpdate(delta));
    const observed = { clock, settings, metadata: this.#metadata, services: () => this.services };
    this.observer = options.createObserver?.(observed);
    this.#server = new Server({
      clock,
      network: platform.network,
      logger: platform.log.with({ module: 'server' }),
      getDefaultUser: platform.getDefaultUser,
      registry: REGISTRY,
      limits: serverLimits(settings),
      connectionQuotas: this.#connectionQuotas,
      authorizer: this.#authorizer,
      counters: this.counters,
      observer: this.observer,
      addresses: new ClientAddresses(platform, settings),
      interceptor: options.interceptor,
    });
    const ports = options.listeners.map(({ port }) => port);
    this.#listeners = new NodeListeners(platform, settings, this.#server, this.#tls, image, ports);
    this.listeners = this.#listeners.open;
  }

  /**
   * Resolves when the node is ready for clients. Rejects with an OperatorError if it cannot start
   * because of a wrong setting, a locked directory or the like.
   */
  static async start(options: NodeOptions): Promise<KafkaNode> {
    const node = new KafkaNode(options);
    options.onCreated?.(node);
    try {
      // After such a failure, `#start` may wait for a response that never arrives.
      await Promise.race([node.#start(), node.failed, node.#startupFailure.promise]);
      return node;
    } catch (error) {
      // If the disk or the metadata log has failed, all other errors are consequences of that.
      const cause = node.#diskFailure ?? node.#quorum?.raftClient.failure ?? error;
      const systemError = node.#metadataDir?.failure?.cause ?? cause;
      await node.#close(-1);
      throw explainUnwritableDir(node.#dirs.all, systemError) ?? cause;
    }
  }

  get clusterId(): string {
    return this.#clusterId;
  }

  get settings(): Settings {
    return this.#options.settings;
  }

  get hasStarted(): boolean {
    return this.#hasStarted;
  }

  /**
   * A sentence for `/readyz`, or undefined if the node is ready. A broker stays ready without a
   * controller, because it still serves its partitions.
   */
  get whyNotReady(): string | undefined {
    if (this.#hasFailed) return 'This node has stopped after a failure.';
    if (this.#isClosing || this.#controlledShutdown) return 'This node is shutting down.';
    if (this.#services === undefined) return 'This node is recovering its logs.';
    const isServing = this.#hasStarted && this.#brokerRole !== undefined;
    // After a restart, a node remembers the last active controller, even if that one is gone.
    const { leaderId, raftClient } = this.quorum;
    const hasController = leaderId !== undefined && raftClient.highWatermark > 0;
    if (!isServing && !hasController) return 'No active controller is known.';
    if (!this.#hasStarted) return 'This node is catching up with the active controller.';
    const isFenced = isServing && this.#metadata.image.broker(this.nodeId)?.isFenced !== false;
    return isFenced ? 'This broker is fenced.' : undefined;
  }

  get quorum(): MetadataQuorum {
    invariant(this.#quorum !== undefined, 'the node has started');
    return this.#quorum;
  }

  get services(): Services {
    invariant(this.#services !== undefined, 'the node has started');
    return this.#services;
  }

  get clients(): ClientFactory {
    invariant(this.#clients !== undefined, 'the node has started');
    return this.#clients;
  }

  get brokerRole(): BrokerRole {
    invariant(this.#brokerRole !== undefined, 'the node is a broker');
    return this.#brokerRole;
  }

  get replicas(): ReplicaManager {
    return this.brokerRole.replicas;
  }

  get logs(): LogManager {
    return this.#logs;
  }

  get connections(): Server['connections'] {
    return this.#server.connections;
  }

  resetQuotaUsage(): void {
    this.#quotas.resetUsage();
    this.#connectionQuotas.resetUsage();
  }

  /** Sends a request to the active controller on behalf of this node, so it needs no ACLs. */
  sendToController<A extends AnyApi>(api: A, request: RequestDraft<A>): Promise<ResponseOf<A>> {
    invariant(this.#controller !== undefined, 'the node has started');
    // The purpose `node` is for fast requests: this one would delay those behind it.
    return this.#controller.sendAsNode(api, request, 'client');
  }

  /**
   * Moves the leadership of this broker's partitions to other brokers, if there are any. That needs
   * an active controller. To stop a whole cluster, call this for all nodes before you close one.
   */
  controlledShutdown(): Promise<void> {
    this.#controlledShutdown ??= this.#shutDownBroker();
    return this.#controlledShutdown;
  }

  /** Closes the node without a controlled shutdown. */
  close(progress?: StopProgress): Promise<void> {
    this.#closed ??= this.#close(this.#brokerRole?.brokerEpoch ?? -1, progress);
    return this.#closed;
  }

  /** Closes the node after a controlled shutdown. */
  stop(progress?: StopProgress): Promise<void> {
    this.#stopped ??= this.#stop(progress);
    return this.#stopped;
  }

  async #start(): Promise<void> {
    const { platform, settings, listeners } = this.#options;
    const { clock, disk } = platform;
    const clientListeners = listeners.filter(({ isForControllers }) => !isForControllers);
    // Other nodes have to learn the ports of these listeners. Their connections wait until the
    // server starts.
    try {
      await this.#listeners.bind(listeners.filter(({ isForControllers }) => isForControllers));
    } catch (error) {
      // If another broker has both ports, report the one that users know.
      await this.#listeners.bind(clientListeners);
      throw error;
    }
    const controllerListeners = [...this.listeners];
    const controllerEndpoints = controllerListeners.map(({ advertised }) => advertised);
    await this.#listeners.bind(clientListeners.filter(({ port }) => port === 0));

    const empty = await formatNewDirs(platform, settings, this.#dirs, controllerEndpoints[0]);
    const metadataDir = this.#dirs.metadata;
    const clusterId = await openLogs(platform, settings, this.#logs, metadataDir, empty);
    this.#clusterId = clusterId;
    checkMetadataExists(disk, settings, this.#dirs, this.#logs.count);

    const dir = this.#metadataDir;
    invariant(dir !== undefined, 'the metadata directory is one of the log directories');
    const clients = new ClientFactory(platform, settings, this.#tls, () => this.#metadata.image);
    this.#clients = clients;
    const quorum = await MetadataQuorum.open({
      platform,
      settings,
      clients,
      metadata: this.#metadata,
      clusterId,
      dir,
      checkFirstImage: (image) => {
        checkReplicas(image, settings, this.#logs, empty, platform.log);
        this.#logs.clearMissingLogs();
      },
      endpoints: controllerEndpoints,
      failed: (error) => this.#onMetadataFailure(error),
      denied: () => this.#onDenied(),
    });
    this.#quorum = quorum;
    this.#logs.onDirOffline(() => this.#stopIfDiskFailed());
    if (this.#diskFailure !== undefined) throw this.#diskFailure;
    checkVoters(metadataDir, settings, [...quorum.voters.keys()]);

    // From here to `server.start` nothing may wait: the quorum publishes its first image then, and
    // all listeners must have subscribed.
    const quotas = this.#quotas;
    const controller = new ControllerClient({ clock, settings, clients, quorum, quotas });
    this.#controller = controller;
    this.#metadata.subscribe((image, { configs }) => {
      const self = { type: 'broker', name: String(this.nodeId) } as const;
      const ofCluster = image.configOf({ type: 'broker', name: '' });
      if (settings.applyDynamic(image.configOf(self), ofCluster)) {
        const [reason] = settings.rejectedDynamic.values();
        const count = settings.rejectedDynamic.size;
        if (count > 0) platform.log.error('dynamic settings are not applied', { count, reason });
      }
      this.#logs.setProducerIdExpirationMs(settings.get('producer.id.expiration.ms'));
      // As in Kafka, a setting that is set to the same file again means that the file has changed.
      if (!configs.has(resourceKey(self))) return;
      this.#tls.reload();
      if (this.#hasStarted) void this.#listeners.update();
    });
    this.#metadata.subscribe((image, delta) => {
      quotas.onMetadataUpdate(image, delta);
      this.#connectionQuotas.onMetadataUpdate(image, delta);
    });
    const failed = (error: unknown) => this.#failStop(error);
    const context = { platform, settings, clusterId, clients, quorum, quotas, controller, failed };
    if (settings.hasRole('broker')) {
      this.#brokerRole = new BrokerRole({
        ...context,
        counters: this.counters,
        logs: this.#logs,
        partitionSettings: this.#partitionSettings,
        listeners: clientListeners
          .filter(({ isAdvertised }) => isAdvertised)
          .map((config) => this.listeners.find(({ name }) => name === config.name) ?? config),
      });
    }
    if (settings.hasRole('controller')) {
      this.#controllerRole = new ControllerRole({ ...context, listeners: controllerListeners });
    }
    quorum.reportAppliedMetadata();
    this.#services = createServices({
      ...context,
      registry: REGISTRY,
      authorizer: this.#authorizer,
      counters: this.counters,
      observer: this.observer,
      interceptor: this.#options.interceptor,
      unsentBytes: () => this.#server.unsentBytes,
      listeners: this.#listeners,
      broker: this.#brokerRole,
      heartbeats: this.#controllerRole?.heartbeats,
    });
    this.#server.start(this.#services);

    if (empty.length > 0) await this.#addDirs(empty);
    await this.#brokerRole?.start();
    await this.#options.beforeClients?.(this);
    await this.#listeners.bind(clientListeners.filter(({ port }) => port !== 0));
    this.#hasStarted = true;
    const areDynamic = settings.currentString('listeners') !== settings.properties.get('listeners');
    if (areDynamic) await this.#listeners.update();
  }

  /** Waits for the first image, published only if no replica belongs in these directories. */
  async #addDirs(paths: readonly string[]): Promise<void> {
    const { platform, settings } = this.#options;
    await new Promise<void>((resolve, reject) => {
      const timeoutMs = settings.get('initial.broker.registration.timeout.ms');
      const timer = platform.clock.setTimer(timeoutMs, () => reject(noControllerError()));
      this.#metadata.whenApplied(0, () => {
        timer.cancel();
        resolve();
      });
    });
    for (const path of paths) {
      await formatAddedDir(platform, settings, this.#dirs.metadata, path);
      if (this.#isClosing) throw new OperatorError('This node was stopped during startup.');
      this.#logs.addDir(path);
    }
  }

  get #diskFailure(): StorageError | undefined {
    return fatalDiskFailure(this.#options.settings, this.#logs, this.#dirs.metadata);
  }

  get #metadataDir(): LogDir | undefined {
    return this.#logs.dirs.find(({ path }) => path === this.#dirs.metadata);
  }

  async #stop(progress: StopProgress | undefined): Promise<void> {
    await this.controlledShutdown();
    await this.#unlessFailed(() => this.#controllerRole?.awaitBrokerShutdowns());
    await this.close(progress);
  }

  #shutDownBroker(): Promise<void> {
    this.#logs.checkDirs();
    this.#stopIfDiskFailed();
    return this.#unlessFailed(() =>
      this.#brokerRole?.controlledShutdown(CONTROLLED_SHUTDOWN_TIMEOUT_MS),
    );
  }

  /** Runs one step of the controlled shutdown, if that is enabled and still possible. */
  async #unlessFailed(step: () => Promise<void> | undefined): Promise<void> {
    const isEnabled = this.#options.settings.get('controlled.shutdown.enable');
    if (!isEnabled || this.#hasFailed) return;
    await Promise.race([step(), this.failed.catch(() => undefined)]);
  }

  /** `brokerEpoch` is -1 if the broker was never registered. */
  async #close(brokerEpoch: BrokerEpoch, progress?: StopProgress): Promise<void> {
    this.#isClosing = true;
    // First, because the other controllers must reach this node to elect a new leader.
    await this.#quorum?.transferLeadership();
    await this.#server.close();
    await this.#brokerRole?.stopReplication();
    this.#controller?.close();
    await this.#brokerRole?.stop();
    await this.#controllerRole?.stop();
    await this.#quorum?.close();
    const logs = this.#logs;
    const used = { dirs: logs.dirs, replicaDirs: logs.replicaDirs };
    await (this.#hasFailed ? logs.closeWithoutFlush() : logs.close(brokerEpoch, progress));
    if (this.#hasStarted) this.#stopIfDiskFailed(used);
    await this.#options.platform.offload.close();
  }

  /** As in Kafka, a node does not start if the others do not accept it. */
  #onDenied(): void {
    if (this.#hasStarted) return;
    this.#startupFailure.reject(
      new OperatorError(
        'The other nodes do not accept this node: add the user with which it connects to ' +
          'super.users on all nodes. Without authentication this is User:ANONYMOUS.',
      ),
    );
  }

  #onMetadataFailure(error: unknown): void {
    if (error instanceof StorageError) {
      this.#metadataDir?.fail('using the metadata log', error);
      this.#stopIfDiskFailed();
    } else if (error instanceof OperatorError && !this.#hasStarted) {
      this.#startupFailure.reject(error);
    } else {
      this.#failStop(error);
    }
  }

  /** A node that stayed up would look healthy to its supervisor, while its clients time out. */
  #stopIfDiskFailed(used: UsedDirs = this.#logs): void {
    const failure = fatalDiskFailure(this.#options.settings, used, this.#dirs.metadata);
    if (failure !== undefined) this.#failStop(failure, 'node has stopped because its disk failed');
  }

  /**
   * Stops everything that other nodes and clients can see, because this node may do harm or cannot
   * work. The log directories stay as after a crash, and are recovered at the next start.
   */
  #failStop(error: unknown, event = 'node has stopped because of a bug'): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#options.platform.log.error(event, { error });
    this.#brokerRole?.stopCoordinators();
    this.#quorum?.controller?.deactivate();
    const stopped = [this.#server.close(), this.#brokerRole?.stopReplication()];
    // The root cause has already been logged.
    Promise.all(stopped).catch(() => undefined);
    this.#failure.reject(error);
  }
}
