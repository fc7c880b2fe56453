/**
 * Implements the test helpers for the nodes in this process. `types.ts` documents the public ones,
 * and `MessageSource` the methods for reads. Longer work is left to the neighbouring files.
 */
import { ArgumentError } from '../../base/argument-error';
import type { NodeId } from '../../base/ids';
import { describeCall, type Text } from '../../base/language';
import { OperatorError } from '../../base/operator-error';
import { inTurns } from '../../base/steps';
import type { Clock } from '../../platform/platform';
import { toPartitionName } from '../../tools/admin/cluster-client';
import type { TestCluster } from '../cluster';
import type { Delivery } from '../delivery/delivery';
import type { HoldFilter } from '../delivery/types';
import { type IdleDefaults, IdleWaits } from '../idle/idle-waits';
import { RunningNodes } from '../state/running-nodes';
import { EFFECTS } from '../traffic/active-fault';
import { type DuplicateOptions, Duplicates, toFirstCopyPositions } from '../traffic/duplicates';
import { Faults } from '../traffic/faults';
import {
  check,
  checkFields,
  IDLE_OPTIONS,
  int32,
  integer,
  NAME,
  rule,
  WAIT_OPTIONS,
} from './arguments';
import type { ReadMessage } from './decoded';
import { Diagnostics } from './diagnostics';
import { encodeMessages, parseSchemaChoices } from './encoding';
import { expectMessages } from './expect-messages';
import { checkDuplicate, checkFilter, parseWaitForIdleArguments } from './filters';
import { findRequests } from './find-requests';
import { GroupReader } from './groups';
import { LeaderMoves } from './leader-moves';
import { MessageWriter } from './message-writer';
import {
  checkMessagesOptions,
  type MessageSource,
  type ReadOptions,
  selectMessages,
  toReadOptions,
} from './messages';
import { MissingPositionError, Nodes } from './nodes';
import { readMessages } from './read-messages';
import type { Schemas } from './schemas';
import type {
  ExpectOptions,
  Fault,
  FaultId,
  HelperCalls,
  IdleOptions,
  MessagesOptions,
  MoveCoordinatorOptions,
  MoveOptions,
  NewMessage,
  ProduceOptions,
  RequestFilter,
  SchemaOptions,
  TestHelpers,
  WaitForGroupOptions,
  WaitOptions,
} from './types';
import { formatList, NotReadyError, onOwnLine, StateError, type Wait, waitFor } from './wait';
import { waitForGroup } from './wait-for-group';
import { waitForMessages } from './wait-for-messages';

const FAULT_ID = integer(1);
const METADATA_API = rule('Metadata', (value) => value === 'Metadata');
const MOVE_OPTIONS = { to: integer(0), ...WAIT_OPTIONS };
const MOVE_COORDINATOR_OPTIONS = { group: NAME, transactionalId: NAME, ...MOVE_OPTIONS };
const MISSING_TOPIC_ADVICE = 'Correct the name, or create the topic with the option topics.';
const NO_REGISTRY =
  'The broker has no schema registry. Start it with the registry option or the --registry flag.';

/** The options of a broker that affect its helpers, with their defaults applied. */
export interface HelperSettings {
  /** Decides which requests a fault with a probability hits. */
  readonly seed: number;
  readonly waitTimeoutMs: number;
  readonly idleDefaults: IdleDefaults;
  readonly duplicateOptions: DuplicateOptions;
}

/** The omitted helpers have simpler types here: no overloads, and a fault id for a handle. */
type PlainHelpers = Omit<TestHelpers, 'messages' | 'waitForMessages' | 'expectMessages' | 'inject'>;
/** `LazyHelpers` has the omitted calls, which every test makes. */
type LoadedCalls = Omit<HelperCalls, 'resetForReuse' | 'startSetup' | 'endSetup' | 'checkSetup'>;

/** The helpers of one broker or cluster. `LazyHelpers` creates them on the first call. */
export class LocalHelpers implements PlainHelpers, LoadedCalls, MessageSource {
  readonly clock: Clock;
  readonly waitTimeout: number;
  readonly idle: IdleWaits;
  readonly #nodes: Nodes;
  readonly #writer: MessageWriter;
  readonly #groupReader: GroupReader;
  readonly #faults: Faults;
  readonly diagnostics: Diagnostics;
  readonly #moves: LeaderMoves;
  readonly #duplicates: Duplicates;
  /** Undefined without a schema registry. */
  readonly #schemas: Schemas | undefined;
  #delivery: Delivery | undefined;

  constructor(
    private readonly cluster: TestCluster,
    settings: HelperSettings,
  ) {
    const { traffic, platform } = cluster;
    this.clock = platform.clock;
    this.waitTimeout = settings.waitTimeoutMs;
    this.#nodes = new Nodes(cluster);
    this.#writer = new MessageWriter(this.#nodes);
    this.#groupReader = new GroupReader(this.#nodes, traffic.reads);
    this.#faults = new Faults(traffic, settings.seed);
    this.diagnostics = new Diagnostics(cluster, this.#nodes, this.#faults);
    this.#moves = new LeaderMoves(cluster, this.#nodes, this.#faults);

    // A node's clock includes `advanceTime`. The real clock stands in while no node is running.
    const readBrokerTime = () => (cluster.runningBrokers[0]?.services.clock ?? this.clock).wallMs();
    this.#duplicates = new Duplicates(this.#faults, settings.duplicateOptions, readBrokerTime);
    // The cluster's traffic exists before the helpers are loaded, so it gets these hooks only now.
    traffic.attachHelpers({
      duplicates: this.#duplicates,
      listFaults: () => this.#faults.listStatuses(),
      reset: () => this.onReset(),
    });

    this.idle = new IdleWaits(cluster, settings.idleDefaults, {
      waitTimeout: this.waitTimeout,
      isServiceBlocked: () =>
        cluster.hasOutage || this.#faults.isHolding || this.#faults.isFailingAll,
      afterRedeliveries: (read) => this.#readAfterRedeliveries(read),
      diagnostics: this.diagnostics,
    });
    this.#schemas = loadSchemas(cluster, this.waitTimeout);
  }

  /** The helpers that find lost and repeated messages. Their code is loaded on first use. */
  get delivery(): Delivery {
    if (this.#delivery === undefined) {
      const { Delivery }: typeof import('../delivery/delivery') = require('../delivery/delivery');
      this.#delivery = new Delivery(this.cluster, this, this.#groupReader, this.#faults);
    }
    return this.#delivery;
  }

  async produce(topic: string, messages: readonly NewMessage[], options: ProduceOptions = {}) {
    const choices = parseSchemaChoices(topic, options);
    let records = encodeMessages(messages, choices);
    const hasSchema = choices.key !== undefined || choices.value !== undefined;
    const schemas = hasSchema ? this.#requireSchemas('produce') : undefined;
    const wait = this.#createWait(`produce('${topic}')`, options);

    // The wait for idle must know about this write, even if the test does not await it.
    const { traffic } = this.cluster;
    const pendingWrite = { topics: [topic] };
    if (messages.length > 0) traffic.addProducedTopic(topic);
    traffic.onWriteStarted(pendingWrite);
    try {
      if (schemas !== undefined) records = await schemas.encode(choices, records, wait.timeout);
      const positions = await this.#writer.write(topic, records, wait);
      if (messages.length > 0) traffic.setupWrites.onProduced(topic);
      return this.#duplicates.appliesTo(topic) ? toFirstCopyPositions(positions) : positions;
    } finally {
      traffic.onWriteEnded(pendingWrite);
    }
  }

  async registerSchema(subject: string, schema: string | object, options: SchemaOptions = {}) {
    return await this.#requireSchemas('registerSchema').register(subject, schema, options);
  }

  async messages(topic: string, options: MessagesOptions = {}) {
    checkMessagesOptions('messages', topic, options);
    const messages = await waitFor(this.#createWait(`messages('${topic}')`, options), () =>
      this.read(topic, toReadOptions(options)).catch((error: unknown) => {
        // This helper waits for leaders, but not for the topic.
        if (!(error instanceof MissingPositionError)) throw error;
        const exists = this.#nodes.image.topicByName(topic) !== undefined;
        const advice = exists ? [] : [MISSING_TOPIC_ADVICE, this.diagnostics.describeWrites()];
        throw new StateError([error.message, ...advice].join('\n'), error.message);
      }),
    );
    return await inTurns(this.clock, selectMessages(topic, messages, options));
  }

  waitForMessages(topic: string, count: number, options?: MessagesOptions) {
    return waitForMessages(this, topic, count, options);
  }

  expectMessages(topic: string, count: number, options?: ExpectOptions) {
    return expectMessages(this, topic, count, options);
  }

  read(topic: string, options: ReadOptions): Promise<ReadMessage[]> {
    const codecOrReason = this.#schemas?.codec ?? NO_REGISTRY;
    return this.#readAfterRedeliveries(() =>
      readMessages(this.#nodes, codecOrReason, topic, options),
    );
  }

  async groups(options: WaitOptions = {}) {
    checkFields('groups', 'options', options, WAIT_OPTIONS);
    return await waitFor(this.#createWait('groups()', options), () => this.#groupReader.describe());
  }

  /** Another helper that waits for a group passes `call`, so that a timeout names that helper. */
  async waitForGroup(groupId: string, options: WaitForGroupOptions = {}, call?: Text) {
    check('waitForGroup', 'group', groupId, NAME);
    checkFields('waitForGroup', 'options', options, { members: integer(0), ...WAIT_OPTIONS });
    return await waitForGroup(this.#groupReader, this.cluster.traffic.reads, groupId, {
      ...this.#createWait(call ?? describeWaitForGroupCall(groupId, options), options),
      explain: async () => (await this.diagnostics.diagnoseGroups([groupId])).map(onOwnLine),
    });
  }

  async waitForIdle(...args: unknown[]) {
    const options = parseWaitForIdleArguments(args);
    await this.idle.waitForIdle(this.#createWait(describeWaitForIdleCall(options), options));
  }

  async prepareAssertion(call: string, options: IdleOptions = {}) {
    check('prepareAssertion', 'call', call, NAME);
    checkFields({ call }, 'options', options, IDLE_OPTIONS);
    await this.waitBeforeAssertion(call, options);
  }

  async waitBeforeAssertion(call: Text, options: IdleOptions) {
    await this.idle.beforeAssertion(this.#createWait(call, options));
  }

  async explain(groupId?: string, options: WaitOptions = {}) {
    if (groupId !== undefined) check('explain', 'group', groupId, NAME);
    checkFields('explain', 'options', options, WAIT_OPTIONS);

    return await waitFor(this.#createWait('explain()', options), () =>
      groupId === undefined
        ? this.diagnostics.explainAll(this.idle.namedGroups)
        : this.diagnostics.explainGroup(groupId),
    );
  }

  diagnose() {
    return this.diagnostics.diagnoseAll(this.idle.namedGroups);
  }

  async requests(filter: RequestFilter = {}) {
    checkFilter('requests', filter);
    return findRequests(this.cluster, filter);
  }

  async inject(fault: Fault): Promise<FaultId> {
    this.#validateFault(fault);
    if (fault.staleMetadata) {
      const staleImage = this.#nodes.image;
      return { id: this.#faults.add({ ...fault, api: 'Metadata' }, { staleImage }) };
    }

    const id = this.#faults.add({ ...fault });
    // A ShareFetch that already waits would lock the next records in spite of the fault.
    if (fault.api === undefined || fault.api === 'ShareFetch') {
      await this.cluster.clients.waitForShareFetches();
    }
    return { id };
  }

  async hold(filter: HoldFilter): Promise<FaultId> {
    checkFilter('hold', filter);
    return await this.inject({ ...filter, hold: true });
  }

  async faultHits(id: number) {
    check('faultHits', 'id', id, FAULT_ID);
    const hits = this.#faults.getHitCount(id);
    if (hits === undefined) throw new ArgumentError(`hits: there is no fault ${id}.`);
    return hits;
  }

  async checkFaults(id?: number) {
    if (id !== undefined) check('checkFaults', 'id', id, FAULT_ID);
    this.#faults.checkUsed(id);
    // The check of all faults also covers the calls of `redeliver()`, which have no id.
    if (id === undefined) await this.#delivery?.checkRedelivered();
  }

  async removeFaults(id?: number) {
    if (id === undefined) return this.#faults.removeAll();
    check('removeFaults', 'id', id, FAULT_ID);
    this.#faults.remove(id);
  }

  async faults() {
    return [...this.#faults.events];
  }

  async moveLeader(topic: string, partition = 0, options: MoveOptions = {}) {
    check('moveLeader', 'topic', topic, NAME);
    check('moveLeader', 'partition', partition, int32(0));
    checkFields('moveLeader', 'options', options, MOVE_OPTIONS);
    const wait = this.#createWait(describeCall('moveLeader', topic, partition), options);
    return await this.#moves.moveLeader({ topic, partition }, wait);
  }

  async moveCoordinator(options: MoveCoordinatorOptions) {
    checkFields('moveCoordinator', 'options', options, MOVE_COORDINATOR_OPTIONS);
    const { group, transactionalId } = options;
    const call = describeCall('moveCoordinator', String(group ?? transactionalId));
    const wait = this.#createWait(call, options);
    if (group !== undefined && transactionalId === undefined) {
      return await this.#moves.moveGroupCoordinator(group, wait);
    }
    if (transactionalId !== undefined && group === undefined) {
      return await this.#moves.moveTransactionCoordinator(transactionalId, wait);
    }
    throw new ArgumentError(
      (language) =>
        `${language.formatName('moveCoordinator')}: pass one of the options group and ` +
        `${language.formatName('transactionalId')}.`,
    );
  }

  async startTest() {
    const { traffic, runningBrokers, leftoverTopics } = this.cluster;
    this.#delivery?.onNextTest();
    traffic.onNextTest();
    // During an outage, we cannot tell which topics exist.
    if (runningBrokers.length === 0) return;

    // A reset that deletes only new topics keeps these. Leftover topics of earlier tests are
    // omitted, so that it deletes them once their consumers close.
    const topics = [...this.#nodes.image.topics()].filter(({ id }) => !leftoverTopics.wasKept(id));
    const topicNames = new Set(topics.map(({ name }) => name));
    const logs = new RunningNodes(() => runningBrokers, this.clock).usedTopicLogs;
    const endOffsets = new Map(logs.map((log) => [toPartitionName(log), log.endOffset]));
    traffic.setStateBeforeTest(topicNames, endOffsets);
  }

  /**
   * Waits until a restarted node is in the ISRs of its partitions. Otherwise, a rolling restart
   * could leave fewer replicas than `min.insync.replicas`.
   */
  async waitForIsrs(nodeId: NodeId): Promise<void> {
    await waitFor(this.#createWait('restart()', {}), () => {
      // In these states, the test itself may keep the node from catching up.
      if (this.cluster.isStopped || this.cluster.hasOutage || this.#faults.isActive) return;
      const partitions = this.#nodes.findOutOfSyncReplicas(nodeId);
      if (partitions.length === 0) return;
      throw new NotReadyError(`node ${nodeId} is not in the ISR of ${formatList(partitions)}`);
    });
  }

  /** Forgets the helpers' own state when the cluster is reset. */
  onReset(): void {
    this.#delivery?.onReset();
    this.#faults.reset();
    this.#writer.reset();
    this.#schemas?.codec.clearCache();
  }

  /** Ends any running `checkGuarantee`, and reports the faults that have never hit a request. */
  onStop(): void {
    this.#delivery?.onReset();
    this.#faults.printUnused();
  }

  #validateFault(fault: Fault): void {
    checkFilter('inject', fault);
    const effects = EFFECTS.filter((name) => fault[name] !== undefined);
    if (effects.length !== 1) {
      throw new ArgumentError((language) => {
        const names = EFFECTS.map(language.formatName).join(', ');
        return `inject: pass exactly one of the options ${names}.`;
      });
    }
    if (fault.duplicate) checkDuplicate(fault);
    if (fault.error !== undefined && fault.api === undefined) {
      throw new ArgumentError("inject: an error needs an api, for example 'Produce'.");
    }
    // The lookup throws if there is no such node.
    if (fault.node !== undefined) this.cluster.node(fault.node);
    if (fault.staleMetadata && fault.api !== undefined) {
      const name: Text = (language) =>
        `the api of the option ${language.formatName('staleMetadata')}`;
      check('inject', name, fault.api, METADATA_API);
    }
  }

  #requireSchemas(method: string): Schemas {
    if (this.#schemas !== undefined) return this.#schemas;
    throw new OperatorError((language) => `${language.formatName(method)}: ${NO_REGISTRY}`);
  }

  /** After `redeliver()`, reads of topics and groups first wait for pending redeliveries. */
  #readAfterRedeliveries<Result>(read: () => Promise<Result>): Promise<Result> {
    return this.#delivery === undefined ? read() : this.#delivery.afterRedeliveries(read);
  }

  /** The result also has the helper's own options, such as `members` or `to`. */
  #createWait<Options extends WaitOptions>(call: Text, options: Options): Wait & Options {
    return { ...options, timeout: options.timeout ?? this.waitTimeout, clock: this.clock, call };
  }
}

/** Only a broker with a schema registry loads the code for it. */
function loadSchemas(cluster: TestCluster, waitTimeoutMs: number): Schemas | undefined {
  const send = cluster.getRegistrySender();
  if (send === undefined) return undefined;
  const { Schemas }: typeof import('./schemas') = require('./schemas');
  return new Schemas(cluster.platform, send, waitTimeoutMs);
}

function describeWaitForGroupCall(groupId: string, { members }: WaitForGroupOptions): Text {
  if (members === undefined) return describeCall('waitForGroup', groupId);
  return (language) => {
    const option = language.formatOptionArgument('members', members);
    return `${language.formatName('waitForGroup')}('${groupId}', ${option})`;
  };
}

function describeWaitForIdleCall({ groups = [] }: IdleOptions): Text {
  if (groups.length <= 1) return describeCall('waitForIdle', ...groups);
  const names = groups.map((name) => `'${name}'`).join(', ');
  return (language) => `${language.formatName('waitForIdle')}([${names}])`;
}
