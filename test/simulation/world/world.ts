/**
 * Runs one simulation. First nodes and clients run with faults, and no violation may occur
 * (safety). Then all faults end, and everything must finish within a time limit (liveness), in some
 * scenarios without one of the nodes. At the end, the contents of the partitions are compared with
 * the responses that clients received.
 */
import { InvariantError } from '../../../src/base/invariant';
import { silentLogger } from '../../../src/platform/logging/logger';
import type { LogFields, LogLevel } from '../../../src/platform/platform';
import { QUORUM_STATE_CHANGED } from '../../../src/raft/core/shared-state';
import { createTopics, readAll } from '../clients/admin';
import type { Client, ClientProcess } from '../clients/client';
import { type BrokerAddress, ClusterView } from '../clients/cluster-view';
import { SimulatedConsumer } from '../clients/consumer';
import { SimulatedMember } from '../clients/group-member';
import { SimulatedProducer } from '../clients/producer';
import { SimulatedReassigner } from '../clients/reassigner';
import { SimulatedTableWriter, TABLE_TOPIC } from '../clients/table-writer';
import { SimulatedAdmin } from '../clients/topic-admin';
import { DEFAULT_TRAITS, Machine } from '../engine/machine';
import { SimulatedNetworks } from '../engine/simulated-network';
import { Simulation } from '../engine/simulation';
import { SimulatedGroup } from '../groups/group';
import { Ownership } from '../groups/ownership';
import { configureShareGroup, SimulatedShareGroup } from '../share/group';
import { Oracle } from '../share/oracle';
import { QUEUE_TOPIC, STATE_PARTITIONS } from '../share/plan';
import { RecordLedger } from '../share/record-ledger';
import { SimulatedStreamsGroup } from '../streams/group';
import { TaskLedger } from '../streams/task-ledger';
import type { TransactionCounts } from '../transactions/transaction-history';
import { WorldTransactions } from '../transactions/world-transactions';
import { brokersOf, controllersOf, OFFSETS_PARTITIONS } from './cluster-layout';
import { areAllInSync, FailureBudget } from './failure-budget';
import { FaultInjector } from './fault-injector';
import { drawFaults, drawIsolations, type Fault, type FaultPlan } from './faults';
import { History, type HistoryCounts, Violation } from './history';
import type { LostNodePlan } from './lost-node';
import type { MetadataLog } from './metadata-replay';
import { CLIENT_PORT, nodeName, SimulatedNode, type StartNode } from './node';
import {
  DEFAULT_LIMITS,
  drawScenario,
  type Focus,
  layoutOf,
  type Scenario,
  type ScenarioLimits,
} from './scenario';
import { StateChecker } from './state-checker';

export interface WorldOptions {
  readonly seed: number;
  readonly startNode: StartNode;
  readonly limits?: ScenarioLimits;
  /** Replaces the scenario of the seed, for shrinking and for recorded simulations. */
  readonly scenario?: Scenario;
  readonly faults?: readonly Fault[];
  /** Called with all log lines of all nodes. */
  readonly log?: (line: string) => void;
}

/**
 * Everything that is needed to repeat a simulation, even after scenarios are generated differently.
 */
export interface Story {
  readonly seed: number;
  readonly scenario: Scenario;
  readonly faults: readonly Fault[];
}

export interface WorldReport extends Story {
  /** Why the simulation failed, or `undefined`. */
  readonly failure: Error | undefined;
  readonly traceHash: string;
  readonly events: number;
  readonly simulatedMs: number;
  readonly crashes: number;
  /** How often a node compacted a log. */
  readonly cleanings: number;
  readonly counts: HistoryCounts;
  readonly transactions: TransactionCounts;
  /** What happened in the share group and the streams group, if the scenario has them. */
  readonly groups: Readonly<Partial<Record<Focus, Readonly<Record<string, number>>>>>;
}

const SETUP_LIMIT_MS = 60_000;
/** The time limit for each step after all faults have ended. */
const LIVENESS_LIMIT_MS = 120_000;
/** How often replicas are compared. */
const COMPARE_MS = 200;
/** How often a node's image is compared with the metadata log. */
const COMPARE_IMAGE_MS = 1000;
const NETWORK = { minDelayUs: 50, maxDelayUs: 2000 };

export class World {
  readonly #simulation: Simulation;
  readonly #networks: SimulatedNetworks;
  readonly #scenario: Scenario;
  readonly #faults: readonly Fault[];
  readonly #history = new History();
  readonly #ownership = new Ownership();
  readonly #checker = new StateChecker();
  readonly #nodes: readonly SimulatedNode[];
  readonly #injector: FaultInjector;
  readonly #transactions: WorldTransactions;
  readonly #log: (line: string) => void;
  readonly #groupCounts: Partial<Record<Focus, Record<string, number>>> = {};
  #machines = 0;
  #cleanings = 0;
  #compareAtMs = 0;
  readonly #compareImagesAtMs = new WeakMap<MetadataLog, number>();
  #failure: Error | undefined;

  constructor(options: WorldOptions) {
    const { seed, startNode, limits = DEFAULT_LIMITS } = options;
    this.#log = options.log ?? (() => undefined);
    this.#simulation = new Simulation(seed);
    this.#networks = new SimulatedNetworks(this.#simulation, {
      ...NETWORK,
      ownerFailed: (proc, error) => this.fail(error, `a connection's owner on ${proc.host} threw`),
    });
    const scenario = options.scenario ?? drawScenario(this.#simulation.stream('scenario'), limits);
    this.#scenario = scenario;
    this.#faults = options.faults ?? this.#drawFaults();
    this.#nodes = range(scenario.nodes).map((index) => this.#createNode(index + 1, startNode));
    this.#simulation.afterEvent = () => this.#check();
    this.#injector = new FaultInjector(
      this.#simulation,
      this.#networks,
      this.#nodes,
      this.#failureBudget(),
      this.#log,
    );
    this.#transactions = new WorldTransactions(
      scenario.transactions,
      this.#history,
      (name) => this.#clientProcess(name),
      (error) => this.fail(error, 'a client'),
    );
  }

  /** Ends the simulation with a failure. Only the first one counts. */
  fail(error: unknown, where: string): void {
    if (this.#failure !== undefined) return;
    const cause = error instanceof Error ? error : new Error(String(error));
    this.#failure = new Error(`${where}: ${cause.message}`, { cause });
    this.#log(`FAILED ${this.#failure.message}`);
  }

  async run(): Promise<WorldReport> {
    try {
      await this.#phases();
    } catch (error) {
      this.fail(error, 'the world');
    }
    const { seed, traceHash, events, nowMs } = this.#simulation;
    return {
      seed,
      scenario: this.#scenario,
      faults: this.#faults,
      failure: this.#failure,
      traceHash,
      events,
      simulatedMs: nowMs,
      crashes: this.#nodes.reduce((sum, node) => sum + node.crashes, 0),
      cleanings: this.#cleanings,
      counts: this.#history.counts,
      transactions: this.#transactions.counts,
      groups: this.#groupCounts,
    };
  }

  #drawFaults(): readonly Fault[] {
    const { nodes, safetyMs, crash, meanFaultGapMs: meanGapMs, share, streams } = this.#scenario;
    const crashes: FaultPlan['crashes'] =
      crash === 'process-crash' ? ['process-crash'] : ['process-crash', 'power-loss', 'power-loss'];
    const plan = { nodes, safetyMs, crashes, meanGapMs };
    return [
      ...drawFaults(this.#simulation.stream('faults'), plan),
      ...(share || streams ? drawIsolations(this.#simulation.stream('isolations'), plan) : []),
    ].sort((one, other) => one.atMs - other.atMs);
  }

  async #phases(): Promise<void> {
    for (const node of this.#nodes) node.boot();
    await this.#until(() => this.#areUp(), SETUP_LIMIT_MS, 'all nodes start');
    const admin = this.#client('admin');
    const { share, lostNode } = this.#scenario;
    if (share) await this.#perform(configureShareGroup(admin, share), 'the group has its settings');
    await this.#perform(createTopics(admin, this.#scenario), 'topics are created');

    const producers = [...this.#producers(), ...this.#tableWriters()];
    const transactors = this.#transactions.transactors();
    const readers = [...this.#readers(), ...this.#transactions.readers(), ...this.#groups()];
    const admins = [...this.#admins(), ...this.#transactions.admins()];
    for (const client of [...producers, ...transactors, ...readers, ...admins]) {
      client.run().catch((error: unknown) => this.fail(error, 'a client'));
    }
    this.#injector.schedule(this.#faults);
    await this.#runFor(this.#scenario.safetyMs);

    this.#heal();
    await this.#until(() => this.#areUp(), LIVENESS_LIMIT_MS, 'all nodes are up again');
    if (lostNode !== undefined) await this.#loseNode(lostNode);
    for (const clients of [producers, transactors, readers, admins]) {
      await this.#waitUntilIdle(clients);
    }
    if (lostNode !== undefined) {
      this.#heal();
      await this.#until(() => this.#areInSync(), LIVENESS_LIMIT_MS, 'the lost node has rejoined');
    }
    await this.#verify();
    for (const { id, internals, metadataLog } of this.#nodes) {
      if (internals !== undefined) this.#checker.compareCompacted(id, internals);
      if (metadataLog !== undefined) this.#checker.compareAtEnd(id, metadataLog);
    }
    const stopped = Promise.all(this.#nodes.map((node) => node.stop()));
    await this.#perform(stopped, 'all nodes stop');
  }

  /** The cluster must be in sync first. Otherwise it could depend on that node. */
  async #loseNode({ node: id, kind, restart, workMs }: LostNodePlan): Promise<void> {
    const node = this.#nodes[id - 1] as SimulatedNode;
    await this.#until(() => this.#areInSync(), LIVENESS_LIMIT_MS, 'all nodes are in sync');
    if (restart !== undefined) {
      this.#logPhase(`node ${id} restarts`);
      if (restart.isClean) node.restart(restart.downMs);
      else node.crash('process-crash', restart.downMs);
      await this.#until(() => node.isUp, LIVENESS_LIMIT_MS, `node ${id} has restarted`);
      await this.#runFor(restart.upMs);
    }
    this.#logPhase(`node ${id} is lost: ${kind}`);
    this.#injector.lose(node, kind);
    await this.#runFor(workMs);
  }

  /** Transactional applications may have much to do, so the limit counts from the last commit. */
  async #waitUntilIdle(clients: readonly Client[]): Promise<void> {
    for (const client of clients) client.finish();
    const areIdle = (): boolean => clients.every((client) => client.isIdle);
    let committed = this.#transactions.counts.committed;
    const isDone = (): boolean => areIdle() || this.#transactions.counts.committed > committed;
    const busy = (): string => {
      const names = clients.filter(({ isIdle }) => !isIdle).map((one) => one.constructor.name);
      return `all clients are idle (busy: ${names.join(', ')})`;
    };
    while (!areIdle()) {
      await this.#until(isDone, LIVENESS_LIMIT_MS, busy);
      committed = this.#transactions.counts.committed;
    }
  }

  async #verify(): Promise<void> {
    const cluster = this.#client('verifier');
    for (const { name, partitions } of this.#scenario.topics) {
      for (const partition of range(partitions)) {
        const reading = readAll(cluster, name, partition).then((records) =>
          this.#history.verify(`${name}-${partition}`, records),
        );
        await this.#perform(reading, 'everything is read again');
      }
    }
    const verified = this.#transactions.verify(this.#places());
    await this.#perform(verified, 'all transactions are verified');
  }

  #producers(): readonly Client[] {
    return this.#scenario.producers.map((plan) => {
      const { platform, cluster } = this.#clientProcess(plan.name);
      return new SimulatedProducer(platform, cluster, this.#history, plan);
    });
  }

  #tableWriters(): readonly Client[] {
    if (this.#scenario.compaction === undefined) return [];
    const { platform, cluster } = this.#clientProcess('table');
    return [new SimulatedTableWriter(platform, cluster)];
  }

  #readers(): readonly Client[] {
    const consumers = this.#scenario.consumers.map((plan, index) => {
      const { platform, cluster } = this.#clientProcess(`c${index}`);
      return new SimulatedConsumer(platform, cluster, this.#history, plan);
    });
    const members = this.#scenario.members.map((plan, index) => {
      const { platform, cluster } = this.#clientProcess(`m${index}`);
      return new SimulatedMember(platform, cluster, this.#history, plan);
    });
    return [...consumers, ...members];
  }

  #groups(): readonly Client[] {
    const { group, share, streams } = this.#scenario;
    const context = {
      start: (name: string) => this.#clientProcess(name),
      failed: (error: unknown) => this.fail(error, 'a client'),
    };
    const groups: Client[] = [];
    if (group !== undefined) groups.push(new SimulatedGroup(group, this.#ownership, context));
    if (share !== undefined) {
      const [ledger, oracle] = [new RecordLedger(share), new Oracle(this.#simulation, this.#nodes)];
      this.#groupCounts.share = ledger.counts;
      groups.push(new SimulatedShareGroup(share, ledger, oracle, context));
    }
    if (streams !== undefined) {
      const ledger = new TaskLedger();
      this.#groupCounts.streams = ledger.counts;
      groups.push(new SimulatedStreamsGroup(streams, ledger, context));
    }
    return groups;
  }

  #admins(): readonly Client[] {
    const admins = this.#scenario.adminPausesMs.map((maxPauseMs, index) => {
      const { platform, cluster } = this.#clientProcess(`a${index}`);
      return new SimulatedAdmin(platform, cluster, maxPauseMs, this.#nodes.length === 1);
    });
    return [...admins, ...this.#reassigners()];
  }

  #reassigners(): readonly Client[] {
    const { moverPauseMs, topics, compaction, share, streams } = this.#scenario;
    if (moverPauseMs === undefined) return [];
    // New replicas of the table copy a log that has gaps.
    const topic = compaction === undefined ? topics[0] : { name: TABLE_TOPIC, partitions: 1 };
    const moved = new Set([
      ...(topic === undefined ? [] : [topic]),
      ...topics.filter(({ name }) => name === QUEUE_TOPIC),
      // Coordinators move with the partitions of their logs.
      ...(share ? [{ name: '__share_group_state', partitions: STATE_PARTITIONS }] : []),
      ...(share || streams ? [{ name: '__consumer_offsets', partitions: OFFSETS_PARTITIONS }] : []),
    ]);
    return Array.from(moved, ({ name, partitions }, index) => {
      const { platform, cluster } = this.#clientProcess(`mover${index || ''}`);
      return new SimulatedReassigner(platform, cluster, {
        topic: name,
        partitions,
        brokers: this.#brokers().map(({ id }) => id),
        minReplicas: this.#fewestReplicas(),
        maxPauseMs: moverPauseMs,
      });
    });
  }

  /** If replicas protect each other, their number must not decrease. */
  #fewestReplicas(): number {
    const { minInsyncReplicas, replicationFactor } = layoutOf(this.#scenario);
    return this.#scenario.protection === undefined ? minInsyncReplicas : replicationFactor;
  }

  /** Limits how many nodes go down, if that is necessary. */
  #failureBudget(): FailureBudget | undefined {
    if (this.#scenario.protection === undefined) return undefined;
    return new FailureBudget(this.#brokers(), layoutOf(this.#scenario).minInsyncReplicas - 1);
  }

  #client(name: string): ClusterView {
    return this.#clientProcess(name).cluster;
  }

  #clientProcess(name: string): ClientProcess {
    const machine = this.#machine(name);
    const { platform } = machine.boot(silentLogger);
    return { machine, platform, cluster: new ClusterView(platform, name, this.#places()) };
  }

  #places(): readonly BrokerAddress[] {
    return this.#brokers().map(({ id }) => ({ host: nodeName(id), port: CLIENT_PORT }));
  }

  #brokers(): readonly SimulatedNode[] {
    const ids = brokersOf(layoutOf(this.#scenario));
    return this.#nodes.filter(({ id }) => ids.includes(id));
  }

  #machine(name: string): Machine {
    this.#machines += 1;
    const skew = this.#simulation.stream(`skew of ${name}`);
    const { syncUs, writeUs, hasPageCache } = this.#scenario;
    const wallSkewMs = skew.between(-2000, 2000);
    const traits = { ...DEFAULT_TRAITS, syncUs, writeUs, hasPageCache, wallSkewMs };
    return new Machine(this.#simulation, this.#networks, name, this.#machines, traits);
  }

  #createNode(id: number, startNode: StartNode): SimulatedNode {
    const start: ConstructorParameters<typeof SimulatedNode>[3] = (platform, opened) =>
      startNode(platform, id, this.#scenario, opened);
    return new SimulatedNode(this.#simulation, this.#machine(nodeName(id)), id, start, {
      logged: (node, level, event, fields) => this.#logged(node, level, event, fields),
      broke: (node, error) => this.fail(error, `node ${node.id} failed`),
    });
  }

  #logged(node: SimulatedNode, level: LogLevel, event: string, fields: LogFields): void {
    const { error } = fields;
    const details = JSON.stringify(fields, (_key, value) =>
      value instanceof Error ? value.stack : typeof value === 'bigint' ? String(value) : value,
    );
    const at = this.#simulation.nowMs.toFixed(3).padStart(12);
    this.#log(`${at} node ${node.id} ${level} ${event} ${details}`);
    if (event.startsWith('group now uses')) this.#ownership.protocolChanged();
    this.#recordLeader(node, event, fields);
    if (event === 'compacted a log') this.#cleanings += 1;
    const isBug = error instanceof InvariantError || event.startsWith('log cannot be compacted');
    if (isBug) this.fail(error, `node ${node.id} logged "${event}"`);
  }

  /**
   * Records the leader of the quorum that a node logs, because it may change between two checks.
   */
  #recordLeader(node: SimulatedNode, event: string, { epoch, leaderId }: LogFields): void {
    if (event !== QUORUM_STATE_CHANGED || typeof epoch !== 'number' || typeof leaderId !== 'number')
      return;
    try {
      this.#checker.leads('the metadata log', epoch, leaderId);
    } catch (error) {
      this.fail(error, `node ${node.id}`);
    }
  }

  /** Checks the internal state of all nodes. */
  #check(): void {
    if (this.#failure !== undefined) return;
    const isDue = this.#simulation.nowMs >= this.#compareAtMs;
    if (isDue) this.#compareAtMs = this.#simulation.nowMs + COMPARE_MS;
    try {
      for (const { id, internals, metadataLog } of this.#nodes) {
        if (metadataLog !== undefined) this.#checkMetadata(id, metadataLog);
        if (internals === undefined) continue;
        this.#checker.check(id, internals);
        if (isDue) this.#checker.compare(id, internals);
      }
    } catch (error) {
      this.fail(error, 'the cluster');
    }
  }

  #checkMetadata(nodeId: number, log: MetadataLog): void {
    this.#checker.checkMetadata(nodeId, log);
    const { nowMs } = this.#simulation;
    if (log.image().offset < 0 || nowMs < (this.#compareImagesAtMs.get(log) ?? 0)) return;
    this.#compareImagesAtMs.set(log, nowMs + COMPARE_IMAGE_MS);
    this.#checker.compareImage(nodeId, log);
  }

  #areUp(): boolean {
    return this.#nodes.every((node) => node.isUp);
  }

  /** Whether each node runs, and sees all controllers as voters and all replicas in the ISR. */
  #areInSync(): boolean {
    const voterCount = controllersOf(layoutOf(this.#scenario)).length;
    return this.#nodes.every(
      ({ internals }) => internals?.voterCount() === voterCount && areAllInSync(internals.image()),
    );
  }

  #runFor(ms: number): Promise<void> {
    return this.#simulation.run(this.#simulation.nowMs + ms, () => this.#failure !== undefined);
  }

  async #until(
    condition: () => boolean,
    limitMs: number,
    what: string | (() => string),
  ): Promise<void> {
    const isDone = (): boolean => this.#failure !== undefined || condition();
    await this.#simulation.run(this.#simulation.nowMs + limitMs, isDone);
    if (this.#failure !== undefined) throw this.#failure;
    if (condition()) return;
    const goal = typeof what === 'string' ? what : what();
    throw new Violation(`it took more than ${limitMs} ms until ${goal}`);
  }

  async #perform(promise: Promise<unknown>, what: string): Promise<void> {
    let isDone = false;
    promise.then(
      () => {
        isDone = true;
      },
      (error: unknown) => this.fail(error, what),
    );
    await this.#until(() => isDone, LIVENESS_LIMIT_MS, what);
  }

  /** Ends all faults. */
  #heal(): void {
    this.#logPhase('all faults have ended');
    this.#injector.heal();
  }

  #logPhase(event: string): void {
    this.#log(`${this.#simulation.nowMs.toFixed(3).padStart(12)} ${event}`);
  }
}

const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
