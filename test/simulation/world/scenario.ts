/** The properties of a simulation, apart from its faults. */
import type { ConsumerPlan } from '../clients/consumer';
import type { MemberPlan } from '../clients/group-member';
import type { ProducerPlan } from '../clients/producer';
import type { RandomStream } from '../engine/random-stream';
import type { CrashKind } from '../engine/simulated-disk';
import { drawGroup, GROUP, type GroupPlan } from '../groups/plan';
import { drawShare, QUEUE_TOPIC, type SharePlan } from '../share/plan';
import { drawStreams, SOURCE_TOPIC, type StreamsPlan } from '../streams/plan';
import { drawTransactions, type TransactionsPlan } from '../transactions/plan';
import { brokersOf, type ClusterLayout, defaultLayout, drawLayout } from './cluster-layout';
import { drawLostNode, findDispensableNodes, type LostNodePlan } from './lost-node';

export interface Scenario {
  readonly nodes: number;
  /**
   * The kind of crash after which acknowledged records must still exist. If power losses are
   * possible, nodes use `log.flush.interval.messages=1`, unless there is another protection.
   */
  readonly crash: CrashKind;
  /**
   * There are no flushes by number of messages, and the number of brokers that go down is limited,
   * so that eligible leader replicas protect the records. See `FailureBudget`.
   */
  readonly protection?: 'eligible-replicas';
  readonly topics: readonly TopicPlan[];
  readonly producers: readonly ProducerPlan[];
  readonly consumers: readonly ConsumerPlan[];
  readonly members: readonly MemberPlan[];
  /** The maximum pauses of the administrators that create, change and delete topics. */
  readonly adminPausesMs: readonly number[];
  readonly transactions?: TransactionsPlan;
  readonly group?: GroupPlan;
  readonly share?: SharePlan;
  readonly streams?: StreamsPlan;
  /** The usual maximum duration of an fsync. */
  readonly syncUs: number;
  /** Reads of older records wait for the disk in the background, and no slice is copied. */
  readonly hasPageCache?: boolean;
  /**
   * The usual maximum duration of a write on another thread. If unset, all writes are synchronous.
   */
  readonly writeUs?: number | undefined;
  /** Nodes end each turn as early as they can, as they do with large requests. */
  readonly hasTinyTurns?: boolean;
  readonly safetyMs: number;
  readonly meanFaultGapMs: number;
  /** The layout of a cluster. By default, that of `defaultLayout`. */
  readonly shape?: ClusterLayout;
  /** The maximum pause of an administrator that moves replicas and elects leaders. */
  readonly moverPauseMs?: number;
  /** A table and the logs of the coordinators roll so often that they are compacted. */
  readonly compaction?: { readonly segmentMs: number; readonly dedupeBufferBytes: number };
  /** After the faults, this node is lost, and the clients must finish without it. */
  readonly lostNode?: LostNodePlan;
}

const PLAIN_TOPIC = 'records';

export const layoutOf = ({ nodes, shape }: Scenario): ClusterLayout =>
  shape ?? defaultLayout(nodes);

export interface TopicPlan {
  readonly name: string;
  readonly partitions: number;
  /** Short, so that there are several segments. */
  readonly segmentMs: number;
  readonly segmentBytes: number;
}

export const FOCUSES = ['share', 'streams'] as const;
export type Focus = (typeof FOCUSES)[number];

export interface ScenarioLimits {
  readonly nodes: number;
  readonly maxMembers: number;
  readonly maxAdmins: number;
  readonly maxTransactors: number;
  readonly hasCompaction?: boolean;
  /** The probability of tiny turns; 0 by default. */
  readonly tinyTurnsProbability?: number;
  /** The probability of a group with the consumer protocol; 0 by default. */
  readonly consumerGroupProbability?: number;
  /** The probability of a share group, and separately of a streams group; 0 by default. */
  readonly newGroupProbability?: number;
  /**
   * The probability of a lost node, if the layout can survive that; 0 by default. With 1, only such
   * layouts are drawn.
   */
  readonly lostNodeProbability?: number;
  /** There is a group of this kind, and no client that it does not need. */
  readonly focus?: Focus | undefined;
  readonly minSafetyMs: number;
  readonly maxSafetyMs: number;
}

export const DEFAULT_LIMITS: ScenarioLimits = {
  nodes: 1,
  maxMembers: 3,
  maxAdmins: 1,
  maxTransactors: 3,
  consumerGroupProbability: 0.5,
  tinyTurnsProbability: 0.3,
  minSafetyMs: 10_000,
  maxSafetyMs: 40_000,
};

export function drawScenario(rng: RandomStream, limits: ScenarioLimits): Scenario {
  let scenario: Scenario = { ...drawClients(rng, limits), hasPageCache: rng.chance(0.5) };
  if (rng.chance(0.5)) scenario = { ...scenario, writeUs: rng.pick([500, 20_000]) };
  if (rng.chance(limits.tinyTurnsProbability ?? 0)) scenario = withTinyTurns(scenario);
  if (!rng.chance(limits.lostNodeProbability ?? 0)) return scenario;
  const nodes = findDispensableNodes(layoutOf(scenario), scenario.transactions !== undefined);
  if (nodes.length > 0) return withLostNode(rng, scenario, nodes);
  if (limits.lostNodeProbability !== 1) return scenario;
  if (limits.nodes < 3) throw new Error('a simulation with a lost node needs at least three nodes');
  return drawScenario(rng, limits);
}

/**
 * A reassignment to the lost node could not end, so there are none. The phase with faults is
 * shorter, because the loss takes its place.
 */
function withLostNode(
  rng: RandomStream,
  { moverPauseMs: _none, ...scenario }: Scenario,
  nodes: readonly number[],
): Scenario {
  const lostNode = drawLostNode(rng, nodes, scenario.crash);
  return { ...scenario, lostNode, safetyMs: Math.round(scenario.safetyMs / 4) };
}

function withTinyTurns(scenario: Scenario): Scenario {
  const producers = scenario.producers.map((plan) => ({ ...plan, addsUnknownPartition: true }));
  return { ...scenario, producers, hasTinyTurns: true };
}

function drawClients(rng: RandomStream, limits: ScenarioLimits): Scenario {
  const basics = withCompaction(rng, drawBasics(rng, limits), limits);
  if (limits.focus === 'share') return withShare(rng, withOnlyTransactions(basics));
  if (limits.focus === 'streams') return withStreams(rng, withoutClients(basics));
  let scenario = withGroup(rng, basics, limits);
  for (const add of [withShare, withStreams]) {
    if (rng.chance(limits.newGroupProbability ?? 0)) scenario = add(rng, scenario);
  }
  return scenario;
}

function withoutClients({ transactions: _none, ...scenario }: Scenario): Scenario {
  return { ...scenario, topics: [], producers: [], consumers: [], members: [], adminPausesMs: [] };
}

function withOnlyTransactions(scenario: Scenario): Scenario {
  const { transactions, topics, producers } = scenario;
  if (transactions === undefined) return withoutClients(scenario);
  return {
    ...withoutClients(scenario),
    transactions: { ...transactions, readers: [], featurePausesMs: [] },
    topics: topics.filter(({ name }) => name !== PLAIN_TOPIC),
    producers: producers.filter(({ topic }) => topic !== PLAIN_TOPIC),
  };
}

/** The load is small, because consumers acknowledge each record, and some of them several times. */
function withShare(rng: RandomStream, scenario: Scenario): Scenario {
  const partitions = rng.between(1, 2);
  const topic = { name: QUEUE_TOPIC, partitions, segmentMs: 3000, segmentBytes: 2 ** 20 };
  const producer = {
    ...drawProducer(rng, 'pq', { topic: QUEUE_TOPIC, partitions }),
    maxInFlight: 2,
    maxPadding: 0,
    maxPauseMs: rng.pick([300, 1000]),
  };
  const output = scenario.transactions?.output;
  return {
    ...scenario,
    share: drawShare(rng, output === undefined ? [topic] : [topic, output]),
    topics: [...scenario.topics, topic],
    producers: [...scenario.producers, producer],
  };
}

function withStreams(rng: RandomStream, scenario: Scenario): Scenario {
  const streams = drawStreams(rng);
  const { partitions } = streams;
  const topic = { name: SOURCE_TOPIC, partitions, segmentMs: 60_000, segmentBytes: 2 ** 20 };
  return { ...scenario, streams, topics: [...scenario.topics, topic] };
}

function withCompaction(rng: RandomStream, scenario: Scenario, limits: ScenarioLimits): Scenario {
  if (limits.hasCompaction !== true || rng.chance(0.6)) return scenario;
  const segmentMs = rng.pick([1000, 3000]);
  return { ...scenario, compaction: { segmentMs, dedupeBufferBytes: rng.pick([240, 1e6]) } };
}

function withGroup(rng: RandomStream, scenario: Scenario, limits: ScenarioLimits): Scenario {
  if (!rng.chance(limits.consumerGroupProbability ?? 0)) return scenario;
  const group = drawGroup(rng);
  const { partitions } = group;
  const topic = { name: GROUP, partitions, segmentMs: 60_000, segmentBytes: 2 ** 20 };
  return { ...scenario, group, topics: [...scenario.topics, topic] };
}

function drawBasics(rng: RandomStream, limits: ScenarioLimits): Scenario {
  const partitions = rng.between(1, 4);
  const topic = {
    name: PLAIN_TOPIC,
    partitions,
    segmentMs: rng.pick([500, 3000, 60_000]),
    segmentBytes: rng.pick([50_000, 200_000, 2 ** 20]),
  };
  const place = { topic: topic.name, partitions };
  const producers = Array.from({ length: rng.between(1, 3) }, (_, index) =>
    drawProducer(rng, `p${index}`, place),
  );
  const members = Array.from({ length: rng.between(1, limits.maxMembers) }, () => ({
    ...place,
    group: 'group',
    sessionTimeoutMs: 10_000,
    rebalanceTimeoutMs: rng.pick([5000, 20_000]),
    leaveProbability: rng.pick([0, 0.02, 0.1]),
  }));
  const consumers = Array.from({ length: rng.between(1, 2) }, () => ({
    ...place,
    maxWaitMs: rng.pick([0, 20, 2000]),
    maxBytes: 50_000,
  }));
  const adminPausesMs = Array.from({ length: rng.between(0, limits.maxAdmins) }, () =>
    rng.pick([300, 3000]),
  );
  const usual: Scenario = {
    nodes: limits.nodes,
    crash: rng.chance(0.5) ? 'process-crash' : 'power-loss',
    topics: [topic],
    producers,
    consumers,
    members,
    adminPausesMs,
    syncUs: rng.pick([500, 5000, 50_000]),
    safetyMs: rng.between(limits.minSafetyMs, limits.maxSafetyMs),
    meanFaultGapMs: rng.pick([1500, 3000, 8000]),
  };
  const hasTransactions = limits.maxTransactors > 0 && rng.chance(0.6);
  const scenario = hasTransactions ? withTransactions(rng, usual, limits.maxTransactors) : usual;
  if (limits.nodes === 1) return scenario;
  const clustered = { ...scenario, shape: drawLayout(rng, limits.nodes) };
  if (limits.maxAdmins === 0 || rng.chance(0.5)) return withProtection(rng, clustered);
  return withProtection(rng, { ...clustered, moverPauseMs: rng.pick([1000, 4000]) });
}

/** Half of the clusters with power losses do not flush, if they are large enough for that. */
function withProtection(rng: RandomStream, scenario: Scenario): Scenario {
  const shape = layoutOf(scenario);
  if (scenario.crash !== 'power-loss' || brokersOf(shape).length < 3) return scenario;
  if (rng.chance(0.5)) return scenario;
  return {
    ...scenario,
    protection: 'eligible-replicas',
    shape: { ...shape, replicationFactor: 3, minInsyncReplicas: 2 },
  };
}

/** The input of transactions is small, because all of it is processed record by record. */
function withTransactions(rng: RandomStream, usual: Scenario, maxTransactors: number): Scenario {
  const partitions = rng.between(1, 3);
  const input = { topic: 'input', partitions };
  const transactions = drawTransactions(rng, input, maxTransactors);
  const { name, partitions: outputPartitions } = transactions.output;
  const sparse = { maxInFlight: 1, maxPadding: 0, maxPauseMs: rng.pick([50, 300]) };
  const producers = [
    { ...drawProducer(rng, 'pi', input), ...sparse, isIdempotent: true },
    {
      ...drawProducer(rng, 'po', { topic: name, partitions: outputPartitions }),
      ...sparse,
      maxPauseMs: 2000,
    },
  ];
  return {
    ...usual,
    topics: [...usual.topics, { ...transactions.output, name: input.topic, partitions }],
    producers: [...usual.producers, ...producers],
    transactions,
  };
}

function drawProducer(
  rng: RandomStream,
  name: string,
  place: { readonly topic: string; readonly partitions: number },
): ProducerPlan {
  return {
    ...place,
    name,
    isIdempotent: rng.chance(0.7),
    maxInFlight: rng.between(1, 5),
    maxRecordsPerBatch: rng.pick([1, 5, 20]),
    maxPadding: rng.pick([0, 50, 1000]),
    maxPauseMs: rng.pick([20, 100, 500]),
    compression: rng.pick(['none', 'none', 'gzip'] as const),
  };
}
