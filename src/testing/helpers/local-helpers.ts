/** The test helpers for the nodes in this process. `types.ts` says what each one does. */

import { ArgumentError } from '../../base/argument-error';
import { isTypo } from '../../base/closest';
import { OperatorError } from '../../base/operator-error';
import { inTurns } from '../../base/steps';
import { withResponseTimeout } from '../../client/channel';
import type { Clock } from '../../platform/platform';
import { APIS } from '../../protocol/apis';
import { Errors } from '../../protocol/errors';
import { coordinatorTopic } from '../../server/handlers/topics/auto-topic-creation';
import { partitionName } from '../../tools/admin/cluster-client';
import { explainAll, explainGroup, formatLines, withoutParts } from '../../tools/explain/explain';
import { NAME_FIELDS } from '../../tools/observer/request-names';
import type { TestCluster } from '../cluster';
import type { Delivery } from '../delivery/delivery';
import type { HoldFilter } from '../delivery/types';
import { type IdleDefaults, IdleWaits } from '../idle/idle-waits';
import { RunningNodes } from '../state/running-nodes';
import { type DuplicateOptions, Duplicates, firstCopyPositions } from '../traffic/duplicates';
import { EFFECTS, Faults } from '../traffic/faults';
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
import { encodeMessages, schemaChoices } from './encoding';
import { checkDuplicate, checkFilter, waitForIdleOptions } from './filters';
import { GroupReader } from './groups';
import {
  checkMessagesOptions,
  describeFaults,
  expectMessages,
  type MessageSource,
  noneIfUnavailable,
  type ReadOptions,
  readOptions,
  selectMessages,
  waitForMessages,
} from './messages';
import { GROUP_APIS, LEADER_APIS, moveLeader, TRANSACTION_APIS } from './move-leader';
import { MissingTopicError, Nodes, RESPONSE_TIMEOUT_MS } from './nodes';
import { readMessages, writeMessages } from './records';
import type { Schemas } from './schemas';
import type {
  ExpectOptions,
  Fault,
  Group,
  IdleOptions,
  MessagesOptions,
  MoveOptions,
  NewMessage,
  ProduceOptions,
  RequestFilter,
  SchemaOptions,
  WaitOptions,
} from './types';
import { formatList, groupSummary, NotReadyError, type Wait, waitFor } from './wait';

/** A Fetch may be from another group. `waitForGroup` waits this long for a second one. */
const AMBIGUOUS_FETCH_MS = 1000;
const METADATA = rule('Metadata', (value) => value === 'Metadata');
const MOVE_OPTIONS = { to: integer(0), ...WAIT_OPTIONS };
const NO_REGISTRY =
  'The broker has no schema registry. Start it with the registry option or the --registry flag.';

export class LocalHelpers implements MessageSource {
  readonly clock: Clock;
  readonly idle: IdleWaits;
  readonly #nodes: Nodes;
  readonly #groups: GroupReader;
  readonly #faults: Faults;
  readonly #duplicates: Duplicates;
  readonly #schemas: Schemas | undefined;
  #delivery: Delivery | undefined;
  /** The number of keyless messages by topic, for round-robin partitioning. */
  readonly #keylessCounts = new Map<string, number>();

  constructor(
    private readonly cluster: TestCluster,
    seed: number,
    readonly waitTimeout: number,
    idleDefaults: IdleDefaults,
    duplicateOptions: DuplicateOptions,
  ) {
    this.clock = cluster.platform.clock;
    this.#nodes = new Nodes(cluster);
    this.#groups = new GroupReader(this.#nodes, cluster.traffic.reads);
    this.#faults = new Faults(cluster.traffic, seed);
    const wallMs = () => (cluster.running[0]?.services.clock ?? this.clock).wallMs();
    this.#duplicates = new Duplicates(this.#faults, duplicateOptions, wallMs);
    cluster.traffic.append = (...args) => this.#duplicates.append(...args);
    cluster.traffic.countCopies = (...args) => this.#duplicates.countCopies(...args);
    this.idle = new IdleWaits(cluster, idleDefaults, {
      waitTimeout,
      isServiceBlocked: () =>
        cluster.hasOutage || this.#faults.isHolding || this.#faults.isFailingAll,
      afterRedeliveries: (read) => this.#afterRedeliveries(read),
      diagnose: (groupIds) => this.#diagnose(groupIds),
    });
    const send = cluster.registry();
    if (send === undefined) return;
    const loaded: typeof import('./schemas') = require('./schemas');
    this.#schemas = new loaded.Schemas(cluster.platform, send, waitTimeout);
  }

  #schemasFor(method: string): Schemas {
    if (this.#schemas === undefined) throw new OperatorError(`${method}: ${NO_REGISTRY}`);
    return this.#schemas;
  }

  /** The helpers that find lost and repeated messages. */
  get delivery(): Delivery {
    const loaded: typeof import('../delivery/delivery') = require('../delivery/delivery');
    this.#delivery ??= new loaded.Delivery(this.cluster, this, this.#groups, this.#faults);
    return this.#delivery;
  }

  /** While redelivery is on, reads of topics and groups first wait for pending redeliveries. */
  #afterRedeliveries<T>(read: () => Promise<T>): Promise<T> {
    return this.#delivery?.afterRedeliveries(read) ?? read();
  }

  onReset(): void {
    this.#delivery?.onReset();
    this.#faults.reset();
    this.#keylessCounts.clear();
    this.#schemas?.codec.forget();
  }

  onStop(): void {
    this.#delivery?.onReset();
    this.#faults.printUnused();
  }

  async startTest() {
    this.#delivery?.onNextTest();
    const { traffic, running, leftoverTopics } = this.cluster;
    traffic.onNextTest();
    // During an outage, we cannot tell which topics exist.
    if (running.length === 0) return;
    // A leftover topic belongs to an earlier test, so a reset deletes it once its consumer closes.
    const topics = [...this.#nodes.image.topics()].filter(({ id }) => !leftoverTopics.wasKept(id));
    traffic.topicsBeforeTest = new Set(topics.map(({ name }) => name));
    const logs = new RunningNodes(() => running, this.clock).usedTopicLogs;
    traffic.endsBeforeTest = new Map(logs.map((log) => [partitionName(log), log.endOffset]));
  }

  async produce(topic: string, messages: readonly NewMessage[], options: ProduceOptions = {}) {
    const choices = schemaChoices(topic, options);
    const given = encodeMessages(messages, choices);
    const nextRoundRobin = (): number => {
      const turn = this.#keylessCounts.get(topic) ?? 0;
      this.#keylessCounts.set(topic, turn + 1);
      return turn;
    };
    const wait = this.#wait(`produce('${topic}')`, options);
    const send = (encoded: typeof given) =>
      writeMessages(this.#nodes, topic, encoded, nextRoundRobin, wait);
    const hasSchema = (choices.key ?? choices.value) !== undefined;
    const write = hasSchema
      ? this.#schemasFor('produce').encode(choices, given, wait.timeout).then(send)
      : send(given);
    const { producedTopics, pendingWrites } = this.cluster.traffic;
    const pending = { topics: [topic] };
    if (messages.length > 0) producedTopics.add(topic);
    pendingWrites.add(pending);
    const positions = await write.finally(() => pendingWrites.delete(pending));
    return this.#duplicates.appliesTo(topic) ? firstCopyPositions(positions) : positions;
  }

  async registerSchema(subject: string, schema: string | object, options: SchemaOptions = {}) {
    return await this.#schemasFor('registerSchema').register(subject, schema, options);
  }

  read(topic: string, options: ReadOptions) {
    const codec = this.#schemas?.codec ?? NO_REGISTRY;
    return this.#afterRedeliveries(() => readMessages(this.#nodes, codec, topic, options));
  }

  async messages(topic: string, options: MessagesOptions = {}) {
    checkMessagesOptions('messages', topic, options);
    const messages = await waitFor(this.#wait(`messages('${topic}')`, options), () =>
      this.read(topic, readOptions(options)).catch((error: unknown) => {
        throw error instanceof MissingTopicError ? new OperatorError(error.message) : error;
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

  async groups(options: WaitOptions = {}) {
    checkFields('groups', 'options', options, WAIT_OPTIONS);
    return await waitFor(this.#wait('groups()', options), () => this.#groups.describe());
  }

  async waitForGroup(
    groupId: string,
    options: WaitOptions & { members?: number } = {},
    call?: string,
  ) {
    check('waitForGroup', 'group', groupId, NAME);
    checkFields('waitForGroup', 'options', options, { members: integer(0), ...WAIT_OPTIONS });
    const { members } = options;
    const wanted = members === undefined ? '' : `, { members: ${members} }`;
    const wait = this.#wait(call ?? `waitForGroup('${groupId}'${wanted})`, options);
    // A paused consumer never fetches. So the first fetches get only a part of the time.
    const firstFetchMs = wait.timeout / 2;
    let stableSinceMs: number | undefined;
    return await this.#waitForGroup(groupId, wait, (group, isLast) => {
      const count = group.members.length;
      if (members === 0) return count === 0;
      const nowMs = this.clock.monotonicMs();
      const isStable = group.state === 'Stable' && count === (members ?? count);
      stableSinceMs = isStable ? (stableSinceMs ?? nowMs) : undefined;
      if (stableSinceMs === undefined) return false;
      const stableMs = nowMs - stableSinceMs;
      // A consumer that starts at the latest offset would miss what the test produces next.
      const hasFetched = this.cluster.traffic.reads.haveAllFetched(
        groupId,
        stableMs >= AMBIGUOUS_FETCH_MS,
      );
      return (hasFetched && group.unread !== null) || isLast || stableMs >= firstFetchMs;
    });
  }

  async waitForIdle(...args: unknown[]) {
    const options = waitForIdleOptions(args);
    const names = options.groups?.map((name) => `'${name}'`) ?? [];
    const call = `waitForIdle(${names.length > 1 ? `[${names.join(', ')}]` : names})`;
    await this.idle.waitForIdle(this.#wait(call, options));
  }

  async prepareAssertion(call: string, options: IdleOptions = {}) {
    check('prepareAssertion', 'call', call, NAME);
    checkFields(call, 'options', options, IDLE_OPTIONS);
    await this.idle.beforeAssertion(this.#wait(call, options));
  }

  /** Without this wait, a rolling restart could leave fewer replicas than `min.insync.replicas`. */
  async waitForIsrs(nodeId: number): Promise<void> {
    await waitFor(this.#wait('restart()', {}), () => {
      // In these states, the test itself may keep the node from catching up.
      if (this.cluster.isStopped || this.cluster.hasOutage || this.#faults.isActive) return;
      const partitions = this.#nodes.findOutOfSyncReplicas(nodeId);
      if (partitions.length === 0) return;
      throw new NotReadyError(`node ${nodeId} is not in the ISR of ${formatList(partitions)}`);
    });
  }

  async explain(groupId?: string, options: WaitOptions = {}) {
    if (groupId !== undefined) check('explain', 'group', groupId, NAME);
    checkFields('explain', 'options', options, WAIT_OPTIONS);
    const all = await waitFor(this.#wait('explain()', options), () =>
      this.#nodes.attempt(async (client) =>
        groupId === undefined
          ? (await explainAll(client, this.idle.namedGroups)).explanations
          : [await explainGroup(client, groupId)],
      ),
    );
    return all.map(withoutParts);
  }

  async requests(filter: RequestFilter = {}) {
    checkFilter('requests', filter);
    checkCanMatch('requests', filter);
    const { journal } = this.cluster.traffic;
    if (journal.limit === 0) {
      throw new OperatorError(
        'The request journal is off. Set ottla.request.journal.size, e.g. to 10000.',
      );
    }
    if (journal.hasDropped(filter)) {
      throw new OperatorError(
        'requests: the journal has dropped older requests that might match. Use a narrower ' +
          'filter, call reset() between tests, or raise ottla.request.journal.size.',
      );
    }
    const found = journal.find(filter);
    if (found.length === 0) this.#checkNoRequests(filter);
    return found;
  }

  /** An empty result lets a test pass. So this throws if a mistake may have made it empty. */
  #checkNoRequests({ topic, node, group, clientId, transactionalId }: RequestFilter): void {
    const { journal } = this.cluster.traffic;
    const all = journal.find({});
    checkSpelling(
      'group',
      group,
      all.flatMap((entry) => entry.groups),
    );
    checkSpelling(
      'client',
      clientId,
      all.map((entry) => entry.clientId),
    );
    checkSpelling(
      'id',
      transactionalId,
      all.flatMap((entry) => entry.transactionalId ?? []),
    );
    // Throws if there is no such node.
    if (node !== undefined) this.cluster.node(node);
    if (topic === undefined || journal.find({ topic }).length > 0) return;
    // During an outage, we cannot tell whether the topic exists.
    if (!this.cluster.nodes.some(({ state }) => state === 'running')) return;
    if (this.#nodes.image.topicByName(topic) === undefined) {
      throw new OperatorError(
        `requests: topic ${topic} does not exist, and no request refers to it.`,
      );
    }
  }

  async inject(fault: Fault) {
    checkFilter('inject', fault);
    checkCanMatch('inject', fault);
    if (EFFECTS.filter((name) => fault[name] !== undefined).length !== 1) {
      throw new ArgumentError(`inject: pass exactly one of the options ${EFFECTS.join(', ')}.`);
    }
    if (fault.duplicate) checkDuplicate(fault);
    if (fault.error !== undefined && fault.api === undefined) {
      throw new ArgumentError("inject: an error needs an api, for example 'Produce'.");
    }
    // Throws if there is no such node.
    if (fault.node !== undefined) this.cluster.node(fault.node);
    if (fault.staleMetadata !== true) {
      const id = this.#faults.add({ ...fault });
      // A ShareFetch that already waits would lock the next records in spite of the fault.
      if ((fault.api ?? 'ShareFetch') === 'ShareFetch')
        await this.cluster.clients.endShareFetches();
      return { id };
    }
    const { api = 'Metadata' } = fault;
    check('inject', 'the api of the option staleMetadata', api, METADATA);
    return { id: this.#faults.add({ ...fault, api }, { staleImage: this.#nodes.image }) };
  }

  async hold(filter: HoldFilter) {
    checkFilter('hold', filter);
    checkCanMatch('hold', filter);
    return await this.inject({ ...filter, hold: true });
  }

  async faultHits(id: number) {
    check('faultHits', 'id', id, integer(1));
    const hits = this.#faults.hits(id);
    if (hits === undefined) throw new ArgumentError(`hits: there is no fault ${id}.`);
    return hits;
  }

  async checkFaults(id?: number) {
    if (id !== undefined) check('checkFaults', 'id', id, integer(1));
    this.#faults.check(id);
    if (id === undefined) await this.#delivery?.checkRedelivered();
  }

  async removeFaults(id?: number) {
    if (id !== undefined) check('removeFaults', 'id', id, integer(1));
    this.#faults.remove(id);
  }

  async faults() {
    return [...this.#faults.events];
  }

  async moveLeader(topic: string, partition = 0, options: MoveOptions = {}) {
    check('moveLeader', 'topic', topic, NAME);
    check('moveLeader', 'partition', partition, int32(0));
    checkFields('moveLeader', 'options', options, MOVE_OPTIONS);
    const wait = this.#wait(`moveLeader('${topic}', ${partition})`, options);
    const to = await this.#move(`leader of ${topic}-${partition}`, topic, partition, wait);
    this.#simulateMove({ topic, error: 'NOT_LEADER_OR_FOLLOWER' }, LEADER_APIS);
    if (this.#nodes.isSingle) await this.#dropLocks(topic);
    return to;
  }

  async moveCoordinator(options: MoveOptions & { group?: string; transactionalId?: string }) {
    const rules = { group: NAME, transactionalId: NAME, ...MOVE_OPTIONS };
    checkFields('moveCoordinator', 'options', options, rules);
    const { group, transactionalId } = options;
    const key = group ?? transactionalId;
    if (key === undefined || (group !== undefined && transactionalId !== undefined)) {
      throw new ArgumentError(
        'moveCoordinator: pass one of the options group and transactionalId.',
      );
    }
    const wait = this.#wait(`moveCoordinator('${key}')`, options);
    const { topic, partition } = await waitFor(wait, async () => {
      const node = this.#nodes.newest;
      const coordinators = group === undefined ? node.transactions.coordinator : node.groups;
      const topic = coordinators.topic.name;
      await this.#nodes.attempt(() =>
        withResponseTimeout(
          this.clock,
          'the controller',
          coordinatorTopic(topic, node),
          RESPONSE_TIMEOUT_MS,
        ),
      );
      const partition = coordinators.partitionFor(key);
      if (partition === undefined) throw new NotReadyError(`topic ${topic} could not be created`);
      return { topic, partition };
    });
    const to = await this.#move(`coordinator of ${key}`, topic, partition, wait);
    const error = 'NOT_COORDINATOR';
    if (group === undefined) this.#simulateMove({ transactionalId: key, error }, TRANSACTION_APIS);
    else {
      const isSpared = this.#nodes.newest.settings.isLenient('move-spares-offset-fetch');
      this.#simulateMove({ group, error }, isSpared ? GROUP_APIS : [...GROUP_APIS, 'OffsetFetch']);
    }
    return to;
  }

  /** On a single broker nothing can move, but its clients get the error that a move causes. */
  #simulateMove(fault: Fault, apis: readonly string[]): void {
    if (this.#nodes.isSingle) this.#faults.addForOpenConnections(fault, apis);
  }

  /** The simulated error also fails acknowledgements, whose records would then stay locked. */
  async #dropLocks(topic: string): Promise<void> {
    await this.cluster.clients.endShareFetches();
    for (const { brokerRole } of this.cluster.running) {
      for (const led of brokerRole.loadedShare?.leader.partitions ?? []) {
        if (led.partition.topic === topic) led.close(Errors.NONE);
      }
    }
  }

  async #move(what: string, topic: string, partition: number, wait: Wait & MoveOptions) {
    const to = await moveLeader(this.#nodes, topic, partition, wait);
    const timestamp = this.#nodes.newest.clock.wallMs();
    this.#faults.record({ timestamp, id: null, description: `moved the ${what} to node ${to}` });
    return to;
  }

  /** The details about these groups that a timeout error includes. */
  async #diagnose(groupIds: readonly string[]): Promise<string[]> {
    const lines: string[] = [];
    for (const groupId of groupIds) {
      const explanations = await this.explain(groupId, { timeout: 0 }).catch(noneIfUnavailable);
      lines.push(...explanations.flatMap((main) => formatLines(main)));
    }
    return [...lines.map((line) => `\n${line}`), ...(await describeFaults(this))];
  }

  #waitForGroup(groupId: string, wait: Wait, isDone: (group: Group, isLast: boolean) => boolean) {
    return waitFor({ ...wait, explain: () => this.#diagnose([groupId]) }, async (isLast) => {
      const [group] = await this.#groups.describe(groupId);
      if (group !== undefined && isDone(group, isLast)) return group;
      if (group !== undefined) throw new NotReadyError(groupSummary(group));
      const others = isLast ? await this.#groups.describe() : [];
      const ids = formatList(others.map((other) => other.groupId)) || 'none';
      throw new NotReadyError(`group ${groupId} does not exist (existing groups: ${ids})`);
    });
  }

  #wait<Options extends WaitOptions>(call: string, options: Options): Wait & Options {
    const { timeout = this.waitTimeout } = options;
    return { ...options, timeout, clock: this.clock, call };
  }
}

/** A filter that can never match would let a test pass without testing anything. */
function checkCanMatch(method: string, filter: RequestFilter): void {
  const api = APIS.find(({ name }) => name === filter.api);
  for (const name of ['topic', 'group', 'transactionalId'] as const) {
    if (api === undefined || filter[name] === undefined) continue;
    if (NAME_FIELDS[name].some((field) => field in api.request.shape)) continue;
    throw new ArgumentError(
      `${method}: ${api.name} requests contain no ${name}. Use the option clientId instead.`,
    );
  }
}

function checkSpelling(kind: string, name: string | undefined, seen: readonly string[]): void {
  if (name === undefined || seen.includes(name)) return;
  const meant = seen.find((other) => isTypo(name, other));
  if (meant === undefined) return;
  throw new OperatorError(`requests: no request has the ${kind} ${name}. Did you mean '${meant}'?`);
}
