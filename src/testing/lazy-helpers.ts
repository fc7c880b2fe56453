/**
 * Creates the helper methods of a broker in this process. Many tests use few helpers or none, so
 * the code behind a method is loaded on its first call, and does not slow down the broker's start.
 */
import { keepProcessAlive } from '../platform/clock/keep-alive';
import { getObserver } from '../tools/observer/observer';
import type { TestCluster } from './cluster';
import { callMethod, createMethods, type Dispatch } from './declarations';
import type { DeliveryHelpers } from './delivery/types';
import { check, checkFields, MILLISECONDS, NAME, rule } from './helpers/arguments';
import { createFaultHandle, createHoldHandle } from './helpers/fault-handle';
import type { HelperSettings, LocalHelpers } from './helpers/local-helpers';
import type { TestHelpers } from './helpers/types';
import { PLUMBING, type Plumbing, type WithPlumbing } from './plumbing';
import type { ResetOptions, StateHelpers } from './state/types';

const SUITE = rule('a string', (value) => typeof value === 'string');
const SUITES = rule('an array', Array.isArray);
const RESET_OPTIONS = {
  deleteTopics: rule(
    "true, false or 'new'",
    (value) => value === 'new' || typeof value === 'boolean',
  ),
  deleteSubjects: rule(
    "true, false or 'own'",
    (value) => value === 'own' || typeof value === 'boolean',
  ),
  quietPeriod: MILLISECONDS,
};

/** Owns the implementations of a cluster's helpers, and creates each one when it is needed. */
export class LazyHelpers {
  #localHelpers: LocalHelpers | undefined;
  #stateHelpers: StateHelpers | undefined;

  constructor(
    private readonly cluster: TestCluster,
    readonly settings: HelperSettings,
  ) {}

  /** The result of `load`, or undefined if nothing has called it so far. */
  get loaded(): LocalHelpers | undefined {
    return this.#localHelpers;
  }

  /** Returns the implementation of `TestHelpers`, and creates it on the first call. */
  load(): LocalHelpers {
    if (this.#localHelpers === undefined) {
      const {
        LocalHelpers,
      }: typeof import('./helpers/local-helpers') = require('./helpers/local-helpers');
      this.#localHelpers = new LocalHelpers(this.cluster, this.settings);
    }
    return this.#localHelpers;
  }

  /** Creates the methods that a test calls on the broker object. */
  createBrokerMethods(): TestHelpers & StateHelpers & DeliveryHelpers & WithPlumbing {
    // An embedded broker does not keep its process alive, but a pending call must.
    const callLocal: Dispatch = (method, args) =>
      keepProcessAlive(() => callMethod(this.load(), method, args));
    const callDelivery: Dispatch = (method, args) =>
      keepProcessAlive(() => callMethod(this.load().delivery, method, args));
    // `ClusterState` keeps the process alive by itself.
    const callState: Dispatch = (method, args) => callMethod(this.#loadState(), method, args);

    const { setupWrites } = this.cluster.traffic;
    const testHelpers = createMethods('TestHelpers', callLocal);
    const plumbing: Plumbing = {
      ...createMethods('HelperCalls', callLocal),
      ...createMethods('DeliveryCalls', callDelivery),
      // The presets call this after each test. If nothing is loaded, there is no fault to check.
      checkFaults: async (id) => this.#localHelpers?.checkFaults(id),
      resetForReuse: () => this.#resetForReuse(),
      async startSetup(suite) {
        check('startSetup', 'suite', suite, SUITE);
        setupWrites.start(suite);
      },
      endSetup: async () => setupWrites.end(),
      async checkSetup(suites, hook) {
        check('checkSetup', 'suites', suites, SUITES);
        check('checkSetup', 'hook', hook, NAME);
        setupWrites.check(suites, hook);
      },
      startTest: async () => {
        setupWrites.end();
        // The helpers only note the topics and records that an unused broker does not have.
        if (!this.#isUnused()) await callLocal('startTest', []);
      },
    };
    const allMethods = { ...testHelpers, ...plumbing };

    return {
      ...testHelpers,
      ...createMethods('DeliveryHelpers', callDelivery),
      ...createMethods('StateHelpers', callState),
      reset: (options) => this.#reset(options),
      inject: (fault) => createFaultHandle(this.load().inject(fault), allMethods),
      hold: (filter) => createHoldHandle(this.load().hold(filter), allMethods),
      checkGuarantee(check) {
        const {
          checkGuarantee,
        }: typeof import('./delivery/check-steps') = require('./delivery/check-steps');
        return checkGuarantee(plumbing, check);
      },
      [PLUMBING]: plumbing,
    };
  }

  /** Drops the owner of the snapshots, because the test may still refer to the broker object. */
  releaseSnapshots(): void {
    this.#stateHelpers = undefined;
  }

  async #reset(options: ResetOptions = {}): Promise<void> {
    checkFields('reset', 'options', options, RESET_OPTIONS);
    if (!this.#isUnused()) await this.#loadState().reset(options);
  }

  async #resetForReuse(): Promise<void> {
    const { consumers, setupWrites } = this.cluster.traffic;
    // The clients of the previous file will not come back, so their groups must not be kept.
    consumers.forgetReconnectingClients();
    await this.#reset({ deleteTopics: true, deleteSubjects: 'own' });
    this.#localHelpers?.diagnostics.forgetFailures();
    this.cluster.clients.hasSnapshot = false;
    setupWrites.startFile();
  }

  /**
   * Whether the broker is certainly as it was at the start. The presets reset it also for tests
   * that never use Kafka, and loading the code for that costs more than starting Node.js.
   */
  #isUnused(): boolean {
    const { nodes, memory, hasOutage, registryUrl, initialMetadata } = this.cluster;
    const [node] = nodes;
    if (nodes.length > 1 || node?.broker === undefined || hasOutage) return false;
    // A data directory can have data from the start, and HTTP requests need no Kafka connection.
    if (memory === undefined || node.httpUrl !== undefined || registryUrl !== undefined)
      return false;

    const { quorum, services } = node.broker;
    // `createTopics()` and `restart()` load no helpers, but they write metadata.
    const hasNewMetadata = quorum.metadata.image.offset !== initialMetadata.image.offset;
    const hasHelpers = this.#localHelpers !== undefined;
    return !hasHelpers && !hasNewMetadata && !getObserver(services).hasSeenConnection;
  }

  #loadState(): StateHelpers {
    if (this.#stateHelpers === undefined) {
      const {
        ClusterState,
      }: typeof import('./state/cluster-state') = require('./state/cluster-state');
      this.#stateHelpers = new ClusterState(this.cluster, this.load().idle);
    }
    return this.#stateHelpers;
  }
}
