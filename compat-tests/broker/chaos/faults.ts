/** Draws a schedule of faults from a seed, and injects them into the nodes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { seededRandom } from '../../../test/support/seeded-random';
import { type ChaosCluster, QUERY_TIMEOUT_MS } from './cluster';
import { formatCounts, formatSeconds, type Report } from './report';

/** The relative frequency of each type of fault. The README describes them. */
const WEIGHTS = { kill: 4, freeze: 4, stop: 1, cut: 2, 'cut-out': 1, 'cut-in': 1, 'cut-link': 1 };
export type FaultType = keyof typeof WEIGHTS;
export const FAULT_TYPES = Object.keys(WEIGHTS) as readonly FaultType[];

const TARGETS = ['active controller', 'coordinator', 'any node'] as const;
/** The cluster must recover after each round of at most this many faults. */
const MAX_ROUND_LENGTH = 8;

export interface FaultSchedule {
  readonly seed: string;
  readonly types: readonly FaultType[];
  /** For how long new faults begin. */
  readonly durationMs: number;
  /** The maximum number of nodes that have a fault at the same time. */
  readonly down: number;
  readonly maxFaultMs: number;
}

/** What the faults need to know about a workload. */
export interface FaultHints {
  /** The group ids (key type 0) or transactional ids (1) whose coordinators are targeted. */
  readonly coordinators: { readonly keyType: 0 | 1; readonly keys: readonly string[] };
  /** The longest pause between two faults. The clients must be able to make progress. */
  readonly maxPauseMs: number;
}

interface Fault {
  readonly type: FaultType;
  readonly target: (typeof TARGETS)[number];
  /** Selects the node or the coordinator, and for `cut-link` also the other node. */
  readonly choice: number;
  readonly durationMs: number;
  /** The pause before the fault. */
  readonly pauseMs: number;
}

type Link = readonly [from: number, to: number];

export class FaultInjector {
  /** The number of faults so far. */
  count = 0;
  readonly #countsByType: Record<string, number> = {};
  readonly #countsByTarget: Record<string, number> = {};
  /** The ids of the nodes that have a fault now. */
  readonly #faulty = new Set<number>();

  constructor(
    private readonly cluster: ChaosCluster,
    private readonly report: Report,
    private readonly hints: FaultHints,
  ) {}

  /** Runs rounds of faults until `signal` is aborted. After each, the cluster must recover. */
  async runFaults(schedule: FaultSchedule, signal: AbortSignal): Promise<void> {
    const sequences = Array.from({ length: schedule.down }, (_, index) =>
      drawFaults({ ...schedule, seed: `${schedule.seed}/${index}` }, this.hints.maxPauseMs),
    );
    let slowestRecoveryMs = 0;
    for (let round = 0; !signal.aborted; round++) {
      const length = 1 + ((round * 3) % MAX_ROUND_LENGTH);
      await Promise.all(sequences.map((faults) => this.#runRound(faults, length, signal)));
      const endedMs = Date.now();
      await this.cluster.waitUntilHealthy();
      slowestRecoveryMs = Math.max(slowestRecoveryMs, Date.now() - endedMs);
    }
    if (this.count === 0) this.report.addViolation('no fault was injected');
    this.report.figures.push(
      `faults: ${formatCounts(this.#countsByType)}; targets: ${formatCounts(this.#countsByTarget)}`,
      `slowest recovery after a round of faults: ${formatSeconds(slowestRecoveryMs)}`,
    );
  }

  /** Injects a fault into a node that has no other. Resolves when the fault is over. */
  async inject(fault: Fault): Promise<void> {
    const targetId = await this.#findTarget(fault);
    const healthy = this.#healthyNodes();
    const isOnTarget = targetId !== undefined && healthy.includes(targetId);
    const nodeId = isOnTarget ? targetId : (healthy[fault.choice % healthy.length] as number);
    const target = isOnTarget ? fault.target : 'any node';
    this.count++;
    this.#countsByType[fault.type] = (this.#countsByType[fault.type] ?? 0) + 1;
    this.#countsByTarget[target] = (this.#countsByTarget[target] ?? 0) + 1;
    this.report.logEvent(`${fault.type} node ${nodeId} (${target}) for ${fault.durationMs} ms`);
    this.#faulty.add(nodeId);
    const undo = await this.#apply(fault, nodeId);
    await sleep(fault.durationMs);
    await undo();
    this.#faulty.delete(nodeId);
  }

  async #runRound(faults: Iterator<Fault, never>, length: number, signal: AbortSignal) {
    for (let index = 0; index < length; index++) {
      const fault = faults.next().value;
      await sleepUnlessAborted(fault.pauseMs, signal);
      if (signal.aborted) return;
      await this.inject(fault);
    }
  }

  #healthyNodes(): number[] {
    const nodeIds = this.cluster.local.nodes.map(({ nodeId }) => nodeId);
    return nodeIds.filter((nodeId) => !this.#faulty.has(nodeId));
  }

  /** Returns undefined if the fault has no particular target, or if no node knows it. */
  async #findTarget({ target, choice }: Fault): Promise<number | undefined> {
    if (target === 'any node') return undefined;
    for (const nodeId of this.#healthyNodes()) {
      const query =
        target === 'coordinator'
          ? this.#findCoordinator(nodeId, choice)
          : this.cluster.local.activeController(nodeId, QUERY_TIMEOUT_MS);
      // The previous fault may still affect this node, so try the next one.
      const found = await query.catch(() => undefined);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  async #findCoordinator(nodeId: number, choice: number): Promise<number | undefined> {
    const { keyType, keys } = this.hints.coordinators;
    const request = { keyType, coordinatorKeys: [keys[choice % keys.length] as string] };
    const { local } = this.cluster;
    const response = await local.request(FindCoordinator, 4, request, nodeId, QUERY_TIMEOUT_MS);
    return response.coordinators.find(({ errorCode }) => errorCode === 0)?.nodeId;
  }

  /** Begins a fault, and returns the function that ends it. */
  async #apply({ type, choice }: Fault, nodeId: number): Promise<() => Promise<void> | void> {
    const { local } = this.cluster;
    const others = local.nodes.map((node) => node.nodeId).filter((other) => other !== nodeId);
    const outbound = others.map((other): Link => [nodeId, other]);
    const inbound = others.map((other): Link => [other, nodeId]);
    switch (type) {
      case 'kill':
        await local.killNode(nodeId);
        return () => local.startNode(nodeId);
      case 'stop':
        await this.cluster.stopNode(nodeId);
        return () => local.startNode(nodeId);
      case 'freeze': {
        const server = local.server(nodeId);
        server.signal('SIGSTOP');
        return () => server.signal('SIGCONT');
      }
      case 'cut':
        return this.#block([...outbound, ...inbound]);
      case 'cut-out':
        return this.#block(outbound);
      case 'cut-in':
        return this.#block(inbound);
      case 'cut-link': {
        const index = Math.floor(choice / local.nodes.length) % others.length;
        return this.#block([outbound[index] as Link, inbound[index] as Link]);
      }
    }
  }

  #block(links: readonly Link[]): () => void {
    const { network } = this.cluster;
    for (const [from, to] of links) network.block(from, to);
    return () => {
      for (const [from, to] of links) network.unblock(from, to);
    };
  }
}

function* drawFaults(schedule: FaultSchedule, maxPauseMs: number): Generator<Fault, never> {
  const random = seededRandom(schedule.seed);
  const types = schedule.types.flatMap((type) => Array<FaultType>(WEIGHTS[type]).fill(type));
  for (;;) {
    yield {
      type: types[random(types.length)] as FaultType,
      durationMs: Math.min(schedule.maxFaultMs, drawDurationMs(random)),
      target: TARGETS[random(TARGETS.length)] as Fault['target'],
      choice: random(1_000),
      pauseMs: random(3) === 0 ? random(300) : random(maxPauseMs),
    };
  }
}

/** Returns a moment, a few seconds, or more than a broker's session timeout. */
function drawDurationMs(random: (bound: number) => number): number {
  const range = random(10);
  if (range < 4) return 100 + random(1_900);
  if (range < 8) return 2_000 + random(4_000);
  return 9_000 + random(6_000);
}

/** The timer rejects only if the signal is aborted. */
export const sleepUnlessAborted = (ms: number, signal: AbortSignal): Promise<void> =>
  sleep(ms, undefined, { signal }).catch(() => undefined);
